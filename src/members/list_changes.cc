#include "members/list_changes.h"

#include <string>
#include <utility>

#include "api/rules.h"
#include "net/poster.h"
#include "posix/system.h"

namespace rkv::members {
namespace {

std::uint64_t draw() {
  std::uint64_t number = 0;
  while (number == 0) posix::fill_random(&number, sizeof number);
  return number;
}

}  // namespace

ListChanges::ListChanges(const Environment& environment)
    : cluster_(environment.cluster),
      peers_(environment.peers),
      export_(environment.data.files.store().database(),
              environment.data.files.directory().sent_state_path(), poster(environment.loop)),
      import_(environment.data.files.state_folders(), poster(environment.loop)),
      // The receiver gets a state after which nothing is written, so no log need be kept. All
      // members may wait for the end of it, so it has no limit of its rate.
      sender_(export_, [](TimePoint, std::uint64_t) {}, environment.loop, environment.logger, {}),
      keeper_({environment.cluster, environment.manager, environment.meetings, environment.peers,
               environment.loop, environment.logger, environment.data.members.list(),
               [&data = environment.data](const protocol::ListRecord& record,
                                          std::function<void()> done) {
                 data.members.save_list(record, std::move(done));
               }}),
      driver_({environment.cluster, environment.data.files.store(), environment.manager, keeper_,
               environment.peers, environment.loop, environment.logger, draw,
               [this](ReplicaId replica) { sender_.done_with(replica); }}) {
  const MembersAt& members = environment.data.members.list().members;
  const Member* const self = members.list.find(environment.cluster.self);
  if (self != nullptr && !self->votes) {
    newcomer_.emplace(Newcomer::Environment{environment.cluster, environment.data, keeper_,
                                            environment.peers, import_, environment.loop,
                                            environment.logger, environment.wants_restart});
  }
  serve(environment.service, environment.metrics);
}

void ListChanges::serve(peers::PeerService& service, Metrics& metrics) {
  sender_.serve(service, metrics);
  service.add(wire::kChangeList, [this](ReplicaId from, const auto& request, auto done) {
    driver_.take(from, request, std::move(done));
  });
  if (!newcomer_) return;
  transfer::add_fetch_metrics(metrics, [this] { return newcomer_->fetcher(); });
  metrics.add_problem([this] { return newcomer_->progress(); });
}

Status ListChanges::check_has_leader() const {
  return api::needs("paxos", "a leader", "every replica takes writes", cluster_);
}

Status ListChanges::check(const MemberList& next) const {
  const ReplicaId coordinator = cluster_.coordinator;
  if (coordinator != ReplicaId{} && next.find(coordinator) == nullptr) {
    return Status::invalid("all writes go through " + name_of(coordinator) +
                           ": first start all replicas with another --coordinator, or none");
  }
  if (next.find(cluster_.self) != nullptr) return {};
  return Status::unavailable(name_of(cluster_.self) +
                             " cannot confirm its own removal: ask another member");
}

void ListChanges::propose(Proposal proposal, Done done) {
  const bool is_absent = proposal.moved != ReplicaId{} && !peers_.is_up(proposal.moved);
  driver_.begin({std::move(proposal.next), proposal.lost, is_absent ? proposal.moved : ReplicaId{}},
                std::move(done));
}

}  // namespace rkv::members
