#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "server/redis/link.h"
#include "server/redis/options.h"
#include "server/redis/scripts.h"
#include "server/redis/shards.h"

namespace rkv::redis {

// Makes calls about single slots of a Redis Cluster, each at the server that has the slot then.
// While a slot moves or has no server, it repeats the call until its time is over.
//
// Only plain commands follow ASK. A script uses keys that it does not declare, and the new server
// of a moving slot would show those as absent that are still at the old one. The old server refuses
// a script that uses a key which it lacks. For the loop's thread.
class ClusterCalls {
 public:
  struct Call {
    std::uint32_t slot = 0;
    Arguments arguments;           // of the script, or the whole command
    std::optional<Script> script;  // none: `arguments` is the command
    // A write: it is not repeated once its outcome is unknown. A script only.
    bool is_write = false;
    // `reply` is missing unless the status is success.
    std::move_only_function<void(const Status& status, const Reply& reply)> done;
    // For writes, after `done`: the number of replicas that have confirmed the write. Empty: it is
    // not wanted.
    std::move_only_function<void(std::int64_t copies)> copied;

    // Set by ClusterCalls.
    TimePoint until;
    std::optional<net::HostPort> asked;  // the server that ASK has named for the next attempt
    bool by_text = false;
  };

  // All references must outlive the object.
  ClusterCalls(net::EventLoop& loop, const Options& options, Shards& shards);
  ~ClusterCalls();
  ClusterCalls(const ClusterCalls&) = delete;
  ClusterCalls& operator=(const ClusterCalls&) = delete;

  void add(Call call);
  // Sends what has come since the last turn, and one WAIT for the writes to each server.
  void turn();

  std::size_t waiting() const;
  std::uint64_t redirections() const { return redirections_; }

 private:
  // The writes that went to one server in one turn, and wait for their copies.
  using Batch = std::vector<std::move_only_function<void(std::int64_t copies)>>;
  using Batches = std::map<Server*, std::shared_ptr<Batch>>;

  void send_write(Server& server, Call call, Batches& batches);
  void send(Server& server, Call call, const std::shared_ptr<Batch>& batch);
  void take(Server& server, Call call, const Reply& reply, Batch* batch);
  void take_error(Server& server, Call call, std::string_view error);
  void hold(Call call, const Status& status);
  void wait_for_copies(Server& server, std::shared_ptr<Batch> batch);

  net::EventLoop& loop_;
  const Options& options_;
  Shards& shards_;
  std::vector<Call> waiting_;
  std::vector<Call> held_;  // until the timer
  // The servers with a WAIT under way, and the writes that are sent after it. WAIT blocks its
  // connection, so several would add their times.
  std::map<Server*, std::vector<Call>> behind_wait_;
  net::EventLoop::TimerId timer_ = 0;
  std::size_t under_way_ = 0;
  std::uint64_t redirections_ = 0;
};

}  // namespace rkv::redis
