#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/ids.h"
#include "model/kv/command.h"
#include "model/kv/range.h"
#include "store/cache/store.h"

namespace rkv::kv {

// The keys that commands may change which are not applied yet. A read of other keys need not wait
// for them. Both branches of a transaction count, and so does the end of a lease.
class QueuedChanges {
 public:
  // In the order of the positions.
  void add(Position position, const Command& command);
  void forget_up_to(Position applied);
  // `store` has the state before the first of the commands.
  bool may_change(std::string_view key, const Store& store) const;

 private:
  // Each item stays until the last position that has named it is forgotten.
  template <typename Item>
  struct Named {
    using Counts = std::map<Item, std::size_t, std::less<>>;
    void add(Position position, Item item);
    void forget_up_to(Position applied);

    Counts counts;
    std::deque<std::pair<Position, typename Counts::iterator>> in_order;
  };

  Named<std::string> keys_;
  Named<std::pair<std::string, std::string>> ranges_;  // Range::first and Range::end
  Named<LeaseId> ending_leases_;
};

}  // namespace rkv::kv
