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
#include "rkv/syntax/shell_quoting.h"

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
    return kv::Tally{counted.count, counted.bytes};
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
  void advise_separator() const;

 private:
  Status add_busiest(ClusterHistory& history, Revisions revisions);
  std::vector<std::string> cells_of(const Usage& usage, std::string name) const;
  Json json_of(const Usage& usage) const;

  const Options& options_;
  KeySpace& keys_;
  const Grouping grouping_{options_.arguments.empty() ? "" : options_.arguments[0], options_.depth,
                           options_.separators};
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
// memory, as Misra and Gries do ("Finding repeated elements", 1982). That may miss a thousandth of
// the writes. Then it reads those groups again, if the history still has them.
Status DuCommand::add_busiest(ClusterHistory& history, Revisions revisions) {
  constexpr std::size_t kCandidatesMax = 1000;
  struct Candidate {
    std::uint64_t votes = 0;
    Usage usage;
  };
  std::map<std::string, Candidate> candidates;
  bool is_exact = true;
  Status status = history.review_rest(range_, revisions, [&](const client::Event& change) {
    total_.add(change);
    const std::string name = grouping_.group_of(change.key).first;
    if (const auto listed = listed_.find(name); listed != listed_.end()) {
      listed->second.add(change);
      return Status();
    }
    Candidate& candidate = candidates[name];
    ++candidate.votes;
    candidate.usage.add(change);
    if (candidates.size() <= kCandidatesMax) return Status();
    is_exact = false;
    for (auto& each : candidates) --each.second.votes;
    std::erase_if(candidates, [](const auto& each) { return each.second.votes == 0; });
    return Status();
  });
  if (!status.ok()) return status;
  for (auto& [name, candidate] : candidates) {
    if (candidate.usage.writes * kPartOfBusyPrefix < total_.writes) continue;
    const kv::Range group = grouping_.group_of(name);
    const Result<kv::Tally> tally = keys_.count(group);
    if (!tally.ok()) return tally.status();
    Usage again;
    const auto add = [&again](const client::Event& change) {
      again.add(change);
      return Status();
    };
    const bool is_read = !is_exact && review_changes(history.client(), group, revisions, add).ok();
    Usage& usage = listed_[name] = is_read ? again : candidate.usage;
    usage.tally = tally.value();
  }
  return {};
}

Status DuCommand::find_writes(Session& session) {
  Result<ClusterHistory> history = ClusterHistory::open(options_, session);
  if (!history.ok()) return history.status();
  const Result<Revisions> revisions = history.value().readable_since(options_.since);
  if (!revisions.ok()) return revisions.status();
  return add_busiest(history.value(), revisions.value());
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

// The largest of the other groups stands for all of them.
void DuCommand::advise_separator() const {
  if (is_given(options_.given, "separator")) return;
  const Grouping first_level{grouping_.prefix};
  std::map<char, std::uint64_t> keys_by_separator;
  std::uint64_t without_slash = 0;
  const auto add = [&](const std::string& name, std::uint64_t keys) {
    if (!first_level.group_of(name).is_one_key()) return;
    without_slash += keys;
    for (const char each : std::string_view(":|#._-")) {
      if (name.find(each, grouping_.prefix.size() + 1) == name.npos) continue;
      keys_by_separator[each] += keys;
      return;
    }
  };
  kv::Tally rest = total_.tally;
  for (const auto& [name, usage] : listed_) {
    add(name, usage.tally.keys);
    rest = without(rest, usage.tally);
  }
  if (largest_other_) add(largest_other_->range.first, rest.keys);
  if (without_slash * 2 <= total_.tally.keys || keys_by_separator.empty()) return;
  const char usual =
      std::ranges::max_element(keys_by_separator, {}, [](auto& it) { return it.second; })->first;
  flush_output();
  write_error("du: most keys have no / to group them by; try --separator " +
              shell_word({&usual, 1}));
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
  if (options.format != OutputFormat::kJson) command.advise_separator();
  return kExitOk;
}

}  // namespace rkv::cli
