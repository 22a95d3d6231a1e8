#include "server/transfer/idle_comparer.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "server/transfer/state_comparer.h"

namespace rkv::transfer {
namespace {

// No write may arrive for this long before a comparison, and for as long after its beginning.
constexpr Duration kIdleTime = milliseconds(500);

}  // namespace

IdleComparer::IdleComparer(const Environment& environment)
    : environment_(environment), hasher_(environment.store, environment.loop, false) {
  environment.service.add(wire::kHashState, [this](ReplicaId /*from*/, const wire::HashWanted&,
                                                   auto done) { hash(std::move(done)); });
  add_comparison_metrics(
      environment.metrics, [this] { return compared_; }, [this] { return !problem_.empty(); });
  environment.metrics.add_problem([this] { return problem_; }, Metric::Shown::kOverTcp);
  if (environment.interval != Duration{}) after(environment.interval, &IdleComparer::look);
}

// A channel ends its call when it is destroyed, and that must not complete the comparison.
IdleComparer::~IdleComparer() {
  ++missing_;
  channels_.clear();
  environment_.loop.cancel_timer(timer_);
}

void IdleComparer::after(Duration pause, void (IdleComparer::*step)()) {
  timer_ = environment_.loop.add_timer(environment_.loop.now() + pause,
                                       [this, step] { (this->*step)(); });
}

// The hash must be of the state at this moment, so it replaces one that is under way.
void IdleComparer::hash(HashDone done) {
  HashDone replaced = std::exchange(hash_done_, std::move(done));
  hasher_.begin([this](const std::optional<kv::StateHash>& hash) {
    HashDone waiting = std::exchange(hash_done_, nullptr);
    if (!hash) return waiting(Status::unavailable("there is no room to keep the state"));
    waiting(wire::HashedState{hash->hash, hash->position, hash->keys});
  });
  if (replaced) replaced(Status::unavailable("another comparison has begun"));
}

bool IdleComparer::is_lowest() const {
  return std::ranges::none_of(environment_.peers.states(), [this](const env::PeerState& peer) {
    return peer.up && peer.id < environment_.self;
  });
}

void IdleComparer::look() {
  channels_.clear();
  if (!is_lowest()) {
    has_differed_ = false;
    problem_.clear();  // the other replica reports it
    return after(environment_.interval, &IdleComparer::look);
  }
  position_ = environment_.store.applied();
  after(kIdleTime, &IdleComparer::begin_if_idle);
}

void IdleComparer::begin_if_idle() {
  const kv::Store& store = environment_.store;
  if (store.applied() != position_) return look();
  hashes_.clear();
  missing_ = 2;
  const TimePoint end = environment_.loop.now() + hash_time_max(store.keys(), store.bytes());
  for (const env::PeerState& peer : environment_.peers.states()) {
    auto channel = peer.up ? environment_.peers.open_channel(peer.id) : nullptr;
    if (channel == nullptr) continue;
    ++missing_;
    channel->ask(wire::kHashState, {}, end, [this, id = peer.id](const auto& called) {
      called.status.ok() ? take(id, called.answer) : count_down();
    });
    channels_.push_back(std::move(channel));
  }
  hash([this](const Result<wire::HashedState>& own) { take(environment_.self, own); });
  after(kIdleTime, &IdleComparer::check_still_idle);
}

void IdleComparer::check_still_idle() {
  is_idle_ = environment_.store.applied() == position_;
  count_down();
}

void IdleComparer::take(ReplicaId from, const Result<wire::HashedState>& hashed) {
  if (hashed.ok()) hashes_[from] = hashed.value().hash;
  count_down();
}

// A first difference is checked again as soon as the cost of a hash allows.
void IdleComparer::count_down() {
  if (--missing_ > 0) return;
  if (is_idle_ && hashes_.size() > 1) judge();
  const bool is_in_doubt = has_differed_ && problem_.empty();
  after(std::max(hasher_.busy() * SlowHasher::kPauseAfterHash,
                 is_in_doubt ? std::min(environment_.interval, seconds(5)) : environment_.interval),
        &IdleComparer::look);
}

void IdleComparer::judge() {
  ++compared_;
  const auto hashes = hashes_ | std::views::values;
  const bool differs = std::ranges::adjacent_find(hashes, std::not_equal_to()) != hashes.end();
  const bool is_second = std::exchange(has_differed_, differs);
  if (!differs) return set_problem({});
  if (!is_second) return;
  set_problem("the replicas hold different keys or values:" + text_of(hashes_) +
              ". Compare what 'rkv -s HOST dump --consistency eventual' gives at each, and write "
              "those keys again");
}

void IdleComparer::set_problem(std::string problem) {
  if (!problem.empty() && problem_.empty()) environment_.logger.error("{}", problem);
  if (problem.empty() && !problem_.empty()) environment_.logger.info("resolved: {}", problem_);
  problem_ = std::move(problem);
}

}  // namespace rkv::transfer
