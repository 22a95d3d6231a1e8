#include "librkv/librkv.h"

#include <cstdlib>
#include <utility>

#include "base/limits.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "base/time.h"
#include "base/version.h"
#include "client/core/client.h"
#include "client/core/target.h"
#include "client/recipes/health.h"
#include "client/recipes/listing.h"
#include "librkv/client_state.h"
#include "librkv/convert.h"
#include "os/net/files.h"

namespace librkv {
namespace {

using rkv::library::call_options_of;
using rkv::library::conditions_of;
using rkv::library::result_of;
using rkv::library::take_status;

Servers servers_of_file(const std::string& path) {
  const auto replicas = rkv::net::read_replicas_file(path);
  if (!replicas.ok()) return rkv::Status::invalid(replicas.status().reason());
  return rkv::client::servers_of(replicas.value());
}

rkv::net::TlsFiles tls_of_environment() {
  const auto file_of = [](const char* variable) {
    const char* const path = secure_getenv(variable);
    return rkv::net::TlsFile{path == nullptr ? "" : path, variable};
  };
  return {file_of(rkv::client::kCaVariable), file_of(rkv::client::kCertVariable),
          file_of(rkv::client::kKeyVariable)};
}

rkv::net::TlsFiles tls_of(const TlsFiles& tls) {
  return {{tls.ca, "TlsFiles::ca"}, {tls.cert, "TlsFiles::cert"}, {tls.key, "TlsFiles::key"}};
}

}  // namespace

static_assert(kHeaderVersion == rkv::kSoftwareVersion);
static_assert(kKeySizeMax == rkv::kKeySizeMax && kValueSizeMax == rkv::kValueSizeMax);
static_assert(kStepsMax == rkv::kStepsMax);
static_assert(kLargeKeySizeMax == rkv::kLargeBounds.key_size);
static_assert(kLargeValueSizeMax == rkv::kLargeBounds.value_size);
static_assert(kLargeStepsMax == rkv::kLargeBounds.steps);

std::string_view version() { return rkv::kSoftwareVersion; }

std::string_view to_string(Code code) {
  if (code == Code::kConditionFailed) return "the condition does not hold";
  if (code == Code::kCanceled) return "canceled";
  return rkv::to_string(rkv::library::status_code_of(code));
}

Range Range::of_prefix(std::string_view prefix) {
  rkv::client::Range range = rkv::client::Range::of_prefix(prefix);
  return {std::move(range.first), std::move(range.end)};
}

Client::Client(std::string_view servers, const ClientOptions& options)
    : Client(std::make_unique<State>(rkv::client::parse_servers(servers), options,
                                     tls_of_environment())) {}
Client::Client(std::string_view servers, const ClientOptions& options, const TlsFiles& tls)
    : Client(std::make_unique<State>(rkv::client::parse_servers(servers), options, tls_of(tls))) {}
Client::Client(std::unique_ptr<State> state) : state_(std::move(state)) {}
Client Client::from_file(const std::string& path, const ClientOptions& options) {
  return Client(std::make_unique<State>(servers_of_file(path), options, tls_of_environment()));
}
Client Client::from_file(const std::string& path, const ClientOptions& options,
                         const TlsFiles& tls) {
  return Client(std::make_unique<State>(servers_of_file(path), options, tls_of(tls)));
}
Client::~Client() = default;
Client::Client(Client&& other) noexcept = default;
Client& Client::operator=(Client&& other) noexcept = default;

void Client::use_large_limits() noexcept {
  if (state_ != nullptr) state_->use_large_limits();
}

ReadResult Client::get(std::string_view key, const ReadOptions& options) {
  return State::run(state_, [&](Caller& client) {
    rkv::client::CallOptions call = call_options_of(options);
    if (options.revision != 0) return result_of(get_at(client, key, options.revision, call));
    rkv::client::ReadOutcome outcome = client.get(key, call);
    // The longest values that a datagram holds leave no room for the revisions.
    if (outcome.status.code() == rkv::StatusCode::kOverLimit) {
      call.wants_revisions = call.wants_leases = false;
      outcome = client.get(key, call);
    }
    return result_of(std::move(outcome));
  });
}

ReadManyResult Client::get_many(const std::vector<std::string>& keys, const ReadOptions& options) {
  return State::run(state_, [&](Caller& client) {
    if (options.revision != 0) {
      ReadManyResult refused;
      take_status(rkv::Status::invalid("get_many() reads the present only"), &refused);
      return refused;
    }
    return result_of(client.get_many(keys, call_options_of(options)));
  });
}

WriteResult Client::put(std::string_view key, std::string_view value, const WriteOptions& options) {
  return State::run(state_, [&](Caller& client) {
    return result_of(
        client.put(key, value, conditions_of(options), call_options_of(options.timeout)));
  });
}

WriteResult Client::del(std::string_view key, const WriteOptions& options) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.del(key, conditions_of(options), call_options_of(options.timeout)));
  });
}

WriteResult Client::incr(std::string_view key, std::int64_t amount,
                         std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.incr(key, amount, call_options_of(timeout)));
  });
}

WriteResult Client::append(std::string_view key, std::string_view value,
                           std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.append(key, value, call_options_of(timeout)));
  });
}

TransactResult Client::transact(const Transaction& transaction, std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.call(rkv::client::Transact{rkv::library::transaction_of(transaction)},
                                 call_options_of(timeout)));
  });
}

Page Client::list(const Range& range, const ListOptions& options, std::string_view next) {
  return State::run(state_, [&](Caller& client) {
    return result_of(
        client.call(rkv::client::ReadPage{rkv::library::query_of(range, options, next)},
                    call_options_of(options)));
  });
}

BatchResult Client::batch(const std::vector<Step>& writes, std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    std::vector<rkv::client::Step> steps;
    steps.reserve(writes.size());
    for (const Step& write : writes) {
      if (write.kind == Step::Kind::kGet || write.kind == Step::Kind::kDelRange) {
        BatchResult refused;
        take_status(rkv::Status::invalid("a batch takes put, del, incr and append only"), &refused);
        return refused;
      }
      steps.push_back(rkv::library::step_of(write));
    }
    return result_of(client.write_many(steps, call_options_of(timeout)));
  });
}

CountResult Client::del_range(const Range& range, std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.delete_range({range.first, range.end}, call_options_of(timeout)));
  });
}

CountResult Client::count(const Range& range, const ReadOptions& options) {
  return State::run(state_, [&](Caller& client) {
    return result_of(
        count_range(client, {range.first, range.end}, call_options_of(options), options.revision));
  });
}

Result Client::health(const HealthOptions& options) {
  return State::run(state_, [&](Caller& client) {
    const rkv::Duration timeout = rkv::library::duration_of(options.timeout);
    rkv::Status status = try_to_read(client, timeout);
    if (status.ok() && options.write) {
      status = try_to_write(client, timeout, [] { return rkv::Status(); });
    }
    Result result;
    take_status(status, &result);
    return result;
  });
}

ReplicasResult Client::replicas(std::chrono::milliseconds timeout) {
  return State::run(state_, [&](Caller& client) {
    return result_of(client.call(rkv::client::AskReplicas(), call_options_of(timeout)));
  });
}

}  // namespace librkv
