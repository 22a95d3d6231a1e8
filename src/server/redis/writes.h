#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "base/ids.h"
#include "model/kv/command.h"
#include "server/redis/link.h"
#include "server/redis/options.h"
#include "server/redis/servers.h"
#include "server/replica/manager.h"

namespace rkv::redis {

// Sends writes to the primary. Writes that come while a batch is under way form the next batch: one
// script, and one WAIT for the copies at replicas. For the loop's thread.
class Writes {
 public:
  static constexpr std::size_t kBatchMax = 512;            // writes of one script
  static constexpr std::size_t kBatchBytesMax = 4U << 20;  // of their arguments; one may have more

  // Both must outlive the object.
  Writes(const Options& options, Servers& servers) : options_(options), servers_(servers) {}

  // `seen`: see api::Backend.
  using Done = replica::Manager::WriteDone;
  void add(const kv::Command& command, Position seen, Done done);
  // There is another primary. Its epoch must begin before anything is read there.
  void primary_changed() { wants_epoch_ = true; }
  // Begins the next batch if it is time.
  void turn();

  std::size_t waiting() const { return waiting_.size() + (batch_ ? batch_->writes.size() : 0); }
  bool has_work() const { return batch_ == nullptr && (wants_epoch_ || !waiting_.empty()); }
  std::uint64_t begun() const { return begun_; }
  std::uint64_t failed() const { return failed_; }
  std::uint64_t partly() const { return partly_; }  // of those, at too few replicas
  std::uint64_t batches() const { return batches_; }
  // The highest position of any write, and the highest one that enough replicas have confirmed.
  Position position() const { return position_; }
  Position copied() const { return copied_; }

 private:
  struct Write {
    Arguments arguments;
    std::size_t size = 0;  // bytes of them
    bool is_transaction = false;
    Done done;
  };
  struct Batch {
    std::vector<Write> writes;
    std::vector<replica::WriteResult> results;
    bool is_forgotten = false;  // Redis does not have the script any more
  };

  void send(Server& primary, bool by_text);
  void take_results(Server& primary, const Reply& reply);
  void take_copies(std::int64_t count);
  void finish();
  void end(Write& write, const replica::WriteResult& result);

  const Options& options_;
  Servers& servers_;
  std::deque<Write> waiting_;
  std::unique_ptr<Batch> batch_;  // that is under way
  bool wants_epoch_ = false;
  bool by_text_ = false;  // the next batch
  std::uint64_t begun_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t partly_ = 0;
  std::uint64_t batches_ = 0;
  Position position_ = 0;
  Position copied_ = 0;
};

}  // namespace rkv::redis
