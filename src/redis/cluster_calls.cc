#include "redis/cluster_calls.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string_view>
#include <utility>

#include "redis/codec.h"

namespace rkv::redis {
namespace {

// The pause before a call is repeated. A slot with few keys moves within some milliseconds.
constexpr Duration kPause = milliseconds(10);

// The error of a call. Scripts return those of single writes and transactions in their replies.
std::string_view error_of(const ClusterCalls::Call& call, const Reply& reply) {
  if (reply.is_error()) return reply.text();
  if (!call.script || call.script == Script::kPage) return {};
  const Reply inner = call.script == Script::kWrite ? reply[0] : reply[3];
  return inner.size() == 4 && inner[0].number() == 0 ? inner[3].text() : std::string_view();
}

// Whether nothing was done, and the same call may succeed soon.
bool is_passing(std::string_view error) {
  return error.starts_with("TRYAGAIN") || error.starts_with("CLUSTERDOWN") ||
         error.starts_with("LOADING") || error.starts_with("MASTERDOWN") ||
         error.starts_with("READONLY") || error.find("non local key") != std::string_view::npos;
}

}  // namespace

ClusterCalls::ClusterCalls(net::EventLoop& loop, const Options& options, Shards& shards)
    : loop_(loop), options_(options), shards_(shards) {}

ClusterCalls::~ClusterCalls() { loop_.cancel_timer(timer_); }

void ClusterCalls::add(Call call) {
  call.until = loop_.now() + options_.answer_timeout;
  waiting_.push_back(std::move(call));
}

void ClusterCalls::turn() {
  std::map<Server*, std::shared_ptr<Batch>> batches;
  for (Call& call : std::exchange(waiting_, {})) {
    Server* const server =
        call.asked.empty() ? shards_.owner(call.slot) : shards_.server(call.asked);
    if (server == nullptr) {
      call.asked.clear();
      hold(std::move(call), Status::unavailable(shards_.problem()));
      continue;
    }
    std::shared_ptr<Batch> batch;
    if (call.is_write) {
      std::shared_ptr<Batch>& known = batches[server];
      if (known == nullptr) known = std::make_shared<Batch>();
      batch = known;
    }
    send(*server, std::move(call), batch);
  }
  for (auto& [server, batch] : batches) wait_for_copies(*server, std::move(batch));
}

void ClusterCalls::send(Server& server, Call call, const std::shared_ptr<Batch>& batch) {
  Link& link = call.is_write ? server.writes() : server.reads();
  if (!call.asked.empty()) {
    link.send({"ASKING"}, options_.answer_timeout, [](const Reply&) {});
    call.asked.clear();
  }
  ++under_way_;
  Arguments command;
  if (call.script) command = server.command_for(*call.script, call.by_text, tag_of(call.slot));
  command.insert(command.end(), call.arguments.begin(), call.arguments.end());
  link.send(command, options_.answer_timeout,
            [this, batch, call = std::move(call)](const Reply& reply) mutable {
              --under_way_;
              take(std::move(call), reply, batch.get());
            });
}

void ClusterCalls::take(Call call, const Reply& reply, Batch* batch) {
  if (reply.is_missing()) {
    const Status lost = Status::unknown("a server of the Redis Cluster has not answered");
    if (call.is_write) {
      call.done(lost, Reply::kMissing);
    } else {
      hold(std::move(call), Status::unavailable(lost.reason()));
    }
    return;
  }
  const std::string_view error = error_of(call, reply);
  if (error.empty()) {
    call.done({}, reply);
    if (call.copied && batch != nullptr) batch->push_back(std::move(call.copied));
  } else if (follows_redirection(call, error)) {
    ++redirections_;
    waiting_.push_back(std::move(call));
    loop_.request_turn();
  } else if (is_passing(error)) {
    hold(std::move(call), status_of_error(error));
  } else {
    call.done(status_of_error(error), Reply::kMissing);
  }
}

// "MOVED 3999 10.0.0.1:6381", "ASK 3999 10.0.0.1:6381", or "NOSCRIPT ...".
bool ClusterCalls::follows_redirection(Call& call, std::string_view error) {
  if (error.starts_with("NOSCRIPT")) {
    call.by_text = true;
    return true;
  }
  const bool is_move = error.starts_with("MOVED ");
  if (!is_move && !error.starts_with("ASK ")) return false;
  const std::string name(error.substr(error.rfind(' ') + 1));
  if (is_move) {
    shards_.moved(call.slot, name);
  } else {
    call.asked = name;
  }
  return loop_.now() < call.until;
}

void ClusterCalls::hold(Call call, const Status& status) {
  if (loop_.now() >= call.until) {
    call.done(status, Reply::kMissing);
    return;
  }
  held_.push_back(std::move(call));
  if (timer_ != 0) return;
  timer_ = loop_.add_timer(loop_.now() + kPause, [this] {
    timer_ = 0;
    std::move(held_.begin(), held_.end(), std::back_inserter(waiting_));
    held_.clear();
  });
}

// The commands of the batch come before this one on the connection, so all of them have ended.
void ClusterCalls::wait_for_copies(Server& server, std::shared_ptr<Batch> batch) {
  const auto end = [](Batch& ended, std::int64_t copies) {
    for (auto& copied : std::exchange(ended, {})) copied(copies);
  };
  const bool waits = options_.copies > 0 && server.replicas() >= options_.copies;
  const Arguments command = waits ? Arguments{"WAIT", std::to_string(options_.copies),
                                              std::to_string(options_.copies_timeout.ms())}
                                  : Arguments{"PING"};
  server.writes().send(command, options_.answer_timeout + options_.copies_timeout,
                       [end, waits, batch = std::move(batch), &server](const Reply& reply) {
                         const std::int64_t others = server.replicas();
                         end(*batch, waits && !reply.is_error() ? reply.number() : others);
                       });
}

}  // namespace rkv::redis
