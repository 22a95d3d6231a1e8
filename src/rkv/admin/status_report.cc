#include "rkv/admin/status_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/counted.h"
#include "client/core/witness.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/election_times.h"
#include "model/cluster/release.h"
#include "rkv/admin/paxos_progress.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

using Cells = std::vector<std::string>;

// "42s", "5m03s", "2h05m" or "3d04h".
std::string short_duration(Duration duration) {
  const std::int64_t s = duration.ns / 1'000'000'000;
  if (s < 60) return fmt::format("{}s", s);
  if (s < 3600) return fmt::format("{}m{:02}s", s / 60, s % 60);
  if (s < 86400) return fmt::format("{}h{:02}m", s / 3600, s / 60 % 60);
  return fmt::format("{}d{:02}h", s / 86400, s / 3600 % 24);
}

// "0KiB", "17KiB", "3.5MiB"; rounded up to whole KiB.
std::string short_size(std::uint64_t bytes) {
  constexpr std::uint64_t kKib = 1024;
  const std::uint64_t kib = bytes / kKib + (bytes % kKib == 0 ? 0 : 1);
  if (kib < kKib) return fmt::format("{}KiB", kib);
  return fmt::format("{:.1f}MiB", static_cast<double>(kib) / static_cast<double>(kKib));
}

std::string id_or_none(ReplicaId id) { return id.value == 0 ? "-" : std::to_string(id.value); }

std::string ballot_or_none(const client::PaxosBallot& ballot) {
  return ballot.round == 0 ? "-" : fmt::format("{}.{}", ballot.round, ballot.replica.value);
}

// ---- the tables ---------------------------------------------------------------------------------

// The protocol whose columns the table has. If replicas have different protocols, the first one in
// this list.
enum class TableKind { kPaxos, kTwoPc, kPlain };

TableKind kind_of(const std::vector<StatusRow>& rows) {
  TableKind kind = TableKind::kPlain;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    if (row.status.value().paxos) return TableKind::kPaxos;
    if (row.status.value().twopc) kind = TableKind::kTwoPc;
  }
  return kind;
}

// The most important columns are on the left. JSON has more fields.
Cells head(TableKind kind) {
  switch (kind) {
    case TableKind::kPaxos:
      return {"id",     "address", "role",    "leader", "ballot", "lag",     "applied",
              "chosen", "synced",  "flushed", "lease",  "log",    "election"};
    case TableKind::kTwoPc:
      return {"id",       "address",    "role",    "waiting", "voting", "prepared",
              "in-doubt", "unfinished", "applied", "flushed", "keys",   "log"};
    case TableKind::kPlain:
      break;
  }
  return {"id",      "address", "state", "role",    "leader",
          "applied", "flushed", "keys",  "version", "uptime"};
}

Cells plain_cells(const client::ReplicaStatus& status) {
  return {"up",
          status.role,
          id_or_none(status.leader),
          std::to_string(status.applied),
          std::to_string(status.durable),
          std::to_string(status.keys),
          status.software,
          short_duration(status.uptime)};
}

Cells paxos_cells(const client::ReplicaStatus& status, const std::vector<StatusRow>& rows) {
  // A replica with another protocol does not belong to this cluster. Its row has defaults for the
  // missing fields.
  const client::PaxosStatus paxos = status.paxos.value_or(client::PaxosStatus());
  const std::string election =
      paxos.elections == 0
          ? "-"
          : fmt::format("{} ({})", short_duration(paxos.election_age), paxos.elections);
  return {status.role,
          id_or_none(status.leader),
          ballot_or_none(paxos.ballot),
          std::to_string(lag_of(status, rows)),
          std::to_string(status.applied),
          std::to_string(paxos.chosen),
          std::to_string(paxos.synced),
          std::to_string(status.durable),
          leads(status) ? fmt::format("{}ms", paxos.lease.ms()) : "-",
          short_size(paxos.log_bytes),
          election};
}

Cells twopc_cells(const client::ReplicaStatus& status) {
  // As for paxos.
  const client::TwoPcStatus twopc = status.twopc.value_or(client::TwoPcStatus());
  return {status.role,
          std::to_string(twopc.waiting),
          std::to_string(twopc.voting),
          std::to_string(twopc.prepared),
          std::to_string(twopc.in_doubt_count),
          std::to_string(twopc.unfinished),
          std::to_string(status.applied),
          std::to_string(status.durable),
          std::to_string(status.keys),
          short_size(twopc.log_bytes)};
}

Cells cells_of(TableKind kind, const client::ReplicaStatus& status,
               const std::vector<StatusRow>& rows) {
  switch (kind) {
    case TableKind::kPaxos:
      return paxos_cells(status, rows);
    case TableKind::kTwoPc:
      return twopc_cells(status);
    case TableKind::kPlain:
      break;
  }
  return plain_cells(status);
}

// ---- the short table ----------------------------------------------------------------------------

// At most 100 characters with usual addresses. With hashes some columns are left out.
Cells short_head(TableKind kind, bool with_hash) {
  Cells head = {"id", "address", "role"};
  if (kind == TableKind::kTwoPc) {
    head.insert(head.end(), {"waiting", "in-doubt", "keys"});
  } else {
    head.insert(head.end(), {"leader", "lag", "keys"});
  }
  if (with_hash) {
    head.emplace_back("state-hash");
  } else {
    head.insert(head.end(), {"log", "uptime", "version"});
  }
  return head;
}

Cells short_cells(const client::ReplicaStatus& status, const std::vector<StatusRow>& rows,
                  bool with_hash) {
  Cells cells = {status.role};
  std::string log = "-";
  if (status.twopc) {
    cells.push_back(std::to_string(status.twopc->waiting));
    cells.push_back(std::to_string(status.twopc->in_doubt_count));
    log = short_size(status.twopc->log_bytes);
  } else {
    cells.push_back(id_or_none(status.leader));
    cells.push_back(status.paxos ? std::to_string(lag_of(status, rows)) : "-");
    if (status.paxos) log = short_size(status.paxos->log_bytes);
  }
  cells.push_back(std::to_string(status.keys));
  if (with_hash) {
    cells.push_back(status.state_hash ? status.state_hash->to_string() : "-");
  } else {
    cells.insert(cells.end(), {log, short_duration(status.uptime), status.software});
  }
  return cells;
}

// ---- lines below the table ----------------------------------------------------------------------

std::string describe_silent(const std::vector<StatusRow>& rows) {
  std::string text;
  for (const StatusRow& row : rows) {
    if (row.status.ok()) continue;
    text += fmt::format("replica {} does not answer: {}\n", row.replica.id.value,
                        row.status.status().reason());
  }
  return text;
}

// For each transaction in doubt: the replicas that report it, for how long, and its coordinator.
std::string describe_in_doubt(const std::vector<StatusRow>& rows) {
  struct Seen {
    std::string by;
    const client::InDoubt* longest = nullptr;
  };
  std::map<std::tuple<ReplicaId, Incarnation, std::uint64_t>, Seen> all;
  std::string rest;
  for (const StatusRow& row : rows) {
    if (!row.status.ok() || !row.status.value().twopc) continue;
    const client::TwoPcStatus& twopc = *row.status.value().twopc;
    for (const client::InDoubt& each : twopc.in_doubt) {
      Seen& seen = all[{each.coordinator, each.incarnation, each.number}];
      seen.by += fmt::format("{}{}", seen.by.empty() ? "" : ", ", row.replica.id.value);
      if (seen.longest == nullptr || seen.longest->since < each.since) seen.longest = &each;
    }
    if (twopc.in_doubt_count > twopc.in_doubt.size()) {
      rest += fmt::format("replica {} is in doubt about {} more\n", row.replica.id.value,
                          twopc.in_doubt_count - twopc.in_doubt.size());
    }
  }
  std::string text;
  for (const auto& [id, seen] : all) {
    const client::InDoubt& it = *seen.longest;
    text += fmt::format(
        "{} is in doubt at {}, for {}: replica {} coordinates it (transaction {}.{}.{})\n",
        it.key.empty() ? "a key" : "key " + printable(it.key), seen.by, short_duration(it.since),
        it.coordinator.value, it.coordinator.value, it.incarnation, it.number);
  }
  return text + rest;
}

// The word of a replica that does not serve does not count against one that does.
bool is_word_against(const client::PeerStatus& peer, const client::ReplicaStatus& witness,
                     const std::vector<StatusRow>& rows) {
  if (!is_seen_down(peer)) return false;
  if (!client::Witness::of(witness).is_closed()) return true;
  return std::ranges::none_of(rows, [&peer](const StatusRow& row) {
    return row.replica.id == peer.id && row.status.ok() &&
           client::Witness::of(row.status.value()).serves;
  });
}

// For each replica that others cannot reach: the replicas that report it, and the reason.
std::string describe_down_peers(const std::vector<StatusRow>& rows) {
  struct Down {
    std::string seen_by;
    const client::PeerStatus* first = nullptr;
  };
  std::map<ReplicaId, Down> downs;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    for (const client::PeerStatus& peer : row.status.value().peers) {
      if (!is_word_against(peer, row.status.value(), rows)) continue;
      Down& down = downs[peer.id];
      down.seen_by += fmt::format("{}{}", down.seen_by.empty() ? "" : ", ", row.replica.id.value);
      if (down.first == nullptr) down.first = &peer;
    }
  }
  std::string text;
  for (const auto& [id, down] : downs) {
    text += fmt::format("replica {} is down as seen by {}, for {}: {}\n", id.value, down.seen_by,
                        short_duration(down.first->since),
                        without_repeated_advice(down.first->reason, rows));
  }
  return text;
}

std::string describe_problems(const std::vector<StatusRow>& rows) {
  std::string text;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const std::string stopped = describe_stopped_roles(row.status.value());
    if (!stopped.empty()) text += stopped + "\n";
    const std::string& problem = row.status.value().problem;
    if (problem.empty()) continue;
    const bool serves = client::Witness::of(row.status.value()).serves;
    text += fmt::format("replica {} has a problem: {}\n", row.replica.id.value,
                        serves ? without_repeated_advice(problem, rows) : problem);
  }
  return text;
}

// Empty without a limit.
std::string describe_size(const std::vector<StatusRow>& rows) {
  const std::optional<client::SizeReport> size = size_report_of(rows);
  if (!size || size->limit_bytes == 0) return {};
  const std::string warning = size->warning();
  if (!warning.empty()) return "warning: " + warning + "\n";
  return "the data has " + size_of_limit_text(size->bytes, size->limit_bytes) + "\n";
}

// Empty while all data is in memory.
std::string describe_caches(const std::vector<StatusRow>& rows) {
  std::string text;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const auto counter = [&row](const char* name) {
      return counter_of(row.status.value(), name).value_or(0);
    };
    const std::uint64_t misses = counter(kCacheMissesCounter);
    if (misses == 0) continue;
    text +=
        fmt::format("replica {} has {} in its cache, and has read {} from disk, in {} us each\n",
                    row.replica.id.value, size_text(counter(kCacheCounter)), counted(misses, "key"),
                    counter(kCacheMissTimeCounter) * 1000 / misses);
  }
  return text;
}

// A leader stays however slow its links are. Empty unless another voter is much nearer to a quorum.
std::string describe_far_leader(const std::vector<StatusRow>& rows) {
  constexpr std::uint64_t kFarMs = 100;
  std::uint64_t leader_ms = 0;
  std::map<std::uint64_t, std::uint32_t> ids_by_ms;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const client::ReplicaStatus& status = row.status.value();
    const std::uint64_t time_ms = counter_of(status, kQuorumRoundTripCounter).value_or(0);
    if (status.leader == status.replica) leader_ms = time_ms;
    if (time_ms != 0) ids_by_ms.emplace(time_ms, status.replica.value);
  }
  if (leader_ms < kFarMs || ids_by_ms.begin()->first * 2 > leader_ms) return {};
  const auto [nearest_ms, id] = *ids_by_ms.begin();
  return fmt::format(
      "the leader reaches a quorum in {0} ms, and replica {1} in {2} ms: consider 'rkv member "
      "move-leader {1}'\n",
      leader_ms, id, nearest_ms);
}

std::string describe_below(const std::vector<StatusRow>& rows) {
  return describe_in_doubt(rows) + describe_down_peers(rows) + describe_problems(rows) +
         describe_size(rows) + describe_caches(rows) + describe_far_leader(rows);
}

}  // namespace

std::string status_table(const std::vector<StatusRow>& rows, OutputFormat format, bool with_hash) {
  const TableKind kind = kind_of(rows);
  std::vector<Cells> table = {head(kind)};
  table.reserve(rows.size() + 1);
  if (with_hash) table.front().emplace_back("state-hash");
  for (const StatusRow& row : rows) {
    Cells cells = {std::to_string(row.replica.id.value), row.address};
    if (!row.status.ok()) {
      cells.emplace_back("unreachable");
      cells.push_back(row.status.status().reason());
    } else {
      const client::ReplicaStatus& status = row.status.value();
      const Cells more = cells_of(kind, status, rows);
      cells.insert(cells.end(), more.begin(), more.end());
      if (with_hash) cells.push_back(status.state_hash ? status.state_hash->to_string() : "-");
    }
    table.push_back(std::move(cells));
  }
  return render_table(table, format) + describe_below(rows);
}

std::string short_status_table(const std::vector<StatusRow>& rows, OutputFormat format,
                               bool with_hash) {
  std::vector<Cells> table = {short_head(kind_of(rows), with_hash)};
  for (const StatusRow& row : rows) {
    Cells cells = {std::to_string(row.replica.id.value), row.address};
    const Cells more =
        row.status.ok() ? short_cells(row.status.value(), rows, with_hash) : Cells{"unreachable"};
    cells.insert(cells.end(), more.begin(), more.end());
    table.push_back(std::move(cells));
  }
  return render_table(table, format) + describe_silent(rows) + describe_below(rows);
}

// The first sentence of a problem is its cause, and the rest is advice.
std::string without_repeated_advice(std::string line, const std::vector<StatusRow>& rows) {
  for (const StatusRow& row : rows) {
    if (!row.status.ok() || client::Witness::of(row.status.value()).serves) continue;
    const std::string& problem = row.status.value().problem;
    const std::size_t cause_size = problem.find(". ");
    if (cause_size == std::string::npos) continue;
    for (auto at = line.find(problem); at != std::string::npos; at = line.find(problem, at)) {
      line.erase(at + cause_size, problem.size() - cause_size);
    }
  }
  return line;
}

std::string_view trouble_of_peer(const client::ReplicaStatus& witness, ReplicaId id) {
  const auto peer = std::ranges::find(witness.peers, id, &client::PeerStatus::id);
  if (peer == witness.peers.end() || !is_seen_down(*peer)) return {};
  const auto says = [&peer](const char* words) { return peer->reason.contains(words); };
  return says("has a new disk") || says("is an old copy") ? "refused" : "down";
}

std::string describe_history(const std::vector<StatusRow>& rows) {
  std::map<Position, std::uint64_t> ages_ms;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const Position oldest = counter_of(row.status.value(), kKeptOldestCounter).value_or(UINT64_MAX);
    if (oldest > row.status.value().applied) continue;
    ages_ms[oldest] =
        std::max(ages_ms[oldest], counter_of(row.status.value(), kKeptAgeCounter).value_or(0));
  }
  if (ages_ms.empty()) return {};
  const auto [oldest, age_ms] = *ages_ms.begin();
  return fmt::format("the history reaches back {}, to revision {}\n",
                     short_duration(milliseconds(static_cast<std::int64_t>(age_ms))), oldest);
}

std::string describe_releases(const std::vector<StatusRow>& rows) {
  std::map<std::string, std::vector<std::uint32_t>> ids_by_words;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    std::string words = "release " + printable(row.status.value().software);
    if (const auto level = counter_of(row.status.value(), kLevelCounter)) {
      words += *level >= kLevel060 ? ", at the level of 0.6.0" : ", below the level of 0.6.0";
    }
    ids_by_words[words].push_back(row.replica.id.value);
  }
  std::string text;
  for (const auto& [words, ids] : ids_by_words) {
    text +=
        fmt::format("replica{} {}: {}\n", ids.size() == 1 ? "" : "s", fmt::join(ids, ", "), words);
  }
  return text;
}

}  // namespace rkv::cli
