#include "server/transfer/state_fetcher.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/thresholds.h"

namespace rkv::transfer {
namespace {

constexpr Duration kAttemptPause = seconds(1);  // between two attempts
constexpr Duration kRoomPause = seconds(10);  // the same without room; each costs the source a copy
constexpr Duration kRemindPause = seconds(20);     // well below StateSender::Options::log_kept
constexpr Duration kSameSourceTime = seconds(30);  // in which a source may restart
constexpr std::size_t kUnwrittenMax = 4;           // parts in memory that wait for the disk

static_assert(Thresholds().state_part_bytes <= env::kStatePartMax);

// A name must not lead out of the folder.
bool is_plain(const std::string& name) {
  const auto is_plain_character = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  return !name.empty() && name.front() != '.' && std::ranges::all_of(name, is_plain_character);
}

}  // namespace

StateFetcher::StateFetcher(Environment environment) : environment_(std::move(environment)) {}

StateFetcher::~StateFetcher() {
  alive_.reset();
  environment_.timers.cancel(retry_timer_);
  environment_.timers.cancel(remind_timer_);
}

void StateFetcher::need(Position above, ReplicaId leader) {
  above_ = above;
  leader_ = leader;
  if (!is_fetching_ && retry_timer_ == 0) ask_next();
}

// Those that may be asked.
std::vector<env::PeerState> StateFetcher::peers() const {
  std::vector<env::PeerState> all = environment_.peers.states();
  const auto is_wanted = [this](const env::PeerState& peer) {
    const std::vector<ReplicaId>& wanted = environment_.wanted;
    return std::ranges::contains(wanted, peer.id);
  };
  if (std::ranges::any_of(all, is_wanted)) std::erase_if(all, std::not_fn(is_wanted));
  return all;
}

// The next one that is up, in the order of their numbers, and the leader last. Every replica has
// files of its own, so a source that has sent some is asked again.
ReplicaId StateFetcher::next_source() const {
  if (environment_.timers.now() < same_source_until_)
    return environment_.peers.is_up(source_) ? source_ : ReplicaId{};
  std::vector<ReplicaId> sources;
  for (const env::PeerState& peer : peers()) {
    if (peer.up && peer.id != leader_) sources.push_back(peer.id);
  }
  for (const env::PeerState& peer : peers()) {
    if (peer.up && peer.id == leader_) sources.push_back(peer.id);
  }
  if (sources.empty()) return {};
  const auto last = std::ranges::find(sources, source_);
  return last == sources.end() || std::next(last) == sources.end() ? sources.front()
                                                                   : *std::next(last);
}

void StateFetcher::ask_next() {
  const ReplicaId next = next_source();
  if (next == ReplicaId{}) return;
  source_ = next;
  is_fetching_ = true;
  is_source_damaged_ = false;
  expected_bytes_ = 0;
  ask_files();
}

// A source may need longer than one call waits. It goes on hashing, so it is asked again.
void StateFetcher::ask_files() {
  ++attempt_;
  const TimePoint late_at = environment_.timers.now() + kCopyTime;
  environment_.peers.state_files(
      source_, {above_},
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_, late_at](const auto& files) {
        if (alive.expired() || attempt != attempt_) return;
        if (files.status.ok()) return begin(files.answer);
        lacks_room_ = false;
        const bool is_late = environment_.timers.now() + kAttemptPause >= late_at;
        if (!is_late || !environment_.peers.is_up(source_)) return fail(files.status.reason());
        retry_timer_ = environment_.timers.after(kAttemptPause, [this] {
          retry_timer_ = 0;
          ask_files();
        });
      });
}

void StateFetcher::begin(const env::StateFiles& files) {
  std::uint64_t size = 0;
  for (const env::StateFile& file : files.files) {
    if (!is_plain(file.name)) return fail("its files have impossible names");
    size += file.size;
  }
  if (files.position <= above_) return fail("its state is not newer than that of this replica");
  files_ = files;
  expected_bytes_ = size;
  environment_.sink.begin(files, [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_](
                                     const Result<std::vector<std::uint64_t>>& present) {
    if (alive.expired() || attempt != attempt_) return;
    lacks_room_ = present.status().code() == StatusCode::kUnavailable;
    if (!present.ok()) return fail(present.status().reason());
    present_ = present.value();
    file_ = 0;
    unwritten_ = 0;
    is_waiting_ = false;
    received_bytes_ = 0;
    for (const std::uint64_t bytes : present_) received_bytes_ += bytes;
    environment_.logger.note(Logger::Tone::kPlain,
                             fmt::format("the state of replica {} is being fetched: {} MiB",
                                         source_.value, expected_bytes_ >> 20));
    environment_.logger.info(
        "replica {} sends its state at position {}: {} MiB, of which {} MiB are here already",
        source_.value, files_.position, expected_bytes_ >> 20, received_bytes_ >> 20);
    read_on();
  });
}

// Asks for the next part while earlier ones are written.
void StateFetcher::read_on() {
  if (is_waiting_ || unwritten_ >= kUnwrittenMax) return;
  while (file_ < files_.files.size() && present_[file_] >= files_.files[file_].size) {
    // An empty file has no part, and still must be made.
    if (files_.files[file_].size == 0) take({});
    ++file_;
  }
  if (file_ < files_.files.size()) {
    const std::uint64_t missing = files_.files[file_].size - present_[file_];
    ask_part(static_cast<std::uint32_t>(
        std::min<std::uint64_t>(missing, thresholds().state_part_bytes)));
  } else if (unwritten_ == 0) {
    finish();
  }
}

void StateFetcher::ask_part(std::uint32_t size) {
  is_waiting_ = true;
  environment_.peers.state_part(
      {files_.copy, static_cast<std::uint32_t>(file_), present_[file_], size},
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_, size](auto part) {
        if (alive.expired() || attempt != attempt_) return;
        is_waiting_ = false;
        if (!part.status.ok()) return fail(part.status.reason());
        if (part.answer.data.size() != size) return fail("it sends parts of another size");
        take(std::move(part.answer.data));
        read_on();
      });
}

void StateFetcher::take(std::string part) {
  same_source_until_ = environment_.timers.now() + kSameSourceTime;
  present_[file_] += part.size();
  received_bytes_ += part.size();
  ++unwritten_;
  environment_.sink.append(
      file_, std::move(part),
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_](const Status& status) {
        if (alive.expired() || attempt != attempt_) return;
        --unwritten_;
        if (!status.ok()) return fail(status.reason());
        read_on();
      });
}

void StateFetcher::finish() {
  is_waiting_ = true;  // nothing else is to be done
  is_finishing_ = true;
  remind_source();
  environment_.sink.finish([this, alive = std::weak_ptr<bool>(alive_),
                            attempt = attempt_](const Status& status) {
    if (alive.expired() || attempt != attempt_) return;
    if (!status.ok()) {
      environment_.timers.cancel(std::exchange(remind_timer_, 0));
      is_finishing_ = false;
      is_source_damaged_ = true;
      same_source_until_ = kLongAgo;
      return fail(status.reason());
    }
    environment_.logger.announce(Logger::Tone::kPlain,
                                 fmt::format("the state of replica {} is complete", source_.value));
    environment_.complete();
  });
}

// The check reads the whole state. The source keeps the later writes only while it is called.
void StateFetcher::remind_source() {
  remind_timer_ = environment_.timers.after(kRemindPause, [this] {
    environment_.peers.state_part({files_.copy, 0, 0, 1}, [](const auto& /*part*/) {});
    remind_source();
  });
}

// Tries another replica after a pause.
void StateFetcher::fail(const std::string& reason) {
  const std::string line =
      "cannot fetch the state of replica " + std::to_string(source_.value) + ": " + reason;
  if (std::exchange(failure_, line) != line) environment_.logger.warning("{}", line);
  ++attempt_;
  ++failures_;
  retry_timer_ = environment_.timers.after(lacks_room_ ? kRoomPause : kAttemptPause, [this] {
    retry_timer_ = 0;
    is_fetching_ = false;
  });
}

std::string StateFetcher::progress() const {
  if (!is_fetching_ || lacks_room_) return failure_;
  const std::string from = "the whole state of replica " + std::to_string(source_.value);
  if (expected_bytes_ == 0) return "it asks for " + from;
  if (is_finishing_) return "it checks " + from;
  return "it receives " + from + ": " + std::to_string(received_bytes_ >> 20) + " of " +
         std::to_string(expected_bytes_ >> 20) + " MiB are here";
}

void add_fetch_metrics(Metrics& metrics, const std::function<const StateFetcher*()>& fetcher) {
  metrics.add_gauge(
      "state_bytes_received", "bytes that have arrived of the state that it fetches",
      [fetcher] { return fetcher() == nullptr ? 0 : fetcher()->received_bytes(); },
      Metric::Shown::kOverTcp);
  metrics.add_gauge(
      "state_bytes_expected", "the size of the state that it fetches",
      [fetcher] { return fetcher() == nullptr ? 0 : fetcher()->expected_bytes(); },
      Metric::Shown::kOverTcp);
}

}  // namespace rkv::transfer
