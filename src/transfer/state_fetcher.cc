#include "transfer/state_fetcher.h"

#include <kv.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "peers/peer_checks.h"
#include "wire/peer_messages.h"

namespace rkv::transfer {
namespace {

constexpr rpc::Procedure<wire::StateFilesArgs, wire::StateFilesResult> kStateFiles = {
    KV_PEER_PROG, KV_PEER_V1, STATE_FILES, wire::xdr_state_files_args,
    wire::xdr_state_files_result};
constexpr rpc::Procedure<wire::StatePartArgs, wire::StatePartResult> kStatePart = {
    KV_PEER_PROG, KV_PEER_V1, STATE_PART, wire::xdr_state_part_args, wire::xdr_state_part_result};

constexpr Duration kCopyTime =
    seconds(600);                            // in which another replica copies and hashes its state
constexpr Duration kPartTime = seconds(60);  // with a limited rate, parts come late
constexpr Duration kAttemptPause = seconds(1);  // between two attempts
constexpr Duration kLoyalty = seconds(30);      // in which a source may restart
constexpr std::size_t kUnwrittenMax = 4;        // parts in memory that wait for the disk

// A name must not lead out of the folder.
bool is_plain(const std::string& name) {
  const auto is_plain_character = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  return !name.empty() && name.front() != '.' &&
         std::all_of(name.begin(), name.end(), is_plain_character);
}

Status failure_of(const Cluster& cluster, ReplicaId source, const rpc::CallOutcome& outcome,
                  const wire::PeerResult& result) {
  if (outcome.error.re_status == RPC_PROCUNAVAIL) {
    return Status::unavailable("its release does not send its state");
  }
  if (!outcome.answered()) return Status::unavailable(outcome.reason);
  return peers::check_result(cluster, source, result);
}

}  // namespace

StateFetcher::StateFetcher(Environment environment) : environment_(std::move(environment)) {}

StateFetcher::~StateFetcher() {
  alive_.reset();
  environment_.loop.cancel_timer(retry_timer_);
}

void StateFetcher::need(Position above, ReplicaId leader) {
  above_ = above;
  leader_ = leader;
  if (!is_fetching_ && retry_timer_ == 0) ask_next();
}

bool StateFetcher::is_up(ReplicaId replica) const {
  const std::vector<peers::PeerState> peers = environment_.peers.states();
  return std::any_of(peers.begin(), peers.end(), [replica](const peers::PeerState& peer) {
    return peer.id == replica && peer.up;
  });
}

// Those that may be asked.
std::vector<peers::PeerState> StateFetcher::peers() const {
  std::vector<peers::PeerState> all = environment_.peers.states();
  const auto is_wanted = [this](const peers::PeerState& peer) {
    const std::vector<ReplicaId>& wanted = environment_.wanted;
    return std::find(wanted.begin(), wanted.end(), peer.id) != wanted.end();
  };
  if (std::any_of(all.begin(), all.end(), is_wanted)) std::erase_if(all, std::not_fn(is_wanted));
  return all;
}

// The next one that is up, in the order of their numbers, and the leader last. Every replica has
// files of its own, so a source that has sent some is asked again.
ReplicaId StateFetcher::next_source() const {
  if (environment_.loop.now() < loyal_until_) return is_up(source_) ? source_ : ReplicaId{};
  std::vector<ReplicaId> sources;
  for (const peers::PeerState& peer : peers()) {
    if (peer.up && peer.id != leader_) sources.push_back(peer.id);
  }
  for (const peers::PeerState& peer : peers()) {
    if (peer.up && peer.id == leader_) sources.push_back(peer.id);
  }
  if (sources.empty()) return {};
  const auto last = std::find(sources.begin(), sources.end(), source_);
  return last == sources.end() || std::next(last) == sources.end() ? sources.front()
                                                                   : *std::next(last);
}

void StateFetcher::ask_next() {
  const ReplicaId next = next_source();
  if (next == ReplicaId{}) return;
  source_ = next;
  is_fetching_ = true;
  expected_bytes_ = 0;
  ++attempt_;
  const ReplicaAddress& address = *environment_.cluster.find(source_);
  rpc::ChannelOptions options;
  options.record_size_max = peers::kPeerRecordSizeMax;
  options.source = environment_.source;
  channel_ =
      std::make_unique<rpc::Channel>(environment_.loop, environment_.resolver, environment_.logger,
                                     address.host, address.peer_port, options);
  ask_files();
}

void StateFetcher::ask_files() {
  const wire::StateFilesArgs args{peers::make_envelope(environment_.cluster, source_), {above_}};
  channel_->call<wire::StateFilesArgs, wire::StateFilesResult>(
      kStateFiles, args, environment_.loop.now() + kCopyTime,
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_](
          const rpc::CallOutcome& outcome, wire::StateFilesResult& result) {
        if (alive.expired() || attempt != attempt_) return;
        const Status status = failure_of(environment_.cluster, source_, outcome, result);
        if (!status.ok()) return fail(status.reason());
        begin(result.content);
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
    if (!present.ok()) return fail(present.status().reason());
    present_ = present.value();
    file_ = 0;
    unwritten_ = 0;
    is_waiting_ = false;
    received_bytes_ = 0;
    for (const std::uint64_t bytes : present_) received_bytes_ += bytes;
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
    ask_part(static_cast<std::uint32_t>(std::min<std::uint64_t>(missing, env::kStatePartMax)));
  } else if (unwritten_ == 0) {
    finish();
  }
}

void StateFetcher::ask_part(std::uint32_t size) {
  is_waiting_ = true;
  const wire::StatePartArgs args{
      peers::make_envelope(environment_.cluster, source_),
      {files_.copy, static_cast<std::uint32_t>(file_), present_[file_], size}};
  channel_->call<wire::StatePartArgs, wire::StatePartResult>(
      kStatePart, args, environment_.loop.now() + kPartTime,
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_, size](
          const rpc::CallOutcome& outcome, wire::StatePartResult& result) {
        if (alive.expired() || attempt != attempt_) return;
        is_waiting_ = false;
        const Status status = failure_of(environment_.cluster, source_, outcome, result);
        if (!status.ok()) return fail(status.reason());
        if (result.content.data.size() != size) return fail("it sends parts of another size");
        take(std::move(result.content.data));
        read_on();
      });
}

void StateFetcher::take(std::string part) {
  loyal_until_ = environment_.loop.now() + kLoyalty;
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
  environment_.sink.finish(
      [this, alive = std::weak_ptr<bool>(alive_), attempt = attempt_](const Status& status) {
        if (alive.expired() || attempt != attempt_) return;
        if (!status.ok()) return fail(status.reason());
        environment_.logger.info("the state of replica {} is complete", source_.value);
        environment_.complete();
      });
}

// Tries another replica after a pause. The channel must not be destroyed within its own callback.
void StateFetcher::fail(const std::string& reason) {
  const std::string line =
      "cannot fetch the state of replica " + std::to_string(source_.value) + ": " + reason;
  if (std::exchange(failure_, line) != line) environment_.logger.warning("{}", line);
  ++attempt_;
  retry_timer_ = environment_.loop.add_timer(environment_.loop.now() + kAttemptPause, [this] {
    retry_timer_ = 0;
    is_fetching_ = false;
    channel_.reset();
  });
}

std::string StateFetcher::progress() const {
  if (!is_fetching_) return failure_;
  const std::string from = "the whole state of replica " + std::to_string(source_.value);
  if (expected_bytes_ == 0) return "it asks for " + from;
  return "it receives " + from + ": " + std::to_string(received_bytes_ >> 20) + " of " +
         std::to_string(expected_bytes_ >> 20) + " MiB are here";
}

}  // namespace rkv::transfer
