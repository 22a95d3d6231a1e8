// rkv undo: shows, asks and tells. undo_run.h has the steps.

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "base/parse_number.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/history/delete_search.h"
#include "rkv/history/later_deletes.h"
#include "rkv/history/undo_list.h"
#include "rkv/history/undo_report.h"
#include "rkv/history/undo_run.h"
#include "rkv/history/undo_words.h"
#include "rkv/io/output.h"
#include "rkv/io/question.h"
#include "rkv/io/stop_signals.h"
#include "rkv/syntax/selection.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

// ---- The arguments ----

bool wants_list(const Options& options) {
  return options.arguments.empty() && !options.since && !options.plan_file;
}

Status check_undo(const Options& options) {
  if (wants_list(options) ? options.yes : options.since && !options.arguments.empty()) {
    return Status::invalid(
        "it takes either REVISION[..REVISION] or --since; 'rkv undo' lists the latest deletes, and "
        "'rkv log' all changes");
  }
  if (options.limit && !wants_list(options)) {
    return Status::invalid("--limit is for the list, without a revision, --since and --plan");
  }
  const bool selects = options.since || !options.arguments.empty() || options.deleted ||
                       !range_words(options).empty();
  if (!options.plan_file || !selects) return {};
  return Status::invalid(
      "a plan has its revisions and keys: --plan goes only with --yes or --dry-run");
}

// Nothing without that argument.
Result<std::optional<Revisions>> revisions_to_undo(const Options& options) {
  if (options.arguments.empty()) return std::optional<Revisions>();
  const std::string_view text = options.arguments[0];
  const std::size_t dots = text.find("..");
  const auto first = parse_number<Position>(text.substr(0, dots), 1);
  const auto last = dots == text.npos ? first : parse_number<Position>(text.substr(dots + 2));
  if (first && last && *first <= *last) return std::optional(Revisions{*first, *last});
  return Status::invalid(
      fmt::format("'{}' is neither a revision such as 1041 nor a span such as 1041..1050; --since "
                  "takes a time, and 'rkv undo' lists the latest deletes",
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

// ---- The run ----

// It has no disks if the server does not tell them.
Lineage lineage_for_plan(ClusterHistory& history) {
  const Result<Lineage> told = history.client().call(client::AskLineage());
  return told.ok() && told.value().cluster == history.cluster() ? told.value()
                                                                : Lineage{history.cluster()};
}

// One run of the command: make_plan() or take_plan(), and then carry_out().
class UndoCommand {
 public:
  // For make_plan(), `summary` needs only what the options say.
  UndoCommand(const Options& options, Session& session, ClusterHistory& history, UndoPlan& plan,
              UndoPlan::Summary summary)
      : options_(options),
        session_(session),
        history_(history),
        plan_(plan),
        summary_(std::move(summary)) {}

  Status make_plan(const std::optional<Revisions>& named);
  Status take_plan();
  ExitStatus carry_out();

 private:
  Status find_revisions(const std::optional<Revisions>& named);
  void name_whole_deletes();
  void keep_plan();
  std::string line_to_go_on() const;
  ExitStatus write();
  ExitStatus finish();

  const Options& options_;
  Session& session_;
  ClusterHistory& history_;
  UndoPlan& plan_;
  UndoPlan::Summary summary_;
  UndoRun run_{history_.client(), plan_, {summary_.with_leases, options_.dry_run}};
  std::optional<LaterDeletes> deletes_;  // once there is a plan
  UndoReport report_{options_};
  const UndoCounts& counts_ = report_.counts();
};

Status UndoCommand::find_revisions(const std::optional<Revisions>& named) {
  const Moment since = options_.since.value_or(Moment{.number = named ? named->first : 0});
  const Result<Position> found =
      history_.first_since(since, summary_.ranges, {.only_deletes = options_.deleted});
  if (!found.ok()) return found.status();
  summary_.present = history_.present();
  summary_.revisions = {found.value(), named ? named->last : summary_.present};
  const auto [first, last] = summary_.revisions;
  if (Status status = history_.check_is_past(std::max(first - 1, last)); !status.ok())
    return status;
  std::string text = first <= last ? history_.describe(first) : "no revision";
  if (first < last) text += " to " + history_.describe(last);
  if (since.kind != Moment::Kind::kRevision)
    report_.say("Since " + time_text(history_.times().seconds_of(since)) + ":");
  report_.say((options_.deleted ? "Undo of the deletes of " : "Undo of ") + text);
  flush_output();
  return {};
}

Status UndoCommand::make_plan(const std::optional<Revisions>& named) {
  if (Status status = find_revisions(named); !status.ok()) return status;
  deletes_.emplace(history_, summary_.ranges, summary_.present);
  const UndoSpan span{summary_.revisions, summary_.present, options_.deleted};
  Position first_change = span.revisions.last;
  const auto listen = [&](const UndoKey& key, UndoKey::Verdict verdict) {
    first_change = std::min(first_change, key.replaced_at);
    report_.planned(key, verdict);
  };
  for (const client::Range& range : summary_.ranges) {
    const Status status = run_.plan(range, span, listen);
    report_.erase_progress();
    if (!status.ok()) return history_.with_reach(status);
  }
  report_.end_plan(0);
  if (counts_.changed > 0) {
    report_.say(
        "To overwrite the changed keys, and lose all later writes: " +
        undo_line(session_, fmt::format("--since {}{}", first_change, summary_.range_words)));
  }
  if (counts_.keys() > counts_.removals) name_whole_deletes();
  return {};
}

// The revisions may begin or end between two rounds of a delete.
void UndoCommand::name_whole_deletes() {
  flush_output();
  DeleteSearch search(history_, summary_.ranges, summary_.with_leases);
  for (const Position edge : {summary_.revisions.first - 1, summary_.revisions.last}) {
    const std::optional<Deletion> whole = search.find_across(edge);
    if (!whole) continue;
    report_.say(fmt::format(
        "This is only a part of a delete of {} keys. To bring back all: {}", whole->keys,
        undo_line(session_, deletion_words(*whole, options_, summary_.ranges))));
    if (whole->revisions.last > summary_.revisions.last) return;
  }
}

Status UndoCommand::take_plan() {
  const Lineage here = lineage_for_plan(history_);
  if (here.cluster != summary_.lineage.cluster || here.contradicts(summary_.lineage.disks()) ||
      history_.present() < summary_.present) {
    return Status::invalid("the plan is of another cluster, or from before a restore");
  }
  report_.say("The rest of the undo of " + span_word(summary_.revisions) + summary_.range_words);
  deletes_.emplace(history_, summary_.ranges, summary_.present);
  if (Status status = deletes_->read_up_to(history_.present()); !status.ok()) return status;
  Status status = run_.plan_again(
      *deletes_, [this](auto& key, auto verdict) { report_.planned(key, verdict); });
  report_.erase_progress();
  if (status.ok()) report_.end_plan(summary_.left_alone);
  return status;
}

std::string UndoCommand::line_to_go_on() const {
  const std::string by_history =
      (options_.deleted ? "--deleted " : "") + span_word(summary_.revisions) + summary_.range_words;
  return undo_line(session_,
                   plan_.path().empty() ? by_history : "--plan " + shell_word(plan_.path())) +
         (options_.yes ? " --yes" : "");
}

void UndoCommand::keep_plan() {
  summary_.lineage = lineage_for_plan(history_);
  summary_.left_alone = counts_.left_alone;
  if (const Status kept = plan_.keep(summary_); !kept.ok()) {
    write_error(
        "undo: warning: the plan is not saved, so an interrupted run can go on only while the "
        "history lasts: " +
        kept.reason());
  }
  write_error("undo: after an interruption, to go on: " + line_to_go_on());
}

ExitStatus UndoCommand::write() {
  const std::uint64_t planned = report_.begin_writes();
  Status status;
  {
    const StopSignals signals;
    if (!options_.plan_file) keep_plan();
    status = run_.write(*deletes_, [this](const UndoKey& key, auto verdict) {
      report_.written(key, verdict, deletes_->has_gap() && !key.present.exists());
    });
  }
  report_.erase_progress();
  if (status.ok()) return finish();
  if (counts_.writes() > 0) {
    status = Status::unknown(fmt::format("{} of {} written; then: {}", counts_.writes(),
                                         counted(planned, "key"), status.to_string()));
  }
  const ExitStatus exit_status = report("undo", status);
  if (!plan_.path().empty())
    write_error("undo: the plan has the old values; remove it if you give up");
  write_error("undo: to go on: " + line_to_go_on());
  flush_output();
  StopSignals::raise_last();
  return exit_status;
}

// The names of the keys that are left alone must be out before the plan goes.
ExitStatus UndoCommand::finish() {
  const Revisions written = run_.written();
  if (options_.format == OutputFormat::kJson) {
    const auto json_of = [](Revisions it) { return Json{{"first", it.first}, {"last", it.last}}; };
    write_done(to_line({{"revisions", json_of(summary_.revisions)},
                        {"puts", counts_.puts},
                        {"dels", counts_.removals},
                        {"done", counts_.done},
                        {"left_alone", counts_.left_alone},
                        {"overwritten", counts_.overwritten},
                        {"written", written.last == 0 ? Json() : json_of(written)}}) +
               "\n");
  } else if (written.last != 0) {
    write_done(fmt::format("ok, {} put, {} removed{}\nTo take {} back{}: {}\n",
                           counted(counts_.puts, "key"), counts_.removals, counts_.rest_text(),
                           options_.plan_file ? "this run" : "it",
                           written.first < written.last ? ", with what others wrote meanwhile" : "",
                           undo_line(session_, span_word(written) + summary_.range_words)));
  }
  flush_output();
  if (const Status removed = options_.dry_run ? Status() : plan_.remove_file(); !removed.ok()) {
    write_error(fmt::format("undo: warning: {} stays: {}", plan_.path(), removed.reason()));
  }
  return counts_.left_alone + counts_.overwritten == 0 ? kExitOk : kExitNotFound;
}

ExitStatus UndoCommand::carry_out() {
  Status status = flush_output() ? Status() : Status::internal("the output cannot be written");
  if (status.ok() && (options_.dry_run || counts_.writes() == 0)) return finish();
  if (status.ok() && !options_.yes) status = ask_for_yes("write this");
  if (!status.ok()) return report_not_tried("undo", status);
  const Result<Position> present = history_.ask_present();
  status = present.ok() ? deletes_->read_up_to(present.value()) : present.status();
  return status.ok() ? write() : report_not_tried("undo", status);
}

// Opens the file of --plan, or else takes the options.
Result<UndoPlan::Summary> summary_to_undo(const Options& options, UndoPlan& plan) {
  if (options.plan_file) {
    Result<UndoPlan::Summary> opened = plan.open(*options.plan_file);
    if (opened.ok()) return opened;
    return opened.status().with_reason(fmt::format(
        "the plan {}: {}", printable(*options.plan_file, 300), opened.status().reason()));
  }
  Result<std::vector<client::Range>> ranges = ranges_to_undo(options);
  if (!ranges.ok()) return ranges.status();
  return UndoPlan::Summary{
      {}, {}, 0, std::move(ranges).value(), range_words(options), options.with_leases};
}

}  // namespace

ExitStatus run_undo(const Options& options, Session& session) {
  if (const Status status = check_undo(options); !status.ok())
    return report_not_tried("undo", status);
  const Result<std::optional<Revisions>> named = revisions_to_undo(options);
  if (!named.ok()) return report_not_tried("undo", named.status());
  UndoPlan plan;
  Result<UndoPlan::Summary> summary = summary_to_undo(options, plan);
  if (!summary.ok()) return report_not_tried("undo", summary.status());
  Result<ClusterHistory> history = ClusterHistory::open(options, session);
  if (!history.ok()) return report_not_tried("undo", history.status());
  if (wants_list(options)) {
    const Status listed = list_deletes(options, session, history.value(), summary.value().ranges);
    return listed.ok() ? kExitOk : report("undo", listed);
  }
  UndoCommand command(options, session, history.value(), plan, std::move(summary).value());
  const Status planned = options.plan_file ? command.take_plan() : command.make_plan(named.value());
  return planned.ok() ? command.carry_out() : report_not_tried("undo", planned);
}

}  // namespace rkv::cli
