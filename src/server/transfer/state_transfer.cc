#include "server/transfer/state_transfer.h"

#include <utility>

#include "os/net/poster.h"
#include "store/rocks/damaged_state.h"

namespace rkv::transfer {
namespace {

StateSender::Options sender_options(std::uint64_t bytes_per_second) {
  StateSender::Options options;
  options.bytes_per_second = bytes_per_second;
  return options;
}

}  // namespace

StateTransfer::StateTransfer(const Environment& environment)
    : environment_(environment),
      timers_(environment.loop),
      calls_(environment.peers),
      export_(environment.data.files.store().database(),
              environment.data.files.directory().sent_state_path(), poster(environment.loop)),
      import_(environment.data.files.state_folders(), poster(environment.loop)),
      sender_(
          export_, [&manager = environment.manager](TimePoint until) { manager.keep_more(until); },
          timers_, environment.logger, sender_options(environment.bytes_per_second)),
      fetcher_({calls_, import_, timers_, environment.logger,
                environment.data.lost ? environment.data.lost->equal : std::vector<ReplicaId>(),
                [this] {
                  environment_.wants_restart("to start again with the state of another replica");
                }}),
      comparer_({environment.cluster, environment.peers, environment.manager,
                 environment.data.files.store(), environment.loop, environment.logger,
                 environment.compare_interval,
                 [this](const std::string& reason, const std::vector<ReplicaId>& equal) {
                   state_is_wrong(reason, equal);
                 }}) {
  environment_.data.files.set_damage_handler([this](const std::string& reason) {
    if (environment_.cluster.replicas.size() < 2) return false;
    stop_serving(reason);
    environment_.wants_restart("because its state is damaged");
    return true;
  });
  if (environment_.data.lost) stop_serving(environment_.data.lost->reason);
  serve(environment.service, environment.metrics);
}

StateTransfer::~StateTransfer() { environment_.data.files.set_damage_handler(nullptr); }

void StateTransfer::serve(peers::PeerService& service, Metrics& metrics) {
  serve_states(sender_, service, metrics);
  service.add(wire::kHashState, [this](ReplicaId from, const wire::HashWanted& wanted, auto done) {
    comparer_.hash(from, wanted.position, std::move(done));
  });
  add_fetch_metrics(metrics, [this] { return &fetcher_; });
  add_comparison_metrics(
      metrics, [this] { return comparer_.compared(); },
      [this] { return !comparer_.problem().empty(); });
  metrics.add_problem([this] { return progress(); });
}

void StateTransfer::role_changed(const protocol::Role& role) {
  if (role.needs_state) fetcher_.need(role.state_above, role.leader);
}

std::string StateTransfer::progress() const {
  if (!environment_.manager.role().needs_state) return comparer_.problem();
  if (!fetcher_.lacks_room()) return fetcher_.progress();
  std::string line = fetcher_.progress() + "; it waits for room";
  // rkvd never removes that folder first, because the state of the source may be damaged too.
  if (environment_.data.lost) {
    line +=
        ". If another replica has a good state, you may remove the damaged one, unless it is "
        "gone already: " +
        storage::damaged_path(environment_.data.files.state_folders());
  }
  return line;
}

// The replica goes on voting, because its votes are in the log and not in the state.
void StateTransfer::stop_serving(const std::string& reason) {
  const std::string line = "this replica does not serve, because its state is damaged: ";
  environment_.logger.error("{}", line + reason);
  environment_.logger.note(Logger::Tone::kTrouble, kRepairHappening);
  // The reason may name a key, and clients without a right on that key see this line too.
  environment_.peers.refuse_clients(line +
                                    "its log has the cause. If no replica has a state, start all "
                                    "with empty data directories, and run 'rkv restore'");
  comparer_.stop("its state is damaged");
}

void StateTransfer::state_is_wrong(const std::string& reason, const std::vector<ReplicaId>& equal) {
  stop_serving(reason);
  datadir::lose_state(environment_.data.files, {reason, equal}, [this] {
    environment_.wants_restart("to get the state of another replica");
  });
}

}  // namespace rkv::transfer
