// rkv undo: shows, asks and tells. undo_run.h has the steps.

#include "rkv/history/undo_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "base/parse_number.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/history/undo_run.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/io/question.h"
#include "rkv/io/stop_signals.h"
#include "rkv/syntax/selection.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

using UndoVerdict = UndoKey::Verdict;

constexpr std::uint64_t kShownWritesMax = 20;  // puts, and as many removals; --dry-run shows all

// ---- The arguments ----

// Nothing with --since.
Result<std::optional<Revisions>> revisions_to_undo(const Options& options) {
  if (options.arguments.empty() != options.since.has_value()) {
    return Status::invalid("it takes either REVISION[..REVISION] or --since; 'rkv log' shows both");
  }
  if (options.since) return std::optional<Revisions>();
  const std::string_view text = options.arguments[0];
  const std::size_t dots = text.find("..");
  const auto first = parse_number<Position>(text.substr(0, dots), 1);
  const auto last = dots == text.npos ? first : parse_number<Position>(text.substr(dots + 2));
  if (first && last && *first <= *last) return std::optional(Revisions{*first, *last});
  return Status::invalid(fmt::format(
      "'{}' is neither a revision such as 1041 nor a span such as 1041..1050; --since takes a time",
      printable(text)));
}

// In their order, and none overlaps another. An empty bound is usually an unset variable.
Result<std::vector<client::Range>> ranges_to_undo(Options options) {
  std::vector<std::optional<std::string>> prefixes(options.prefixes.begin(),
                                                   options.prefixes.end());
  std::ranges::sort(prefixes);
  if (prefixes.empty()) prefixes.emplace_back();
  if (prefixes.front() == "" || options.from == "") {
    return Status::invalid("--prefix or --from is empty; without a range, undo takes every key");
  }
  std::vector<client::Range> ranges;
  for (std::optional<std::string>& prefix : prefixes) {
    options.prefix = std::move(prefix);
    const Result<std::optional<client::Range>> given = range_of(options);
    if (!given.ok()) return given.status();
    client::Range range = given.value().value_or(client::Range());
    if (ranges.empty() || !ranges.back().contains(range)) ranges.push_back(std::move(range));
  }
  return ranges;
}

// ---- The report ----

struct VerdictWords {
  const char* name;      // in JSON
  const char* why = "";  // the key is left alone
};

VerdictWords words_of(UndoVerdict verdict) {
  switch (verdict) {
    case UndoVerdict::kPut:
      return {"put"};
    case UndoVerdict::kRemove:
      return {"del"};
    case UndoVerdict::kDone:
      return {"done"};
    case UndoVerdict::kChanged:
      return {"changed", "it has changed since"};
    case UndoVerdict::kOnLease:
      return {"on_lease", "it is or was on a lease; see --with-leases"};
    case UndoVerdict::kLeaseIsLost:
      return {"lease_lost", "its lease has ended, or is of another owner"};
    case UndoVerdict::kOfLock:
      return {"lock", "it belongs to a lock"};
  }
  RKV_CHECK(false, "a verdict out of range");
}

struct UndoCounts {
  std::uint64_t puts = 0;
  std::uint64_t put_bytes = 0;
  std::uint64_t removals = 0;
  std::uint64_t done = 0;
  std::uint64_t left_alone = 0;

  // Returns the count that has grown.
  std::uint64_t add(const UndoKey& key, UndoVerdict verdict) {
    if (verdict == UndoVerdict::kRemove) return ++removals;
    if (verdict == UndoVerdict::kDone) return ++done;
    if (verdict != UndoVerdict::kPut) return ++left_alone;
    put_bytes += key.value.size();
    return ++puts;
  }
  std::uint64_t writes() const { return puts + removals; }
  std::uint64_t keys() const { return writes() + done + left_alone; }
  std::string rest_text() const {
    return (done == 0 ? "" : fmt::format(", {} already as wanted", done)) +
           (left_alone == 0 ? "" : fmt::format(", {} left alone", left_alone));
  }
};

// One run of the command.
class UndoCommand {
 public:
  UndoCommand(const Options& options, Session& session, ClusterHistory& history)
      : options_(options), session_(session), history_(history) {}

  ExitStatus run(const std::optional<Revisions>& named, const std::vector<client::Range>& ranges);

 private:
  Status find_revisions(const std::optional<Revisions>& named,
                        const std::vector<client::Range>& ranges);
  Status plan(const std::vector<client::Range>& ranges);
  ExitStatus write();
  ExitStatus finish();
  void show(const UndoKey& key, UndoVerdict verdict);
  void say(const std::string& line);

  const Options& options_;
  Session& session_;
  ClusterHistory& history_;
  const bool is_json_ = options_.format == OutputFormat::kJson;
  UndoRun run_{history_.client(), {options_.with_leases, options_.dry_run}};
  Revisions revisions_;
  UndoCounts counts_;
  Progress progress_;
};

// With -w json, standard output has objects alone.
void UndoCommand::say(const std::string& line) {
  progress_.erase();
  is_json_ ? write_error("undo: " + line) : write_output(line + "\n");
}

void UndoCommand::show(const UndoKey& key, UndoVerdict verdict) {
  const auto [name, why] = words_of(verdict);
  progress_.erase();
  if (is_json_) {
    Json object{{"verdict", name}};
    add_bytes(object, "key", key.key);
    write_output(to_line(object) + "\n");
  } else if (verdict > UndoVerdict::kDone) {
    say(fmt::format("  left alone: {}: {}", on_one_line(key.key), why));
  } else {
    say(fmt::format("  {} {}", name, on_one_line(key.key)));
  }
}

Status UndoCommand::find_revisions(const std::optional<Revisions>& named,
                                   const std::vector<client::Range>& ranges) {
  const Moment since = options_.since.value_or(Moment{.number = named ? named->first : 0});
  const Result<Position> first = history_.first_since(since, ranges, {});
  if (!first.ok()) return first.status();
  revisions_ = {first.value(), named ? named->last : history_.present()};
  Status status = history_.check_is_past(std::max(revisions_.first - 1, revisions_.last));
  if (!status.ok()) return status;
  std::string text = "no revision";
  if (revisions_.first <= revisions_.last) text = history_.describe(revisions_.first);
  if (revisions_.first < revisions_.last) text += " to " + history_.describe(revisions_.last);
  if (since.kind != Moment::Kind::kRevision)
    say("Since " + time_text(history_.times().seconds_of(since)) + ":");
  say("Undo of " + text);
  flush_output();
  return {};
}

Status UndoCommand::plan(const std::vector<client::Range>& ranges) {
  std::uint64_t hidden = 0;
  const auto listen = [&](const UndoKey& key, UndoVerdict verdict) {
    const bool is_shown = counts_.add(key, verdict) <= kShownWritesMax || options_.dry_run ||
                          is_json_ || verdict > UndoVerdict::kDone;
    if (verdict != UndoVerdict::kDone) is_shown ? show(key, verdict) : void(++hidden);
    progress_.show(0, 0, counts_.keys());
  };
  for (const client::Range& range : ranges) {
    const Status status = run_.plan(range, revisions_, history_.present(), listen);
    progress_.erase();
    if (!status.ok()) return history_.with_reach(status);
  }
  if (hidden > 0) say(fmt::format("  and {} more, which --dry-run shows", hidden));
  say(counts_.writes() == 0
          ? "Nothing to write" + counts_.rest_text()
          : fmt::format("{} to put ({}), {} to remove{}", counted(counts_.puts, "key"),
                        size_text(counts_.put_bytes), counts_.removals, counts_.rest_text()));
  return flush_output() ? Status() : Status::internal("the output cannot be written");
}

ExitStatus UndoCommand::write() {
  const std::uint64_t planned = counts_.writes();
  counts_.puts = counts_.put_bytes = counts_.removals = 0;
  Status status;
  {
    const StopSignals signals;
    status = run_.write([&](const UndoKey& key, UndoVerdict verdict) {
      counts_.add(key, verdict);
      if (verdict > UndoVerdict::kDone) show(key, verdict);
      progress_.show(counts_.writes(), planned, counts_.writes());
    });
  }
  progress_.erase();
  if (status.ok()) return finish();
  if (counts_.writes() > 0) {
    status = Status::unknown(fmt::format("{} of {} written; then: {}", counts_.writes(),
                                         counted(planned, "key"), status.to_string()));
  }
  const ExitStatus exit_status = report("undo", status);
  write_error("undo: to go on: " + undo_command_line(revisions_, options_, session_) +
              (options_.yes ? " --yes" : ""));
  flush_output();
  StopSignals::raise_last();
  return exit_status;
}

ExitStatus UndoCommand::finish() {
  const Revisions written = run_.written();
  if (is_json_) {
    const Json span{{"first", written.first}, {"last", written.last}};
    write_done(to_line({{"revisions", {{"first", revisions_.first}, {"last", revisions_.last}}},
                        {"puts", counts_.puts},
                        {"dels", counts_.removals},
                        {"done", counts_.done},
                        {"left_alone", counts_.left_alone},
                        {"written", written.last == 0 ? Json() : span}}) +
               "\n");
  } else if (written.last != 0) {
    write_done(fmt::format("ok, {} put, {} removed{}\nTo take it back{}: {}\n",
                           counted(counts_.puts, "key"), counts_.removals, counts_.rest_text(),
                           written.first < written.last ? ", with what others wrote meanwhile" : "",
                           undo_command_line(written, options_, session_)));
  }
  return counts_.left_alone == 0 ? kExitOk : kExitNotFound;
}

ExitStatus UndoCommand::run(const std::optional<Revisions>& named,
                            const std::vector<client::Range>& ranges) {
  Status status = find_revisions(named, ranges);
  if (status.ok()) status = plan(ranges);
  if (status.ok() && (options_.dry_run || counts_.writes() == 0)) return finish();
  if (status.ok() && !options_.yes) status = ask_for_yes("write this");
  if (status.ok()) status = history_.check_is_same_cluster();
  return status.ok() ? write() : report_not_tried("undo", status);
}

}  // namespace

std::string undo_command_line(Revisions revisions, const Options& options, const Session& session) {
  std::string line = "rkv";
  const auto add = [&line](const Options& of, std::initializer_list<std::string_view> names) {
    for (const GivenOption& each : of.given) {
      if (std::ranges::count(names, each.spec->name) == 0) continue;
      line += " " + each.shown + (each.spec->value.empty() ? "" : " " + shell_word(each.value));
    }
  };
  add(session.options(), {"servers", "replicas", "ca", "cert", "key", "timeout"});
  line += fmt::format(" undo {}", revisions.first);
  if (revisions.last != revisions.first) line += fmt::format("..{}", revisions.last);
  add(options, {"prefix", "from", "to", "with-leases"});
  return line;
}

ExitStatus run_undo(const Options& options, Session& session) {
  const Result<std::optional<Revisions>> named = revisions_to_undo(options);
  if (!named.ok()) return report_not_tried("undo", named.status());
  const Result<std::vector<client::Range>> ranges = ranges_to_undo(options);
  if (!ranges.ok()) return report_not_tried("undo", ranges.status());
  Result<ClusterHistory> history = ClusterHistory::open(options, session);
  if (!history.ok()) return report_not_tried("undo", history.status());
  return UndoCommand(options, session, history.value()).run(named.value(), ranges.value());
}

}  // namespace rkv::cli
