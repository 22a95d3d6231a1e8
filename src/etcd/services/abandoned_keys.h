#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "base/env/timer.h"
#include "etcd/keys/range_reader.h"

namespace rkv::etcd {

// Removes the keys of Lock and Campaign calls that have ended before they won. It goes on through
// an outage. For the loop's thread.
//
// A client may repeat its call at any gateway, and all those calls have the same key. Each of them
// puts the key before it may win. So no call has won with a key, and it may be removed, if
//  - the call has created it, and nobody has put it since; or
//  - an older key of the lock still exists.
// The delete has these conditions as its compares. A key that a later call has put is left to that
// call.
class AbandonedKeys {
 public:
  // Beyond this, a further key stays until its lease ends.
  static constexpr std::size_t kBytesMax = std::size_t{16} << 20;
  static constexpr std::size_t kRemovalsAtOnce = 64;

  struct Key {
    std::string lock;
    std::string key;
    std::uint64_t generation = 0;  // of the cluster that has it
    std::int64_t put_at = 0;       // the revision of the call's put; 0: not known
    bool is_created = false;       // by that put
  };

  // The object must be destroyed in the same turn as its arguments.
  AbandonedKeys(Upstream& upstream, MemoryBudget& memory, RangeReader& ranges)
      : upstream_(upstream), memory_(memory), ranges_(ranges), pause_(upstream.timers()) {}

  void add(Key key);
  bool empty() const { return waiting_.empty() && under_way_ == 0; }

 private:
  void go_on();
  void find_holder(const Key& key);
  void remove(const Key& key, pb::TxnRequest txn);
  void end_attempt(const Key& key, const Error& error, bool has_new_holder = false);

  Upstream& upstream_;
  MemoryBudget& memory_;
  RangeReader& ranges_;
  std::deque<Key> waiting_;
  std::size_t under_way_ = 0;
  std::size_t bytes_ = 0;  // of both
  env::Timer pause_;
};

}  // namespace rkv::etcd
