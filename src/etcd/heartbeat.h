#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/core/async_client.h"
#include "etcd/failure_window.h"
#include "etcd/gateway.h"
#include "os/net/address.h"

namespace rkv::etcd {

// Tells every replica at intervals that this gateway serves. So the others notice its silence, also
// when the replica of its own host ends with it. It also tells them of each snapshot, and
// whether most calls fail. For the loop's thread.
class Heartbeat {
 public:
  // `loop` and `gateway` must outlive the object. `own`: where etcd's clients connect.
  // `found` gets each list of the replicas.
  using Found = std::function<void(const client::ReplicaList& list)>;
  Heartbeat(net::EventLoop& loop, Gateway& gateway, client::Target target, const net::Address& own,
            Found found);

 private:
  void ask_for_replicas();
  void tell(const std::vector<client::Server>& servers);
  void tell_news();
  void share(client::ShareNotes::News news);

  net::EventLoop& loop_;
  const Gateway& gateway_;
  Upstream& upstream_;
  const client::Target target_;
  const client::AskRecent call_;
  const Found found_;
  std::map<std::string, std::unique_ptr<client::AsyncClient>> clients_;  // by the server's name
  client::AsyncClient own_server_{
      loop_, target_, {.retry_until_deadline = false, .discover = false}};
  FailureWindow failures_;
  std::uint64_t snapshots_told_ = 0;
  env::Timer timer_{upstream_.timers()};
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace rkv::etcd
