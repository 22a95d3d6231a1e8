#include "server/monitor/replica_metrics.h"

#include <algorithm>
#include <cmath>
#include <ctime>
#include <optional>
#include <string>
#include <vector>

#include "base/byte_size.h"
#include "base/limits.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/election_times.h"
#include "model/cluster/roles.h"

namespace rkv::monitor {
namespace {

constexpr Metric::Shown kNotInStatus = Metric::Shown::kNowhere;

std::optional<double> as_seconds(std::optional<Duration> time) {
  if (!time) return std::nullopt;
  return static_cast<double>(time->ns) / 1e9;
}

// 0 unless this replica votes, and has measured enough other voters that are up.
std::uint64_t quorum_round_trip_ms(const paxos::Paxos& paxos, const peers::Peers& peers) {
  std::vector<Duration> times = {Duration()};
  for (const ReplicaId voter : paxos.quorum().members()) {
    const std::optional<Duration> time = peers.detector().round_trip(voter);
    if (time && peers.is_up(voter)) times.push_back(*time);
  }
  const std::size_t needed = paxos.quorum().majority();
  if (!paxos.is_voter() || times.size() < needed) return 0;
  std::ranges::sort(times);
  return static_cast<std::uint64_t>((times[needed - 1] + microseconds(999)).ms());
}

}  // namespace

void add_disk_metrics(const datadir::ReplicaFiles& files, const replica::Manager& manager,
                      Metrics& metrics) {
  metrics.add_gauge(
      "disk_free_bytes", "free bytes on the disk of the data directory",
      [&files] { return files.store().database().free_bytes(); }, kNotInStatus);
  metrics.add_gauge(
      "disk_state_bytes", "bytes of the state's tables on disk",
      [&files] { return files.store().database().file_bytes(); }, Metric::Shown::kOverTcp);
  metrics.add_gauge(
      "disk_history_bytes", "bytes of the history on disk",
      [&files] { return files.store().history_disk_bytes(); }, kNotInStatus);
  metrics.add_gauge(
      "disk_log_bytes", "bytes of the log on disk",
      [&files] { return files.log() == nullptr ? 0 : files.log()->size(); }, kNotInStatus);
  metrics.add_gauge(
      "disk_has_room", "0 if the disk, or under 2pc and forward the memory, is too full for puts",
      [&manager] { return manager.has_room() ? 1 : 0; }, kNotInStatus);
  metrics.add_gauge(
      "disk_reclaiming", "1 while it looks for space to free in the state's files, or frees it",
      [&files] { return files.store().database().is_reclaiming() ? 1 : 0; }, kNotInStatus);
  metrics.add_histogram("rkv_sync_duration_seconds",
                        "time of a write to the log with its sync; under forward to the state",
                        [&files] { return files.syncs(); });
  metrics.add_problem([&files] {
    const storage::RocksDatabase& database = files.store().database();
    const std::uint64_t reserve = database.reserve();
    if (reserve <= kDiskReserve || database.free_bytes() >= reserve) return std::string();
    return "a state of this size keeps " + size_text(reserve) + " of the disk free for its merges";
  });
}

void add_cache_metrics(const datadir::ReplicaFiles& files, Metrics& metrics) {
  constexpr Metric::Shown kShown = Metric::Shown::kOverTcp;
  const auto of = [&files](auto field) {
    return [&files, field] { return files.store().memory_use().*field; };
  };
  metrics.add_gauge(kCacheCounter, "bytes of memory for keys, values and leases",
                    of(&kv::MemoryUse::bytes), kShown);
  metrics.add_gauge("cache_limit_bytes", "the cache's share of --memory-mb",
                    of(&kv::MemoryUse::bytes_max), kNotInStatus);
  metrics.add_gauge("cache_keys", "keys in memory, perhaps without their values",
                    of(&kv::MemoryUse::keys), kNotInStatus);
  metrics.add_counter(kCacheMissesCounter, "keys that were read from disk",
                      of(&kv::MemoryUse::reads), kShown);
  metrics.add_counter(
      kCacheMissTimeCounter, "milliseconds spent on reading keys from disk",
      [&files] {
        return static_cast<std::uint64_t>(std::ceil(files.store().read_times().sum_s * 1e3));
      },
      kShown);
  metrics.add_problem(
      [&files] {
        if (files.store().memory_use().has_room_for_leases) return std::string();
        return std::string(
            "leases take half of the cache, so new leases and locks are refused: let some end, or "
            "raise rkvd --memory-mb");
      },
      kShown);
  metrics.add_histogram("rkv_disk_read_duration_seconds", "time of a read of a key from disk",
                        [&files] { return files.store().read_times(); });
}

void add_peer_metrics(const peers::Peers& peers, const rpc::Server& peer_port, Metrics& metrics) {
  metrics.add_gauge(
      kClockCounter, "the time of day at this replica, in seconds since 1970",
      [] { return static_cast<std::uint64_t>(std::time(nullptr)); }, Metric::Shown::kOverTcp);
  metrics.add_counter(
      "peer_received_bytes", "bytes that other replicas have sent to this one",
      [&] { return peers.traffic().received + peer_port.counters().bytes_received; }, kNotInStatus);
  metrics.add_counter(
      "peer_sent_bytes", "bytes that this replica has sent to the others",
      [&] { return peers.traffic().sent + peer_port.counters().bytes_sent; }, kNotInStatus);
  metrics.add_histogram("rkv_peer_round_trip_duration_seconds",
                        "time of a short call to another replica, twice a second",
                        [&peers] { return peers.round_trips(); });
  // `read(const env::PeerState&)` returns the number of a peer, or nothing.
  const auto add_for_each = [&peers, &metrics](const char* name, const char* help, auto read) {
    metrics.add_family(
        {name, Metric::Kind::kGauge, help, {"peer"}, [&peers, read](MetricFamily::Add add) {
           for (const env::PeerState& peer : peers.states()) {
             const std::optional<double> number = read(peer);
             if (number) add({std::to_string(peer.id.value)}, *number);
           }
         }});
  };
  add_for_each("rkv_peer_up", "1 if this replica is connected with the other one",
               [](const env::PeerState& peer) { return peer.up ? 1.0 : 0.0; });
  add_for_each("rkv_peer_round_trip_seconds", "usual time of a short call to the other replica",
               [&peers](const env::PeerState& peer) {
                 return as_seconds(peers.detector().round_trip(peer.id));
               });
  add_for_each("rkv_peer_timeout_seconds",
               "the silence after which the other replica counts as down",
               [&peers](const env::PeerState& peer) {
                 return as_seconds(peers.detector().timeout(peer.id));
               });
}

void add_paxos_metrics(const paxos::Paxos& paxos, const peers::Peers& peers, Metrics& metrics) {
  metrics.add_gauge(
      "has_leader", "1 if this replica leads, or follows a leader",
      [&paxos] { return paxos.role().leader == ReplicaId{} ? 0 : 1; }, kNotInStatus);
  metrics.add_gauge(
      "is_leader", "1 if this replica leads", [&paxos] { return paxos.view().leading ? 1 : 0; },
      kNotInStatus);
  metrics.add_counter(
      "elections", "leaders that this replica has seen",
      [&paxos] { return paxos.view().elections; }, kNotInStatus);
  metrics.add_gauge(
      kQuorumRoundTripCounter, "the round trip to the nearest quorum, or 0",
      [&paxos, &peers] { return quorum_round_trip_ms(paxos, peers); }, Metric::Shown::kOverTcp);
  metrics.add_gauge(
      "chosen_revision", "the last write that this replica knows to be chosen",
      [&paxos] { return paxos.view().chosen; }, kNotInStatus);
  metrics.add_family(
      {"rkv_peer_lag_writes",
       Metric::Kind::kGauge,
       "at the leader: chosen writes that the other replica has not reported as learned",
       {"peer"},
       [&paxos, &peers](MetricFamily::Add add) {
         const Position chosen = paxos.view().chosen;
         for (const env::PeerState& peer : peers.states()) {
           const std::optional<Position> learned = paxos.learned_by(peer.id);
           if (!learned) continue;
           add({std::to_string(peer.id.value)},
               static_cast<double>(chosen - std::min(chosen, *learned)));
         }
       }});
}

void add_twopc_metrics(const twopc::TwoPc& twopc, Metrics& metrics) {
  metrics.add_gauge(
      "transactions_in_doubt", "transactions whose outcome this replica waits for",
      [&twopc] { return twopc.view().in_doubt_count; }, kNotInStatus);
}

void add_role_metrics(const replica::Manager& manager, Metrics& metrics) {
  if (manager.roles().empty()) return;
  metrics.add_gauge(
      kStoppedRolesCounter, "the roles that --fail has stopped, as bits",
      [&manager] {
        std::uint64_t bits = 0;
        for (std::size_t bit = 0; bit < kRoleNames.size(); ++bit) {
          if (manager.is_stopped(kRoleNames.at(bit))) bits |= std::uint64_t{1} << bit;
        }
        return bits;
      },
      Metric::Shown::kOverTcp);
  metrics.add_family({"rkv_role_stopped",
                      Metric::Kind::kGauge,
                      "1 if --fail has stopped this role",
                      {"role"},
                      [&manager](MetricFamily::Add add) {
                        for (const std::string_view role : manager.roles())
                          add({role}, manager.is_stopped(role) ? 1 : 0);
                      }});
}

}  // namespace rkv::monitor
