#include "rkvd/restore_host.h"

#include <cstdlib>

#include "os/posix/first_revision.h"
#include "os/posix/system.h"
#include "server/datadir/swap.h"
#include "store/machine/size_limit.h"

namespace rkv::daemon {

RestoreHost::RestoreHost(const Parts& parts)
    : parts_(parts),
      participant_(*this, timers_, parts.node.logger, parts.data.files.identity().held_for) {
  parts.peer_service.add_for_any_cluster(
      wire::kPeerRestore, [this](ReplicaId from, const restore::PeerMessage& message, auto done) {
        participant_.receive(from, message, std::move(done));
      });
}

std::string RestoreHost::problem() const {
  if (!parts_.peers.problem().empty()) return parts_.peers.problem();
  if (parts_.manager.role().needs_state) return "it is fetching the state of another replica";
  for (const ReplicaAddress& member : parts_.node.cluster.for_clients()) {
    if (member.id == parts_.node.cluster.self || parts_.peers.is_up(member.id)) continue;
    return "it does not reach " + name_of(member.id) +
           ". If that cannot be mended now, run 'rkv member remove ID" +
           (parts_.data.files.has_common_log() ? "" : " --lost") + "' for the one that is at fault";
  }
  return {};
}

restore::MemberState RestoreHost::state() const {
  const datadir::ReplicaFiles& files = parts_.data.files;
  const storage::RocksStore& store = files.store();
  const kv::StateMarks& marks = store.coordination().marks();
  const MembersAt& members = parts_.changes.in_force();
  restore::MemberState state;
  state.id = parts_.node.cluster.self;
  state.disk = parts_.data.record.disk;
  state.is_paxos = files.has_common_log();
  state.configuration = {parts_.node.cluster.id, members.slot, {}, marks.size_limit};
  if (members.slot == 0) state.configuration.disks = parts_.meetings.admission().disks();
  state.are_members_changing = !parts_.changes.is_finished() ||
                               parts_.changes.newest_heard().slot > members.slot ||
                               parts_.data.members.list().change != 0;
  for (const Member& member : members.list.members) {
    state.configuration.disks[member.address.id] = member.disk;
    state.are_members_changing |= !member.votes;
  }
  state.problem = problem();
  state.position = store.applied();
  state.epoch = store.epoch();
  // The level of a plan becomes that of the state. Under 2pc and forward only a directory has one.
  state.level = files.has_common_log() ? std::max(marks.level, files.identity().level) : 0;
  state.keys = store.keys();
  state.size_bytes = kv::size_of_data(store);
  state.disk_room_bytes = datadir::StagedReplica::room_beside(files);
  // Leases may take half of the cache.
  state.memory_bytes = store.memory_use().bytes_max / (state.is_paxos ? 2 : 1);
  return state;
}

Status RestoreHost::check_files() const {
  const Status status = datadir::check_can_swap(parts_.data.files.directory());
  return status.ok()
             ? status
             : status.with_reason(name_of(parts_.node.cluster.self) + ": " + status.reason());
}

std::uint64_t RestoreHost::random_number() {
  std::uint64_t number = 0;
  posix::fill_random(&number, sizeof number);
  return number;
}

Result<Position> RestoreHost::first_revision(Position known, Position wanted) const {
  return posix::first_revision(known, wanted != 0 ? wanted : posix::revision_by_clock());
}

void RestoreHost::begin_staging(const restore::Plan& plan) {
  const Options& options = parts_.node.options;
  staging_.begin({plan, parts_.data.files.identity(), parts_.changes.in_force(),
                  ClusterId::parse(options.cluster_id), options.memory_bytes});
}

// The driver pauses within a call of rkv, so the connections end after that call.
void RestoreHost::pause(const std::string& reason) {
  parts_.meetings.hold(reason);
  parts_.node.loop.post([&server = parts_.node.client_server] { server.hang_up(); });
}

void RestoreHost::write_mark(const std::optional<restore::Plan>& plan, std::function<void()> done) {
  datadir::Identity identity = parts_.data.files.identity();
  identity.held_for = plan;
  parts_.data.files.set_identity(identity);
  parts_.data.metadata.put(datadir::kIdentityKey, identity.encode(), std::move(done));
}

// After a failure, only the next start can tell whether the disk has the decision.
void RestoreHost::write_decision(std::function<void()> done) {
  staging_.decide([this, done = std::move(done)](const Status& status) {
    if (status.ok()) return done();
    parts_.node.logger.error(
        "cannot write the decision of the restore: {}; stopping. If the next start fails too, "
        "'rkv member replace' gives this place to a new replica",
        status.reason());
    std::quick_exit(EXIT_FAILURE);
  });
}

// Each answer is posted. So none arrives while a channel, or this object, is being destroyed.
void RestoreHost::call(ReplicaId to, const restore::PeerMessage& message,
                       std::function<void(const Result<restore::PeerMessage>& answer)> done) {
  using Answer = wire::PeerResultOf<restore::PeerMessage>;
  const auto channel = channels_.insert(channels_.end(), parts_.peers.open_channel(to));
  const auto end = [this, channel, done = std::move(done)](const Result<restore::PeerMessage>& it) {
    parts_.node.loop.post([this, channel, done, it] {
      channels_.erase(channel);
      done(it);
    });
  };
  if (*channel == nullptr) return end(Status::unavailable("it is not a member"));
  const Cluster& cluster = parts_.node.cluster;
  (*channel)->call<wire::PeerCall<restore::PeerMessage>, Answer>(
      wire::kPeerRestore, {peers::make_envelope(cluster, to), message},
      timers_.now() + restore::kHoldTime,
      [&cluster, to, end](const rpc::CallOutcome& outcome, Answer& answer) {
        if (!outcome.answered()) return end(Status::unavailable(outcome.reason));
        answer.envelope.cluster = cluster.id;  // the participant judges the cluster
        const Status status = peers::check_result(cluster, to, answer);
        status.ok() ? end(answer.content) : end(status);
      });
}

}  // namespace rkv::daemon
