#include "librkv/librkv.h"

#include <optional>
#include <utility>

#include "base/limits.h"
#include "base/status.h"
#include "base/time.h"
#include "base/version.h"
#include "client/client.h"
#include "librkv/convert.h"

namespace librkv {

using rkv::library::call_options_of;
using rkv::library::conditions_of;
using rkv::library::result_of;

static_assert(kHeaderVersion == rkv::kSoftwareVersion);
static_assert(kKeySizeMax == rkv::kKeySizeMax && kValueSizeMax == rkv::kValueSizeMax);
static_assert(kStepsMax == rkv::kStepsMax);

std::string_view version() { return rkv::kSoftwareVersion; }

std::string_view to_string(Code code) {
  if (code == Code::kConditionFailed) return "the condition does not hold";
  return rkv::to_string(rkv::library::status_code_of(code));
}

Range Range::of_prefix(std::string_view prefix) {
  rkv::client::Range range = rkv::client::Range::of_prefix(prefix);
  return {std::move(range.first), std::move(range.end)};
}

// Either a client, or the reason why there is none.
class Client::State {
 public:
  State(rkv::Result<std::vector<rkv::client::Server>> servers, const ClientOptions& options)
      : status_(servers.status()) {
    if (!status_.ok()) return;
    rkv::client::ClientOptions its_options;
    its_options.timeout = rkv::library::duration_of(options.timeout);
    if (options.udp) its_options.transport = rkv::net::Transport::kUdp;
    client_.emplace(std::move(servers).value(), its_options);
  }

  // Returns what `call` makes of the client.
  template <typename T, typename Call>
  T run(const Call& call) {
    if (client_) return call(*client_);
    T result;
    rkv::library::take_status(status_, &result);
    return result;
  }

 private:
  const rkv::Status status_;
  std::optional<rkv::client::Client> client_;
};

Client::Client(std::string_view servers, const ClientOptions& options)
    : state_(std::make_unique<State>(rkv::client::parse_servers(servers), options)) {}
Client::~Client() = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;

ReadResult Client::get(std::string_view key, const ReadOptions& options) {
  return state_->run<ReadResult>([&](rkv::client::Client& client) {
    return result_of(client.get(key, call_options_of(options.timeout, options.consistency)));
  });
}

WriteResult Client::put(std::string_view key, std::string_view value, const WriteOptions& options) {
  return state_->run<WriteResult>([&](rkv::client::Client& client) {
    return result_of(
        client.put(key, value, conditions_of(options), call_options_of(options.timeout)));
  });
}

WriteResult Client::del(std::string_view key, const WriteOptions& options) {
  return state_->run<WriteResult>([&](rkv::client::Client& client) {
    return result_of(client.del(key, conditions_of(options), call_options_of(options.timeout)));
  });
}

WriteResult Client::incr(std::string_view key, std::int64_t amount,
                         std::chrono::milliseconds timeout) {
  return state_->run<WriteResult>([&](rkv::client::Client& client) {
    return result_of(client.incr(key, amount, call_options_of(timeout)));
  });
}

WriteResult Client::append(std::string_view key, std::string_view value,
                           std::chrono::milliseconds timeout) {
  return state_->run<WriteResult>([&](rkv::client::Client& client) {
    return result_of(client.append(key, value, call_options_of(timeout)));
  });
}

TransactResult Client::transact(const Transaction& transaction, std::chrono::milliseconds timeout) {
  return state_->run<TransactResult>([&](rkv::client::Client& client) {
    return result_of(
        client.transact(rkv::library::transaction_of(transaction), call_options_of(timeout)));
  });
}

Page Client::list(const Range& range, const ListOptions& options, std::string_view next) {
  return state_->run<Page>([&](rkv::client::Client& client) {
    return result_of(client.range(rkv::library::query_of(range, options, next),
                                  call_options_of(options.timeout, options.consistency)));
  });
}

}  // namespace librkv
