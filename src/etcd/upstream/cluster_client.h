#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>

#include "base/ids.h"
#include "client/core/client_options.h"
#include "client/core/procedures.h"

namespace rkv::etcd {

// A client of the cluster, as the gateway uses it. It has the contract of client::AsyncClient, with
// one difference: callbacks that have not run when it is destroyed are dropped. For one thread.
class ClusterClient {
 public:
  virtual ~ClusterClient() = default;

  template <typename Request, typename Done>
  void call(Request request, Done done, const client::CallOptions& options) {
    auto unless_closed = [this, done = std::move(done)](typename Request::Answer&& answer) mutable {
      if (!is_closed_) done(std::move(answer));
    };
    start(Pending<Request>{std::move(request), std::move(unless_closed)}, options);
  }
  virtual void cancel(std::uint64_t tag) = 0;
  virtual std::size_t operations_under_way() const = 0;
  virtual void saw(Position position) = 0;
  virtual void forget_seen() = 0;

 protected:
  template <typename Request>
  struct Pending {
    Request request;
    client::Done<Request> done;
  };
  template <typename... Requests>
  using OneOf = std::variant<Pending<Requests>...>;
  using AnyCall = OneOf<client::Put, client::Get, client::Transact, client::ReadPage, client::Watch,
                        client::Grant, client::Renew, client::Revoke, client::ReadLeases,
                        client::Compact, client::AskReplicas, client::AskStatus, client::TryHealth,
                        client::AskRecent, client::Purge, client::ChangeMembers>;

  virtual void start(AnyCall&& call, const client::CallOptions& options) = 0;
  // From now on no callback runs.
  void close() { is_closed_ = true; }

 private:
  bool is_closed_ = false;
};

}  // namespace rkv::etcd
