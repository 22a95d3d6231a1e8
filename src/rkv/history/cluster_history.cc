#include "rkv/history/cluster_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

client::TimesOutcome ask_for_present(client::Client& client) {
  return client.call(client::AskTimes{{}, {kv::TimeQuery::kNoSpans}}, {.wants_cluster = true});
}

Moment second_before(const Moment& time) {
  return {time.kind, time.kind == Moment::Kind::kAge ? time.number + 1 : time.number - 1};
}

std::string text_of_dissent(const ReplicaTimes::Bracket& bracket, Position beyond) {
  std::string text;
  for (const auto& [source, last] : bracket.dissent) {
    text += fmt::format("{}{}", text.empty() ? "" : ", ", last.low + beyond);
    if (last.high != last.low) text += fmt::format(" to {}", last.high + beyond);
    text += " by " + source;
  }
  return "the clocks differ, so that time means revision " + text;
}

}  // namespace

Result<ClusterHistory> ClusterHistory::open(const Options& options, Session& session) {
  Result<std::unique_ptr<client::Client>> client = session.lasting_client(options.timeout);
  if (!client.ok()) return client.status();
  const Result<client::ReplicaList> list = client.value()->call(client::AskReplicas());
  if (!list.ok()) return list.status();
  client::TimesOutcome opened = ask_for_present(*client.value());
  if (!opened.status.ok()) return opened.status;
  return ClusterHistory(options.command, std::move(client).value(), list.value(),
                        std::move(opened));
}

ClusterHistory::ClusterHistory(std::string command, std::unique_ptr<client::Client> client,
                               const client::ReplicaList& list, client::TimesOutcome opened)
    : command_(std::move(command)),
      client_(std::move(client)),
      opened_(std::move(opened)),
      times_(*client_, list, opened_.page) {}

Status ClusterHistory::check_is_past(Position revision) const {
  if (revision <= present()) return {};
  return Status::invalid(
      fmt::format("revision {} is in the future: the cluster is at {}", revision, present()));
}

Result<Position> ClusterHistory::ask_present() {
  const client::TimesOutcome now = ask_for_present(*client_);
  if (now.is_of_other_cluster(opened_.cluster)) {
    return Status::unavailable("another cluster answers now, as after a restore");
  }
  if (!now.status.ok()) return now.status;
  return now.position;
}

// ---- How far it reaches ----

Status ClusterHistory::with_reach(const Status& failure) {
  if (failure.code() != StatusCode::kRevisionGone) return failure;
  const Position first = times_.oldest();
  return failure.with_reason(
      failure.reason() + (first > present() ? "; no replica has any history"
                                            : "; the history reaches back to " + describe(first)));
}

Result<Revisions> ClusterHistory::readable_since(const std::optional<Moment>& moment) {
  if (!moment) return Revisions{times_.oldest(), present()};
  Position first = moment->number;
  if (moment->kind != Moment::Kind::kRevision) {
    const Result<ReplicaTimes::Bracket> before = times_.last_up_to(second_before(*moment));
    if (!before.ok()) return before.status();
    first = before.value().revisions.low + 1;
  }
  if (Status status = check_is_past(first - 1); !status.ok()) return status;
  const Position kept = first >= opened_.page.oldest ? first : times_.oldest();
  if (first < kept) {
    const Status cut(StatusCode::kRevisionGone, "earlier changes are missing");
    write_error(command_ + ": " + with_reach(cut).reason());
  }
  return Revisions{std::max(first, kept), present()};
}

// Each round begins at a later revision, so the loop ends.
Status ClusterHistory::review_rest(const client::Range& range, Revisions revisions,
                                   ChangeVisitor visit, const ReviewFilter& filter) {
  const auto follow = [&](client::Event& change) {
    revisions.first = change.position;
    return visit(change);
  };
  while (true) {
    Status status = review_changes(*client_, range, revisions, follow, filter);
    if (status.code() != StatusCode::kRevisionGone) return status;
    const Position oldest = times_.oldest();
    if (oldest <= revisions.first || !check_is_same_cluster().ok()) return with_reach(status);
    if (++gaps_ == 1) {
      write_error(command_ + ": some changes are missing: the history has dropped them meanwhile");
    }
    revisions.first = oldest;
  }
}

// ---- From a time to a revision ----

// The last revision up to a time, plus `beyond`. Revisions in doubt do no harm if they have changed
// none of these keys.
Result<Position> ClusterHistory::find_revision(const Moment& moment, Position beyond,
                                               const std::vector<client::Range>& ranges,
                                               const ReviewFilter& filter) {
  const Result<ReplicaTimes::Bracket> found = times_.last_up_to(moment);
  if (!found.ok()) return found.status();
  const ReplicaTimes::Bracket& bracket = found.value();
  const Revisions in_doubt{bracket.revisions.low + 1, bracket.revisions.high};
  const auto refuse = [&](const client::Event& change) {
    const std::string why =
        bracket.dissent.empty()
            ? fmt::format(
                  "no replica knows whether revisions {} to {} were written before that time",
                  change.position, in_doubt.last)
            : text_of_dissent(bracket, beyond);
    return Status::unavailable(why + ": name a revision; 'rkv log' shows them");
  };
  for (const client::Range& range : ranges) {
    const Status status = review_changes(*client_, range, in_doubt, refuse, filter);
    if (status.code() == StatusCode::kRevisionGone) {
      if (!bracket.dissent.empty()) return refuse({});
      return with_reach(status.with_reason("that time is too early"));
    }
    if (!status.ok()) return status;
  }
  return in_doubt.last + beyond;
}

Result<Position> ClusterHistory::revision_at(const Moment& moment,
                                             const std::vector<client::Range>& ranges) {
  if (moment.kind == Moment::Kind::kRevision) return moment.number;
  Result<Position> last = find_revision(moment, 0, ranges, {});
  if (!last.ok() || last.value() != 0) return last;
  return with_reach({StatusCode::kRevisionGone, "the cluster had no revision at that time"});
}

Result<Position> ClusterHistory::first_since(const Moment& moment,
                                             const std::vector<client::Range>& ranges,
                                             const ReviewFilter& filter) {
  if (moment.kind == Moment::Kind::kRevision) return moment.number;
  return find_revision(second_before(moment), 1, ranges, filter);
}

// ---- From a revision to its time ----

std::string ClusterHistory::text_of_time(Position revision) {
  const Interval time = times_.time_of(revision);
  return (time.low == time.high ? "" : "~") + time_text(time.high);
}

void ClusterHistory::add_time(Json& object, Position revision) {
  const Interval time = times_.time_of(revision);
  object["time"] = time_text(time.high);
  object["time_is_exact"] = time.low == time.high;
}

std::string ClusterHistory::describe(Position revision) {
  return fmt::format("revision {} ({})", revision, text_of_time(revision));
}

Result<ReadPoint> find_read_point(const Options& options, const client::Range& range,
                                  Session& session) {
  const Moment at = options.at.value_or(Moment());
  if (at.kind == Moment::Kind::kRevision) {
    const Result<client::Client*> client = session.client();
    if (!client.ok()) return client.status();
    return ReadPoint{client.value(), options.call(), at.number};
  }
  Result<ClusterHistory> history = ClusterHistory::open(options, session);
  if (!history.ok()) return history.status();
  const Result<Position> revision = history.value().revision_at(at, {range});
  if (!revision.ok()) return revision.status();
  write_error(fmt::format("{}: {} is revision {}", options.command,
                          time_text(history.value().times().seconds_of(at)), revision.value()));
  ReadPoint point{&history.value().client(), options.call(), revision.value()};
  point.call.reads_compacted = true;
  point.history = std::move(history).value();
  return point;
}

}  // namespace rkv::cli
