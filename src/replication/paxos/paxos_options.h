#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/time.h"
#include "model/cluster/election_times.h"
#include "model/cluster/member_list.h"

namespace rkv::paxos {

constexpr std::uint64_t kWindowSlotsMax = 4096;  // the most that Options::window_slots_max may be

struct Options {
  // Whether a command frees space on the disk. Such a command is still accepted when the disk is
  // too full for others. Empty: no command does.
  std::function<bool(std::string_view command)> frees_space;
  ReplicaId self;
  std::vector<ReplicaId> replicas;  // the members, with this one, as long as they never changed
  MembersAt members;                // slot 0: they never changed
  // The member list in a command; null if there is none. Empty: no command has one.
  std::function<std::shared_ptr<const MemberList>(std::string_view command)> members_in;
  std::uint64_t seed = 0;  // for the random election timeouts

  // A leader sends each follower a message at least this often.
  Duration heartbeat = milliseconds(kDefaultHeartbeatMs);
  // A leader reports chosen slots at once only to followers whose clients wait. The others get the
  // report with the next values, or after this time.
  Duration news_delay = milliseconds(5);
  // A replica campaigns when it has not heard from a leader for a random time between these two,
  // unless it still trusts that leader or a candidate (incumbent.h).
  Duration election_min = milliseconds(kDefaultElectionMs);
  Duration election_max = election_min * 2;
  // After a vote or a heartbeat an acceptor promises nothing to other replicas for this long. At
  // most election_min.
  Duration lease = election_min;
  // The lease that this replica may have granted before it was restarted.
  Duration earlier_lease;
  // A leader steps down if its own votes are not on disk after this time plus half a second for
  // each MiB. Meanwhile the votes of the followers get values chosen, if they are a majority.
  Duration disk_stall_max = seconds(5);
  // A follower leaves a leader that answers its inquiries, but sends no Accept for this long.
  Duration unheard_max = seconds(5);
  // A leader steps down if a proposal has waited this long for followers that cannot catch up, and
  // no slot was chosen meanwhile.
  Duration unchosen_max = seconds(5);
  // A replica refuses a leader or a candidate that it could not call for this long (reach.h). That
  // is longer than it takes to connect again.
  Duration unreachable_max = seconds(1);

  // A client's write or read fails when it is this old.
  Duration request_timeout = milliseconds(kDefaultRequestTimeoutMs);
  // When there has been no leader for this time and for the time of two elections, new requests are
  // refused at once. Clients also ask another replica after 2 s without an answer.
  Duration leaderless_max = milliseconds(1500);
  std::size_t waiting_max = 65536;           // writes that wait for a leader or for their result
  std::size_t waiting_bytes_max = 64 << 20;  // the bytes of those writes

  // How far a leader may propose beyond the last chosen slot.
  std::uint64_t window_slots_max = kWindowSlotsMax;
  std::size_t window_bytes_max = 4 << 20;
  // Values of up to this size pass longer ones that wait for room in the window.
  std::size_t short_value_bytes = kShortCallSizeMax;
  // The limits of one message; a single value always fits.
  std::size_t message_values_max = 512;
  std::size_t message_bytes_max = 2 << 20;
  // The most values in an answer to a Fetch. A lagging replica gets a whole window at a time; with
  // less it would not catch up with a busy leader.
  std::size_t fetched_values_max = kFetchedMax;
  // The most unanswered messages to one replica. A leader may have this many with values, and this
  // many heartbeats. A follower gets twice as many with values to keep up with a quicker one.
  std::size_t messages_in_flight_max = 8;
  // Chosen values that are kept in memory for lagging replicas, although the state has them.
  std::uint64_t kept_slots = std::uint64_t{1} << 20;
  std::size_t kept_bytes = 64 << 20;
  // Values that every member has learned are dropped from memory, down to this many bytes. The
  // members are asked this often while more is kept.
  std::size_t always_kept_bytes = 1 << 20;
  Duration census_interval = seconds(2);
  // When a leader has filled half of kept_bytes or kept_slots, a new member may need values from
  // the older half. The leader then proposes no faster than that member learns, provided that it
  // has learned something within this time. Otherwise it might never catch up and get its vote.
  Duration lag_patience = milliseconds(500);
  // Chosen values beyond those, kept because the state on disk does not have them yet. A leader
  // with more takes no writes.
  std::size_t unsaved_bytes_max = 256 << 20;
  // A backlog of commands that are not applied counts as that after this time.
  Duration backlog_patience = seconds(2);
  // Chosen values that cannot be logged yet because the acceptor is stopped, and its log with it.
  // With more than this, the replica fetches nothing, and takes no writes as a leader.
  std::size_t unwritten_slots_max = 65536;
  std::size_t unwritten_bytes_max = 16 << 20;
};

}  // namespace rkv::paxos
