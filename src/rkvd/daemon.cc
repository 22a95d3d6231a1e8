#include "rkvd/daemon.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/bytes.h"
#include "base/failpoint.h"
#include "datadir/open.h"
#include "forward/forward.h"
#include "kv/command.h"
#include "paxos/paxos.h"
#include "posix/system.h"
#include "rkvd/daemon_redis_options.h"
#include "twopc/twopc.h"

namespace rkv::daemon {
namespace {

constexpr std::size_t kReplicasFileSizeMax = 1 << 20;
constexpr const char* kSingleHost = "localhost";
constexpr Duration kClosingTime = milliseconds(200);
constexpr Duration kSilence = milliseconds(100);
constexpr Duration kPatienceWithoutLease = seconds(1);  // Admission::Options::patience

// Peers have a port, a server and limits of their own, so that clients cannot use up their
// capacity.
rpc::ServerLimits peer_limits() {
  rpc::ServerLimits limits;
  limits.connections_max = 1024;
  limits.calls_per_connection_max = 16384;
  limits.output_per_connection_max = 64 << 20;
  limits.record_size_max = peers::kPeerRecordSizeMax;
  limits.idle_timeout = seconds(60);
  return limits;
}

Result<std::vector<ReplicaAddress>> replicas_of(const Options& options) {
  if (options.replicas_file.empty()) {
    return std::vector<ReplicaAddress>{{ReplicaId{options.id.value_or(1)}, kSingleHost}};
  }
  const Result<std::string> text = posix::read_file(options.replicas_file, kReplicasFileSizeMax);
  if (!text.ok()) return text.status();
  return parse_replicas(text.value(), options.replicas_file);
}

// Below 2^61, and not 0: protocol::Recovery requires it.
std::uint64_t draw_first_number() {
  std::uint64_t number = 0;
  posix::fill_random(&number, sizeof number);
  return number >> 3 | 1;
}

Status check_own_id(const Options& options, const std::vector<ReplicaAddress>& replicas) {
  if (options.replicas_file.empty()) return {};
  if (!options.id) return Status::invalid("--id N is missing: which replica of the file this is");
  for (const ReplicaAddress& replica : replicas) {
    if (replica.id.value == *options.id) return {};
  }
  return Status::invalid(options.replicas_file + ": there is no replica " +
                         std::to_string(*options.id) + " (--id) in it");
}

Status check_coordinator(const Options& options, const std::vector<ReplicaAddress>& replicas) {
  if (options.replicas_file.empty() || !options.coordinator) return {};
  for (const ReplicaAddress& replica : replicas) {
    if (replica.id.value == *options.coordinator) return {};
  }
  return Status::invalid(options.replicas_file + ": there is no replica " +
                         std::to_string(*options.coordinator) + " (--coordinator) in it");
}

std::string list_of(const std::vector<net::Address>& addresses) {
  std::string text;
  for (const net::Address& address : addresses) {
    text += (text.empty() ? "" : " and ") + address.to_string();
  }
  return text;
}

}  // namespace

// Calls stop() on the loop's thread when a signal to stop arrives.
class Daemon::SignalHandler final : public net::EventLoop::Handler {
 public:
  explicit SignalHandler(Daemon& daemon)
      : daemon_(daemon), descriptor_(posix::take_over_signals()) {
    daemon_.loop_.watch(descriptor_, EPOLLIN, this);
  }
  ~SignalHandler() override {
    daemon_.loop_.unwatch(descriptor_);
    close(descriptor_);
  }
  SignalHandler(const SignalHandler&) = delete;
  SignalHandler& operator=(const SignalHandler&) = delete;

  void on_ready(std::uint32_t /*events*/) override {
    if (posix::read_signal(descriptor_) != 0) daemon_.stop("told to stop");
  }

 private:
  Daemon& daemon_;
  const int descriptor_;
};

Result<std::unique_ptr<Daemon>> Daemon::start(const Options& options, Logger& logger,
                                              posix::ServiceManager& manager) {
  Result<std::vector<ReplicaAddress>> replicas = replicas_of(options);
  if (!replicas.ok()) return replicas.status();
  Status status = check_coordinator(options, replicas.value());
  if (!status.ok()) return status;
  const Status fits_file = check_own_id(options, replicas.value());
  Cluster cluster;
  cluster.replicas = std::move(replicas).value();
  std::unique_ptr<Daemon> daemon(new Daemon(options, logger, manager, std::move(cluster)));
  const bool is_gateway = uses_redis(options);
  status = is_gateway ? daemon->name_gateway(fits_file) : daemon->open_data(fits_file);
  if (!status.ok()) return status;
  RKV_FAILPOINT(start_after_identity);
  is_gateway ? daemon->wire_gateway() : daemon->wire();
  daemon->client_service_->serve_on(daemon->client_server_);
  daemon->add_turn_hooks();
  RKV_FAILPOINT(start_after_recovery);
  status = daemon->listen();
  if (status.ok()) status = daemon->register_with_rpcbind();
  if (status.ok()) status = daemon->begin_role_failures();
  if (!status.ok()) return status;
  RKV_FAILPOINT(start_after_listen);
  daemon->announce();
  return daemon;
}

Daemon::Daemon(const Options& options, Logger& logger, posix::ServiceManager& manager,
               Cluster cluster)
    : options_(options),
      logger_(logger),
      service_manager_(manager),
      cluster_(std::move(cluster)),
      signals_(std::make_unique<SignalHandler>(*this)),
      resolver_(loop_),
      client_server_(loop_, logger, "client port", options.client_limits),
      peer_server_(loop_, logger, "peer port", peer_limits()),
      role_log_(logger) {}

Daemon::~Daemon() {
  loop_.cancel_timer(turn_timer_);
  if (peers_ != nullptr) peers_->stop_listening();
}

Status Daemon::open_data(const Status& fits_file) {
  Result<std::unique_ptr<datadir::ReplicaData>> data =
      datadir::open_replica(options_, cluster_.replicas, fits_file, loop_, logger_);
  if (!data.ok()) return data.status();
  data_ = std::move(data).value();
  const datadir::Identity& identity = data_->files.identity();
  cluster_.id = identity.cluster;
  cluster_.self = identity.replica;
  cluster_.incarnation = data_->incarnation;
  cluster_.start = data_->record.starts.back().id;
  cluster_.replication = identity.replication;
  cluster_.replication_name = datadir::name_of(identity.replication);
  if (identity.single && data_->members.at_start().slot == 0)
    cluster_.replicas.front().id = cluster_.self;
  in_force_ = data_->members.in_force(cluster_.replicas, data_->record);
  if (data_->members.newest().slot != 0) {
    cluster_.members = data_->members.newest().list;
    cluster_.replicas =
        members::addresses_of(members::replicas_to_meet(cluster_.members, in_force_));
  }
  if (identity.replication == Replication::kPaxos) {
    cluster_.lease_ms = static_cast<std::uint32_t>(options_.paxos.lease.ms());
  }
  cluster_.coordinator.value = options_.coordinator.value_or(0);
  return {};
}

std::unique_ptr<protocol::Protocol> Daemon::make_protocol() {
  std::vector<ReplicaId> peers;
  for (const Member& member : in_force_) {
    // Without a common log, a new replica takes part only when it has the whole state.
    const bool takes_part = member.votes || data_->files.has_common_log();
    if (member.address.id != cluster_.self && takes_part) peers.push_back(member.address.id);
  }
  if (cluster_.replication == Replication::kForward) {
    forward::Forward::Options options;
    options.self = cluster_.self;
    options.answer_timeout = options_.answer_timeout;
    options.peers = std::move(peers);
    return std::make_unique<forward::Forward>(options);
  }
  std::vector<ReplicaId> all = std::move(peers);
  all.push_back(cluster_.self);
  if (cluster_.replication == Replication::kTwoPc) {
    twopc::Options options = options_.twopc;
    options.frees_space = kv::frees_space;
    options.self = cluster_.self;
    options.replicas = std::move(all);
    options.coordinator = cluster_.coordinator;
    options.commits_in_doubt = !data_->members.knows_outcomes();
    posix::fill_random(&options.hash_seed, sizeof options.hash_seed);
    auto made = std::make_unique<twopc::TwoPc>(options);
    twopc_ = made.get();
    return made;
  }
  paxos::Options options = options_.paxos;
  options.frees_space = kv::frees_space;
  options.self = cluster_.self;
  options.replicas = std::move(all);
  options.members = data_->members.at_start();
  options.members_in = kv::members_in;
  options.earlier_lease = data_->record.lease;
  posix::fill_random(&options.seed, sizeof options.seed);
  auto made = std::make_unique<paxos::Paxos>(options);
  paxos_ = made.get();
  return made;
}

void Daemon::make_meetings() {
  admission::Admission::Options options;
  options.self = cluster_.self;
  for (const ReplicaAddress& replica : cluster_.replicas) options.replicas.push_back(replica.id);
  std::sort(options.replicas.begin(), options.replicas.end());
  const bool has_lease = cluster_.replication == Replication::kPaxos;
  options.patience = has_lease ? data_->record.lease : kPatienceWithoutLease;
  options.lease = options_.paxos.lease;
  meetings_ = std::make_unique<peers::Meetings>(
      options, data_->record,
      peers::Meetings::Environment{
          [this](const admission::Record& record, std::function<void()> done) {
            data_->metadata.save(record, std::move(done));
          },
          [this] { return data_->files.batches(); }, [this] { return manager_->role().has_room; }},
      loop_, logger_);
}

void Daemon::wire() {
  peers::Peers::Options peers;
  if (has_peers()) {
    members_ = std::make_unique<peers::MemberAddresses>(cluster_.replicas, cluster_.self, loop_,
                                                        resolver_, logger_);
  }
  peers.source = [this](const net::Address& to) { return members_->source_for(to); };
  make_meetings();
  peers_ = std::make_unique<peers::Peers>(cluster_, *meetings_, loop_, resolver_, logger_, peers);
  replica::Manager::Limits limits;
  limits.writes_waiting_max = options_.client_limits.calls_max;
  limits.reads_waiting_max = options_.client_limits.calls_max;
  limits.epoch_age_max = options_.epoch_age;
  manager_ = std::make_unique<replica::Manager>(
      make_protocol(),
      replica::Manager::Environment{data_->files.store(), *peers_, data_->files.log(),
                                    cluster_.self, cluster_.incarnation, draw_first_number(),
                                    data_->received, data_->lost.has_value()},
      limits, net::EventLoop::read_clock(), [this] { loop_.request_turn(); });
  client_service_ =
      std::make_unique<service::ClientService>(cluster_, *manager_, data_->files.store(), *peers_,
                                               *meetings_, client_server_, loop_, logger_);
  if (paxos_ != nullptr) client_service_->show_paxos(*paxos_, *data_->files.log());
  if (twopc_ != nullptr) client_service_->show_twopc(*twopc_, *data_->files.log());
  peer_service_ = std::make_unique<peers::PeerService>(cluster_, *meetings_, *manager_, *peers_,
                                                       peer_server_, logger_);
  if (paxos_ != nullptr && members_ != nullptr) {
    state_transfer_ =
        std::make_unique<transfer::StateTransfer>(transfer::StateTransfer::Environment{
            cluster_, *data_, *manager_, *peers_, loop_, logger_, options_.state_bytes_per_second,
            options_.compare_interval, [this](const char* why) { restart(why); }});
    state_transfer_->serve(*peer_service_, *client_service_);
  }
  if (!data_->files.has_common_log()) {
    member_changes_ = std::make_unique<members::MemberChanges>(
        members::MemberChanges::Environment{cluster_, *data_, *manager_, *meetings_, *peers_, loop_,
                                            logger_, [this](const char* why) { restart(why); }});
    member_changes_->serve(*peer_service_, *client_service_);
  }
  membership_ = std::make_unique<members::Membership>(members::Membership::Environment{
      cluster_, *data_, *meetings_, *peers_, members_.get(), in_force_, logger_,
      [this] { restart("to start again as a member of a cluster"); },
      // Writes that wait here might wait long, and the clients shall
      // ask which replicas to use now.
      [this] { client_server_.hang_up(); }});
  if (!has_peers()) {
    client_service_->members()->check_own_address([this](const ReplicaAddress& own) {
      rpc::Server probe(loop_, logger_, "peer port", peer_limits());
      const Status status = listen_for_peers(options_, own, probe).status();
      if (status.ok()) return status;
      return Status::unavailable("this replica cannot listen for others there: " + status.reason());
    });
  }
}

void Daemon::add_turn_hooks() {
  client_service_->add_counter("rpcbind_registered", [this] {
    return std::uint64_t{registration_ == nullptr ? 0 : registration_->registered()};
  });
  // Added after the hooks of the servers, so that calls are processed in the turn in which they are
  // read.
  loop_.add_turn_hook(net::EventLoop::TurnPhase::kStep, [this] { turn(); });
  loop_.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { stop_further(); });
}

Status Daemon::listen() {
  const ReplicaAddress* const known = cluster_.find(cluster_.self);
  const ReplicaAddress own = known != nullptr ? *known : ReplicaAddress{cluster_.self, kSingleHost};
  if (has_peers()) {
    peer_server_.set_accept_filter(
        [this](const net::Address& from) { return members_->admits(from); });
  }
  Result<Ports> opened = open_ports(options_, own, service_manager_.take_sockets(),
                                    {client_server_, has_peers() ? &peer_server_ : nullptr});
  if (!opened.ok()) return opened.status();
  ports_ = std::move(opened).value();
  if (has_peers() || cluster_.replicas.size() > 1) return {};
  Result<ReplicaAddress> reported = address_from_ports(options_, ports_, cluster_.replicas.front());
  if (!reported.ok()) return reported.status();
  cluster_.replicas.front() = std::move(reported).value();
  return {};
}

Status Daemon::register_with_rpcbind() {
  if (options_.rpcbind == RpcbindUse::kOff) return {};
  rpc::RpcbindRegistration::Options options;
  options.registrar.program = service::ClientService::kProgram;
  options.registrar.version = service::ClientService::kVersion;
  options.check_interval = options_.rpcbind_check_interval;
  registration_ = std::make_unique<rpc::RpcbindRegistration>(loop_, logger_, options,
                                                             client_server_.endpoints());
  if (options_.rpcbind == RpcbindUse::kRequire) {
    const Status status = registration_->register_now();
    if (!status.ok()) {
      return Status(status.code(), status.reason() + " (and --rpcbind is require)");
    }
  }
  registration_->start();
  return {};
}

Status Daemon::begin_role_failures() {
  if (options_.role_failures.empty()) return {};
  Result<std::unique_ptr<RoleFailures>> begun = RoleFailures::begin(
      options_.role_failures, manager_->roles(), options_.fail_seed, cluster_.self,
      {[this](std::string_view role) { return manager_->stop_role(role); },
       [this](std::string_view role) { return manager_->start_role(role); },
       [] { return net::EventLoop::read_clock(); },
       [this](TimePoint when, std::function<void()> task) {
         loop_.add_timer(when, std::move(task));
       },
       logger_});
  if (!begun.ok()) return Status::invalid("--fail: " + begun.status().reason());
  role_failures_ = std::move(begun).value();
  return {};
}

// From now on it serves, as soon as the loop runs.
void Daemon::announce() {
  const std::string clients = list_of(ports_.clients);
  if (gateway_ != nullptr) {
    announce_gateway(clients);
  } else {
    announce_replica(clients);
  }
  loop_.post([this, clients] {
    tell_manager(service_manager_.ready("replica " + std::to_string(cluster_.self.value) +
                                        " takes clients at " + clients));
    watchdog_.emplace(loop_, logger_, service_manager_);
  });
}

void Daemon::announce_replica(const std::string& clients) {
  peers_->start(this);
  const std::vector<net::Endpoint> endpoints = client_server_.endpoints();
  const bool takes_udp =
      std::any_of(endpoints.begin(), endpoints.end(),
                  [](const net::Endpoint& each) { return each.transport == net::Transport::kUdp; });
  logger_.info(
      "replica {} of cluster {}, replication {}, has started (start number {}): {} keys, "
      "clients at {} ({}){}{}",
      cluster_.self.value, cluster_.id.to_string(), cluster_.replication_name, cluster_.incarnation,
      data_->files.store().keys(), clients, takes_udp ? "tcp and udp" : "tcp",
      ports_.peers.empty() ? "" : ", peers at ", list_of(ports_.peers));
}

void Daemon::tell_manager(const Status& status) {
  if (!status.ok()) logger_.error("{}", status.reason());
}

bool Daemon::run() {
  loop_.run();
  return restarts_;
}

void Daemon::peer_up(ReplicaId peer) { manager_->peer_up(peer); }

void Daemon::peer_room(ReplicaId peer, bool has_room) { manager_->peer_room(peer, has_room); }

void Daemon::peer_down(ReplicaId peer, const std::string& reason) {
  manager_->peer_down(peer, reason);
}

// The end of each turn of the loop: the replica processes the calls and messages that came in. The
// clock is read again, because reading the sockets took time.
void Daemon::turn() {
  if (gateway_ != nullptr) {
    gateway_->turn();
    role_log_.log_problem(gateway_->role());
    return;
  }
  manager_->turn(net::EventLoop::read_clock());
  if (member_changes_ != nullptr) member_changes_->follow();
  membership_->follow();
  client_service_->members()->promote();
  const protocol::Role role = manager_->role();
  role_log_.log_problem(role);
  if (paxos_ != nullptr) role_log_.log_leader(role, *paxos_, cluster_.self);
  if (state_transfer_ != nullptr) state_transfer_->look_at(role);
  const TimePoint next = manager_->next_turn();
  if (next != turn_timer_at_) {
    loop_.cancel_timer(turn_timer_);
    // The timer needs no task: its turn ends here too.
    turn_timer_ = next == kNever ? 0 : loop_.add_timer(next, [] {});
    turn_timer_at_ = next;
  }
}

void Daemon::restart(const char* why) {
  if (stage_ != Stage::kServing) return;
  restarts_ = true;
  stop(why);
}

void Daemon::stop(const char* why) {
  if (stage_ != Stage::kServing) {
    logger_.info("told to stop{}: stopping at once", restarts_ ? "" : " again");
    restarts_ = false;
    loop_.stop();
    return;
  }
  logger_.info("stopping: {}; {} calls are under way", why,
               client_server_.counters().calls_waiting);
  stage_ = Stage::kDrainingClients;
  if (!restarts_) tell_manager(service_manager_.stopping(why));
  if (registration_ != nullptr) registration_->withdraw();
  client_server_.stop_taking_calls();
  loop_.add_timer(loop_.now() + options_.stop_timeout, [this] {
    if (stage_ == Stage::kClosing) return;
    logger_.error("not every call could be answered within {} ms; stopping anyway",
                  options_.stop_timeout.ms());
    loop_.stop();
  });
  loop_.request_turn();
}

// Whether no call has come for a while. Clients that were refused pause before they try again. If a
// connection is closed during a pause, no call is lost whose outcome the client could not know.
bool Daemon::clients_are_silent() {
  if (client_server_.counters().connections == 0) return true;
  const std::uint64_t calls = client_server_.counters().calls;
  if (calls != calls_seen_ || calls_grew_ == TimePoint()) {
    calls_seen_ = calls;
    // Replies leave at the end of a turn, so the silence counts from now.
    calls_grew_ = net::EventLoop::read_clock();
    loop_.add_timer(calls_grew_ + kSilence, [] {});
  }
  return loop_.now() >= calls_grew_ + kSilence;
}

void Daemon::stop_further() {
  if (stage_ == Stage::kDrainingClients && client_server_.quiet() && clients_are_silent()) {
    stage_ = Stage::kDrainingPeers;
    client_server_.close_connections();
    peer_server_.stop_taking_calls();
  }
  if (stage_ == Stage::kDrainingPeers && peer_server_.quiet() &&
      (gateway_ != nullptr ? gateway_->quiet() : manager_->quiet())) {
    stage_ = Stage::kClosing;
    peer_server_.close_connections();
    logger_.info("stopped: every call was answered");
    // By now even a client that does not close its side has its answers.
    loop_.add_timer(loop_.now() + kClosingTime, [this] { loop_.stop(); });
  }
  const bool all_gone =
      client_server_.counters().connections == 0 && peer_server_.counters().connections == 0;
  if (stage_ == Stage::kClosing && all_gone) loop_.stop();
}

}  // namespace rkv::daemon
