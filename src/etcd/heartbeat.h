#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/async_client.h"
#include "etcd/upstream/upstream.h"
#include "net/address.h"

namespace rkv::etcd {

// Tells every replica at intervals that this gateway serves. So the others notice its silence, also
// when the replica of its own host ends with it. For the loop's thread.
class Heartbeat {
 public:
  // `loop` and `upstream` must outlive the object. `own`: where etcd's clients connect.
  Heartbeat(net::EventLoop& loop, Upstream& upstream, client::Target target,
            const net::Address& own);

 private:
  void ask_for_replicas();
  void tell(const std::vector<client::Server>& servers);

  net::EventLoop& loop_;
  Upstream& upstream_;
  const client::Target target_;
  const client::AskRecent call_;
  std::map<std::string, std::unique_ptr<client::AsyncClient>> clients_;  // by the server's name
  env::Timer timer_{upstream_.timers()};
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace rkv::etcd
