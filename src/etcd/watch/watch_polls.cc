#include "etcd/watch/watch_polls.h"

#include <optional>
#include <utility>

#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

constexpr Duration kPollTimeout = seconds(5);

void fill_event(pb::Event& change, client::Event& event) {
  if (event.previous)
    fill_key_value(*change.mutable_prev_kv(), event.key, std::move(*event.previous));
  if (!event.entry) change.set_type(pb::Event::DELETE);
  fill_key_value(*change.mutable_kv(), std::move(event.key),
                 event.entry ? std::move(*event.entry) : kv::Entry{{}, 0, 0, event.position});
}

WatchPolls::Answer encode_events(client::EventsOutcome outcome, std::size_t part_bytes_max) {
  constexpr std::size_t kFieldHeadSizeMax = 5;  // the number and the size of a field
  ReplyParts parts;
  pb::WatchResponse part;
  std::size_t bytes = 0;
  for (client::Event& event : std::exchange(outcome.events, {})) {
    pb::Event change;
    fill_event(change, event);
    const std::size_t size = kFieldHeadSizeMax + change.ByteSizeLong();
    if (bytes != 0 && bytes + size > part_bytes_max) {
      parts.push_back(std::make_shared<EncodedFields>(part));
      part.Clear();
      bytes = 0;
    }
    part.add_events()->Swap(&change);
    bytes += size;
  }
  if (bytes != 0) parts.push_back(std::make_shared<EncodedFields>(part));
  return {std::move(outcome), std::move(parts)};
}

}  // namespace

// One call of WATCH. Its tickets own it, and the last one to go cancels it.
class WatchPolls::SharedCall : public std::enable_shared_from_this<SharedCall> {
 public:
  SharedCall(WatchPolls& polls, Calls::iterator place)
      : polls_(polls), place_(place), tag_(polls.upstream_.new_poll_tag()) {}
  ~SharedCall() {
    if (!place_) return;
    polls_.calls_.erase(*place_);
    polls_.upstream_.cancel_poll(tag_);
  }
  SharedCall(const SharedCall&) = delete;
  SharedCall& operator=(const SharedCall&) = delete;

  void begin(const Request& request) {
    polls_.upstream_.call(Channel::kWatches, client::Watch{request.query, request.wait, tag_},
                          [weak = weak_from_this()](client::EventsOutcome outcome) {
                            if (const auto self = weak.lock()) self->end(std::move(outcome));
                          },
                          {kPollTimeout});
  }

  std::map<std::uint64_t, Done> waiting;  // by the numbers of the tickets

 private:
  void end(client::EventsOutcome outcome) {
    if (place_) polls_.calls_.erase(*place_);
    place_.reset();
    const Answer answer = encode_events(std::move(outcome), polls_.part_bytes_max_);
    while (!waiting.empty()) waiting.extract(waiting.begin()).mapped()(answer);
  }

  WatchPolls& polls_;
  std::optional<Calls::iterator> place_;  // its entry, while others may join it
  const std::uint64_t tag_;
};

WatchPolls::TicketPointer WatchPolls::poll(const Request& request, Done done) {
  const std::uint64_t number = ++last_number_;
  const client::EventQuery& query = request.query;
  const auto [place, is_new] =
      calls_.try_emplace({upstream_.view().generation(), request.is_alone ? number : 0, query.from,
                          query.skip, request.wait, query.wants_previous, query.wants_puts,
                          query.wants_dels, query.range.first, query.range.end});
  const auto call = is_new ? std::make_shared<SharedCall>(*this, place) : place->second.lock();
  if (is_new) {
    place->second = call;
    call->begin(request);
  }
  call->waiting.emplace_hint(call->waiting.end(), number, std::move(done));
  return std::make_unique<Ticket>(call, number);
}

WatchPolls::Ticket::Ticket(std::shared_ptr<SharedCall> call, std::uint64_t number)
    : call_(std::move(call)), number_(number) {}

WatchPolls::Ticket::~Ticket() { call_->waiting.erase(number_); }

}  // namespace rkv::etcd
