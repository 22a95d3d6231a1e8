#include "members/member_changes.h"

#include <string>
#include <utility>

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

MemberChanges::MemberChanges(const Environment& environment)
    : export_(environment.data.files.store().database(),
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
  if (self == nullptr || self->votes) return;
  newcomer_.emplace(Newcomer::Environment{environment.cluster, environment.data, keeper_,
                                          environment.peers, import_, environment.loop,
                                          environment.logger, environment.wants_restart});
}

void MemberChanges::serve(peers::PeerService& peers, service::ClientService& clients) {
  sender_.serve(peers);
  peers.add(wire::kChangeList, [this](ReplicaId from, const auto& request, auto done) {
    driver_.take(from, request, std::move(done));
  });
  clients.members()->use(keeper_, driver_);
  clients.add_tcp_counter("state_bytes_sent", [this] { return sender_.sent_bytes(); });
  if (!newcomer_) return;
  clients.add_tcp_counter("state_bytes_received", [this] { return newcomer_->received_bytes(); });
  clients.add_tcp_counter("state_bytes_expected", [this] { return newcomer_->expected_bytes(); });
  clients.set_remedy([this] { return newcomer_->progress(); });
}

}  // namespace rkv::members
