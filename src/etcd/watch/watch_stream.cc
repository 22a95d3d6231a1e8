#include "etcd/watch/watch_stream.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/watch/watch_requests.h"

namespace rkv::etcd {
namespace {

constexpr Duration kPollPause = milliseconds(200);  // after a failure
constexpr std::int64_t kAllWatches = -1;
// Parts of ReplyMemory::bytes_max: for the unread replies of a connection, beyond which its events
// are put off; and for the events of all streams that are being read again.
constexpr std::size_t kUnreadDivisor = 8;
constexpr std::size_t kRefetchDivisor = 16;
// The reason of etcd, which clients compare.
constexpr std::string_view kWatchDenied =
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

// A message without events promises that all changes up to its revision have been sent.
class WatchStream final : public Stream, private Upstream::Observer {
 public:
  WatchStream(StreamParts parts, WatchPolls& polls)
      : Observer(parts.upstream),
        upstream_(parts.upstream),
        memory_(parts.memory),
        call_(parts.call),
        principal_(std::move(parts.principal)),
        polls_(polls),
        requests_(upstream_, [this](const Error& error) {
          error.ok() ? serve_requests() : call_.end(error);
        }) {}
  ~WatchStream() override {
    upstream_.watch_count -= watches_.size();
    for (auto& [id, watch] : watches_) release(watch);
    upstream_.loop().cancel_timer(pause_);
  }
  WatchStream(const WatchStream&) = delete;
  WatchStream& operator=(const WatchStream&) = delete;

  void on_request(Message& request) override {
    requests_.add(std::move(static_cast<pb::WatchRequest&>(request)));
    if (requests_.bytes() > kMessageSizeMax) return call_.end(kTooManyRequests);
    serve_requests();
  }
  void on_input_end() override {}
  void on_room() override {
    serve_requests();
    poll_all();
  }
  std::size_t bytes() const override {
    return sizeof *this + 2 * kEmptyQueueSize + requests_.bytes() + key_bytes_;
  }

 private:
  struct Watch {
    client::EventQuery query;  // from where it goes on
    bool notifies = false;
    ReplyParts held;  // the events of a revision that has more
    std::size_t held_bytes = 0;
    Position held_from = 0;         // the revision at which they begin
    std::size_t put_off_bytes = 0;  // not 0: it is in put_off_, with events of this size
    Position progress = 0;          // all changes up to here have been sent
    Position told = 0;  // the client goes on after this revision, so no message may be below it
    WatchPolls::TicketPointer long_poll;  // null: none is under way
    WatchPolls::TicketPointer probe;      // a poll without a wait
    std::size_t refetched_bytes = 0;      // its part of ReplyMemory::refetched_bytes
    bool needs_long_poll = false;  // only its answer can show that the watch has missed nothing
    bool owes_progress = false;
  };
  // What a poll has asked for.
  struct Poll {
    std::int64_t id = 0;
    Position from = 0;
    bool is_probe = false;
  };

  // The client lists again. A request for progress has no watch left to answer it.
  void on_new_cluster() override {
    owing_ = 0;
    for (auto& [id, watch] : watches_) watch.owes_progress = false;
    put_off_.clear();
    while (!watches_.empty()) end_as_foreign(watches_.begin()->first);
  }
  void on_no_leader() override {
    if (call_.needs_leader) call_.end(kNoLeader);
  }
  void on_new_rules() override {
    if (principal_.has_void_token()) return call_.end(kVoidToken);
    for (auto each = watches_.begin(); each != watches_.end();) {
      const auto& [id, watch] = *each++;
      if (!may_watch(watch.query.range)) end_as_denied(id);
    }
  }
  bool may_watch(const kv::Range& range) const {
    return principal_.checks_nothing() ||
           principal_
               .check({.method = "Watch/Watch",
                       .keys = {{access::Right::kRead, range, range.is_one_key()}}})
               .ok();
  }

  // The watch has its keys once, and its poll three times. Upstream::kWatchesMax bounds the rest.
  static std::size_t key_bytes_of(const Watch& watch) {
    return 4 * (watch.query.range.first.size() + watch.query.range.end.size());
  }
  pb::WatchResponse reply_for(std::int64_t id, Position revision) const {
    pb::WatchResponse reply;
    upstream_.fill(*reply.mutable_header(), revision);
    reply.set_watch_id(id);
    return reply;
  }

  void serve_requests() {
    while (call_.is_open() && call_.has_room()) {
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

  // Empty if it may begin.
  std::string_view refusal_of(const pb::WatchCreateRequest& begin) const {
    const std::string& end = begin.range_end();
    if (!end.empty() && end != std::string(1, '\0') && end <= begin.key()) {
      return "mvcc: watcher range is empty";
    }
    if (begin.watch_id() != 0 && watches_.contains(begin.watch_id())) {
      return "mvcc: duplicate watch ID provided on the WatchStream";
    }
    return upstream_.watch_count >= Upstream::kWatchesMax ? kTooManyRequests.text : "";
  }

  void create(const pb::WatchCreateRequest& begin, Position present, bool is_denied) {
    is_denied = is_denied || !may_watch(query_of(begin).range);
    pb::WatchResponse reply = reply_for(kAllWatches, present);
    reply.set_created(true);
    reply.set_cancel_reason(std::string(is_denied ? kWatchDenied : refusal_of(begin)));
    reply.set_canceled(!reply.cancel_reason().empty());
    if (reply.canceled()) return call_.send(reply);
    while (begin.watch_id() == 0 && watches_.contains(next_id_)) ++next_id_;
    reply.set_watch_id(begin.watch_id() != 0 ? begin.watch_id() : next_id_++);
    call_.send(reply);

    ++upstream_.watch_count;
    Watch& watch = watches_[reply.watch_id()];
    watch.notifies = begin.progress_notify();
    watch.query = query_of(begin);
    key_bytes_ += key_bytes_of(watch);
    watch.query.from =
        begin.start_revision() > 0 ? static_cast<Position>(begin.start_revision()) : present + 1;
    watch.told = watch.query.from - 1;
    watch.owes_progress = owing_ > 0;
    if (watch.owes_progress) ++owing_;
    if (is_foreign(upstream_, begin, present)) return end_as_foreign(reply.watch_id());
    if (begin.start_revision() > 0 && watch.query.from < upstream_.compacted()) {
      return end_as_compacted(reply.watch_id(), upstream_.compacted());
    }
    poll(reply.watch_id(), watch);
  }

  // Gives up its polls, and the events that it holds.
  void release(Watch& watch) {
    drop_polls(watch);
    memory_.bytes -= std::exchange(watch.held_bytes, 0);
    watch.held.clear();
  }
  void drop_polls(Watch& watch) {
    watch.long_poll.reset();
    watch.probe.reset();
    memory_.refetched_bytes -= std::exchange(watch.refetched_bytes, 0);
  }

  void cancel(pb::WatchResponse reply) {
    const auto ended = watches_.extract(reply.watch_id());
    release(ended.mapped());
    key_bytes_ -= key_bytes_of(ended.mapped());
    if (ended.mapped().put_off_bytes != 0) std::erase(put_off_, reply.watch_id());
    --upstream_.watch_count;
    reply.set_canceled(true);
    call_.send(reply);
    if (ended.mapped().owes_progress && --owing_ == 0) send_progress();
  }

  void ask_for_progress() {
    if (owing_ > 0) return;
    wanted_progress_ = upstream_.seen();
    owing_ = watches_.size();
    for (auto& [id, watch] : watches_) watch.owes_progress = true;
    watches_.empty() ? send_progress() : poll_all();
  }

  // A client goes on from this revision after a failure. So if one watch is further, each gets a
  // message of its own.
  void send_progress() {
    Position lowest = watches_.empty() ? upstream_.seen() : UINT64_MAX;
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
    pause_ = upstream_.loop().add_timer(upstream_.loop().now() + kPollPause, [this] {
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
    WatchPolls::TicketPointer& ticket = is_probe ? watch.probe : watch.long_poll;
    if (ticket != nullptr) return;
    memory_.refetched_bytes += refetched_bytes;
    watch.refetched_bytes += refetched_bytes;
    const auto done =
        [this, asked = Poll{id, watch.query.from, is_probe}](const WatchPolls::Answer& answer) {
          take_answer(asked, answer);
          refetch();
        };
    ticket = polls_.poll({watch.query, !is_probe && refetched_bytes == 0, call_.is_json}, done);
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

  void take_answer(const Poll& asked, const WatchPolls::Answer& answer) {
    if (!call_.is_open()) return;
    const client::EventsOutcome& outcome = answer.outcome;
    Watch& watch = watches_.at(asked.id);
    (asked.is_probe ? watch.probe : watch.long_poll).reset();
    memory_.refetched_bytes -= std::exchange(watch.refetched_bytes, 0);
    watch.needs_long_poll = false;
    if (!outcome.status.ok()) return take_failure(asked, watch, outcome);
    if (watch.held_bytes == 0) watch.held_from = watch.query.from;
    if (outcome.next >= watch.query.from) {
      watch.query.from = outcome.next;
      watch.query.skip = outcome.next_skip;
    }
    const Position reached = std::max(watch.progress, std::min(outcome.next - 1, outcome.position));
    if (answer.events != nullptr || watch.held_bytes != 0) {
      if (!take_events(asked.id, watch, answer, reached)) return;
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
  bool take_events(std::int64_t id, Watch& watch, const WatchPolls::Answer& answer,
                   Position reached) {
    drop_polls(watch);  // the other one asks for the same events
    if (answer.events != nullptr) {
      watch.held.push_back(answer.events);
      watch.held_bytes += answer.events->bytes.size();
      memory_.bytes += answer.events->bytes.size();
    }
    const bool has_more = answer.outcome.next_skip != 0;
    if (has_more && watch.held_bytes > memory_.bytes_max / 2) {
      end_as_compacted(id, watch.query.from + 1);
      return false;
    }
    if (is_crowded() || (has_more && memory_.bytes > memory_.bytes_max)) {
      put_off(id, watch, watch.held_bytes);
      return false;
    }
    if (has_more) return true;
    watch.progress = watch.told = reached;
    call_.send_parts(reply_for(id, reached), watch.held);
    release(watch);
    return true;
  }

  void put_off(std::int64_t id, Watch& watch, std::size_t expected_bytes) {
    watch.put_off_bytes = expected_bytes;
    release(watch);
    watch.query.from = watch.held_from;
    watch.query.skip = 0;
    put_off_.push_back(id);
  }

  void take_failure(const Poll& asked, Watch& watch, const client::EventsOutcome& outcome) {
    if (outcome.status.code() == StatusCode::kRevisionGone) {
      if (asked.from < watch.query.from) return poll(asked.id, watch);
      // The long poll began before the compaction, and its replica has kept it up to date.
      watch.needs_long_poll = asked.is_probe && watch.long_poll != nullptr;
      if (watch.needs_long_poll) return;
      return end_as_compacted(asked.id, std::max(outcome.oldest, asked.from + 1));
    }
    const Error error = upstream_.error_for(outcome.status);
    if (error == kNoPermission) return end_as_denied(asked.id);
    if (error.code == Code::kInternal || (error == kNoLeader && call_.needs_leader)) {
      return call_.end(error);
    }
    // Behind many large answers a poll times out. To repeat all such polls would do that again.
    const bool is_congested = !put_off_.empty() || memory_.refetched_bytes != 0;
    if (is_congested && watch.long_poll == nullptr && watch.probe == nullptr) {
      if (watch.held_bytes == 0) watch.held_from = watch.query.from;
      put_off(asked.id, watch, kPageSizeMax);
    }
    poll_later();
  }

  // Clients then watch from the present revision itself, so the history must have it. Patroni
  // notices only the end of the response.
  void end_as_compacted(std::int64_t id, Position oldest) {
    if (oldest > upstream_.seen()) upstream_.take_revision();
    pb::WatchResponse reply = reply_for(id, upstream_.seen());
    reply.set_compact_revision(static_cast<std::int64_t>(oldest));
    cancel(std::move(reply));
    if (call_.is_json) call_.end({});
  }

  // For a watch of a former cluster. Clients take a compact_revision of 0 for a plain cancel, and
  // some go on from it, so it is a revision of the present cluster.
  void end_as_foreign(std::int64_t id) {
    end_as_compacted(id, std::max<Position>(upstream_.seen(), 1));
  }

  // The other watches of the stream go on.
  void end_as_denied(std::int64_t id) {
    pb::WatchResponse reply = reply_for(id, upstream_.seen());
    reply.set_cancel_reason(std::string(kWatchDenied));
    cancel(std::move(reply));
    if (call_.is_json) call_.end({});
  }

  Upstream& upstream_;
  ReplyMemory& memory_;
  Call& call_;
  const Principal principal_;
  WatchPolls& polls_;
  WatchRequests requests_;
  std::map<std::int64_t, Watch> watches_;
  std::size_t key_bytes_ = 0;  // of those
  std::int64_t next_id_ = 0;
  std::size_t owing_ = 0;  // watches that a progress request waits for
  Position wanted_progress_ = 0;
  std::deque<std::int64_t> put_off_;  // watches whose events are to be read again
  net::EventLoop::TimerId pause_ = 0;
};

}  // namespace

std::shared_ptr<Stream> open_watch_stream(StreamParts parts, WatchPolls& polls) {
  return std::make_shared<WatchStream>(std::move(parts), polls);
}

}  // namespace rkv::etcd
