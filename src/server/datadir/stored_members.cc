#include "server/datadir/stored_members.h"

#include <string>
#include <utility>

#include "base/xdr.h"
#include "store/files/format.h"

namespace rkv::datadir {
namespace {

constexpr const char* kRemovalKey = "removed";

}  // namespace

Status StoredMembers::load() {
  Result<std::optional<std::string>> found = files_.store().metadata(kNewestMembersKey);
  if (!found.ok()) return found.status();
  Status decoded = found.value() ? xdr::decode(*found.value(), newest_known_) : Status();
  found = files_.store().metadata(kSelfKey);
  if (!found.ok()) return found.status();
  if (decoded.ok() && found.value()) decoded = xdr::decode(*found.value(), self_.emplace());
  found = files_.store().metadata(kJoinedKey);
  if (!found.ok()) return found.status();
  if (decoded.ok() && found.value()) decoded = xdr::decode(*found.value(), joined_.emplace());
  found = files_.store().metadata(kRemovalKey);
  if (!found.ok()) return found.status();
  if (decoded.ok() && found.value()) decoded = xdr::decode(*found.value(), removal_);
  if (!decoded.ok()) return Status::invalid("its copy of the member list");
  return files_.has_common_log() ? Status() : load_list();
}

// A replica that has joined begins with the list at that time. One that was recovered alone has no
// record either.
Status StoredMembers::load_list() {
  const Result<std::optional<std::string>> found = files_.store().metadata(kListKey);
  if (!found.ok()) return found.status();
  const Result<std::optional<std::string>> origin = files_.store().metadata(storage::kNewcomerName);
  if (!origin.ok()) return origin.status();
  Status decoded;
  const std::string& record = found.value().value_or("");
  if (!record.empty()) decoded = xdr::decode(record, list_);
  const std::string& from = origin.value().value_or("");
  if (decoded.ok() && !from.empty()) decoded = xdr::decode(from, state_origin_);
  if (!decoded.ok()) return Status::invalid("its member list: " + decoded.reason());
  knows_outcomes_ = list_.members.slot != 0;
  if (joined_ && joined_->slot > list_.members.slot) list_.members = *joined_;
  return {};
}

Status StoredMembers::note_joined(const MembersAt& members) {
  joined_ = members;
  if (!files_.has_common_log() && members.slot > list_.members.slot) list_.members = members;
  return files_.store().put_metadata(kJoinedKey, xdr::encode(members));
}

// Without a common log, a list that another replica has in force is in force here too.
void StoredMembers::learn(const MembersAt& members) {
  if (!files_.has_common_log() && members.slot > list_.members.slot) {
    list_ = protocol::with_decided(list_, members);
    knows_outcomes_ = true;
    metadata_.put(kListKey, xdr::encode(list_), [] {});
  }
  keep_newest(members);
}

// The newer one: the list in the state may be older while a new replica receives the writes.
const MembersAt& StoredMembers::at_start() const {
  if (!files_.has_common_log()) return list_.members;
  const MembersAt& stored = files_.store().members();
  return joined_ && joined_->slot > stored.slot ? *joined_ : stored;
}

// Once the members have changed, the replicas file may be a newer one. Until this replica has
// learned of the change, those count whose disks it has written down.
std::vector<Member> StoredMembers::in_force(const std::vector<ReplicaAddress>& file,
                                            const admission::Record& record) const {
  std::vector<Member> members;
  for (const Member& member : at_start().list.members) {
    if (member.has_joined()) members.push_back(member);
  }
  if (!members.empty()) {
    const bool is_member = at_start().list.find(files_.identity().replica) != nullptr;
    if (!is_member && self_) members.push_back(*self_);
    return members;
  }
  const auto disk_of = [&record](ReplicaId id) {
    const auto known = record.disks.find(id);
    return known == record.disks.end() ? DiskId() : known->second;
  };
  if (newest_known_.slot == 0 || record.disks.size() < 2) {
    for (const ReplicaAddress& each : file) members.push_back({each, disk_of(each.id), true, {}});
    return members;
  }
  for (const auto& [id, disk] : record.disks) {
    Member member{{id, ""}, disk, true, {}};
    for (const ReplicaAddress& each : file) {
      if (each.id == id) member.address = each;
    }
    if (const Member* const newer = newest_known_.list.find(id)) member.address = newer->address;
    members.push_back(std::move(member));
  }
  return members;
}

void StoredMembers::note_list_on_disk() {
  Identity identity = files_.identity();
  if (std::exchange(identity.has_members, true)) return;
  files_.set_identity(identity);
  metadata_.put(kIdentityKey, identity.encode(), [] {});
}

const MembersAt& StoredMembers::newest() const {
  return newest_known_.slot > at_start().slot ? newest_known_ : at_start();
}

// A list that the state has is kept too, in case that the state gets lost.
void StoredMembers::keep_newest(const MembersAt& newest) {
  if (newest.slot <= newest_known_.slot) return;
  newest_known_ = newest;
  metadata_.put(kNewestMembersKey, xdr::encode(newest_known_), [] {});
}

void StoredMembers::note_self(const Member& self) {
  if (self_ == self) return;
  self_ = self;
  metadata_.put(kSelfKey, xdr::encode(self), [] {});
}

void StoredMembers::note_removal(const DiskId& disk, const std::string& reason) {
  if (!removal(disk).empty()) return;
  removal_ = {disk, reason.substr(0, kReasonSizeMax)};
  metadata_.put(kRemovalKey, xdr::encode(removal_), [] {});
}

void StoredMembers::save_list(const protocol::ListRecord& record, std::function<void()> done) {
  metadata_.put(kListKey, xdr::encode(record), [this, record, done = std::move(done)] {
    list_ = record;
    done();
  });
}

void StoredMembers::note_state_origin(const protocol::StateOrigin& origin,
                                      std::function<void()> done) {
  state_origin_ = origin;
  const bool has_vote = origin == protocol::StateOrigin();
  metadata_.put(storage::kNewcomerName.data(), has_vote ? "" : xdr::encode(origin),
                std::move(done));
}

}  // namespace rkv::datadir
