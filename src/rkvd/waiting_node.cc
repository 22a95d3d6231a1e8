#include "rkvd/waiting_node.h"

#include <algorithm>
#include <utility>

#include "base/version.h"
#include "os/net/last_addresses.h"
#include "os/posix/system.h"
#include "server/datadir/join.h"
#include "server/peers/join_call.h"

namespace rkv::daemon {
namespace {

using Step = joining::Applicant::Step;

constexpr Duration kRoundPause = milliseconds(300);
constexpr Duration kMarkLookInterval = milliseconds(100);
// The time for a round doubles when it was too short for a cluster to answer.
constexpr Duration kRoundTimeMin = seconds(2);
constexpr Duration kRoundTimeMax = seconds(16);
constexpr Duration kFoundingRoundTime = seconds(10);  // at least
constexpr Duration kApplicationTime = seconds(15);    // for one JOIN, which needs a write
// The log says what the host waits for: when that has changed, and now and then.
constexpr Duration kWaitingLogPause = seconds(3);
constexpr Duration kWaitingLogInterval = seconds(300);

DiskId draw_disk() {
  DiskId disk;
  posix::fill_random(disk.bytes.data(), disk.bytes.size());
  return disk;
}

}  // namespace

WaitingNode::WaitingNode(const Environment& environment, posix::DataDirectory directory)
    : environment_(environment),
      directory_(std::move(directory)),
      name_(net::join_host_port(environment.options.name->host,
                                environment.options.name->client_port)),
      disk_(draw_disk()),
      init_file_(directory_.path()),
      service_(environment.client_server, environment.zones,
               [this](const Greeting& greeting) { return answer_greeting(greeting); }),
      own_address_({*environment.options.name}, {}, environment.loop, environment.resolver,
                   environment.logger, [] {}),
      patience_(kRoundTimeMin),
      why_waiting_(
          "the data directory is empty, and this host looks for a cluster. A new one needs rkvd "
          "--init") {
  environment.cluster.replicas = {*environment.options.name};
  // After a total loss all hosts run, and no other figure would raise an alert.
  environment.metrics.add_gauge("has_leader", "0: this host has no replica yet", [] { return 0; });
  environment.metrics.add_gauge("has_problem", "1: /readyz shows it", [] { return 1; });
  init_file_.end(Status::unavailable("rkvd was restarted before it could found. Run --init again"));
}

Status WaitingNode::begin(const Ports& ports) {
  environment_.logger.info(
      "{} has an empty data directory, and looks for a cluster at {} (version "
      "{}, clients at {})",
      name_, environment_.options.join, kSoftwareVersion, list_of(ports.clients));
  begin_round();
  look_for_mark();
  return {};
}

// A volume may be mounted at any time. So this host looks again before it tells others that it is
// empty, and before it acts on that.
bool WaitingNode::is_still_empty() {
  if (environment_.data_path.look() == posix::DataPath::Target::kHere &&
      !posix::DataDirectory::holds_replica(directory_.path())) {
    return true;
  }
  environment_.restart_at_once("the data directory has changed");
  return false;
}

Result<HostStanding> WaitingNode::answer_greeting(const Greeting& greeting) {
  if (!is_still_empty()) return Status::unavailable("its data directory has just changed");
  return applicant_.greeted(greeting, timers_.now());
}

// A round that only asks gives way to that of --init. One that has sent JOIN does not.
void WaitingNode::look_for_mark() {
  mark_timer_.start(kMarkLookInterval, [this] { look_for_mark(); });
  if (!is_still_empty() || !init_file_.take_mark()) return;
  init_file_.say("asking " + environment_.options.join + " whether all hosts are empty");
  environment_.logger.info("--init tells this host to found a cluster");
  is_told_to_found_ = true;
  if (round_ == nullptr || round_->step.kind != Step::Kind::kJoin) begin_round();
}

void WaitingNode::begin_round() {
  next_step_.stop();
  round_ = std::make_shared<Round>();
  const bool is_founding = std::exchange(is_told_to_found_, false);
  round_->greeting = applicant_.begin_round(is_founding);
  round_->deadline =
      timers_.now() + (is_founding ? std::max(patience_, kFoundingRoundTime) : patience_);
  const std::vector<net::HostPort> names =
      datadir::members_to_ask(environment_.options.join).value();
  // A look-up that fails or is late would return the last answer, which may lack hosts.
  if (is_founding) {
    for (const net::HostPort& name : names) net::remember_addresses(name.host, {});
  }
  rpc::ChannelOptions options;
  options.connect_timeout = kRoundTimeMax;
  options.tls = environment_.options.join_tls;
  options.source = [this](const net::Address& to) { return own_address_.source_for(to); };
  round_->calls = std::make_unique<peers::HostCalls>(names, options, round_->deadline,
                                                     environment_.loop, environment_.resolver,
                                                     [this](std::size_t number) { greet(number); });
}

void WaitingNode::greet(std::size_t number) {
  const peers::HostCalls::Host& host = round_->calls->hosts()[number];
  round_->answers.push_back({host.text, Status::unavailable("no answer")});
  ++round_->unanswered;
  if (host.channel == nullptr) return take_answer(number, host.failure);
  // Here the own name may have another address than that of --listen, as 127.0.1.1 on Debian.
  if (host.channel->name() == name_ && !environment_.options.listen.empty()) {
    return take_answer(number, answer_greeting(round_->greeting));
  }
  peers::greet(*host.channel, round_->greeting, round_->deadline,
               [this, round = std::weak_ptr(round_), number](Result<HostStanding> standing) {
                 if (!round.expired()) take_answer(number, std::move(standing));
               });
}

// The next step runs outside of the calls, which it may destroy.
void WaitingNode::take_answer(std::size_t number, Result<HostStanding> standing) {
  round_->answers[number].standing = std::move(standing);
  const bool has_all =
      round_->calls->is_complete() && round_->answers.size() == round_->calls->hosts().size();
  if (--round_->unanswered == 0 && has_all) next_step_.start({}, [this] { end_round(); });
}

void WaitingNode::end_round() {
  if (!is_still_empty()) return;
  round_->step = applicant_.end_round(round_->answers, timers_.now());
  const Step step = round_->step;
  if (!step.why_not_founded.empty()) {
    environment_.logger.warning("--init has founded nothing: {}", step.why_not_founded);
    init_file_.end(Status::unavailable(step.why_not_founded));
  }
  switch (step.kind) {
    case Step::Kind::kWait:
      patience_ =
          timers_.now() < round_->deadline ? patience_ : std::min(patience_ * 2, kRoundTimeMax);
      return wait(step.why_waiting);
    case Step::Kind::kJoin:
      return apply(0);
    case Step::Kind::kFound:
      init_file_.add_hosts(step.hosts);
      return leave({disk_, std::nullopt}, "to start again as the founder of a cluster");
  }
}

void WaitingNode::apply(std::size_t tried) {
  if (!is_still_empty()) return;
  if (tried == round_->step.replicas.size()) {
    return wait("the cluster has not taken this host yet." + round_->refusals);
  }
  const peers::HostCalls::Host& host = round_->calls->hosts()[round_->step.replicas[tried]];
  const Options& options = environment_.options;
  const peers::Application application{*options.name, disk_, round_->step.cluster,
                                       round_->step.slot,
                                       static_cast<std::uint32_t>(options.paxos.lease.ms())};
  peers::apply(
      *host.channel, application, timers_.now() + kApplicationTime,
      [this, round = std::weak_ptr(round_), tried, &host](Result<peers::Joined> joined) {
        if (round.expired()) return;
        if (joined.ok() && joined.value().members.list.find(joined.value().id) != nullptr) {
          return leave({disk_, std::move(joined).value()}, "to start again as a new member");
        }
        // Equal refusals of several members are said once.
        const std::string why = joined.status().reason();
        if (!round_->refusals.contains(why)) {
          round_->refusals += " At " + host.text + ": " + why + ".";
        }
        next_step_.start({}, [this, tried] { apply(tried + 1); });
      });
}

void WaitingNode::wait(const std::string& why) {
  round_.reset();
  why_waiting_ = "the data directory is empty, and " + why;
  next_step_.start(is_told_to_found_ ? Duration{} : kRoundPause, [this] { begin_round(); });
  const Duration pause = logged_ == why ? kWaitingLogInterval : kWaitingLogPause;
  if (timers_.now() < logged_at_ + pause) return;
  logged_ = why;
  logged_at_ = timers_.now();
  environment_.logger.warning("waiting: {}", why_waiting_);
}

void WaitingNode::leave(datadir::Place place, const char* why) {
  mark_timer_.stop();
  place_ = std::move(place);
  environment_.restart(why);
}

}  // namespace rkv::daemon
