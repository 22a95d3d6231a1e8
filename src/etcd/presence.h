#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/async_client.h"
#include "etcd/backend.h"
#include "net/address.h"

namespace rkv::etcd {

// Tells every replica at intervals that this gateway serves. So the others notice its silence, also
// when the replica of its own host ends with it. For the loop's thread.
class Presence {
 public:
  // `backend` must outlive the object. `own`: where etcd's clients connect.
  Presence(Backend& backend, client::Target target, const net::Address& own);
  ~Presence() { backend_.loop().cancel_timer(timer_); }
  Presence(const Presence&) = delete;
  Presence& operator=(const Presence&) = delete;

 private:
  void ask_for_replicas();
  void tell(const std::vector<client::Server>& servers);

  Backend& backend_;
  const client::Target target_;
  const client::AskRecent call_;
  std::map<std::string, std::unique_ptr<client::AsyncClient>> clients_;  // by the server's name
  net::EventLoop::TimerId timer_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace rkv::etcd
