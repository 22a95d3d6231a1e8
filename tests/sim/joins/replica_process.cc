#include "sim/joins/replica_process.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "model/kv/command.h"

namespace rkv::sim::joins {
namespace {

// Slower than rkvd's defaults, so that a run has few heartbeats.
constexpr Duration kHeartbeat = milliseconds(150);
constexpr Duration kElection = milliseconds(500);
constexpr Duration kTickInterval = milliseconds(200);

const MembersAt& members_at_start(const Directory& directory, const StateImage& image) {
  return directory.joined.slot > image.members().slot ? directory.joined : image.members();
}

// As datadir::StoredMembers::in_force().
std::vector<Member> in_force_at_start(const Directory& directory, const StateImage& image) {
  const MembersAt& members = members_at_start(directory, image);
  if (members.slot == 0) return {{{directory.id, "localhost"}, directory.record.disk, true, {}}};
  std::vector<Member> in_force = members::replicas_to_meet(members.list, {});
  if (members.list.find(directory.id) == nullptr && directory.self) {
    in_force.push_back(*directory.self);
  }
  return in_force;
}

bool overlap(const Addresses& some, const Addresses& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

// What a JOIN that succeeds does to this list.
std::string kind_of_join(const members::NamedJoin& join, const MemberList& list) {
  std::string kind = "a new row";
  for (const Member& row : list.members) {
    if (row.address.host != join.name.host) continue;
    kind = row.votes ? "a row in place of a voter" : "a row in place of a learner";
    if (!row.has_joined()) kind = "the row that an admin has added";
    if (row.disk == join.disk) kind = "its row again";
  }
  return kind;
}

}  // namespace

const MembersAt& newest_members(const Directory& directory, const StateImage& image) {
  const MembersAt& at_start = members_at_start(directory, image);
  return directory.newest.slot > at_start.slot ? directory.newest : at_start;
}

ReplicaProcess::ReplicaProcess(const Environment& environment)
    : environment_(environment),
      world_(environment.world),
      machine_(environment.machine),
      directory_(environment.directory),
      logger_(machine_, world_.scheduler.has_transcript()),
      log_(environment.log.open().value()),
      in_force_(in_force_at_start(directory_, environment.image)),
      cluster_(describe_cluster()),
      is_alone_(cluster_.members.members.empty()),
      links_(world_, machine_, cluster_),
      store_(
          environment.image, false,
          [this](Position position, const std::vector<kv::Change>& changes,
                 const kv::OtherChanges& /*others*/) {
            environment_.judge.applies(cluster_.id, position, changes);
          },
          nullptr),
      manager_(make_manager()),
      gate_(make_gate()),
      calls_(gate_, links_, environment.tasks, nullptr),
      changes_({cluster_, store_, manager_, *paxos_, gate_.admission(), calls_, logger_}),
      membership_({cluster_, changes_, gate_.admission(), logger_}, in_force_,
                  newest_members(directory_, environment.image)),
      editor_({cluster_, changes_, manager_, gate_.admission(), calls_,
               [](const ReplicaAddress& /*own*/) { return Status(); }}) {
  membership_.listen([this](const members::Membership::View& view) { members_changed(view); });
  if (const members::Membership::View view = membership_.view(); view.newest.slot != 0) {
    gate_.set_members(view.newest, view.disks, view.on_disk);
  }
  if (!directory_.removal.empty()) gate_.removed(directory_.removal);
  machine_.after({}, [this] { tick(); });
}

// It also writes this start down.
Cluster ReplicaProcess::describe_cluster() {
  directory_.record.begin(world_.random.next() | 1, environment_.log.batches());
  directory_.record.lease = kElection;
  Cluster cluster;
  cluster.id = directory_.cluster;
  cluster.self = directory_.id;
  cluster.incarnation = ++directory_.starts;
  cluster.start = directory_.record.starts.back().id;
  cluster.replication = Replication::kPaxos;
  cluster.members = newest_members(directory_, environment_.image).list;
  cluster.replicas = members::addresses_of(members::replicas_to_meet(cluster.members, in_force_));
  return cluster;
}

replica::Manager ReplicaProcess::make_manager() {
  paxos::Options options;
  options.self = cluster_.self;
  options.replicas = ids_of(members::addresses_of(in_force_));
  options.members = members_at_start(directory_, environment_.image);
  options.members_in = kv::members_in;
  options.seed = world_.random.next();
  options.heartbeat = kHeartbeat;
  options.election_min = options.lease = options.earlier_lease = kElection;
  options.election_max = kElection * 2;
  // A new member then needs a whole state.
  if (world_.chance(0.5)) options.always_kept_bytes = 0;
  auto paxos = std::make_unique<paxos::Paxos>(options);
  paxos_ = paxos.get();
  replica::Manager::Limits limits;
  limits.unsaved_age_max = draw_between(world_.random, milliseconds(50), seconds(2));
  return {std::move(paxos),
          {store_, links_, log_.get(), cluster_.self, cluster_.incarnation,
           world_.random.next() >> 3 | 1, directory_.received},
          limits,
          world_.now(),
          [this] { want_turn(); }};
}

Gate ReplicaProcess::make_gate() {
  const auto told = [this](ReplicaId peer, const std::string& why_down) {
    machine_.trace(name_of(peer) + (why_down.empty() ? " is up" : " is down: " + why_down));
    why_down.empty() ? manager_.peer_up(peer) : manager_.peer_down(peer, why_down);
  };
  const auto was_removed = [this](ReplicaId peer) {
    return peer <= cluster_.members.last_id && cluster_.find(peer) == nullptr &&
           cluster_.members.find(peer) == nullptr;
  };
  return {
      {cluster_.self, ids_of(cluster_.replicas), kElection},
      directory_.record,
      {environment_.tasks, [this](ReplicaId peer) { return links_.arrivals_from(peer); },
       world_.counters, links_, world_.random, [this] { return world_.now(); }, [] { return true; },
       [this] { return environment_.log.batches(); },
       [this](const admission::Record& record) { directory_.record = record; }, told,
       [this](ReplicaId peer, bool is_suspected) { manager_.peer_suspected(peer, is_suspected); },
       [this](ReplicaId peer, bool has_room) { manager_.peer_room(peer, has_room); }, was_removed,
       [this](const std::string& reason) { directory_.removal = reason; }}};
}

void ReplicaProcess::members_changed(const members::Membership::View& view) {
  if (machine_.crashes_at(view.on_disk ? "with a list on disk" : "with a list in memory")) return;
  if (is_alone_) {
    if (view.on_disk) machine_.restart(nullptr);
    return;
  }
  if (view.newest.slot > directory_.newest.slot) directory_.newest = view.newest;
  for (const Member& member : view.to_meet) {
    if (member.address.id == cluster_.self) directory_.self = member;
  }
  gate_.set_members(view.newest, view.disks, view.on_disk);
}

// ---- Turns ----

void ReplicaProcess::want_turn() {
  if (!std::exchange(is_turn_wanted_, true)) machine_.after(microseconds(10), [this] { turn(); });
}

void ReplicaProcess::turn() {
  is_turn_wanted_ = false;
  manager_.turn(world_.now());
  environment_.judge.has_applied(cluster_.id, store_.applied(), store_.members());
  changes_.after_turn();
  membership_.follow(world_.now());
  const TimePoint due = std::max(manager_.next_turn(), world_.now());
  if (due >= wake_at_) return;
  wake_at_ = due;
  machine_.after(due - world_.now(), [this, due] {
    if (wake_at_ != due) return;
    wake_at_ = kNever;
    want_turn();
  });
}

void ReplicaProcess::tick() {
  if (!is_alone_) links_.renew(gate_);
  if (editor_.slot() == 0 && serves() && !is_writing_first_list_) write_first_list();
  if (!is_fetching_ && manager_.role().needs_state) fetch_state();
  want_turn();
  machine_.after(kTickInterval, [this] { tick(); });
}

void ReplicaProcess::write_first_list() {
  if (is_alone_ && machine_.crashes_at("before the first list")) return;
  is_writing_first_list_ = true;
  editor_.write_first_list(machine_.name(),
                           [this](const Status&, ReplicaId, const members::EndedTransactions&) {
                             is_writing_first_list_ = false;
                           });
}

// A peer that is up gives a copy of its state, and the process starts again with it.
void ReplicaProcess::fetch_state() {
  for (const Machine* each : world_.machines) {
    ReplicaProcess* const peer = each->replica();
    if (peer == nullptr || each->cluster() != cluster_.id || !calls_.is_up(peer->cluster_.self) ||
        each->image().position() <= manager_.role().state_above) {
      continue;
    }
    is_fetching_ = true;
    peer->manager_.keep_more(world_.now() + seconds(10));
    return machine_.after(world_.delay(), [this, state = each->image().copy()] {
      is_fetching_ = false;
      if (state->position <= store_.applied() || machine_.crashes_at("before a state")) return;
      world_.count("states received");
      machine_.restart(state);
    });
  }
}

// ---- Calls ----

void ReplicaProcess::peer_request(ReplicaId from, Start start, protocol::MessagePtr message,
                                  Endpoint::Answer answer) {
  ++links_.arrivals_from(from);
  if (is_alone_) return answer(nullptr);
  if (message->tag() == kProbeTag) return answer(std::move(message));
  if (message->tag() == kMeetingTag) {
    return answer(gate_.answer(from, protocol::as<MeetingMessage>(*message).meeting));
  }
  if (!gate_.takes(from, start)) return answer(nullptr);
  manager_.peer_request(from, std::move(message), std::move(answer));
}

HostStanding ReplicaProcess::standing() const {
  HostStanding standing;
  standing.kind = HostStanding::Kind::kReplica;
  standing.cluster = cluster_.id;
  standing.slot = editor_.slot();
  return standing;
}

Result<MembersAt> ReplicaProcess::members_for(ReplicaId member) const {
  if (serves() && store_.members().list.find(member) != nullptr) return store_.members();
  return Status::unavailable("it does not know that member");
}

// As service::JoinWitness.
members::JoinEvidence ReplicaProcess::gather(const JoinCall& call) {
  Addresses addresses = machine_.look_up(call.join.name.host);
  members::JoinEvidence evidence;
  evidence.certificate = call.certificate;
  evidence.needs_certificate = world_.needs_certificates;
  evidence.takes_any_address = world_.takes_any_address;
  evidence.name_leads_to_caller = addresses.contains(call.caller);
  for (const Member& member : cluster_.members.members) {
    const std::string& host = member.address.host;
    if (host != call.join.name.host && overlap(addresses, machine_.look_up(host))) {
      evidence.alias = member.address.id;
    }
  }
  if (!world_.takes_any_address || call.certificate != Machine::Certificate::kOfName) {
    std::erase_if(addresses, [&](Address each) { return each != call.caller; });
  }
  for (const std::string& each : world_.join) {
    evidence.is_listed |= overlap(addresses, machine_.look_up(each));
  }
  return evidence;
}

void ReplicaProcess::join(const JoinCall& call, const Reply<Welcome>& reply) {
  if (!serves()) return reply(Status::unavailable("it does not serve"));
  machine_.after(world_.delay(), [this, join = call.join, evidence = gather(call), reply] {
    decide(join, evidence, reply);
  });
}

void ReplicaProcess::decide(const members::NamedJoin& join, const members::JoinEvidence& evidence,
                            const Reply<Welcome>& reply) {
  const std::string kind = kind_of_join(join, store_.members().list);
  editor_.join(join, evidence,
               [this, join, kind, reply](const Status& status, ReplicaId id,
                                         const members::EndedTransactions& /*ended*/) {
                 machine_.trace(fmt::format(
                     "JOIN of {} with disk {:02x}: {}", join.name.host, join.disk.bytes[0],
                     status.ok() ? name_of(id) + ", " + kind : status.reason()));
                 if (!status.ok()) {
                   world_.count("JOIN is refused", status.reason());
                   return reply(status);
                 }
                 world_.count("JOIN gets " + kind);
                 if (machine_.crashes_at("before the answer to a JOIN")) return;
                 reply(Welcome{cluster_.id, id, store_.members()});
               });
}

void ReplicaProcess::write(const std::string& key) {
  if (!serves()) return;
  manager_.write({kv::Command::Kind::kPut, {}, key, "value"},
                 [this, key](const replica::WriteResult& result) {
                   if (!result.status.ok()) return;
                   world_.count("writes acknowledged");
                   environment_.judge.history(cluster_.id).acknowledged.insert(key);
                 });
}

void ReplicaProcess::change(const members::Edit& edit) {
  if (!serves()) return;
  const bool adds = edit.kind == members::Edit::Kind::kAdd;
  const std::string what = !adds ? "removes" : edit.id == ReplicaId() ? "adds" : "replaces";
  machine_.trace(fmt::format("an admin {} {} {}", what, edit.id.value, edit.address.value().host));
  if (adds) environment_.judge.admin_adds(edit.address.value().host);
  environment_.judge.history(cluster_.id).dismissed.insert(edit.id);
  editor_.change(edit,
                 [this, what](const Status& status, ReplicaId, const members::EndedTransactions&) {
                   if (status.ok()) world_.count("members that an admin " + what);
                 });
}

bool ReplicaProcess::votes() const {
  const Member* const self = store_.members().list.find(cluster_.self);
  return serves() && self != nullptr && self->votes;
}

}  // namespace rkv::sim::joins
