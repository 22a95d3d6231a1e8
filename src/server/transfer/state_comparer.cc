#include "server/transfer/state_comparer.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "store/machine/size_limit.h"

namespace rkv::transfer {
namespace {

constexpr Duration kLookAhead = seconds(1);   // the leader counts its writes for this long
constexpr Duration kReachTime = seconds(10);  // then writes have ended: try again
constexpr Duration kRetryPause = seconds(5);  // after a comparison that lacks an answer
constexpr std::size_t kHashShown = 8;         // digits
constexpr std::size_t kWaitingMax = 64;       // calls of others

std::vector<ReplicaId> voters_of(const Cluster& cluster) {
  if (!cluster.members.members.empty()) return cluster.members.voters();
  return ids_of(cluster.replicas);
}

std::string names_of(const std::vector<ReplicaId>& replicas) {
  std::string text = replicas.size() == 1 ? "replica " : "replicas ";
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    if (i > 0) text += i + 1 == replicas.size() ? " and " : ", ";
    text += std::to_string(replicas[i].value);
  }
  return text;
}

}  // namespace

Duration hash_time_max(std::uint64_t keys, std::uint64_t bytes) {
  constexpr Duration kOfAnyState = seconds(1800);
  constexpr std::uint64_t kKeysPerSecondMin = 2000;
  constexpr std::uint64_t kBytesPerSecondMin = std::uint64_t{1} << 20;
  const std::uint64_t more = keys / kKeysPerSecondMin + bytes / kBytesPerSecondMin;
  return kOfAnyState + seconds(static_cast<std::int64_t>(more));
}

std::string text_of(const kv::HashesByReplica& hashes) {
  std::string text;
  for (const auto& [id, hash] : hashes) {
    const std::string_view bytes(reinterpret_cast<const char*>(hash.data()), hash.size());
    text += " " + std::to_string(id.value) + " has " + to_hex(bytes).substr(0, kHashShown);
  }
  return text;
}

void add_comparison_metrics(Metrics& metrics, std::function<std::uint64_t()> compared,
                            std::function<bool()> differ) {
  metrics.add_counter("states_compared", "comparisons of the replicas' states", std::move(compared),
                      Metric::Shown::kOverTcp);
  metrics.add_gauge(
      "states_differ", "1 if the states differ, and the cluster cannot repair that",
      [differ = std::move(differ)] { return differ() ? 1 : 0; }, Metric::Shown::kNowhere);
}

StateComparer::StateComparer(Environment environment)
    : environment_(std::move(environment)),
      hasher_(environment_.store, environment_.loop),
      own_(Status::unavailable("there was no comparison yet")) {
  wait(environment_.interval);
}

StateComparer::~StateComparer() {
  round_.reset();
  environment_.manager.when_at(0, nullptr);
  environment_.loop.cancel_timer(timer_);
  environment_.loop.cancel_timer(deadline_);
}

void StateComparer::stop(const std::string& reason) {
  why_stopped_ = reason;
  end(reason);
  environment_.loop.cancel_timer(timer_);
}

// ---- the leader names a position ----------------------------------------------------------------

void StateComparer::wait(Duration pause) {
  if (environment_.interval == Duration{} || !why_stopped_.empty()) return;
  environment_.loop.cancel_timer(timer_);
  timer_ = environment_.loop.add_timer(environment_.loop.now() + pause, [this] {
    timer_ = 0;
    look_if_leader();
  });
}

// As many writes ahead as came in the last second. Without writes all replicas are, or soon will
// be, where the leader is.
void StateComparer::look_if_leader() {
  const bool leads = environment_.manager.role().leader == environment_.cluster.self;
  if (is_open_ || !leads) return wait(environment_.interval);
  const Position before = environment_.store.applied();
  timer_ = environment_.loop.add_timer(environment_.loop.now() + kLookAhead, [this, before] {
    const Position applied = environment_.store.applied();
    wait(environment_.interval);  // in case that nothing comes of it
    if (applied > 0 && !is_open_) begin(applied + (applied - before));
  });
}

// ---- a comparison -------------------------------------------------------------------------------

// Without writes, the next comparison is at the same position again. A replica asks once in each.
void StateComparer::hash(ReplicaId from, Position position, HashDone done) {
  const Status past = Status::unavailable("its state is past slot " + std::to_string(position));
  if (!why_stopped_.empty()) return done(Status::unavailable(why_stopped_));
  if (is_open_ && position < position_) {
    return done(Status::unavailable("it compares at slot " + std::to_string(position_)));
  }
  // Lower than before: no write has reached the slot of the comparison before.
  const bool is_again = position == position_ && !is_open_ && asked_.contains(from);
  if (position != position_ || is_again) {
    if (position < environment_.store.applied()) return done(past);
    begin(position);
  }
  asked_.insert(from);
  if (own_.ok() || !is_open_) return done(own_);
  if (waiting_.size() >= kWaitingMax) return done(Status(StatusCode::kBusy, "too many ask"));
  waiting_.push_back(std::move(done));
}

void StateComparer::begin(Position position) {
  end("another comparison has begun");
  position_ = position;
  is_open_ = true;
  is_complete_ = true;
  hashes_.clear();
  longest_delay_ = {};
  asked_.clear();
  round_ = std::make_shared<bool>(true);
  deadline_ = environment_.loop.add_timer(environment_.loop.now() + kReachTime, [this] {
    end("no write has reached slot " + std::to_string(position_));
    wait(kRetryPause);
  });
  environment_.manager.when_at(position, [this] {
    environment_.loop.cancel_timer(deadline_);
    hasher_.begin([this](const std::optional<kv::StateHash>& hash) { hashed(hash); });
  });
  missing_ = 0;
  for (const env::PeerState& peer : environment_.peers.states()) {
    if (peer.up) ask(peer);
  }
}

void StateComparer::ask(const env::PeerState& peer) {
  std::unique_ptr<peers::PeerChannel> channel = environment_.peers.open_channel(peer.id);
  if (channel == nullptr) return;
  ++missing_;
  const Duration time = hash_time_max(environment_.store.keys(), environment_.store.bytes());
  channel->ask(wire::kHashState, {position_}, environment_.loop.now() + time,
               [this, round = std::weak_ptr<bool>(round_), id = peer.id](const auto& hashed) {
                 if (round.expired()) return;
                 --missing_;
                 if (hashed.status.ok() && hashed.answer.position == position_) {
                   hashes_[id] = hashed.answer.hash;
                   if (own_.ok()) longest_delay_ = environment_.loop.now() - hashed_at_;
                 } else {
                   is_complete_ = false;
                 }
                 end_if_complete();
               });
  channels_.push_back(std::move(channel));
}

void StateComparer::hashed(const std::optional<kv::StateHash>& hash) {
  if (!hash) {
    end("there is no room to keep the state while it is hashed");
    return wait(std::max(least_pause(), environment_.interval));
  }
  environment_.logger.debug("hashed {} keys at slot {} in {} ms of processor time", hash->keys,
                            hash->position, hasher_.busy().ms());
  hashed_at_ = environment_.loop.now();
  own_ = wire::HashedState{hash->hash, hash->position, hash->keys};
  hashes_[environment_.cluster.self] = hash->hash;
  for (HashDone& each : std::exchange(waiting_, {})) each(own_);
  end_if_complete();
}

// Another replica may have less memory or a slower disk. The delay of its answer shows its further
// cost. But it may only have lagged, so no more counts than a slow disk needs for this state.
Duration StateComparer::least_pause() const {
  constexpr std::uint64_t kSlowNsOfByte = 20;
  const Duration slowest{
      static_cast<std::int64_t>(kv::size_of_data(environment_.store) * kSlowNsOfByte)};
  const Duration further = std::min(longest_delay_ / (SlowHasher::kPauseAfterPage + 1), slowest);
  return std::max(hasher_.busy() + further, hasher_.disk_time()) * SlowHasher::kPauseAfterHash;
}

void StateComparer::end_if_complete() {
  if (!own_.ok() || missing_ > 0) return;
  is_open_ = false;
  drop_channels();
  wait(std::max(least_pause(), is_complete_ ? environment_.interval : kRetryPause));
  judge();
}

// Ends a comparison that has led to nothing, or whose answers are not wanted any more.
void StateComparer::end(const std::string& why) {
  round_.reset();
  is_open_ = false;
  own_ = Status::unavailable(why);
  environment_.manager.when_at(0, nullptr);
  environment_.loop.cancel_timer(deadline_);
  hasher_.cancel();
  for (HashDone& each : std::exchange(waiting_, {})) each(own_);
  drop_channels();
}

// They are destroyed later, because one of them may have called this.
void StateComparer::drop_channels() {
  auto channels = std::make_shared<decltype(channels_)>(std::exchange(channels_, {}));
  environment_.loop.post([channels] { channels->clear(); });
}

void StateComparer::judge() {
  const kv::StateComparison result = kv::compare_states(voters_of(environment_.cluster), hashes_);
  const std::string at = " at slot " + std::to_string(position_);
  ++compared_;
  if (result.is_wrong(environment_.cluster.self)) {
    return environment_.is_wrong(
        "it differed from the equal ones of " + names_of(result.equal) + at, result.equal);
  }
  std::string problem;
  if (result.has_majority()) {
    if (!result.different.empty()) {
      environment_.logger.warning("the state of {} differs from the equal ones of {}{}",
                                  names_of(result.different), names_of(result.equal), at);
    }
  } else if (!result.different.empty()) {
    problem =
        "the states of the replicas differ" + at + ", and no majority is equal:" + text_of(hashes_);
  } else {
    return;  // too few have answered: what was known stays so
  }
  if (!problem.empty() && problem_.empty()) environment_.logger.error("{}", problem);
  if (problem.empty() && !problem_.empty()) environment_.logger.info("resolved: {}", problem_);
  problem_ = std::move(problem);
}

}  // namespace rkv::transfer
