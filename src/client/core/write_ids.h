#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/ids.h"
#include "client/core/results.h"

namespace rkv::client {

// Gives operation ids to the writes of one client, in the order in which they are first sent, as
// kv_operation_id in kv.x describes. Uses no clock and no network.
class WriteIds {
 public:
  // The most writes from the lowest sequence without a result on. The cluster remembers this many
  // results of a client, and expires a write that is further back.
  static constexpr std::uint64_t kWindow = 1024;

  explicit WriteIds(std::uint64_t client) : client_(client) {}

  std::uint64_t client() const { return client_; }

  // Continues to count from the first sequence of the session, if it is higher than the next one.
  void open(const Session& session) {
    if (session.first_sequence > next_) next_ = session.first_sequence;
    protect_ = session.ids_protect;
    tell_seen_ = session.may_lose_writes;
  }
  // Whether a write that is sent twice with one id is applied once. The latest session says it.
  bool protect() const { return protect_; }
  // Whether every call says what the client has seen, and not only a sequential read. The latest
  // session says it too.
  bool tell_seen() const { return tell_seen_; }

  // Whether another write may begin.
  bool has_room() const {
    return outstanding_.empty() || begun_ - outstanding_.begin()->second < kWindow;
  }

  // A new sequence, outstanding until end().
  std::uint64_t begin() {
    outstanding_.emplace_hint(outstanding_.end(), next_, begun_++);
    return next_++;
  }
  // The write has a result, or its result is not wanted any more.
  void end(std::uint64_t sequence) { outstanding_.erase(sequence); }

  // The id to send now, with the present first_outstanding.
  OperationId id_of(std::uint64_t sequence) const {
    return {client_, sequence, outstanding_.empty() ? sequence : outstanding_.begin()->first};
  }

 private:
  const std::uint64_t client_;
  bool protect_ = false;
  bool tell_seen_ = false;
  std::uint64_t next_ = 0;
  std::uint64_t begun_ = 0;                             // number of writes so far
  std::map<std::uint64_t, std::uint64_t> outstanding_;  // sequences, each with its number among all
                                                        // writes
};

}  // namespace rkv::client
