#include "etcd/watch_stream.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/ranges.h"

namespace rkv::etcd {
namespace {

// Also the interval of progress_notify.
constexpr Duration kPollWait = seconds(5);
constexpr Duration kPollTimeout = seconds(5);
constexpr Duration kPollPause = milliseconds(200);  // after a failure
constexpr std::int64_t kAllWatches = -1;
constexpr std::size_t kChangeCost = 400;  // bytes of an event beside its keys and values, roughly
// Parts of ReplyMemory::bytes_max: for the unread replies of a connection, beyond which its events
// are put off; and for the events of all streams that are being read again.
constexpr std::size_t kUnreadDivisor = 8;
constexpr std::size_t kRefetchDivisor = 16;
// The reason of etcd, which clients compare.
constexpr std::string_view kWatchDenied =
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

// All but its first revision.
client::EventQuery query_of(const pb::WatchBegin& begin) {
  client::EventQuery query;
  query.range =
      span_of(begin.key().empty() ? std::string(1, '\0') : begin.key(), begin.range_end());
  query.wants_previous = begin.prev_kv();
  query.wants_puts = std::ranges::count(begin.filters(), pb::WatchBegin::NOPUT) == 0;
  query.wants_dels = std::ranges::count(begin.filters(), pb::WatchBegin::NODELETE) == 0;
  // rkv can have no key of such a range, and takes no watch of it.
  if (query.range.is_empty()) {
    query.range = kv::Range::of_key(query.range.first);
    query.wants_puts = query.wants_dels = false;
  }
  return query;
}

client::CallOptions options_of(Duration timeout) {
  client::CallOptions options{timeout};
  options.wants_cluster = true;
  return options;
}

// A message without events promises that all changes up to its revision have been sent.
class WatchStream final : public Stream,
                          private Backend::Observer,
                          public std::enable_shared_from_this<WatchStream> {
 public:
  explicit WatchStream(StreamParts parts)
      : Observer(parts.backend),
        backend_(parts.backend),
        memory_(parts.memory),
        call_(parts.call),
        pass_(std::move(parts.pass)) {}
  ~WatchStream() override {
    backend_.watch_count -= watches_.size();
    for (const auto& [id, watch] : watches_) memory_.bytes -= watch.held_bytes;
    backend_.loop().cancel_timer(pause_);
  }
  WatchStream(const WatchStream&) = delete;
  WatchStream& operator=(const WatchStream&) = delete;

  void take(Message& request) override {
    requests_.push_back(std::move(static_cast<pb::WatchCall&>(request)));
    waiting_bytes_ += requests_.back().SpaceUsedLong();
    if (waiting_bytes_ > kMessageSizeMax) return call_.end(kTooManyRequests);
    serve_requests();
  }
  void on_input_end() override {}
  void on_room() override {
    serve_requests();
    poll_all();
  }
  std::size_t bytes() const override {
    return sizeof *this + 2 * kEmptyQueueSize + waiting_bytes_ + key_bytes_;
  }

 private:
  struct Watch {
    client::EventQuery query;  // from where it goes on
    bool notifies = false;
    pb::WatchReply held;  // the events of a revision that has more
    std::size_t held_bytes = 0;
    Position held_from = 0;         // the revision at which they begin
    std::size_t put_off_bytes = 0;  // not 0: it is in put_off_, with events of this size
    Position progress = 0;          // all changes up to here have been sent
    Position told = 0;  // the client goes on after this revision, so no message may be below it
    std::uint64_t serial = 0;      // is new after each answer with events, which voids older polls
    bool is_waiting = false;       // a long poll is under way
    bool is_probing = false;       // a poll without a wait is under way
    bool needs_long_poll = false;  // only its answer can show that the watch has missed nothing
    bool owes_progress = false;
  };
  // What a poll has asked for.
  struct Poll {
    std::int64_t id = 0;
    std::uint64_t serial = 0;
    Position from = 0;
    bool is_probe = false;
    Backend::Mark mark;
  };

  // The client lists again. A request for progress has no watch left to answer it.
  void on_new_era() override {
    owing_ = 0;
    for (auto& [id, watch] : watches_) watch.owes_progress = false;
    put_off_.clear();
    while (!watches_.empty()) end_as_foreign(watches_.begin()->first);
  }
  void on_no_leader() override {
    if (call_.needs_leader) call_.end(kNoLeader);
  }
  void on_new_rules() override {
    if (pass_.has_void_token()) return call_.end(kVoidToken);
    for (auto each = watches_.begin(); each != watches_.end();) {
      const auto& [id, watch] = *each++;
      if (!may_watch(watch.query.range)) end_as_denied(id);
    }
  }
  bool may_watch(const kv::Range& range) const {
    return pass_.checks_nothing() ||
           pass_
               .check({.method = "Watch/Watch",
                       .keys = {{api::Right::kRead, range, range.is_one_key()}}})
               .ok();
  }

  // The watch has its keys once, and its poll twice. Backend::kWatchesMax bounds the rest of it.
  static std::size_t key_bytes_of(const Watch& watch) {
    return 3 * (watch.query.range.first.size() + watch.query.range.end.size());
  }
  pb::WatchReply reply_for(std::int64_t id, Position revision) const {
    pb::WatchReply reply;
    backend_.fill(*reply.mutable_header(), revision);
    reply.set_watch_id(id);
    return reply;
  }

  // While the cluster has not reached the revisions of a former one, a future start is of that one.
  bool is_foreign(const pb::WatchBegin& begin, Position present) const {
    return present < backend_.seen_formerly() &&
           std::cmp_greater(begin.start_revision(), present + 1);
  }
  bool needs_present(const pb::WatchBegin& begin) const {
    return begin.start_revision() <= 0 || is_foreign(begin, backend_.seen());
  }

  // Clients rely on the order of the answers, so a request waits for the one before it. A watch
  // from the present first asks for the present revision.
  void serve_requests() {
    while (!requests_.empty() && !is_asking_ && call_.is_open() && call_.has_room()) {
      const pb::WatchCall& next = requests_.front();
      if (next.has_create_request() && needs_present(next.create_request())) {
        return ask_for_present(query_of(next.create_request()).range);
      }
      serve_first(backend_.seen(), false);
    }
  }

  void ask_for_present(kv::Range range) {
    is_asking_ = true;
    const auto done = [weak = weak_from_this(),
                       mark = backend_.mark()](const client::EventsOutcome& present) {
      if (const auto self = weak.lock()) self->take_present(mark, present);
    };
    backend_.watches().call(client::Watch{{std::move(range)}}, done, options_of({}));
  }

  void take_present(const Backend::Mark& mark, const client::EventsOutcome& present) {
    const bool is_of_this_era = backend_.check(mark, present, present.status.ok());
    const Error error = backend_.error_for(present.status);
    if (!error.ok() && error != kNoPermission) return call_.end(error);
    is_asking_ = false;
    if (is_of_this_era) serve_first(error.ok() ? present.next - 1 : backend_.seen(), !error.ok());
    serve_requests();
  }

  void serve_first(Position present, bool is_denied) {
    waiting_bytes_ -= requests_.front().SpaceUsedLong();
    const pb::WatchCall request = std::move(requests_.front());
    requests_.pop_front();
    if (request.has_create_request()) create(request.create_request(), present, is_denied);
    if (request.has_progress_request()) ask_for_progress();
    if (request.has_cancel_request() && watches_.contains(request.cancel_request().watch_id())) {
      cancel(reply_for(request.cancel_request().watch_id(), present));
    }
  }

  // Empty if it may begin.
  std::string_view refusal_of(const pb::WatchBegin& begin) const {
    const std::string& end = begin.range_end();
    if (!end.empty() && end != std::string(1, '\0') && end <= begin.key()) {
      return "mvcc: watcher range is empty";
    }
    if (begin.watch_id() != 0 && watches_.contains(begin.watch_id())) {
      return "mvcc: duplicate watch ID provided on the WatchStream";
    }
    return backend_.watch_count >= Backend::kWatchesMax ? kTooManyRequests.text : "";
  }

  void create(const pb::WatchBegin& begin, Position present, bool is_denied) {
    is_denied = is_denied || !may_watch(query_of(begin).range);
    pb::WatchReply reply = reply_for(kAllWatches, present);
    reply.set_created(true);
    reply.set_cancel_reason(std::string(is_denied ? kWatchDenied : refusal_of(begin)));
    reply.set_canceled(!reply.cancel_reason().empty());
    if (reply.canceled()) return call_.send(reply);
    while (begin.watch_id() == 0 && watches_.contains(next_id_)) ++next_id_;
    reply.set_watch_id(begin.watch_id() != 0 ? begin.watch_id() : next_id_++);
    call_.send(reply);

    ++backend_.watch_count;
    Watch& watch = watches_[reply.watch_id()];
    watch.serial = ++last_serial_;
    watch.notifies = begin.progress_notify();
    watch.query = query_of(begin);
    key_bytes_ += key_bytes_of(watch);
    watch.query.from =
        begin.start_revision() > 0 ? static_cast<Position>(begin.start_revision()) : present + 1;
    watch.told = watch.query.from - 1;
    watch.owes_progress = owing_ > 0;
    if (watch.owes_progress) ++owing_;
    if (is_foreign(begin, present)) return end_as_foreign(reply.watch_id());
    if (begin.start_revision() > 0 && watch.query.from < backend_.compacted()) {
      return end_as_compacted(reply.watch_id(), backend_.compacted());
    }
    poll(reply.watch_id(), watch);
  }

  void cancel(pb::WatchReply reply) {
    const auto ended = watches_.extract(reply.watch_id());
    memory_.bytes -= ended.mapped().held_bytes;
    key_bytes_ -= key_bytes_of(ended.mapped());
    if (ended.mapped().put_off_bytes != 0) std::erase(put_off_, reply.watch_id());
    --backend_.watch_count;
    reply.set_canceled(true);
    call_.send(reply);
    if (ended.mapped().owes_progress && --owing_ == 0) send_progress();
  }

  void ask_for_progress() {
    if (owing_ > 0) return;
    wanted_progress_ = backend_.seen();
    owing_ = watches_.size();
    for (auto& [id, watch] : watches_) watch.owes_progress = true;
    watches_.empty() ? send_progress() : poll_all();
  }

  // A client goes on from this revision after a failure. So if one watch is further, each gets a
  // message of its own.
  void send_progress() {
    Position lowest = watches_.empty() ? backend_.seen() : UINT64_MAX;
    for (const auto& [id, watch] : watches_) lowest = std::min(lowest, watch.progress);
    const auto is_further = [lowest](const auto& each) { return each.second.told > lowest; };
    if (std::ranges::any_of(watches_, is_further)) {
      for (auto& [id, watch] : watches_) send_progress(id, watch);
      return;
    }
    for (auto& [id, watch] : watches_) watch.told = lowest;
    call_.send(reply_for(kAllWatches, lowest));
  }

  // A watch from a future revision gets none, as in etcd.
  void send_progress(std::int64_t id, Watch& watch) {
    if (watch.progress < watch.told) return;
    watch.told = watch.progress;
    call_.send(reply_for(id, watch.progress));
  }

  void poll_all() {
    refetch();
    for (auto& [id, watch] : watches_) poll(id, watch);
  }

  void poll_later() {
    if (pause_ != 0) return;
    pause_ = backend_.loop().add_timer(backend_.loop().now() + kPollPause, [this] {
      pause_ = 0;
      poll_all();
    });
  }

  // A watch that holds events goes on without room, so that their memory comes free.
  void poll(std::int64_t id, Watch& watch) {
    if (!call_.is_open() || watch.put_off_bytes != 0) return;
    if (call_.has_room() || watch.held_bytes != 0) begin_poll(id, watch, 0);
  }

  void begin_poll(std::int64_t id, Watch& watch, std::size_t refetched_bytes) {
    const bool is_probe = watch.owes_progress && !watch.needs_long_poll;
    if (std::exchange(is_probe ? watch.is_probing : watch.is_waiting, true)) return;
    memory_.refetched_bytes += refetched_bytes;
    const Poll asked{id, watch.serial, watch.query.from, is_probe, backend_.mark()};
    const auto done = [weak = weak_from_this(), asked, &memory = memory_,
                       refetched_bytes](client::EventsOutcome outcome) {
      memory.refetched_bytes -= refetched_bytes;
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->take_answer(asked, std::move(outcome));
      self->refetch();
    };
    const Duration wait = is_probe || refetched_bytes != 0 ? Duration() : kPollWait;
    backend_.watches().call(client::Watch{watch.query, wait}, done, options_of(kPollTimeout));
  }

  bool is_crowded() const {
    return call_.unread_of_connection() > memory_.bytes_max / kUnreadDivisor;
  }

  // Polls the watches whose events were put off, a few at a time.
  void refetch() {
    while (!put_off_.empty() && call_.is_open() && call_.has_room()) {
      if (is_crowded() || memory_.refetched_bytes > memory_.bytes_max / kRefetchDivisor ||
          memory_.bytes > memory_.bytes_max / 2) {
        return poll_later();
      }
      const std::int64_t id = put_off_.front();
      put_off_.pop_front();
      Watch& watch = watches_.at(id);
      begin_poll(id, watch, std::exchange(watch.put_off_bytes, 0));
    }
  }

  // A new era ends all watches, so the answer of another cluster finds none.
  void take_answer(const Poll& asked, client::EventsOutcome outcome) {
    // A failure has no position, but the replica has applied all before its history.
    if (outcome.oldest != 0) outcome.position = outcome.oldest - 1;
    // A replica may lag when it sends changes. It catches up before it says that there are none.
    backend_.check(asked.mark, outcome, outcome.status.ok() && outcome.position < asked.from);
    const auto found = watches_.find(asked.id);
    if (!call_.is_open() || found == watches_.end() || found->second.serial != asked.serial) return;
    Watch& watch = found->second;
    (asked.is_probe ? watch.is_probing : watch.is_waiting) = false;
    watch.needs_long_poll = false;
    if (!outcome.status.ok()) return take_failure(asked, watch, outcome);
    if (watch.held_bytes == 0) watch.held_from = watch.query.from;
    if (outcome.next >= watch.query.from) {
      watch.query.from = outcome.next;
      watch.query.skip = outcome.next_skip;
    }
    const Position reached = std::max(watch.progress, std::min(outcome.next - 1, outcome.position));
    if (!outcome.events.empty() || watch.held_bytes != 0) {
      if (!take_events(asked.id, watch, outcome, reached)) return;
    } else {
      watch.progress = reached;
      if (watch.notifies && !asked.is_probe && outcome.next > outcome.position) {
        send_progress(asked.id, watch);
      }
    }
    if (asked.is_probe && watch.progress >= wanted_progress_) {
      watch.owes_progress = false;
      if (--owing_ == 0) send_progress();
    }
    poll(asked.id, watch);
  }

  // False: the watch has ended, or is put off. A revision that can never fit is reported as
  // compacted, so that the client lists again.
  bool take_events(std::int64_t id, Watch& watch, client::EventsOutcome& outcome,
                   Position reached) {
    watch.serial = ++last_serial_;
    watch.is_waiting = watch.is_probing = false;
    for (client::Event& event : outcome.events) {
      watch.held_bytes += kChangeCost + event.size();
      memory_.bytes += kChangeCost + event.size();
      add_change(*watch.held.add_events(), event);
    }
    const bool has_more = outcome.next_skip != 0;
    if (has_more && watch.held_bytes > memory_.bytes_max / 2) {
      end_as_compacted(id, watch.query.from + 1);
      return false;
    }
    if (is_crowded() || (has_more && memory_.bytes > memory_.bytes_max)) {
      put_off(id, watch, watch.held_bytes);
      return false;
    }
    if (has_more) return true;
    memory_.bytes -= std::exchange(watch.held_bytes, 0);
    watch.progress = watch.told = reached;
    pb::WatchReply reply = reply_for(id, reached);
    reply.mutable_events()->Swap(watch.held.mutable_events());
    call_.send(reply);
    return true;
  }

  void put_off(std::int64_t id, Watch& watch, std::size_t expected_bytes) {
    watch.put_off_bytes = expected_bytes;
    memory_.bytes -= std::exchange(watch.held_bytes, 0);
    pb::WatchReply().Swap(&watch.held);
    watch.query.from = watch.held_from;
    watch.query.skip = 0;
    put_off_.push_back(id);
  }

  static void add_change(pb::Change& change, client::Event& event) {
    if (event.previous) fill_pair(*change.mutable_prev_kv(), event.key, std::move(*event.previous));
    if (!event.entry) change.set_type(pb::Change::DELETE);
    fill_pair(*change.mutable_kv(), std::move(event.key),
              event.entry ? std::move(*event.entry) : kv::Entry{{}, 0, 0, event.position});
  }

  void take_failure(const Poll& asked, Watch& watch, const client::EventsOutcome& outcome) {
    if (outcome.status.code() == StatusCode::kRevisionGone) {
      if (asked.from < watch.query.from) return poll(asked.id, watch);
      // The long poll began before the compaction, and its replica has kept it up to date.
      watch.needs_long_poll = asked.is_probe && watch.is_waiting;
      if (watch.needs_long_poll) return;
      return end_as_compacted(asked.id, std::max(outcome.oldest, asked.from + 1));
    }
    const Error error = backend_.error_for(outcome.status);
    if (error == kNoPermission) return end_as_denied(asked.id);
    if (error.code == Code::kInternal || (error == kNoLeader && call_.needs_leader)) {
      return call_.end(error);
    }
    // Behind many large answers a poll times out. To repeat all such polls would do that again.
    const bool is_congested = !put_off_.empty() || memory_.refetched_bytes != 0;
    if (is_congested && !watch.is_waiting && !watch.is_probing) {
      if (watch.held_bytes == 0) watch.held_from = watch.query.from;
      put_off(asked.id, watch, kPageSizeMax);
    }
    poll_later();
  }

  // Clients then watch from the present revision itself, so the history must have it. Patroni
  // notices only the end of the response.
  void end_as_compacted(std::int64_t id, Position oldest) {
    if (oldest > backend_.seen()) backend_.take_revision();
    pb::WatchReply reply = reply_for(id, backend_.seen());
    reply.set_compact_revision(static_cast<std::int64_t>(oldest));
    cancel(std::move(reply));
    if (call_.is_json) call_.end({});
  }

  // For a watch of a former cluster. Clients take a compact_revision of 0 for a plain cancel, and
  // some go on from it, so it is a revision of the present cluster.
  void end_as_foreign(std::int64_t id) {
    end_as_compacted(id, std::max<Position>(backend_.seen(), 1));
  }

  // The other watches of the stream go on.
  void end_as_denied(std::int64_t id) {
    pb::WatchReply reply = reply_for(id, backend_.seen());
    reply.set_cancel_reason(std::string(kWatchDenied));
    cancel(std::move(reply));
    if (call_.is_json) call_.end({});
  }

  Backend& backend_;
  ReplyMemory& memory_;
  Call& call_;
  const Pass pass_;
  std::deque<pb::WatchCall> requests_;
  std::size_t waiting_bytes_ = 0;  // of those
  bool is_asking_ = false;         // for the present revision, for the first of them
  std::map<std::int64_t, Watch> watches_;
  std::size_t key_bytes_ = 0;  // of those
  std::int64_t next_id_ = 0;
  std::uint64_t last_serial_ = 0;
  std::size_t owing_ = 0;  // watches that a progress request waits for
  Position wanted_progress_ = 0;
  std::deque<std::int64_t> put_off_;  // watches whose events are to be read again
  net::EventLoop::TimerId pause_ = 0;
};

}  // namespace

std::shared_ptr<Stream> open_watch_stream(StreamParts parts) {
  return std::make_shared<WatchStream>(std::move(parts));
}

}  // namespace rkv::etcd
