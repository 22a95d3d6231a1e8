// rkv log.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/counted.h"
#include "base/json.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/history/review_backwards.h"
#include "rkv/io/output.h"
#include "rkv/syntax/selection.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

// The changes of one revision, which come in the order of their keys.
struct LoggedRevision {
  static constexpr std::size_t kNamedMax = 3;  // with more changes, it only sums them up

  Position revision = 0;
  std::vector<client::Event> first = {};
  std::uint64_t puts = 0;
  std::uint64_t dels = 0;
  std::string last_key = {};

  void add(client::Event change) {
    ++(change.entry ? puts : dels);
    last_key = change.key;
    if (first.size() < kNamedMax) first.push_back(std::move(change));
  }
  std::string text() const;
  Json json(ClusterHistory& history) const;
};

std::string LoggedRevision::text() const {
  std::vector<std::string> parts;
  if (puts + dels > kNamedMax) {
    if (puts > 0) parts.push_back("put " + counted(puts, "key"));
    if (dels > 0) parts.push_back("del " + counted(dels, "key"));
    parts.push_back(
        fmt::format("from {} to {}", on_one_line(first.front().key), on_one_line(last_key)));
  } else {
    for (const client::Event& each : first) {
      const std::string key = on_one_line(each.key);
      parts.push_back(each.entry ? fmt::format("put {} ({})", key, size_text(each.missing_bytes))
                                 : "del " + key);
    }
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

Json LoggedRevision::json(ClusterHistory& history) const {
  Json object{{"revision", revision}};
  history.add_time(object, revision);
  object.update({{"puts", puts}, {"dels", dels}});
  add_bytes(object, "first_key", first.front().key);
  add_bytes(object, "last_key", last_key);
  return object;
}

Result<client::Range> logged_range(const Options& options) {
  const Result<std::optional<client::Range>> range = range_of(options);
  if (!range.ok()) return range.status();
  if (options.arguments.empty()) return range.value().value_or(client::Range());
  if (range.value()) return Status::invalid("a KEY goes with neither --prefix, --from nor --to");
  return client::Range::of_key(options.arguments[0]);
}

// One run of the command. close_output() reports an output that cannot be written.
class LogCommand {
 public:
  LogCommand(const Options& options, ClusterHistory& history)
      : options_(options), history_(history) {}

  Status print_forwards(const client::Range& range, Revisions revisions);
  Status print_backwards(const client::Range& range, Revisions revisions);
  std::uint64_t lines() const { return lines_; }

 private:
  bool print(const LoggedRevision& logged);

  const Options& options_;
  ClusterHistory& history_;
  std::uint64_t lines_ = 0;
};

// Returns whether further lines are wanted.
bool LogCommand::print(const LoggedRevision& logged) {
  constexpr std::uint64_t kLinesPerFlush = 1024;
  write_output(options_.format == OutputFormat::kJson
                   ? to_line(logged.json(history_)) + "\n"
                   : fmt::format("{}\t{}\t{}\n", history_.text_of_time(logged.revision),
                                 logged.revision, logged.text()));
  return ++lines_ != options_.limit && (lines_ % kLinesPerFlush != 0 || flush_output());
}

Status LogCommand::print_forwards(const client::Range& range, Revisions revisions) {
  LoggedRevision logged;
  bool goes_on = true;
  const Status status = history_.review_rest(range, revisions, [&](client::Event& change) {
    if (change.position != logged.revision) {
      goes_on = logged.revision == 0 || print(logged);
      logged = {change.position};
    }
    logged.add(std::move(change));
    return goes_on ? Status() : Status::unavailable("no further line is wanted");
  });
  if (status.ok() && logged.revision != 0) print(logged);
  return goes_on ? status : Status();
}

Status LogCommand::print_backwards(const client::Range& range, Revisions revisions) {
  return review_backwards<LoggedRevision>(
      history_, range, revisions, {},
      [](LoggedRevision& logged, client::Event& change) { logged.add(std::move(change)); },
      [this](const auto& window, Position /*reached*/) {
        return std::ranges::all_of(window, [this](const auto& each) { return print(each); });
      });
}

}  // namespace

ExitStatus run_log(const Options& options, Session& session) {
  const Result<client::Range> range = logged_range(options);
  if (!range.ok()) return report("log", range.status());
  Result<ClusterHistory> history = ClusterHistory::open(options, session);
  if (!history.ok()) return report("log", history.status());
  const Result<Revisions> revisions = history.value().readable_since(options.since);
  if (!revisions.ok()) return report("log", revisions.status());
  LogCommand command(options, history.value());
  const Status status = options.reverse ? command.print_backwards(range.value(), revisions.value())
                                        : command.print_forwards(range.value(), revisions.value());
  if (!status.ok()) return report("log", status);
  const std::string key = options.arguments.empty() ? "" : options.arguments[0];
  if (command.lines() == 0 && !key.empty() && (key.ends_with('/') || error_is_terminal())) {
    write_error(
        fmt::format("log: no change of the key {0}; --prefix {0} takes all keys that begin so",
                    shell_word(key)));
  }
  return kExitOk;
}

}  // namespace rkv::cli
