#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "server/redis/codec.h"
#include "server/redis/link.h"
#include "server/redis/options.h"
#include "server/redis/scripts.h"
#include "server/redis/servers.h"
#include "server/replica/read_queue.h"

namespace rkv::redis {

// Sends reads to the server that may answer them: linearizable ones to the primary, the others to a
// replica. A sequential read goes on at the primary if the replica does not have yet what its
// client has seen. For the loop's thread.
class Reads {
 public:
  static constexpr std::size_t kKeysMax = 32;  // of one MGET

  // `position` is that of the state that was read. `data` is empty unless the status is success; it
  // is the data of the key, or the whole reply of the script.
  using Done =
      std::move_only_function<void(const Status& status, Position position, const Reply& data)>;

  // `wanted` is called when turn() gets new work. All references must outlive the object.
  Reads(const Options& options, Servers& servers, std::function<void()> wanted)
      : options_(options), servers_(servers), wanted_(std::move(wanted)) {}

  void get(const std::string& key, const kv::ReadOptions& options, Done done);
  // A script that only reads.
  void run(Script script, Arguments arguments, const kv::ReadOptions& options, Done done);
  // Sends everything that has come since the last turn.
  void turn();

  std::size_t waiting() const { return waiting_.size() + under_way_; }
  std::uint64_t begun() const { return begun_; }
  std::uint64_t at_replicas() const { return at_replicas_; }  // that replicas have answered

 private:
  struct Read {
    kv::ReadOptions options;
    Done done;
    bool is_script = false;
    Script script = Script::kRead;
    Arguments arguments;  // the key, or those of the script
    bool needs_primary = false;
    bool by_text = false;
    int attempts = 0;
  };
  using Batch = std::vector<Read>;

  void add(Read read);
  Server* choose(const Read& read);
  void send_keys(Server& server, Batch batch);
  void send_script(Server& server, Read read);
  void take(const Server& server, bool is_primary, Read read, const Reply& reply,
            const Reply& data);
  void try_again(Read read, const Status& status);

  const Options& options_;
  Servers& servers_;
  const std::function<void()> wanted_;
  Batch waiting_;
  std::size_t under_way_ = 0;
  std::uint64_t begun_ = 0;
  std::uint64_t at_replicas_ = 0;
};

}  // namespace rkv::redis
