#include "etcd/watch/watch_stream.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/env/timer.h"
#include "base/limits.h"
#include "etcd/watch/watch_cursor.h"
#include "etcd/watch/watch_requests.h"

namespace rkv::etcd {
namespace {

using State = WatchCursor::State;

constexpr std::int64_t kAllWatches = -1;
// The reason of etcd, which clients compare.
constexpr std::string_view kWatchDenied =
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

struct Watch {
  // Its part in the answer to a progress request.
  enum class Progress {
    kNotOwed,
    kByProbe,
    kByLongPoll,  // a compaction has overtaken the probe, so only the long poll can tell
  };

  Watch(std::int64_t number, client::EventQuery query, MemoryBudget& memory)
      : id(number),
        cursor(std::move(query), memory.replies),
        place(memory.watches, 1),
        refetch(memory.refetches) {}

  // The watch has its keys once, and its poll three times. MemoryBudget::watches bounds the rest.
  std::size_t key_bytes() const {
    return 4 * (cursor.query().range.first.size() + cursor.query().range.end.size());
  }
  void drop_polls() {
    long_poll.reset();
    probe.reset();
    refetch.resize(0);
  }

  const std::int64_t id;
  WatchCursor cursor;
  bool notifies = false;
  bool takes_fragments = false;
  TimePoint idle_since;  // only if it notifies
  Progress owed = Progress::kNotOwed;
  WatchPolls::TicketPointer long_poll;  // null: none is under way
  WatchPolls::TicketPointer probe;      // a poll without a wait
  const Reservation place;
  Reservation refetch;  // for the answer to its first poll after kDeferred
};

// Serves one Watch stream. Each watch polls rkvd from its next revision, and sends whole revisions.
// A message without events promises that all changes up to its revision have been sent.
class WatchStream final : public ServiceStream {
 public:
  WatchStream(StreamParts parts, WatchPolls& polls)
      : ServiceStream(std::move(parts)),
        polls_(polls),
        requests_(upstream(), [this](const Error& error) { on_present(error); }) {}

  void on_request(Message& request) override {
    requests_.add(std::move(static_cast<pb::WatchRequest&>(request)));
    if (requests_.bytes() > kMessageSizeMax) return call().end(kTooManyRequests);
    serve_requests();
  }
  void on_input_end() override {}
  void on_room() override { go_on(); }
  std::size_t bytes() const override {
    return sizeof *this + 2 * kEmptyQueueSize + requests_.bytes() + key_bytes_;
  }

 private:
  // What a poll has asked for.
  struct Poll {
    Position from = 0;
    bool is_probe = false;
  };
  struct Deferred {
    Watch* watch = nullptr;
    std::size_t expected_bytes = 0;
  };

  // The client lists again. A request for progress has no watch left to answer it.
  void on_new_cluster() override {
    owing_ = 0;
    for (auto& [id, watch] : watches_) watch.owed = Watch::Progress::kNotOwed;
    deferred_.clear();
    while (!watches_.empty()) end_as_foreign(watches_.begin()->first);
    serve_requests();
  }
  void on_new_rules() override {
    for (auto each = watches_.begin(); each != watches_.end();) {
      const auto& [id, watch] = *each++;
      if (!may_watch(watch.cursor.query().range)) end_as_denied(id);
    }
  }
  bool may_watch(const kv::Range& range) const {
    if (principal().checks_nothing()) return true;
    const RequiredRights::Keys keys{access::Right::kRead, range, range.is_one_key()};
    return principal().check({.method = method().name(), .keys = {keys}}).ok();
  }

  void go_on() {
    serve_requests();
    poll_all();
  }
  void go_on_later() {
    pause_.start(kRetryPause, [this] { go_on(); });
  }

  pb::WatchResponse reply_for(std::int64_t id, Position revision) const {
    pb::WatchResponse reply;
    view().fill(*reply.mutable_header(), revision);
    reply.set_watch_id(id);
    return reply;
  }

  // ---- Requests ----

  void on_present(const Error& error) {
    if (error.ok()) return serve_requests();
    is_passing(error) ? go_on_later() : call().end(error);
  }

  void serve_requests() {
    while (is_active() && call().has_room()) {
      const std::optional<WatchRequests::Ready> next = requests_.next();
      if (!next) return;
      serve(next->request, next->present, next->is_denied);
    }
  }

  void serve(const pb::WatchRequest& request, Position present, bool is_denied) {
    if (request.has_create_request()) create(request.create_request(), present, is_denied);
    if (request.has_progress_request()) ask_for_progress();
    if (request.has_cancel_request() && watches_.contains(request.cancel_request().watch_id())) {
      cancel(reply_for(request.cancel_request().watch_id(), present));
    }
  }

  // Empty if the watch may begin.
  std::string_view refusal_of(const pb::WatchCreateRequest& request) const {
    const std::string& end = request.range_end();
    if (!end.empty() && end != std::string(1, '\0') && end <= request.key()) {
      return "mvcc: watcher range is empty";
    }
    if (request.watch_id() != 0 && watches_.contains(request.watch_id())) {
      return "mvcc: duplicate watch ID provided on the WatchStream";
    }
    return memory().watches.used() >= memory().watches.limit() ? kTooManyRequests.text : "";
  }

  void create(const pb::WatchCreateRequest& request, Position present, bool is_denied) {
    client::EventQuery query = query_of(request);
    const std::string_view refusal =
        is_denied || !may_watch(query.range) ? kWatchDenied : refusal_of(request);
    pb::WatchResponse reply = reply_for(kAllWatches, present);
    reply.set_created(true);
    if (!refusal.empty()) {
      reply.set_canceled(true);
      reply.set_cancel_reason(std::string(refusal));
      return call().send(reply);
    }
    while (request.watch_id() == 0 && watches_.contains(next_id_)) ++next_id_;
    const std::int64_t id = request.watch_id() != 0 ? request.watch_id() : next_id_++;
    reply.set_watch_id(id);
    call().send(reply);

    const bool has_start = request.start_revision() > 0;
    query.from = has_start ? static_cast<Position>(request.start_revision()) : present + 1;
    Watch& watch = watches_.try_emplace(id, id, std::move(query), memory()).first->second;
    watch.notifies = request.progress_notify();
    watch.takes_fragments = request.fragment();
    end_idle_time(watch);
    key_bytes_ += watch.key_bytes();
    if (owing_ > 0) owe_progress(watch);
    if (is_foreign(view(), request, present)) return end_as_foreign(id);
    if (has_start && watch.cursor.query().from < view().compacted()) {
      return end_as_compacted(id, view().compacted());
    }
    new_ids_.push_back(id);
    first_polls_.start({}, [this] { poll_new(); });
  }

  // The first polls begin in the next turn, so that they do not delay the answers to the client.
  void poll_new() {
    for (const std::int64_t id : std::exchange(new_ids_, {})) {
      if (const auto found = watches_.find(id); found != watches_.end()) poll(found->second);
    }
  }

  // ---- Progress ----

  void ask_for_progress() {
    if (owing_ > 0) return;
    wanted_progress_ = view().seen();
    for (auto& [id, watch] : watches_) owe_progress(watch);
    watches_.empty() ? send_progress() : poll_all();
  }
  void owe_progress(Watch& watch) {
    watch.owed = Watch::Progress::kByProbe;
    ++owing_;
  }
  void settle_progress(Watch& watch) {
    if (watch.owed == Watch::Progress::kNotOwed) return;
    watch.owed = Watch::Progress::kNotOwed;
    if (--owing_ == 0) send_progress();
  }

  // A client goes on from this revision after a failure. So if one watch is further, each gets a
  // message of its own.
  void send_progress() {
    Position lowest = watches_.empty() ? view().seen() : UINT64_MAX;
    for (const auto& [id, watch] : watches_) lowest = std::min(lowest, watch.cursor.progress());
    const auto is_further = [lowest](const auto& it) { return it.second.cursor.told() > lowest; };
    if (std::ranges::any_of(watches_, is_further)) {
      for (auto& [id, watch] : watches_) send_progress(watch);
      return;
    }
    for (auto& [id, watch] : watches_) watch.cursor.tell(lowest);
    call().send(reply_for(kAllWatches, lowest));
  }

  // A watch from a future revision gets none, as in etcd.
  void send_progress(Watch& watch) {
    if (watch.cursor.progress() < watch.cursor.told()) return;
    watch.cursor.tell(watch.cursor.progress());
    call().send(reply_for(watch.id, watch.cursor.progress()));
    end_idle_time(watch);
  }

  void end_idle_time(Watch& watch) {
    if (watch.notifies) watch.idle_since = upstream().timers().now();
  }
  // A notice follows a long poll, so the interval is cut into equal polls.
  Duration long_wait_of(const Watch& watch) const {
    const Duration interval = watch.notifies ? api().progress_interval : WatchPolls::kLongWait;
    return interval / ((interval.ns - 1) / WatchPolls::kLongWait.ns + 1);
  }
  bool is_notice_due(const Watch& watch) const {
    if (!watch.notifies || api().progress_interval <= WatchPolls::kLongWait) return watch.notifies;
    const Duration idle_time = upstream().timers().now() - watch.idle_since;
    return idle_time + long_wait_of(watch) / 2 >= api().progress_interval;
  }

  // ---- Polls ----

  void poll_all() {
    resume_deferred();
    for (auto& [id, watch] : watches_) poll(watch);
  }

  // A watch that holds events goes on without room, so that their memory comes free.
  void poll(Watch& watch) {
    const State state = watch.cursor.state();
    if (!is_active() || state == State::kDeferred) return;
    if (call().has_room() || state == State::kCollectingRevision) begin_poll(watch);
  }

  void begin_poll(Watch& watch) {
    const bool is_probe = watch.owed == Watch::Progress::kByProbe;
    WatchPolls::TicketPointer& ticket = is_probe ? watch.probe : watch.long_poll;
    if (ticket != nullptr) return;
    const Poll asked{watch.cursor.query().from, is_probe};
    const auto done = [this, &watch, asked](const WatchPolls::Answer& answer) {
      if (is_active()) on_answer(watch, asked, answer);
      resume_deferred();
    };
    const bool is_long = !is_probe && watch.refetch.size() == 0;
    const Duration wait = is_long ? long_wait_of(watch) : Duration();
    ticket = polls_.poll({watch.cursor.query(), wait, call().is_json}, done);
  }

  void on_answer(Watch& watch, const Poll& asked, const WatchPolls::Answer& answer) {
    const client::EventsOutcome& outcome = answer.outcome;
    (asked.is_probe ? watch.probe : watch.long_poll).reset();
    watch.refetch.resize(0);
    if (watch.owed == Watch::Progress::kByLongPoll) watch.owed = Watch::Progress::kByProbe;
    if (!outcome.status.ok()) return on_failure(watch, asked, outcome);
    watch.cursor.on_page(outcome, answer.events);
    if (watch.cursor.held_bytes() != 0) {
      if (!on_events(watch)) return;
    } else if (is_notice_due(watch) && !asked.is_probe && outcome.next > outcome.position) {
      send_progress(watch);
    }
    if (asked.is_probe && watch.cursor.progress() >= wanted_progress_) settle_progress(watch);
    poll(watch);
  }

  // False: the watch has ended, or is deferred. A revision that can never fit is reported as
  // compacted, so that the client lists again.
  bool on_events(Watch& watch) {
    watch.drop_polls();  // the other one asks for the same events
    const bool has_more = watch.cursor.state() == State::kCollectingRevision;
    if (has_more && watch.cursor.held_bytes() > memory().replies.limit() / 2) {
      end_as_compacted(watch.id, watch.cursor.query().from + 1);
      return false;
    }
    if (is_crowded() || (has_more && memory().replies.is_exceeded())) {
      defer(watch, watch.cursor.held_bytes());
      return false;
    }
    if (!has_more) send_events(watch);
    return true;
  }

  // All fragments are sent at once, because clients expect no other message between them.
  void send_events(Watch& watch) {
    const ReplyParts events = watch.cursor.take_events();
    pb::WatchResponse head = reply_for(watch.id, watch.cursor.progress());
    end_idle_time(watch);
    if (!watch.takes_fragments) return call().send_parts(head, events);
    for (const auto& part : events) {
      head.set_fragment(part != events.back());
      call().send_parts(head, {part});
    }
  }

  void on_failure(Watch& watch, const Poll& asked, const client::EventsOutcome& outcome) {
    if (outcome.status.code() == StatusCode::kRevisionGone) return on_gone(watch, asked, outcome);
    const Error error = upstream().error_for(outcome.status);
    if (error == kNoPermission) return end_as_denied(watch.id);
    if (error.code == Code::kInternal || (error == kNoLeader && call().needs_leader)) {
      return call().end(error);
    }
    // Behind many large answers a poll times out. To repeat all such polls would do that again.
    const bool is_congested = !deferred_.empty() || memory().refetches.used() != 0;
    if (is_congested && watch.long_poll == nullptr && watch.probe == nullptr) {
      defer(watch, kPageSizeMax);
    }
    go_on_later();
  }

  void on_gone(Watch& watch, const Poll& asked, const client::EventsOutcome& outcome) {
    // The other poll has passed that revision meanwhile.
    if (asked.from < watch.cursor.query().from) return poll(watch);
    // The long poll began before the compaction, and its replica has kept it up to date.
    if (asked.is_probe && watch.long_poll != nullptr) {
      watch.owed = Watch::Progress::kByLongPoll;
      return;
    }
    end_as_compacted(watch.id, std::max(outcome.oldest, asked.from + 1));
  }

  // ---- Deferred watches ----

  void defer(Watch& watch, std::size_t expected_bytes) {
    watch.cursor.defer();
    deferred_.push_back({&watch, expected_bytes});
  }

  // Polls a few of them at a time.
  void resume_deferred() {
    while (!deferred_.empty() && is_active() && call().has_room()) {
      if (is_crowded() || memory().refetches.is_exceeded() ||
          memory().replies.used() > memory().replies.limit() / 2) {
        return go_on_later();
      }
      const Deferred first = deferred_.front();
      deferred_.pop_front();
      first.watch->cursor.resume();
      first.watch->refetch.resize(first.expected_bytes);
      begin_poll(*first.watch);
    }
  }

  // ---- The end of a watch ----

  void cancel(pb::WatchResponse reply) {
    const auto ended = watches_.extract(reply.watch_id());
    Watch& watch = ended.mapped();
    key_bytes_ -= watch.key_bytes();
    if (watch.cursor.state() == State::kDeferred) {
      std::erase_if(deferred_, [&watch](const Deferred& each) { return each.watch == &watch; });
    }
    reply.set_canceled(true);
    call().send(reply);
    settle_progress(watch);
  }

  // Clients then watch from the present revision itself, so the history must have it. Patroni
  // notices only the end of the response.
  void end_as_compacted(std::int64_t id, Position oldest) {
    if (oldest > view().seen()) upstream().advance_revision();
    pb::WatchResponse reply = reply_for(id, view().seen());
    reply.set_compact_revision(static_cast<std::int64_t>(oldest));
    cancel(std::move(reply));
    if (call().is_json) call().end({});
  }

  // For a watch of a former cluster. Clients take a compact_revision of 0 for a plain cancel, and
  // some go on from it, so it is a revision of the present cluster.
  void end_as_foreign(std::int64_t id) {
    end_as_compacted(id, std::max<Position>(view().seen(), 1));
  }

  // The other watches of the stream go on.
  void end_as_denied(std::int64_t id) {
    pb::WatchResponse reply = reply_for(id, view().seen());
    reply.set_cancel_reason(std::string(kWatchDenied));
    cancel(std::move(reply));
    if (call().is_json) call().end({});
  }

  WatchPolls& polls_;
  WatchRequests requests_;
  std::map<std::int64_t, Watch> watches_;
  std::size_t key_bytes_ = 0;  // of those
  std::int64_t next_id_ = 0;
  std::size_t owing_ = 0;  // watches that a progress request waits for
  Position wanted_progress_ = 0;
  std::deque<Deferred> deferred_;      // the watches in kDeferred, oldest first
  std::vector<std::int64_t> new_ids_;  // of the watches that were created in this turn
  env::Timer first_polls_{upstream().timers()};
  env::Timer pause_{upstream().timers()};
};

}  // namespace

std::shared_ptr<Stream> open_watch_stream(StreamParts parts, WatchPolls& polls) {
  return std::make_shared<WatchStream>(std::move(parts), polls);
}

}  // namespace rkv::etcd
