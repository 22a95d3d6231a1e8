// rkv du.

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/json.h"
#include "client/recipes/listing.h"
#include "rkv/admin/largest_groups.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr std::uint64_t kDuRowsUsual = 20;
// A prefix is listed for its writes if it has this part of all of them.
constexpr std::uint64_t kPartOfBusyPrefix = 20;

class ClusterKeys final : public KeySpace {
 public:
  ClusterKeys(client::Client& client, const client::CallOptions& call)
      : client_(client), call_(call) {}

  Result<kv::Tally> count(const kv::Range& range) override {
    const client::CountOutcome counted =
        client::count_range(client_, range.shortened(client_.bounds().key_size), call_);
    if (!counted.status.ok()) return counted.status;
    if (counted.count == 0 || counted.bytes > 0) return kv::Tally{counted.count, counted.bytes};
    return Status::unavailable(counted.server + " runs a release before 0.4.0: upgrade it");
  }
  Result<std::string> edge(const kv::Range& range, bool is_last) override {
    client::Listing listing(client_, range,
                            {.keys_only = true, .reverse = is_last, .limit = 1, .call = call_});
    if (listing.next()) return listing.entry().key;
    return listing.status().ok() ? Result<std::string>(std::string()) : listing.status();
  }

 private:
  client::Client& client_;
  const client::CallOptions call_;
};

struct Usage {
  kv::Tally tally;
  std::uint64_t writes = 0;
  std::int64_t growth_bytes = 0;

  void add(const client::Event& change) {
    const auto of_key = static_cast<std::int64_t>(kSizeOverhead + change.key.size());
    ++writes;
    if (change.entry) growth_bytes += of_key + change.missing_bytes;
    if (change.previous) growth_bytes -= of_key + change.previous_missing_bytes;
  }
};
using Usages = std::map<std::string, Usage>;  // by the names of their groups

// One run of the command.
class DuCommand {
 public:
  DuCommand(const Options& options, KeySpace& keys) : options_(options), keys_(keys) {}

  Status find_sizes();
  Status find_writes(Session& session);
  void print() const;

 private:
  Status add_busiest(client::Client& client, Revisions revisions);
  std::vector<std::string> cells_of(const Usage& usage, std::string name) const;
  Json json_of(const Usage& usage) const;

  const Options& options_;
  KeySpace& keys_;
  const Grouping grouping_{options_.arguments.empty() ? "" : options_.arguments[0], options_.depth};
  const kv::Range range_ = kv::Range::of_prefix(grouping_.prefix);
  Usages listed_;
  Usage total_;
  std::optional<LargestGroups::Group> largest_other_;
};

Status DuCommand::find_sizes() {
  const Result<LargestGroups> found =
      find_largest_groups(keys_, grouping_, options_.limit.value_or(kDuRowsUsual));
  if (!found.ok()) return found.status();
  total_.tally = found.value().total;
  largest_other_ = found.value().largest_other;
  for (const auto& [range, tally] : found.value().groups) listed_[range.first].tally = tally;
  return {};
}

// Counts the writes of the listed groups. Of the others it finds the frequent ones in bounded
// memory, as Misra and Gries do ("Finding repeated elements", 1982), and then reads these again.
Status DuCommand::add_busiest(client::Client& client, Revisions revisions) {
  constexpr std::size_t kCandidatesMax = 1000;
  std::map<std::string, std::uint64_t> candidates;
  Status status = review_changes(client, range_, revisions, [&](const client::Event& change) {
    total_.add(change);
    const std::string name = grouping_.group_of(change.key).first;
    const auto listed = listed_.find(name);
    listed != listed_.end() ? listed->second.add(change) : void(++candidates[name]);
    if (candidates.size() <= kCandidatesMax) return Status();
    for (auto& [each, count] : candidates) --count;
    std::erase_if(candidates, [](const auto& each) { return each.second == 0; });
    return Status();
  });
  for (const auto& [name, count] : candidates) {
    if (!status.ok() || count * kPartOfBusyPrefix < total_.writes) continue;
    const kv::Range group = grouping_.group_of(name);
    const Result<kv::Tally> tally = keys_.count(group);
    if (!tally.ok()) return tally.status();
    Usage& usage = listed_[name] = {tally.value()};
    status = review_changes(client, group, revisions, [&usage](const client::Event& change) {
      usage.add(change);
      return Status();
    });
  }
  return status;
}

Status DuCommand::find_writes(Session& session) {
  Result<ClusterHistory> history = ClusterHistory::open(options_, session);
  if (!history.ok()) return history.status();
  const Result<Revisions> revisions = history.value().readable_since(options_.since, "du");
  if (!revisions.ok()) return revisions.status();
  return history.value().with_reach(add_busiest(history.value().client(), revisions.value()));
}

std::vector<std::string> DuCommand::cells_of(const Usage& usage, std::string name) const {
  std::vector<std::string> cells = {size_text(size_of(usage.tally)),
                                    std::to_string(usage.tally.keys)};
  if (options_.since) {
    cells.push_back(std::to_string(usage.writes));
    cells.push_back((usage.growth_bytes < 0 ? "-" : "+") +
                    size_text(static_cast<std::uint64_t>(std::abs(usage.growth_bytes))));
  }
  cells.push_back(std::move(name));
  return cells;
}

Json DuCommand::json_of(const Usage& usage) const {
  Json object{{"size_bytes", size_of(usage.tally)}, {"keys", usage.tally.keys}};
  if (options_.since)
    object.update({{"writes", usage.writes}, {"growth_bytes", usage.growth_bytes}});
  return object;
}

void DuCommand::print() const {
  std::vector<std::pair<std::string, Usage>> rows(listed_.begin(), listed_.end());
  std::ranges::stable_sort(rows, std::greater(),
                           [](const auto& row) { return size_of(row.second.tally); });
  std::vector<std::vector<std::string>> table = {{"SIZE", "KEYS", "PREFIX"}};
  if (options_.since) table[0] = {"SIZE", "KEYS", "WRITES", "GROWTH", "PREFIX"};
  Json prefixes = Json::array();
  Usage rest = total_;
  kv::Tally sum;
  for (const auto& [name, usage] : rows) {
    table.push_back(cells_of(usage, on_one_line(name)));
    add_bytes(prefixes.emplace_back(json_of(usage)), "prefix", name);
    sum += usage.tally;
    rest.writes -= usage.writes;
    rest.growth_bytes -= usage.growth_bytes;
  }
  // The counts are of different moments, but the rows must add up.
  rest.tally = largest_other_ ? without(total_.tally, sum) : kv::Tally();
  const Usage total{sum + rest.tally, total_.writes, total_.growth_bytes};
  if (largest_other_ && rest.tally.keys > 0) {
    const std::string& example = largest_other_->range.first;
    table.push_back(cells_of(
        rest, fmt::format("(others of up to {}{})", size_text(size_of(largest_other_->tally)),
                          listed_.contains(example) ? "" : ", such as " + on_one_line(example))));
  } else if (rest.writes > 0) {
    table.push_back(cells_of(rest, "(others)"));
  }
  table.push_back(cells_of(total, "(total)"));
  write_output(
      options_.format == OutputFormat::kJson
          ? to_text({{"prefixes", prefixes}, {"others", json_of(rest)}, {"total", json_of(total)}})
          : render_table(table, options_.format));
}

// Without paxos, a listing shows the state of one replica.
Result<client::CallOptions> options_for_counts(const Options& options, client::Client& client) {
  client::CallOptions call{options.timeout};
  const Result<client::ReplicaStatus> status = client.call(client::AskStatus(), call);
  if (!status.ok()) return status.status();
  const std::string& replication = status.value().replication;
  if (replication.starts_with("redis")) {
    return Status::invalid(fmt::format(
        "needs paxos, 2pc or forward: the sizes of ranges; with replication {}, 'rkv ls "
        "--count-only' counts the keys",
        replication));
  }
  if (replication != "paxos") call.consistency = client::Consistency::kEventual;
  return call;
}

}  // namespace

ExitStatus run_du(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("du", client.status());
  const Result<client::CallOptions> call = options_for_counts(options, *client.value());
  if (!call.ok()) return report("du", call.status());
  ClusterKeys keys(*client.value(), call.value());
  DuCommand command(options, keys);
  Status status = command.find_sizes();
  if (status.ok() && options.since) status = command.find_writes(session);
  if (!status.ok()) return report("du", status);
  command.print();
  return kExitOk;
}

}  // namespace rkv::cli
