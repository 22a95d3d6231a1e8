#include "server/peers/peers.h"

#include <fmt/format.h>

#include <kv.h>

#include <set>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "server/peers/peer_checks.h"

namespace rkv::peers {
namespace {

constexpr std::size_t kProbesMax = 8;
constexpr Duration kPassing = seconds(1);  // then a reason that may pass by itself is logged
// TCP asks twice in this time. Its later pauses would delay a cluster whose network works again.
constexpr Duration kPeerConnectTimeout = seconds(2);
// A full link may drop several retransmissions of one connection, while the peer is heard on
// another one. So a connection to a peer that is up may be silent for this many of its timeouts.
constexpr std::int64_t kStalledTimeouts = 3;

// If nothing comes through on a connection, it is closed as soon as the peer counts as down, and
// opened again without a pause. TCP itself would wait longer and longer, and a cluster whose
// network works again would wait with it.
rpc::ChannelOptions channel_options(const Peers::Options& peers,
                                    std::shared_ptr<rpc::Traffic> traffic) {
  rpc::ChannelOptions options;
  options.traffic = std::move(traffic);
  options.stay_connected = true;
  options.connect_timeout = kPeerConnectTimeout;
  options.handshake_timeout = kCallStallMax;
  options.silence_timeout = FailureDetector::kTimeoutMin;
  options.silence_timeout_max = FailureDetector::kTimeoutMax * kStalledTimeouts;
  options.backoff_max = kMeetingInterval;
  options.renews_deadlines = true;
  options.record_size_max = kPeerRecordSizeMax;
  options.source = peers.source;
  options.tls = peers.tls;
  return options;
}

std::string too_old(ReplicaId peer, Release release) {
  return name_of(peer) + (release < kRelease050
                              ? " runs a release before 0.5.0: upgrade it"
                              : " runs 0.5.0, but the cluster has the level of 0.6.0: upgrade it");
}

bool is_from_wrong_party(const rpc::CallOutcome& outcome, const wire::PeerResult& result) {
  if (!outcome.answered()) return outcome.error.re_status == RPC_PROGUNAVAIL;
  return result.status == KV_WRONG_CLUSTER || result.status == KV_WRONG_REPLICA;
}

}  // namespace

Peers::Peers(const Cluster& cluster, Meetings& meetings, net::EventLoop& loop,
             net::Resolver& resolver, Logger& logger, const Options& options)
    : cluster_(cluster),
      meetings_(meetings),
      loop_(loop),
      resolver_(resolver),
      logger_(logger),
      options_(options) {
  for (const ReplicaAddress& address : cluster_.peers()) add(address);
}

void Peers::add(const ReplicaAddress& address) {
  Peer& peer = peers_[address.id];
  peer.address = address;
  peer.state.id = address.id;
  peer.state.since = loop_.now();
  peer.state.reason = "it has not been reached since the start";
}

Peers::~Peers() {
  alive_.reset();
  listener_ = nullptr;
  meetings_.set_listener(nullptr);
  loop_.cancel_timer(check_timer_);
  for (auto& [id, peer] : peers_) end_connections(peer);
}

// Calls under way end in here. They may make further calls, which end too.
void Peers::end_connections(Peer& peer) {
  if (peer.channel != nullptr) peer.channel->set_state_listener(nullptr);
  peer.channel.reset();
  peer.large_channel.reset();
  loop_.cancel_timer(peer.meeting_timer);
  detector_.forget(peer.state.id);
}

void Peers::start(Listener* listener) {
  listener_ = listener;
  meetings_.set_listener([this] { meet_all(); });
  for (auto& [id, peer] : peers_) connect(peer);
  check();
}

void Peers::connect(Peer& peer) {
  const auto make_channel = [this, &peer] {
    return std::make_unique<PeerChannel>(cluster_, peer.address, loop_, resolver_, logger_,
                                         channel_options(options_, traffic_));
  };
  peer.channel = make_channel();
  peer.large_channel = make_channel();
  peer.channel->set_state_listener([this, &peer](bool connected, const std::string& reason) {
    connection_changed(peer, connected, reason);
  });
}

void Peers::keep_members() {
  std::vector<ReplicaId> gone;
  for (auto& [id, peer] : peers_) {
    const ReplicaAddress* const address = cluster_.find(id);
    if (address != nullptr && *address == peer.address) continue;
    end_connections(peer);
    if (peer.state.up && listener_ != nullptr) {
      listener_->peer_down(id, name_of(id) + " is not a member any more, or has moved");
    }
    gone.push_back(id);
  }
  for (const ReplicaId id : gone) peers_.erase(id);
}

void Peers::connect_new() {
  for (const ReplicaAddress& address : cluster_.peers()) {
    if (peers_.contains(address.id)) continue;
    add(address);
    connect(peers_.at(address.id));
  }
  if (check_timer_ == 0) check();
}

void Peers::connection_changed(Peer& peer, bool connected, const std::string& reason) {
  loop_.cancel_timer(peer.meeting_timer);
  peer.meeting_timer = 0;
  peer.is_wrong_party = false;
  if (connected) {
    detector_.connected(peer.state.id);
    return meet(peer);
  }
  detector_.disconnected(peer.state.id);
  if (peer.is_hanging_up) return;  // the refusal stays the reason
  meetings_.lost(peer.state.id, reason);
  set_down(peer, reason);
}

// ---- the failure detector -----------------------------------------------------------------------

void Peers::check() {
  check_timer_ = 0;
  if (peers_.empty()) return;
  const TimePoint now = net::EventLoop::read_clock();
  detector_.check(now);
  for (auto& [id, peer] : peers_) {
    const Duration silence = detector_.timeout(id) * (peer.state.up ? kStalledTimeouts : 1);
    peer.channel->set_silence_timeout(silence);
    peer.large_channel->set_silence_timeout(silence);
  }
  if (meetings_.admission().is_asking()) {
    std::set<ReplicaId> connected;
    for (const auto& [id, peer] : peers_) {
      if (peer.is_meeting || peer.channel->is_in_handshake()) connected.insert(id);
    }
    meetings_.has_asked_for(detector_.running_time(now), connected);
  }
  check_timer_ = loop_.add_timer(now + FailureDetector::kCheckInterval, [this] { check(); });
}

std::shared_ptr<std::uint64_t> Peers::byte_counter(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? nullptr : found->second.called_bytes;
}

std::uint64_t Peers::bytes_from(ReplicaId id) {
  const Peer& peer = peers_.at(id);
  return *peer.called_bytes + peer.channel->bytes_received() + peer.large_channel->bytes_received();
}

void Peers::send_probe(ReplicaId id) {
  Peer& peer = peers_.at(id);
  if (std::exchange(peer.is_probing, true)) return;
  const TimePoint now = net::EventLoop::read_clock();
  peer.channel->call<wire::Nothing, wire::Nothing>(
      wire::kPeerNull, {}, now + kCallStallMax,
      [this, &peer, sent_at = detector_.running_time(now)](const rpc::CallOutcome& outcome,
                                                           wire::Nothing& /*result*/) {
        peer.is_probing = false;
        if (!outcome.answered()) return;
        detector_.answered(peer.state.id, sent_at, net::EventLoop::read_clock());
      });
}

void Peers::suspect(ReplicaId id, bool is_suspected) {
  if (is_up(id) && listener_ != nullptr) listener_->peer_suspected(id, is_suspected);
}

// The connections stay open, and the answer to a meeting brings the peer back.
void Peers::time_out(ReplicaId id, Duration timeout) {
  Peer& peer = peers_.at(id);
  const std::string reason =
      fmt::format("{}: no answer within {} ms", peer.channel->name(), timeout.ms());
  meetings_.lost(id, reason);
  set_down(peer, reason);
}

// ---- meetings -----------------------------------------------------------------------------------

// This replica has news for the others, or sees a peer in another state.
void Peers::meet_all() {
  for (auto& [id, peer] : peers_) {
    if (peer.channel == nullptr || !peer.channel->connected()) continue;
    if (peer.is_meeting) {
      peer.has_news = true;
    } else {
      meet(peer);
    }
  }
}

void Peers::meet(Peer& peer) {
  if (peer.is_meeting) return;
  peer.is_meeting = true;
  peer.has_news = false;
  const wire::MeetArgs args{make_envelope(cluster_, peer.state.id),
                            meetings_.meeting_for(peer.state.id)};
  peer.channel->call<wire::MeetArgs, wire::MeetResult>(
      wire::kMeet, args, loop_.now() + kCallStallMax,
      [this, &peer, sent = loop_.now(),
       sent_at = detector_.running_time(net::EventLoop::read_clock())](
          const rpc::CallOutcome& outcome, wire::MeetResult& result) {
        if (outcome.answered()) {
          const TimePoint now = net::EventLoop::read_clock();
          round_trips_.add(now - sent);
          detector_.answered(peer.state.id, sent_at, now);
        }
        met(peer, outcome, result);
      });
}

// It hangs up only now, so that a wrong party gets one connection for each meeting at most.
void Peers::meet_again(Peer& peer) {
  if (std::exchange(peer.is_large_wrong, false) || peer.is_wrong_party)
    peer.large_channel->reconnect();
  if (!peer.is_wrong_party || peer.is_meeting) return meet(peer);
  peer.is_hanging_up = true;
  peer.channel->reconnect();
  peer.is_hanging_up = false;
}

void Peers::met(Peer& peer, const rpc::CallOutcome& outcome, const wire::MeetResult& result) {
  if (outcome.error.re_status == RPC_PROCUNAVAIL)
    return meeting_ended(peer, Status::unavailable(too_old(peer.state.id, 0)));
  const Status status = outcome.answered() ? check_result(cluster_, peer.state.id, result)
                                           : Status::unavailable(outcome.reason);
  peer.is_wrong_party = is_from_wrong_party(outcome, result);
  if (result.status == KV_REMOVED && outcome.answered()) meetings_.removed(result.reason);
  if (status.ok()) {
    const admission::Meeting& meeting = result.content;
    if (std::exchange(peer.start, meeting.self.start) != meeting.self.start) peer.release.reset();
    meetings_.answered(peer.state.id, meeting);
    if (std::exchange(peer.has_room, meeting.has_room) != meeting.has_room &&
        listener_ != nullptr) {
      listener_->peer_room(peer.state.id, meeting.has_room);
    }
  }
  meeting_ended(peer, status);
}

void Peers::meeting_ended(Peer& peer, const Status& status) {
  peer.is_meeting = false;
  if (!status.ok()) {
    meetings_.lost(peer.state.id, status.reason());
    set_down(peer, status.reason());
  } else {
    judge(peer);
  }
  // Without a connection, the next meeting comes with the next connection.
  if (peer.channel == nullptr || !peer.channel->connected()) return;
  loop_.cancel_timer(peer.meeting_timer);
  const Duration pause = peer.has_news ? Duration{} : kMeetingInterval;
  peer.meeting_timer = loop_.add_timer(loop_.now() + pause, [this, &peer] { meet_again(peer); });
}

// A peer answers FEATURES only once it accepts this replica, so that question comes last.
void Peers::judge(Peer& peer) {
  const ReplicaId id = peer.state.id;
  if (const std::string why = why_too_old(id, peer.start); !why.empty()) return set_down(peer, why);
  const std::string reason = meetings_.admission().why_down(id);
  if (!reason.empty()) return set_down(peer, reason, true);
  if (peer.release) return set_up(peer);
  set_down(peer, "it has just started", true);
  ask_for_release(peer);
}

// After a failure, the next meeting asks again.
void Peers::ask_for_release(Peer& peer) {
  if (peer.channel == nullptr || std::exchange(peer.is_asked_for_release, true)) return;
  using Answer = wire::PeerResultOf<wire::ReleaseNumber>;
  peer.channel->call<wire::PeerCall<wire::ReleaseNumber>, Answer>(
      wire::kFeatures, {make_envelope(cluster_, peer.state.id), {kOwnRelease}},
      loop_.now() + kCallStallMax,
      [this, &peer, start = peer.start](const rpc::CallOutcome& outcome, Answer& answer) {
        peer.is_asked_for_release = false;
        const ReplicaId id = peer.state.id;
        const bool has_named = outcome.answered() && check_result(cluster_, id, answer).ok();
        if (start != peer.start || !(has_named || outcome.error.re_status == RPC_PROCUNAVAIL))
          return;
        peer.release = has_named ? answer.content.number : 0;
        if (meetings_.admission().meets(id)) judge(peer);
      });
}

void Peers::note(const Peer& peer, Logger::Tone tone, std::string_view what) {
  logger_.note(tone, fmt::format("{} ({}) {}", name_of(peer.state.id), peer.address.host, what));
}

void Peers::set_up(Peer& peer) {
  if (peer.state.up) return;
  peer.state = {peer.state.id, true, "", loop_.now()};
  logger_.info("{} is up", name_of(peer.state.id));
  if (std::exchange(peer.is_noted_down, false)) note(peer, Logger::Tone::kPlain, "is back");
  if (listener_ != nullptr) listener_->peer_up(peer.state.id);
}

// A reason that may pass by itself, as after a start, is logged only if it lasts.
void Peers::set_down(Peer& peer, const std::string& reason, bool is_passing) {
  if (peer.state.up) note(peer, Logger::Tone::kTrouble, "is down");
  peer.is_noted_down |= peer.state.up;
  const bool is_same = !peer.state.up && peer.state.reason == reason;
  const std::string line = name_of(peer.state.id) + " is down: " + reason;
  if (!is_same) peer.log_at = is_passing ? loop_.now() + kPassing : loop_.now();
  if (loop_.now() >= peer.log_at) {
    logger_.warning("{}", line);
    peer.log_at = kNever;
  }
  if (is_same) return;
  peer.has_room.reset();
  const TimePoint since = peer.state.up ? loop_.now() : peer.state.since;
  peer.state = {peer.state.id, false, reason, since};
  if (listener_ != nullptr) listener_->peer_down(peer.state.id, line);
}

// ---- messages -----------------------------------------------------------------------------------

void Peers::send(ReplicaId to, std::shared_ptr<const protocol::Message> message, Done done) {
  last_id_ = 0;
  const auto drop = [this, &done](std::string reason) {
    loop_.post([done = std::move(done), reason = std::move(reason)] {
      done.failed(env::SendFailure::kNotDelivered, reason);
    });
  };
  const auto found = peers_.find(to);
  if (found == peers_.end()) return drop("it is not a member");
  Peer& peer = found->second;
  RKV_CHECK(peer.channel != nullptr, "messages are sent after start()");
  // Protocols also try peers that are down, and this one would answer and vote.
  if (peer.release.value_or(release_min_) < release_min_) return drop(too_old(to, *peer.release));
  if (RKV_FAILPOINT_FAILS(peers_before_send)) return drop("a failpoint has dropped it");
  const auto phase = static_cast<std::uint32_t>(message->tag());
  const bool is_decision = phase == KV_PHASE_TXN_DECIDE;
  if (is_decision) RKV_FAILPOINT(peers_before_decision);
  rpc::Channel& channel =
      message->urgency() == protocol::Urgency::kUrgent ? *peer.channel : *peer.large_channel;
  const wire::RputArgs args{make_envelope(cluster_, to), {phase, std::move(message)}};
  channel.call<wire::RputArgs, wire::RputResult>(
      wire::kRput, args, loop_.now() + kCallStallMax,
      [this, to, phase, done = std::move(done)](const rpc::CallOutcome& outcome,
                                                wire::RputResult& result) {
        answered(to, phase, outcome, result, done);
      });
  last_id_ = channel.last_xid();
  if (is_decision) RKV_FAILPOINT(peers_after_decision);
  RKV_FAILPOINT(peers_after_send);
}

void Peers::flush() {
  for (auto& [id, peer] : peers_) {
    if (peer.channel == nullptr) continue;
    peer.channel->flush();
    peer.large_channel->flush();
  }
}

void Peers::answered(ReplicaId from, std::uint32_t phase, const rpc::CallOutcome& outcome,
                     wire::RputResult& result, const Done& done) {
  const auto fail = [&done](bool is_unknown, const std::string& reason) {
    done.failed(is_unknown ? env::SendFailure::kUnknown : env::SendFailure::kNotDelivered, reason);
  };
  // Each connection has a look-up of its own, and meetings test only the first.
  if (is_from_wrong_party(outcome, result) && is_up(from)) peers_.at(from).is_large_wrong = true;
  if (!outcome.answered()) {
    return fail(outcome.kind == rpc::CallOutcome::Kind::kUnknown, outcome.reason);
  }
  Status status = check_result(cluster_, from, result);
  if (!status.ok()) return fail(status.code() == StatusCode::kUnknown, status.reason());
  if (RKV_FAILPOINT_FAILS(peers_before_answer)) {
    return fail(true, "a failpoint has dropped the answer");
  }
  status = check_answer(cluster_.replication, from, phase, result.content);
  if (!status.ok()) return fail(true, status.reason());
  done.answered(std::move(result.content.message));
  RKV_FAILPOINT(peers_after_answer);
}

Status Peers::why_down(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  const std::string why = found == peers_.end() ? "it is not a member" : found->second.state.reason;
  return Status::unavailable(name_of(peer) + " is down: " + why);
}

std::unique_ptr<PeerChannel> Peers::open_channel(ReplicaId to) const {
  const ReplicaAddress* const address = cluster_.find(to);
  if (address == nullptr) return nullptr;
  rpc::ChannelOptions options;
  options.record_size_max = kPeerRecordSizeMax;
  options.traffic = traffic_;
  options.renews_deadlines = true;
  options.source = options_.source;
  options.tls = options_.tls;
  return std::make_unique<PeerChannel>(cluster_, *address, loop_, resolver_, logger_, options);
}

std::unique_ptr<rpc::Channel> Peers::open_client_port(const ReplicaAddress& to,
                                                      Logger& logger) const {
  rpc::ChannelOptions options;
  options.source = options_.source;
  options.tls = options_.client_port_tls;
  return std::make_unique<rpc::Channel>(loop_, resolver_, logger, to.host, to.client_port, options);
}

void Peers::probe(const ReplicaAddress& address, std::function<void(bool answers)> done) {
  std::erase_if(probes_, [](const auto& probe) { return probe->is_done(); });
  if (probes_.size() >= kProbesMax) return loop_.post([done = std::move(done)] { done(false); });
  rpc::ChannelOptions options;
  options.source = options_.source;
  options.tls = options_.tls;
  probes_.push_back(std::make_unique<AddressProbe>(cluster_, address, loop_, resolver_, logger_,
                                                   options, options_.client_port_tls,
                                                   std::move(done)));
}

void Peers::heard_from(ReplicaId peer) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || found->second.channel == nullptr) return;
  found->second.has_called = true;
  for (PeerChannel* channel : {found->second.channel.get(), found->second.large_channel.get()}) {
    if (!channel->connected()) channel->connect_now();
  }
}

bool Peers::is_up(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.state.up;
}

std::optional<Release> Peers::release_of(ReplicaId peer) const {
  return is_up(peer) ? peers_.at(peer).release : std::nullopt;
}

Release Peers::lowest_release() const {
  Release lowest = kOwnRelease;
  for (const auto& [id, peer] : peers_) lowest = std::min(lowest, release_of(id).value_or(0));
  return lowest;
}

std::string Peers::why_too_old(ReplicaId peer, admission::StartId start) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || found->second.start != start) return {};
  const Release release = found->second.release.value_or(release_min_);
  return release < release_min_ ? too_old(peer, release) : std::string();
}

std::vector<env::PeerState> Peers::states() const {
  std::vector<env::PeerState> states;
  states.reserve(peers_.size());
  for (const auto& [id, peer] : peers_) states.push_back(peer.state);
  return states;
}

}  // namespace rkv::peers
