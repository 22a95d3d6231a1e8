#include "etcd/watch/watch_polls.h"

#include <optional>
#include <utility>

namespace rkv::etcd {
namespace {

constexpr Duration kPollTimeout = seconds(5);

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
    client::Watch watch{request.query, request.wait, tag_};
    watch.query.wants_steps = true;
    begun_within_ = request.query.skip == 0 ? 0 : request.query.from;
    polls_.upstream_.call(Channel::kWatches, std::move(watch),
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
    const SplitRevisions split{begun_within_, outcome.next_skip == 0 ? 0 : outcome.next};
    EventParts events =
        encode_events(std::exchange(outcome.events, {}), split, polls_.part_bytes_max_);
    const Answer answer{std::move(outcome), std::move(events)};
    while (!waiting.empty()) waiting.extract(waiting.begin()).mapped()(answer);
  }

  WatchPolls& polls_;
  std::optional<Calls::iterator> place_;  // its entry, while others may join it
  const std::uint64_t tag_;
  Position begun_within_ = 0;  // see SplitRevisions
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
