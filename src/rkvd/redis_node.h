#pragma once

#include <memory>

#include "rkvd/node.h"
#include "rkvd/role_log.h"
#include "server/api/requests.h"
#include "server/redis/redis_backend.h"
#include "server/service/client_service.h"

namespace rkv::daemon {

// --replication redis: an rkvd in front of Redis. It has no data directory and no peers.
class RedisNode final : public Node {
 public:
  explicit RedisNode(const Environment& environment);

  bool has_peers() const override { return false; }
  Release lowest_release() const override { return kOwnRelease; }
  service::ClientService* service() override { return &service_; }
  Status begin(const Ports& ports) override;
  void turn() override;
  bool quiet() const override { return backend_->quiet(); }

 private:
  const Environment environment_;
  const std::unique_ptr<redis::RedisBackend> backend_;
  api::Requests requests_;
  service::ClientService service_;
  RoleLog role_log_;
};

}  // namespace rkv::daemon
