#include "api/requests.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/bytes.h"

namespace rkv::api {

Requests::Requests(const Cluster& cluster, Backend& backend, WhyClosed why_closed,
                   net::EventLoop& loop, Logger& logger)
    : cluster_(cluster),
      backend_(backend),
      rules_(cluster, backend),
      why_closed_(std::move(why_closed)),
      loop_(loop),
      logger_(logger) {}

Status Requests::admit(const Caller& /*caller*/) const {
  const std::string_view why = why_closed_();
  return why.empty() ? Status() : Status::unavailable(std::string(why));
}

Requests::TracePtr Requests::begin_trace(const Caller& caller, const char* name,
                                         std::string_view key) const {
  if (!logger_.enabled(LogLevel::kDebug)) return nullptr;
  const bool is_lost = caller.address.raw_size() == 0;
  return std::make_unique<Trace>(
      Trace{fmt::format("{} {}", name, printable(key)),
            fmt::format("{} over {}", is_lost ? "a lost connection" : caller.address.to_string(),
                        caller.transport == net::Transport::kUdp ? "udp" : "tcp"),
            loop_.now()});
}

void Requests::end_trace(const TracePtr& trace, const Status& status) const {
  if (trace == nullptr) return;
  const Duration took = net::EventLoop::read_clock() - trace->begun;
  logger_.debug("{}: {} in {} us, from {}", trace->request, status.to_string(), took.ns / 1000,
                trace->caller);
}

std::string_view Requests::first_key_of(const kv::Transaction& transaction) {
  if (!transaction.compares.empty()) return transaction.compares.front().key;
  if (!transaction.then.empty()) return transaction.then.front().key;
  if (!transaction.otherwise.empty()) return transaction.otherwise.front().key;
  return {};
}

// Without transactions, a del is the only write that can be tried without changing a key. So there
// its success must end a report. Such a backend names a full disk in its role.
WriteWatch::Kind Requests::kind_of(const kv::Command& command) const {
  const auto adds = [](const kv::Step& step) {
    using enum kv::Step::Kind;
    return step.kind == kPut || step.kind == kIncr || step.kind == kAppend;
  };
  const kv::Transaction* const transaction = command.transaction.get();
  const bool only_removes =
      transaction == nullptr
          ? command.kind == kv::Command::Kind::kDel && backend_.guarantees().atomic
          : std::ranges::none_of(transaction->then, adds) &&
                std::ranges::none_of(transaction->otherwise, adds);
  return only_removes ? WriteWatch::Kind::kOnlyRemoves : WriteWatch::Kind::kAdds;
}

}  // namespace rkv::api
