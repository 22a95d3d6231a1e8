#include "members/newcomer.h"

#include <utility>

#include "base/failpoint.h"
#include "members/list_call.h"
#include "protocol/list_change.h"

namespace rkv::members {
namespace {

constexpr Duration kAskMemberEvery = milliseconds(50);
// If a fetch took longer, much was written meanwhile, and is fetched before all members pause.
constexpr Duration kShortFetch = seconds(2);
// After a start, for the member whose state is here: all writes wait for this replica's vote, and
// with the state of another member it would begin anew.
constexpr Duration kOriginPatience = seconds(5);

}  // namespace

// Takes files as they come, and leaves them for the next fetch: writes go on, so this state is not
// the last one.
class Newcomer::Prefetch final : public env::StateSink {
 public:
  Prefetch(env::StateSink& sink, net::EventLoop& loop) : sink_(sink), loop_(loop) {}

  void begin(const env::StateFiles& files, BeginDone done) override {
    sink_.begin(files, std::move(done));
  }
  void append(std::size_t file, std::string part, Done done) override {
    sink_.append(file, std::move(part), std::move(done));
  }
  void finish(Done done) override {
    loop_.post([done = std::move(done)] { done({}); });
  }

 private:
  env::StateSink& sink_;
  net::EventLoop& loop_;
};

Newcomer::Newcomer(const Environment& environment)
    : environment_(environment),
      prefetch_(std::make_unique<Prefetch>(environment_.sink, environment_.loop)),
      origin_(environment_.data.members.state_origin()) {
  timer_ = environment_.loop.add_timer(net::EventLoop::read_clock() + kAskMemberEvery,
                                       [this] { go_on(); });
}

Newcomer::~Newcomer() {
  alive_.reset();
  environment_.loop.cancel_timer(timer_);
}

bool Newcomer::has_vote() const {
  const Member* const self = environment_.keeper.members().list.find(environment_.cluster.self);
  return self != nullptr && self->votes;
}

void Newcomer::enter(Stage stage) {
  stage_ = stage;
  environment_.keeper.set_has_state(stage == Stage::kVoting);
}

void Newcomer::go_on() {
  timer_ = 0;
  if (has_vote()) {
    enter(Stage::kDone);
    fetcher_.reset();
    environment_.data.members.note_state_origin({}, [] {});
    environment_.logger.info("this replica has the whole state, and takes part from now on");
    return;
  }
  if (!is_asking_) ask();
  // It asks one replica again and again until a state is complete.
  if (fetcher_ != nullptr) fetcher_->need(0, {});
  timer_ = environment_.loop.add_timer(net::EventLoop::read_clock() + kAskMemberEvery,
                                       [this] { go_on(); });
}

// The member whose state is here, or the first one that stays. None: it waits for a member.
ReplicaId Newcomer::choose_member() const {
  const MemberList& list = environment_.keeper.members().list;
  const Member* const self = list.find(environment_.cluster.self);
  const ReplicaId leaves = self == nullptr ? ReplicaId{} : self->replaces;
  const bool waits = net::EventLoop::read_clock() < started_ + kOriginPatience;
  ReplicaId chosen;
  for (const ReplicaId id : list.voters()) {
    const bool is_up = environment_.peers.is_up(id);
    if (id == origin_.replica && (is_up || waits)) return is_up ? id : ReplicaId{};
    if (!is_up) continue;
    if (chosen == ReplicaId{} || chosen == leaves) chosen = id;
  }
  return chosen;
}

void Newcomer::ask() {
  if (stage_ == Stage::kLooking) member_ = choose_member();
  if (member_ == ReplicaId{}) return;
  protocol::ListRequest request;
  request.step = static_cast<std::uint32_t>(protocol::ListStep::kState);
  request.pauses = stage_ == Stage::kPausing || stage_ == Stage::kVoting;
  if (stage_ == Stage::kVoting) {
    request.source = origin_.replica;
    request.position = origin_.position;
  }
  is_asking_ = true;
  change_list_at(
      environment_.peers, member_, request,
      [this, alive = std::weak_ptr<bool>(alive_), asked_in = stage_](const auto& answer) {
        if (!alive.expired()) take_answer(asked_in, answer);
      });
}

void Newcomer::take_answer(Stage asked_in, const Result<protocol::ListAnswer>& answer) {
  is_asking_ = false;
  if (answer.ok() && answer.value().reason.empty()) {
    // Each stage asks for something else: while writes go on, no state is the last one.
    if (stage_ == asked_in) answered(answer.value());
    return;
  }
  // It is down, or this replica is not known there yet. What has arrived stays of use.
  if (stage_ != Stage::kDone) enter(Stage::kLooking);
  fetcher_.reset();
}

void Newcomer::answered(const protocol::ListAnswer& answer) {
  const bool is_equal = origin_ == datadir::StateOrigin{member_, answer.position};
  switch (stage_) {
    case Stage::kLooking:
      if (!answer.is_done) return;
      // Before the first write there is no state to fetch.
      if (answer.position == 0 && environment_.data.files.store().applied() == 0) {
        origin_ = {member_, 0};
        return enter(Stage::kVoting);
      }
      return is_equal ? enter(Stage::kVoting) : fetch(false);
    case Stage::kPausing:
      if (!answer.is_done) return;
      final_ = answer.position;
      return fetch(true);
    case Stage::kVoting:
      if (is_equal) return;
      // There were writes since.
      return answer.is_done ? enter(Stage::kPausing) : enter(Stage::kLooking);
    case Stage::kFetching:
    case Stage::kFetchingRest:
    case Stage::kDone:
      return;
  }
}

void Newcomer::fetch(bool is_rest) {
  enter(is_rest ? Stage::kFetchingRest : Stage::kFetching);
  env::StateSink& sink = is_rest ? environment_.sink : *prefetch_;
  const TimePoint began = net::EventLoop::read_clock();
  const auto complete = [this, is_rest, began] {
    // The fetcher must not be destroyed in its own callback.
    environment_.loop.post([this, alive = std::weak_ptr<bool>(alive_), is_rest, began] {
      if (!alive.expired()) fetched(is_rest, net::EventLoop::read_clock() - began);
    });
  };
  fetcher_ = std::make_unique<transfer::StateFetcher>(transfer::StateFetcher::Environment{
      environment_.peers, sink, environment_.loop, environment_.logger, {member_}, complete});
  fetcher_->need(0, {});
}

void Newcomer::fetched(bool is_rest, Duration took) {
  if (fetcher_ == nullptr) return;  // the member is down since
  const datadir::StateOrigin origin{fetcher_->source(), fetcher_->position()};
  if (!is_rest) {
    fetcher_.reset();
    return took < kShortFetch ? enter(Stage::kPausing) : fetch(false);
  }
  if (origin != datadir::StateOrigin{member_, final_}) {
    environment_.logger.warning("the state has changed while it was fetched");
  }
  RKV_FAILPOINT(newcomer_before_restart);
  environment_.data.members.note_state_origin(origin, [this, alive = std::weak_ptr<bool>(alive_)] {
    RKV_FAILPOINT(newcomer_after_origin);
    if (!alive.expired()) environment_.wants_restart("to start again with the state of a member");
  });
}

std::string Newcomer::progress() const {
  switch (stage_) {
    case Stage::kLooking:
      return "it looks for a member that sends its state";
    case Stage::kFetching:
    case Stage::kFetchingRest:
      return fetcher_ == nullptr ? "" : fetcher_->progress();
    case Stage::kPausing:
      return "it waits until no write is under way";
    case Stage::kVoting:
      return "it has the whole state, and waits for its vote";
    case Stage::kDone:
      break;
  }
  return {};
}

}  // namespace rkv::members
