#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "model/kv/revision_times.h"
#include "store/cache/key_counts.h"
#include "store/cache/store.h"
#include "store/cache/summary.h"
#include "store/history/records.h"

namespace rkv::storage {

// Changes on their way to the database, with the position that they lead to. The changes of entries
// are records of the journal. The writing thread does the look-ups, in last_changes().
class RocksChanges {
 public:
  // Begins a position, which must be above those added before.
  void add(Position position);
  // Adds the next records of the journal, and the summary that they lead to.
  void add(const kv::RecordSlices& records, const kv::Summary& summary);
  void add_times(const kv::TimeSpans& times) {
    times_.insert(times_.end(), times.begin(), times.end());
  }
  void add_counts(const kv::CountChanges& counts) {
    counts_.insert(counts_.end(), counts.begin(), counts.end());
  }
  // Adds a record of FORMAT.txt without content, or removes it.
  void add_note(std::string key, bool is_there);
  // Copies a reply's change, which belongs to the position added last. `is_new`: the change adds a
  // reply whose id had none just before.
  void add(const kv::ReplyChange& change, bool is_new);
  // Adds an epoch of the session table that begins with the position added last.
  void add_epoch(std::uint64_t epoch) { epoch_ = epoch; }
  // Adds the member list that is in force after the position added last.
  void add_members(const MembersAt& members) { members_ = members; }
  // Adds the changes of leases and marks at the position added last.
  void add_coordination(const kv::OtherChanges& others);
  // Adds all changes of another object, which must come after these.
  void append(RocksChanges&& later);
  const kv::RecordSlices& records() const { return records_; }
  const kv::TimeSpans& times() const { return times_; }
  const kv::CountChanges& counts() const { return counts_; }
  const kv::Summary& summary() const { return summary_; }
  const std::optional<kv::StateMarks>& marks() const { return marks_; }
  // In the order of adding.
  const std::vector<std::pair<std::string, bool>>& notes() const { return notes_; }

  // The position of the changes added last.
  Position position() const { return position_; }
  bool empty() const { return position_ == 0; }
  // Bytes in memory. The result of last_changes() takes less on disk.
  std::size_t size() const { return size_ + leases_.size() * kLeaseSize; }

  // A key and its last change. The views refer to the RocksChanges that it comes from.
  struct LastChange {
    std::string_view key;
    bool removed = false;
    std::uint64_t version = 0;  // this and the following are set unless removed
    Position position = 0;
    Position created = 0;
    kv::LeaseId lease = 0;
    std::string_view value;
  };
  // The changes to write: only the last one of each key and each reply, in the order of the keys
  // and ids. Replies that were added and dropped within these changes are omitted.
  struct LastChanges {
    std::vector<LastChange> entries;
    std::vector<kv::ReplyChange> replies;
    std::optional<std::uint64_t> epoch;  // the last one that began
    std::optional<MembersAt> members;    // the last ones
    std::vector<kv::LeaseChange> leases;
    std::optional<kv::StateMarks> marks;
  };
  LastChanges last_changes() const;

 private:
  static constexpr std::size_t kLeaseSize = 80;  // bytes of a node of leases_

  std::string& buffer_for(std::size_t size);

  kv::RecordSlices records_;
  kv::TimeSpans times_;
  kv::CountChanges counts_;
  kv::Summary summary_;
  std::vector<std::pair<std::string, bool>> notes_;
  // The changes of replies in the order of adding. No change spans two buffers.
  std::vector<std::string> buffers_;
  std::size_t size_ = 0;
  Position position_ = 0;
  std::optional<std::uint64_t> epoch_;
  std::optional<MembersAt> members_;
  std::map<kv::LeaseId, std::optional<kv::Lease>> leases_;  // the last change of each
  std::optional<kv::StateMarks> marks_;
};

}  // namespace rkv::storage
