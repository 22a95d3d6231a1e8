// The part of ReplicaData that keeps the member list where there is no common log: under 2pc and
// forward.

#include <utility>

#include "base/xdr.h"
#include "datadir/replica_data.h"

namespace rkv::datadir {

// A replica that has joined begins with the list at that time. One that was recovered alone has no
// record either.
Status ReplicaData::load_list() {
  const Result<std::optional<std::string>> found = store_->metadata(kListKey);
  if (!found.ok()) return found.status();
  const Result<std::optional<std::string>> origin = store_->metadata(storage::kNewcomerName);
  if (!origin.ok()) return origin.status();
  Status decoded;
  const std::string& record = found.value().value_or("");
  if (!record.empty()) decoded = xdr::decode(record, list_);
  const std::string& from = origin.value().value_or("");
  if (decoded.ok() && !from.empty()) decoded = xdr::decode(from, state_origin_);
  if (!decoded.ok()) {
    return Status::invalid("data directory " + options_.data_dir +
                           " is damaged: its member list: " + decoded.reason());
  }
  knows_outcomes_ = list_.members.slot != 0;
  if (joined_ && joined_->slot > list_.members.slot) list_.members = *joined_;
  return {};
}

void ReplicaData::save_list(const protocol::ListRecord& record, std::function<void()> done) {
  put(kListKey, xdr::encode(record), [this, record, done = std::move(done)] {
    list_ = record;
    done();
  });
}

// Without a common log, a list that another replica has in force is in force here too.
void ReplicaData::learn_members(const MembersAt& members) {
  if (!has_common_log() && members.slot > list_.members.slot) {
    list_ = protocol::with_decided(list_, members);
    knows_outcomes_ = true;
    put(kListKey, xdr::encode(list_), [] {});
  }
  keep_newest_members(members);
}

const MembersAt& ReplicaData::present_members() const {
  return has_common_log() ? store_->members() : list_.members;
}

void ReplicaData::note_state_origin(const StateOrigin& origin, std::function<void()> done) {
  state_origin_ = origin;
  const bool has_vote = origin == StateOrigin();
  put(storage::kNewcomerName.data(), has_vote ? "" : xdr::encode(origin), std::move(done));
}

}  // namespace rkv::datadir
