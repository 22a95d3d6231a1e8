#include "rkvd/list_wiring.h"

#include <cstdint>
#include <string>
#include <utility>

#include "os/net/poster.h"
#include "os/posix/system.h"
#include "server/transfer/rpc_calls.h"

namespace rkv::daemon {
namespace {

std::uint64_t draw_number() {
  std::uint64_t number = 0;
  while (number == 0) posix::fill_random(&number, sizeof number);
  return number;
}

}  // namespace

ListWiring::ListWiring(const Parts& parts)
    : timers_(parts.loop),
      export_(parts.data.files.store().database(), parts.data.files.directory().sent_state_path(),
              net::poster(parts.loop)),
      import_(parts.data.files.state_folders(), net::poster(parts.loop)),
      changes_(make_environment(parts)) {
  transfer::serve_states(changes_.state_sender(), parts.service, parts.metrics);
  parts.service.add(wire::kChangeList, [this](ReplicaId from, const auto& request, auto done) {
    changes_.driver().take(from, request, std::move(done));
  });
  parts.service.add(wire::kStateChanges, [this](ReplicaId from, const auto& wanted, auto done) {
    done(changes_.change_sender().part(from, wanted));
  });
  const members::Newcomer* const newcomer = changes_.newcomer();
  if (newcomer == nullptr) return;
  transfer::add_fetch_metrics(parts.metrics, [newcomer] { return newcomer->fetcher(); });
  parts.metrics.add_problem([newcomer] { return newcomer->progress(); });
}

members::ListEnvironment ListWiring::make_environment(const Parts& parts) {
  datadir::StoredMembers& stored = parts.data.members;
  return {parts.cluster,
          parts.manager,
          parts.data.files.store(),
          parts.meetings.admission(),
          parts.calls,
          timers_,
          export_,
          import_,
          parts.logger,
          stored.list(),
          stored.state_origin(),
          [&stored](const protocol::ListRecord& record, std::function<void()> done) {
            stored.save_list(record, std::move(done));
          },
          [&stored](const protocol::StateOrigin& origin, std::function<void()> done) {
            stored.note_state_origin(origin, std::move(done));
          },
          [&peers = parts.peers](const std::string& reason) { peers.refuse_clients(reason); },
          parts.restart,
          draw_number};
}

}  // namespace rkv::daemon
