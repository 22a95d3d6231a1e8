#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "replication/protocol/list_change.h"
#include "server/members/list_environment.h"
#include "store/machine/change_notes.h"

namespace rkv::members {

// Notes for new replicas what changes in the state of this one, and sends it to them. So they load
// a copy of the state while writes go on. For one thread.
class ChangeSender {
 public:
  // Beyond this, the notes for a new replica are dropped, and it begins again with a newer copy.
  static constexpr std::size_t kNotesBytesMax = std::size_t{256} << 20;  // for all of them

  explicit ChangeSender(const ListEnvironment& environment) : environment_(environment) {}
  ~ChangeSender() { environment_.manager.watch_changes(nullptr); }
  ChangeSender(const ChangeSender&) = delete;
  ChangeSender& operator=(const ChangeSender&) = delete;

  // Begins to note for this replica, unless it does so already. Returns the position after which it
  // has noted all changes.
  Position begin(ReplicaId receiver);
  // Identifies the notes for this replica; 0: there are none.
  std::uint64_t notes_of(ReplicaId receiver) const;
  // Answers STATE_CHANGES.
  protocol::ChangesPart part(ReplicaId receiver, const protocol::ChangesWanted& wanted);
  // Drops the notes for all replicas that do not wait for their vote in this list.
  void keep_for(const MemberList& list);

 private:
  struct Receiver {
    std::uint64_t id = 0;
    kv::ChangeNotes notes;
    std::string answer;  // the last one, encoded
  };
  void note(Position position, const std::vector<kv::Change>& changes,
            const std::vector<kv::ReplyChange>& replies);

  const ListEnvironment& environment_;
  std::map<ReplicaId, Receiver> receivers_;
};

}  // namespace rkv::members
