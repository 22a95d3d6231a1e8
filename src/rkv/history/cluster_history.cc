#include "rkv/history/cluster_history.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

constexpr kv::TimeQuery kNoSpans{UINT64_MAX};
constexpr std::uint64_t kClockSkewMaxS = 5;  // a time this far ahead of a replica is the present

}  // namespace

Result<ClusterHistory> ClusterHistory::open(const Options& options, Session& session) {
  Result<std::unique_ptr<client::Client>> client = session.lasting_client(options.timeout);
  if (!client.ok()) return client.status();
  const Result<client::ReplicaList> list = client.value()->call(client::AskReplicas());
  if (!list.ok()) return list.status();
  client::TimesOutcome opened =
      client.value()->call(client::AskTimes{{}, kNoSpans}, {.wants_cluster = true});
  if (!opened.status.ok()) return opened.status;
  ClusterHistory history(std::move(client).value(), std::move(opened));
  history.replicas_.push_back({{list.value().self, list.value().server}});
  for (const ReplicaAddress& each : list.value().replicas) {
    if (each.id != list.value().self) history.replicas_.push_back({{each.id}});
  }
  return history;
}

std::vector<client::AtReplica> ClusterHistory::replicas() const {
  std::vector<client::AtReplica> all(replicas_.size());
  std::ranges::transform(replicas_, all.begin(), &Replica::at);
  return all;
}

Status ClusterHistory::check_is_past(Position revision) const {
  if (revision <= present()) return {};
  return Status::invalid(
      fmt::format("revision {} is in the future: the cluster is at {}", revision, present()));
}

Status ClusterHistory::check_is_same_cluster() {
  const client::TimesOutcome now =
      client_->call(client::AskTimes{{}, kNoSpans}, {.wants_cluster = true});
  if (!now.is_of_other_cluster(opened_.cluster)) return now.status;
  return Status::unavailable("another cluster answers now, as after a restore");
}

// A replica that has failed is not asked again, because each call to it may take seconds.
bool ClusterHistory::ask(Replica& replica, const kv::TimeQuery& query) {
  if (replica.has_failed) return false;
  client::TimesOutcome outcome = client_->call(client::AskTimes{replica.at, query});
  replica.has_failed = !outcome.status.ok();
  replica.at.server = outcome.server;
  replica.page = std::move(outcome.page);
  return !replica.has_failed;
}

// ---- How far it reaches ----

Position ClusterHistory::oldest() {
  Position oldest = UINT64_MAX;
  for (Replica& each : replicas_) {
    if (ask(each, kNoSpans)) oldest = std::min(oldest, each.page.oldest);
  }
  return oldest == UINT64_MAX ? opened_.page.oldest : oldest;
}

Status ClusterHistory::with_reach(const Status& failure) {
  if (failure.code() != StatusCode::kRevisionGone) return failure;
  const Position first = oldest();
  return failure.with_reason(
      failure.reason() + (first > present() ? "; no replica has any history"
                                            : "; the history reaches back to " + describe(first)));
}

Result<Revisions> ClusterHistory::readable_since(const std::optional<Moment>& moment,
                                                 const std::string& command) {
  if (!moment) return Revisions{oldest(), present()};
  Position first = moment->number;
  if (moment->kind != Moment::Kind::kRevision) {
    const Result<Bracket> before = bracket_of(seconds_of(*moment) - 1);
    if (!before.ok()) return before.status();
    first = before.value().sure + 1;
  }
  if (Status status = check_is_past(first - 1); !status.ok()) return status;
  const Position kept = first >= opened_.page.oldest ? first : oldest();
  if (first < kept) {
    const Status cut(StatusCode::kRevisionGone, "earlier changes are missing");
    write_error(command + ": " + with_reach(cut).reason());
  }
  return Revisions{std::max(first, kept), present()};
}

// ---- From a time to a revision ----

// The second before it must not be 0, which means no time in a query.
std::uint64_t ClusterHistory::seconds_of(const Moment& moment) const {
  const std::uint64_t now_s = opened_.page.clock_s;
  const bool is_age = moment.kind == Moment::Kind::kAge;
  return std::max<std::uint64_t>(is_age ? now_s - std::min(moment.number, now_s) : moment.number,
                                 2);
}

void ClusterHistory::narrow(Replica& replica, std::uint64_t time_s, Bracket& bracket) {
  for (kv::TimeQuery query{0, time_s}; query.from <= present() && ask(replica, query);) {
    if (replica.page.spans.empty()) return;
    for (const kv::TimeSpan& span : replica.page.spans) {
      if (span.earliest_s > time_s) {
        bracket.possible = std::clamp(span.first - 1, bracket.sure, bracket.possible);
        return;
      }
      if (span.latest_s <= time_s)
        bracket.sure = std::clamp(span.last, bracket.sure, bracket.possible);
      query.from = span.last + 1;
    }
  }
}

Result<ClusterHistory::Bracket> ClusterHistory::bracket_of(std::uint64_t time_s) {
  if (time_s > opened_.page.clock_s + kClockSkewMaxS) {
    return Status::invalid(
        fmt::format("that time is in the future: it is {} now", time_text(opened_.page.clock_s)));
  }
  Bracket bracket{0, present()};
  for (Replica& each : replicas_) {
    if (bracket.sure < bracket.possible) narrow(each, time_s, bracket);
  }
  if (!std::ranges::all_of(replicas_, &Replica::has_failed)) return bracket;
  return Status::unavailable("no replica answers with the times of its revisions");
}

// Revisions in doubt do no harm if they have changed none of these keys.
Result<Position> ClusterHistory::last_up_to(std::uint64_t time_s,
                                            const std::vector<client::Range>& ranges) {
  const Result<Bracket> bracket = bracket_of(time_s);
  if (!bracket.ok()) return bracket.status();
  const Revisions in_doubt{bracket.value().sure + 1, bracket.value().possible};
  const auto refuse = [&in_doubt](const client::Event& change) {
    return Status::unavailable(
        fmt::format("no replica knows whether revisions {} to {} were written before that time: "
                    "name a revision; 'rkv log' shows them",
                    change.position, in_doubt.last));
  };
  for (const client::Range& range : ranges) {
    const Status status = review_changes(*client_, range, in_doubt, refuse);
    if (status.code() == StatusCode::kRevisionGone) {
      return with_reach(status.with_reason("that time is too early"));
    }
    if (!status.ok()) return status;
  }
  return in_doubt.last;
}

Result<Position> ClusterHistory::revision_at(const Moment& moment,
                                             const std::vector<client::Range>& ranges) {
  if (moment.kind == Moment::Kind::kRevision) return moment.number;
  Result<Position> last = last_up_to(seconds_of(moment), ranges);
  if (!last.ok() || last.value() != 0) return last;
  return with_reach({StatusCode::kRevisionGone, "the cluster had no revision at that time"});
}

Result<Position> ClusterHistory::first_since(const Moment& moment,
                                             const std::vector<client::Range>& ranges) {
  if (moment.kind == Moment::Kind::kRevision) return moment.number;
  const Result<Position> before = last_up_to(seconds_of(moment) - 1, ranges);
  return before.ok() ? before.value() + 1 : before;
}

// ---- From a revision to its time ----

kv::TimeSpan ClusterHistory::time_of(Position revision) {
  kv::TimeSpan time{revision, revision, 0, opened_.page.clock_s};
  for (Replica& each : replicas_) {
    const kv::TimeSpans& spans = each.page.spans;
    const auto has_it = [&] {
      return !spans.empty() && spans.front().first <= revision && revision <= spans.back().last;
    };
    if (!has_it() && !(ask(each, {revision}) && has_it())) continue;
    const kv::TimeSpan& span = *std::ranges::lower_bound(spans, revision, {}, &kv::TimeSpan::last);
    if (span.earliest_s == span.latest_s) return span;
    time.latest_s = std::min(time.latest_s, span.latest_s);
    time.earliest_s = std::min(std::max(time.earliest_s, span.earliest_s), time.latest_s);
  }
  return time;
}

std::string ClusterHistory::text_of_time(Position revision) {
  const kv::TimeSpan time = time_of(revision);
  return (time.earliest_s == time.latest_s ? "" : "~") + time_text(time.latest_s);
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
                          time_text(history.value().seconds_of(at)), revision.value()));
  ReadPoint point{&history.value().client(), options.call(), revision.value()};
  point.call.reads_compacted = true;
  point.history = std::move(history).value();
  return point;
}

}  // namespace rkv::cli
