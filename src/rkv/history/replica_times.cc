#include "rkv/history/replica_times.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "model/cluster/clock_error.h"
#include "os/net/event_loop.h"

namespace rkv::cli {
namespace {

constexpr std::uint64_t kHalfSkewS = (kClockSkewMaxS + 1) / 2;

// Never 0, which means no time in a query.
std::uint64_t earlier_by(std::uint64_t time_s, std::uint64_t span_s) {
  return time_s > span_s ? time_s - span_s : 1;
}

bool do_agree(std::uint64_t one_s, std::uint64_t other_s) {
  return std::max(one_s, other_s) - std::min(one_s, other_s) <= kClockSkewMaxS;
}

// `last` holds the last revision up to any of these times. Takes the spans in their order.
void narrow(Interval& last, const Interval& times_s, const kv::TimeSpan& span) {
  if (span.earliest_s > times_s.high) {
    last.high = std::clamp(span.first - 1, last.low, last.high);
  } else if (span.latest_s <= times_s.low) {
    last.low = std::clamp(span.last, last.low, last.high);
  }
}

}  // namespace

ReplicaTimes::ReplicaTimes(client::Client& client, const client::ReplicaList& list,
                           kv::TimePage opened)
    : client_(&client),
      opened_(std::move(opened)),
      opened_at_(net::EventLoop::read_clock()),
      own_clock_s_(static_cast<std::uint64_t>(std::time(nullptr))),
      replicas_{{{list.self, list.server}}} {
  for (const ReplicaAddress& each : list.replicas) {
    if (each.id != list.self) replicas_.push_back({{each.id}});
  }
}

std::vector<client::AtReplica> ReplicaTimes::replicas() const {
  std::vector<client::AtReplica> all(replicas_.size());
  std::ranges::transform(replicas_, all.begin(), &Replica::at);
  return all;
}

bool ReplicaTimes::ask(Replica& replica, const kv::TimeQuery& query) {
  if (replica.has_failed) return false;
  client::TimesOutcome outcome = client_->call(client::AskTimes{replica.at, query});
  replica.has_failed = !outcome.status.ok();
  replica.at.server = outcome.server;
  replica.page = std::move(outcome.page);
  return !replica.has_failed;
}

Position ReplicaTimes::oldest() {
  Position oldest = UINT64_MAX;
  for (Replica& each : replicas_) {
    if (ask(each, {kv::TimeQuery::kNoSpans})) oldest = std::min(oldest, each.page.oldest);
  }
  return oldest == UINT64_MAX ? opened_.oldest : oldest;
}

// ---- The clocks ----

// Runs once. A replica reads its clock at some moment of the call, in whole seconds. If that
// explains its difference from the first answer, the two clocks count as equal.
void ReplicaTimes::compare_clocks() {
  if (!clocks_s_.empty()) return;
  const auto elapsed_s = [this] {
    return static_cast<std::uint64_t>((net::EventLoop::read_clock() - opened_at_).ms() / 1000);
  };
  for (Replica& each : replicas_) {
    const std::uint64_t least_s = opened_.clock_s + elapsed_s();
    if (!ask(each, {opened_.position})) continue;
    const kv::TimePage& page = each.page;
    const bool is_equal =
        page.clock_s >= least_s && page.clock_s <= opened_.clock_s + elapsed_s() + 1;
    each.clock_s = is_equal ? opened_.clock_s : earlier_by(page.clock_s, elapsed_s());
    each.was_set_back =
        !page.spans.empty() && page.spans.back().earliest_s > page.clock_s + kClockSkewMaxS;
    clocks_s_.push_back(each.clock_s);
  }
  if (clocks_s_.empty()) clocks_s_.push_back(opened_.clock_s);
  std::ranges::sort(clocks_s_);
  const auto is_usual = [this](std::uint64_t clock_s) {
    return do_agree(clock_s, clocks_s_[clocks_s_.size() / 2]);
  };
  do_clocks_agree_ = std::ranges::count_if(clocks_s_, is_usual) * 2 > std::ssize(clocks_s_);
  for (Replica& each : replicas_) each.is_outvoted = do_clocks_agree_ && !is_usual(each.clock_s);
}

std::uint64_t ReplicaTimes::seconds_of(const Moment& moment) {
  if (moment.kind != Moment::Kind::kAge) return moment.number;
  compare_clocks();
  return earlier_by(clocks_s_[clocks_s_.size() / 2], moment.number);
}

// ---- From a time to a revision ----

std::optional<Opinion> ReplicaTimes::ask_for_revision(Replica& replica, std::uint64_t time_s) {
  Opinion opinion{{0, opened_.position}, {0, opened_.position}};
  const Interval loose_s{earlier_by(time_s, kHalfSkewS), time_s + kHalfSkewS};
  for (kv::TimeQuery query{0, loose_s.low}; query.from <= opinion.loose.high;) {
    if (!ask(replica, query)) return std::nullopt;
    if (replica.was_set_back || replica.page.spans.empty()) break;
    for (const kv::TimeSpan& span : replica.page.spans) {
      narrow(opinion.exact, {time_s, time_s}, span);
      narrow(opinion.loose, loose_s, span);
    }
    query.from = replica.page.spans.back().last + 1;
  }
  return opinion;
}

// Each replica counts an age by its own clock, so an offset does no harm there. For a time of day,
// the clock of this host is the second witness of a replica that answers alone.
Result<ReplicaTimes::Bracket> ReplicaTimes::last_up_to(const Moment& moment) {
  compare_clocks();
  const bool is_age = moment.kind == Moment::Kind::kAge;
  const bool has_witness =
      !is_age && clocks_s_.size() == 1 && !do_agree(own_clock_s_, clocks_s_[0]);
  const std::uint64_t now_s =
      std::max(do_clocks_agree_ ? seconds_of({Moment::Kind::kAge}) : clocks_s_.back(),
               has_witness ? own_clock_s_ : 0);
  if (!is_age && moment.number > now_s + kClockSkewMaxS) {
    return Status::invalid(
        fmt::format("that time is in the future: it is {} now", time_text(now_s)));
  }
  std::vector<Opinion> opinions;
  std::map<std::string, Interval> answers;
  for (Replica& each : replicas_) {
    const auto add = [&](std::uint64_t time_s, const std::string& source) {
      const std::optional<Opinion> opinion = ask_for_revision(each, time_s);
      if (opinion) answers[source] = opinions.emplace_back(*opinion).exact;
    };
    if (!is_age && each.is_outvoted) continue;
    add(is_age ? earlier_by(each.clock_s, moment.number) : moment.number,
        fmt::format("replica {}", each.at.id.value));
    if (has_witness) add(earlier_by(moment.number + each.clock_s, own_clock_s_), "this host");
  }
  if (opinions.empty()) {
    return Status::unavailable("no replica answers with the times of its revisions");
  }
  const Agreement found = is_age || (do_clocks_agree_ && !has_witness)
                              ? find_agreement(opinions, true)
                              : Agreement{hull_of(opinions), false};
  if (found.has_majority) return Bracket{found.bounds};
  return Bracket{found.bounds, std::move(answers)};
}

// ---- From a revision to its time ----

std::optional<Interval> ReplicaTimes::ask_for_time(Replica& replica, Position revision) {
  const kv::TimeSpans& spans = replica.page.spans;
  const auto has_it = [&] {
    return !spans.empty() && spans.front().first <= revision && revision <= spans.back().last;
  };
  // A reader that goes back wants the revisions before this one next.
  if (!spans.empty() && revision < spans.front().first) {
    ask(replica, {earlier_by(revision, kv::TimePage::kSpansMax - 1)});
  }
  if (!has_it() && !(ask(replica, {revision}) && has_it())) return std::nullopt;
  const kv::TimeSpan& span = *std::ranges::lower_bound(spans, revision, {}, &kv::TimeSpan::last);
  const std::uint64_t latest_s = std::min(span.latest_s, replica.page.clock_s);
  return Interval{replica.was_set_back ? 0 : std::min(span.earliest_s, latest_s), latest_s};
}

// The earlier of two times is the better one, since a follower learns of a revision late.
Interval ReplicaTimes::time_of(Position revision) {
  compare_clocks();
  std::vector<Opinion> opinions;
  for (Replica& each : replicas_) {
    const std::optional<Interval> time =
        each.is_outvoted ? std::nullopt : ask_for_time(each, revision);
    if (!time) continue;
    opinions.push_back({*time, {earlier_by(time->low, kHalfSkewS), time->high + kHalfSkewS}});
    const auto equal = std::ranges::count(opinions, *time, &Opinion::exact);
    if (time->low == time->high && equal * 2 > std::ssize(clocks_s_)) return *time;
  }
  if (opinions.empty()) return {0, seconds_of({Moment::Kind::kAge})};
  return do_clocks_agree_ ? find_agreement(opinions, false).bounds : hull_of(opinions);
}

}  // namespace rkv::cli
