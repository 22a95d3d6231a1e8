#pragma once

#include <memory>
#include <new>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/status.h"
#include "client/core/client.h"
#include "librkv/connection.h"
#include "librkv/convert.h"
#include "librkv/librkv.h"

namespace librkv {

using Caller = rkv::client::Client;
using Servers = rkv::Result<std::vector<rkv::client::Server>>;

// A connection, for which no call throws.
class Client::State {
 public:
  State(Servers servers, const ClientOptions& options, const rkv::net::TlsFiles& tls)
      : connection_(rkv::library::target_of(std::move(servers), options, tls),
                    rkv::library::client_options_of(options)) {}

  // Returns what `call` makes of the client. `state` is null after a move.
  template <typename Call>
  static auto run(const std::unique_ptr<State>& state, const Call& call) noexcept {
    std::invoke_result_t<Call, Caller&> result;
    try {
      const rkv::Status status =
          state == nullptr ? rkv::Status::invalid("this client was moved to another variable")
                           : state->connection_.use([&](Caller& client) { result = call(client); });
      if (!status.ok()) rkv::library::take_status(status, &result);
    } catch (const std::bad_alloc&) {
      result.code = Code::kInternal;
      result.reason = "out of memory";  // short enough to need none
    }
    return result;
  }

  void use_large_limits() noexcept { connection_.use_large_bounds(); }

 private:
  rkv::library::Connection connection_;
};

}  // namespace librkv
