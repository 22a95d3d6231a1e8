#include "server/members/newcomer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/failpoint.h"
#include "store/machine/change_notes.h"

namespace rkv::members {
namespace {

constexpr Duration kAskMemberEvery = milliseconds(50);
constexpr Duration kAskInPauseEvery = milliseconds(5);
// For the member whose state is here, from when the first member is up. Before that, the start may
// still wait for the same member. With another one it would begin anew.
constexpr Duration kOriginPatience = seconds(5);
constexpr std::size_t kFailuresMax = 3;  // of a fetch; then it asks another member

}  // namespace

template <typename Callback>
auto Newcomer::in_this_stage(Callback callback) {
  return [token = std::weak_ptr<bool>(stage_token_), callback](auto&&... arguments) {
    if (!token.expired()) callback(std::forward<decltype(arguments)>(arguments)...);
  };
}

Newcomer::Newcomer(const ListEnvironment& environment, ListKeeper& keeper)
    : environment_(environment),
      keeper_(keeper),
      source_(environment.origin.replica),
      has_origin_(source_ != ReplicaId{}) {
  timer_ = environment_.timers.after(kAskMemberEvery, [this] { go_on(); });
}

Newcomer::~Newcomer() { environment_.timers.cancel(timer_); }

bool Newcomer::has_vote() const {
  const Member* const self = keeper_.members().list.find(environment_.cluster.self);
  return self != nullptr && self->votes;
}

void Newcomer::enter(Stage stage) {
  stage_ = stage;
  stage_token_ = std::make_shared<bool>(true);
  is_asking_ = is_asking_changes_ = has_caught_up_ = false;
  changes_.clear();
  if (stage != Stage::kFetching) fetcher_.reset();
  keeper_.set_has_state(stage == Stage::kVoting);
}

void Newcomer::leave_member(const std::string& why) {
  problem_ = why;
  enter(Stage::kLooking);
}

void Newcomer::go_on() {
  timer_ = 0;
  if (has_vote()) {
    enter(Stage::kDone);
    environment_.save_origin({}, [] {});
    environment_.logger.info("this replica has the whole state, and takes part from now on");
    return;
  }
  const bool is_urgent = stage_ == Stage::kPausing || stage_ == Stage::kVoting;
  timer_ = environment_.timers.after(is_urgent ? kAskInPauseEvery : kAskMemberEvery,
                                     [this] { go_on(); });
  // With a prepared list this replica may have its vote already, so its state must stay.
  if (keeper_.is_prepared() || is_saving_origin_) return;
  if (stage_ == Stage::kFetching) watch_fetcher();
  if (stage_ == Stage::kCatchingUp || stage_ == Stage::kPausing) ask_changes();
  if (stage_ != Stage::kCatchingUp && stage_ != Stage::kFetching) ask_member();
}

// ---- the member ---------------------------------------------------------------------------------

// The member whose state is here. Else the next one after the last that has failed, and the one
// that this replica replaces only if there is no other. None: it waits for a member.
ReplicaId Newcomer::choose_member() {
  const MemberList& list = keeper_.members().list;
  const Member* const self = list.find(environment_.cluster.self);
  if (self == nullptr) return {};
  std::vector<ReplicaId> voters = list.voters();
  const bool has_source = std::ranges::contains(voters, source_);
  std::erase_if(voters, [this](ReplicaId id) { return !environment_.peers.is_up(id); });
  if (voters.empty()) return {};
  const TimePoint now = environment_.timers.now();
  patience_ends_ = std::min(patience_ends_, now + kOriginPatience);
  if (has_source && environment_.peers.is_up(source_)) return source_;
  if (has_source && now < patience_ends_) return {};
  if (voters.size() > 1) std::erase(voters, self->replaces);
  const auto next = std::ranges::upper_bound(voters, failed_);
  return next == voters.end() ? voters.front() : *next;
}

// Why a pause would be in vain; empty: it may begin.
std::string Newcomer::why_no_vote() const {
  for (const ReplicaId id : keeper_.members().list.voters()) {
    if (!environment_.peers.is_up(id))
      return "its vote needs every member, and it is not connected with " + name_of(id);
  }
  return {};
}

void Newcomer::ask_member() {
  if (is_asking_) return;
  if (stage_ == Stage::kLooking) member_ = choose_member();
  if (member_ == ReplicaId{}) return;
  protocol::ListRequest request;
  request.step = static_cast<std::uint32_t>(protocol::ListStep::kState);
  request.pauses = stage_ != Stage::kLooking;
  if (request.pauses) request.change = notes_;
  if (stage_ == Stage::kVoting) {
    request.source = source_;
    request.position = environment_.store.applied();
  }
  is_asking_ = true;
  environment_.peers.change_list(
      member_, request, in_this_stage([this](const auto& called) { take_answer(called); }));
}

void Newcomer::take_answer(const env::Called<protocol::ListAnswer>& called) {
  is_asking_ = false;
  if (keeper_.is_prepared()) return;
  if (!called.status.ok()) return leave_member(called.status.reason());
  const protocol::ListAnswer& answer = called.answer;
  if (!answer.reason.empty()) return leave_member(answer.reason);
  const kv::Store& store = environment_.store;
  const bool is_equal = source_ == member_ && answer.position == store.applied();
  if (stage_ == Stage::kVoting) {
    if (!is_equal || !answer.is_done) enter(Stage::kPausing);
  } else if (!answer.is_done) {
    return;
  } else if (stage_ == Stage::kLooking) {
    // Before the first write there is no state to fetch.
    if (answer.position == 0 && store.applied() == 0) {
      source_ = member_;
      notes_ = 0;
    }
    source_ == member_ ? enter(Stage::kCatchingUp) : fetch();
  } else if (is_equal && store.durable() == store.applied()) {
    RKV_FAILPOINT(newcomer_before_vote);
    environment_.manager.load_sessions();
    enter(Stage::kVoting);
  }
}

// ---- the whole state ----------------------------------------------------------------------------

// The disk must not name an origin for a state that has changed, or that a start may replace.
void Newcomer::forget_origin() {
  has_origin_ = false;
  is_saving_origin_ = true;
  environment_.save_origin(protocol::StateOrigin::unknown(),
                           [this, alive = std::weak_ptr<bool>(alive_)] {
                             if (!alive.expired()) is_saving_origin_ = false;
                           });
}

void Newcomer::fetch() {
  enter(Stage::kFetching);
  source_ = {};
  notes_ = 0;
  forget_origin();
  fetcher_ = std::make_unique<transfer::StateFetcher>(
      transfer::StateFetcher::Environment{environment_.peers,
                                          environment_.sink,
                                          environment_.timers,
                                          environment_.logger,
                                          {member_},
                                          [this] { fetched(); }});
}

void Newcomer::watch_fetcher() {
  if (fetcher_->is_finishing()) return;
  const bool has_failed = fetcher_->is_source_damaged() || fetcher_->failures() >= kFailuresMax;
  if (!has_failed && environment_.peers.is_up(member_)) return fetcher_->need(0, {});
  if (has_failed) failed_ = member_;
  leave_member(has_failed ? fetcher_->failure() : name_of(member_) + " is down");
}

void Newcomer::fetched() {
  RKV_FAILPOINT(newcomer_before_restart);
  environment_.save_origin(
      {fetcher_->source(), fetcher_->position()}, [this, alive = std::weak_ptr<bool>(alive_)] {
        RKV_FAILPOINT(newcomer_after_origin);
        if (!alive.expired())
          environment_.wants_restart("to start again with the state of a member");
      });
}

// ---- its changes --------------------------------------------------------------------------------

void Newcomer::ask_changes() {
  if (is_asking_changes_) return;
  if (has_origin_ && notes_ != 0) return forget_origin();
  is_asking_changes_ = true;
  const protocol::ChangesWanted wanted{notes_, environment_.store.applied(),
                                       static_cast<std::uint32_t>(changes_.size())};
  environment_.peers.state_changes(
      member_, wanted, in_this_stage([this](const auto& called) { take_changes(called); }));
}

void Newcomer::take_changes(const env::Called<protocol::ChangesPart>& called) {
  is_asking_changes_ = false;
  if (!called.status.ok()) return leave_member(called.status.reason());
  const protocol::ChangesPart& part = called.answer;
  if (part.notes == 0 || part.size > protocol::kChangesSizeMax) {
    source_ = {};
    return leave_member(name_of(member_) + " does not have the changes after its copy any more");
  }
  notes_ = part.notes;
  // It asks again when the origin is gone from the disk.
  if (has_origin_ || keeper_.is_prepared()) return;
  changes_ += part.data;
  if (changes_.size() < part.size && !part.data.empty()) return ask_changes();
  apply_changes(part.position);
}

void Newcomer::apply_changes(Position member_position) {
  Result<kv::StateChanges> changes = kv::StateChanges::decode(std::exchange(changes_, {}));
  const kv::Store& store = environment_.store;
  // A position below that of the state wraps around, and is too far too.
  if (!changes.ok() ||
      changes.value().reached - store.applied() > kv::StateChanges::kPositionsMax) {
    source_ = {};
    failed_ = member_;
    return leave_member(name_of(member_) + " has sent changes that do not fit");
  }
  if (changes.value().reached > store.applied())
    environment_.manager.catch_up(std::move(changes).value());
  if (store.applied() < member_position) return ask_changes();
  if (stage_ != Stage::kCatchingUp) return;
  if (!std::exchange(has_caught_up_, true)) caught_up_at_ = store.applied();
  if (std::string why = why_no_vote(); !why.empty()) {
    problem_ = std::move(why);
  } else if (store.durable() >= caught_up_at_) {
    enter(Stage::kPausing);
  }
}

std::string Newcomer::progress() const {
  const std::string problem = problem_.empty() ? "" : " (" + problem_ + ")";
  switch (stage_) {
    case Stage::kLooking:
      return "it looks for a member that sends its state" + problem;
    case Stage::kFetching:
      return fetcher_->progress() + problem;
    case Stage::kCatchingUp:
      return "it applies the latest changes of " + name_of(member_) + problem;
    case Stage::kPausing:
      return "it waits until no write is under way" + problem;
    case Stage::kVoting:
      return "it has the whole state, and waits for its vote";
    case Stage::kDone:
      break;
  }
  return {};
}

}  // namespace rkv::members
