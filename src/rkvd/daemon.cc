#include "rkvd/daemon.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <set>
#include <string>
#include <utility>

#include "base/failpoint.h"
#include "base/security_counters.h"
#include "model/cluster/counter_names.h"
#include "os/posix/memory_allowed.h"
#include "os/posix/system.h"
#include "rkvd/daemon_redis_options.h"
#include "rkvd/redis_node.h"
#include "rkvd/replica_node.h"
#include "rkvd/waiting_node.h"
#include "server/datadir/join.h"
#include "server/datadir/open.h"

namespace rkv::daemon {
namespace {

constexpr const char* kSingleHost = "localhost";
constexpr Duration kClosingTime = milliseconds(200);
// A stop waits this long for the log, because the last save of the state needs a durable one.
constexpr Duration kLastSyncTimeMax = seconds(2);
constexpr Duration kSilence = milliseconds(100);
constexpr int kSilenceWaitsInStop = 5;  // the wait for silence gets a fifth of --stop-timeout-ms

}  // namespace

// Hands signals to the daemon, on the loop's thread.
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
    if (const int signal = posix::read_signal(descriptor_); signal != 0)
      daemon_.take_signal(signal);
  }

 private:
  Daemon& daemon_;
  const int descriptor_;
};

Result<std::unique_ptr<Daemon>> Daemon::start(const Options& options, const Setup& setup,
                                              posix::DataPath& data_path, Logger& logger,
                                              posix::ServiceManager& manager) {
  std::unique_ptr<Daemon> daemon(new Daemon(options, setup, data_path, logger, manager));
  Status status = daemon->make_node(setup.fits_file);
  if (!status.ok()) return status;
  daemon->add_metrics();
  daemon->security_.protect(daemon->client_server_, daemon->peer_server_, daemon->metrics_);
  daemon->security_.tell_rights(daemon->client_server_, daemon->zones_);
  if (auto* const service = daemon->node_->service()) service->enforce(daemon->zones_);
  daemon->trust_members();
  daemon->add_turn_hooks();
  RKV_FAILPOINT(start_after_recovery);
  status = daemon->listen();
  if (status.ok()) status = daemon->open_http_port();
  if (status.ok()) status = daemon->register_with_rpcbind();
  if (!status.ok()) return status;
  RKV_FAILPOINT(start_after_listen);
  status = daemon->node_->begin(daemon->ports_);
  if (!status.ok()) return status;
  daemon->announce();
  return daemon;
}

Daemon::Daemon(const Options& options, const Setup& setup, posix::DataPath& data_path,
               Logger& logger, posix::ServiceManager& manager)
    : options_(options),
      logger_(logger),
      service_manager_(manager),
      security_(*setup.security),
      data_path_(data_path),
      signals_(std::make_unique<SignalHandler>(*this)),
      certificate_watch_(loop_, logger, security_.certificates(),
                         [this] { security_.check_expiry(); }),
      resolver_(loop_),
      client_server_(loop_, logger, "client port", options.client_limits),
      peer_server_(loop_, logger, "peer port", options.peer_limits),
      zones_(security_.trusted(), loop_, resolver_, [this] { apply_new_rules(); }),
      rules_watch_(security_.watch_rules(loop_, [this] { apply_new_rules(); })) {
  cluster_.replicas = setup.replicas;
  options_.is_file_bare = setup.is_file_bare;
  options_.join_tls = security_.to_client_ports();
}

Daemon::~Daemon() = default;

Node::Environment Daemon::environment() {
  return {options_,
          cluster_,
          loop_,
          resolver_,
          zones_,
          data_path_,
          client_server_,
          peer_server_,
          metrics_,
          security_,
          logger_,
          [this](const char* why) { restart(why); },
          [this](const char* why) { restart_at_once(why); },
          [this] { trust_members(); }};
}

Status Daemon::enter_data_directory() {
  const std::string left_before = data_path_.left_replica();
  const Status status = data_path_.enter(options_.may_create());
  if (data_path_.left_replica() == left_before) return status;
  logger_.note(Logger::Tone::kTrouble, "the data directory was exchanged while rkvd ran");
  logger_.error(
      "{} holds another replica now, and rkvd goes on with that one. What it has written "
      "until now is in {}",
      options_.data_dir, data_path_.left_replica());
  return status;
}

Status Daemon::make_node(const Status& fits_file) {
  if (!uses_redis(options_)) {
    if (Status status = enter_data_directory(); !status.ok()) return status;
  }
  if (options_.name && !options_.place) {
    Result<posix::DataDirectory> directory = posix::DataDirectory::open_current(options_.data_dir);
    if (!directory.ok()) return directory.status();
    if (directory.value().content() != posix::DataDirectory::Content::kReplica) {
      node_ = std::make_unique<WaitingNode>(environment(), std::move(directory).value());
      return {};
    }
  }
  if (uses_redis(options_)) {
    if (!fits_file.ok()) return fits_file;
    node_ = std::make_unique<RedisNode>(environment());
  } else {
    Result<std::unique_ptr<datadir::ReplicaData>> data =
        datadir::open_replica(options_, cluster_.replicas, fits_file, loop_, logger_);
    if (!data.ok()) return data.status();
    RKV_FAILPOINT(start_after_identity);
    node_ = std::make_unique<ReplicaNode>(environment(), std::move(data).value());
  }
  return node_->has_peers() ? options_.security.check_for_cluster() : Status();
}

void Daemon::trust_members() {
  std::set<std::string> hosts;
  for (const ReplicaAddress& each : cluster_.replicas) hosts.insert(each.host);
  for (const Member& each : cluster_.members.members) hosts.insert(each.address.host);
  if (!options_.join.empty()) {
    for (const net::HostPort& each : datadir::members_to_ask(options_.join).value())
      hosts.insert(each.host);
  }
  zones_.set_cluster_hosts(hosts);
}

void Daemon::add_metrics() {
  metrics_.add_gauge(
      "rpcbind_registered", "network ids (tcp, tcp6, udp, udp6) registered with rpcbind",
      [this] { return std::uint64_t{registration_ == nullptr ? 0 : registration_->registered()}; });
  metrics_.add_gauge(
      "memory_limit_bytes", "the value of --memory-mb", [this] { return options_.memory_bytes; },
      Metric::Shown::kNowhere);
  metrics_.add_gauge(kFeaturesCounter, "the features of this server, as bits",
                     [] { return kOwnRelease; });
  metrics_.add_gauge(
      kClusterFeaturesCounter, "the features that this server and all its peers have named",
      [this] { return node_->lowest_release(); }, Metric::Shown::kOverTcp);
}

void Daemon::add_turn_hooks() {
  // Added after the hooks of the servers, so that calls are processed in the turn in which they are
  // read.
  loop_.add_turn_hook(net::EventLoop::TurnPhase::kStep, [this] { node_->turn(); });
  loop_.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { stop_further(); });
}

Status Daemon::listen() {
  const ReplicaAddress* const known = cluster_.find(cluster_.self);
  const ReplicaAddress own = known != nullptr ? *known : ReplicaAddress{cluster_.self, kSingleHost};
  const bool has_peers = node_->has_peers();
  Result<Ports> opened = open_ports(options_, own, service_manager_.take_sockets(),
                                    {client_server_, has_peers ? &peer_server_ : nullptr});
  if (!opened.ok()) return opened.status();
  ports_ = std::move(opened).value();
  if (has_peers || cluster_.replicas.size() > 1 || options_.name) return {};
  Result<ReplicaAddress> reported = address_from_ports(options_, ports_, cluster_.replicas.front());
  if (!reported.ok()) return reported.status();
  cluster_.replicas.front() = std::move(reported).value();
  return {};
}

Status Daemon::open_http_port() {
  if (options_.http.empty()) return {};
  Result<std::unique_ptr<HttpPort>> port =
      HttpPort::open(environment(), *node_, [this] { return stage_ != Stage::kServing; });
  if (!port.ok()) return port.status();
  http_port_ = std::move(port).value();
  return {};
}

Status Daemon::register_with_rpcbind() {
  if (options_.rpcbind == RpcbindUse::kOff) return {};
  rpc::RpcbindRegistration::Options options;
  options.registrar.program = service::ClientService::kProgram;
  options.registrar.version = service::ClientService::kVersion;
  options.registrar.last_version = service::ClientService::kLastVersion;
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

// From now on it serves, as soon as the loop runs.
void Daemon::announce() {
  const ReplicaAddress* const own = cluster_.find(cluster_.self);
  if (own != nullptr && (node_->has_peers() || options_.name)) security_.check_own_host(own->host);
  if (own != nullptr) security_.certificates().set_own_hosts({own->host});
  net::log_single_family(logger_, "--listen", options_.listen);
  net::log_single_family(logger_, "--peer-listen", options_.peer_listen);
  net::log_single_family(logger_, "--http", options_.http);
  posix::log_memory(logger_, options_.memory_bytes, 1);
  check_certificates();
  limit_watch_.emplace(metrics_, loop_, logger_);
  loop_.post([this] {
    const std::string doing = node_->service() == nullptr
                                  ? "it has no replica yet, and waits"
                                  : name_of(cluster_.self) + " takes clients";
    tell_manager(service_manager_.ready(doing + " at " + list_of(ports_.clients)));
    watchdog_.emplace(loop_, logger_, service_manager_);
  });
}

void Daemon::check_certificates() {
  security_.check_expiry();
  loop_.add_timer(loop_.now() + seconds(kSecondsPerDay), [this] { check_certificates(); });
}

void Daemon::tell_manager(const Status& status) {
  if (!status.ok()) logger_.error("{}", status.reason());
}

bool Daemon::run() {
  loop_.run();
  if (stage_ == Stage::kClosing && !restarts_) node_->end();
  return restarts_;
}

void Daemon::restart(const char* why) {
  if (stage_ != Stage::kServing) return;
  restarts_ = true;
  stop(why);
}

void Daemon::restart_at_once(const char* why) {
  restart(why);
  loop_.stop();
}

void Daemon::take_signal(int signal) {
  if (signal == SIGHUP) {
    if (security_.reload()) apply_new_rules();
  } else if (node_ == nullptr) {
    // The start waits for a member or a disk. It has taken no call, and may end at any point.
    logger_.info("told to stop while starting: stopping at once");
    std::quick_exit(EXIT_SUCCESS);
  } else {
    stop("told to stop");
  }
}

void Daemon::apply_new_rules() {
  client_server_.end_waiting_calls();  // they were checked by the old rules
  security_.tell_rights(client_server_, zones_);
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
  loop_.add_timer(loop_.now() + options_.stop_timeout / kSilenceWaitsInStop,
                  [this] { awaits_silence_ = false; });
  loop_.add_timer(loop_.now() + options_.stop_timeout, [this] {
    if (stage_ == Stage::kClosing) return;
    logger_.error("not every call could be answered within {} ms; stopping anyway",
                  options_.stop_timeout.ms());
    loop_.stop();
  });
  loop_.request_turn();
}

// Whether no call has come for a while. A call that crosses the end of its connection gets no
// answer. Only a client that has seen KV_CAUSE_STOPPING knows that such a call was not run.
// Clients that never fall silent count as silent in the end, so that the stop can go on in order.
bool Daemon::clients_are_silent() {
  if (client_server_.counters().connections == 0 || !awaits_silence_) return true;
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
  if (stage_ == Stage::kDrainingPeers && peer_server_.quiet() && node_->quiet()) {
    stage_ = Stage::kClosing;
    peer_server_.close_connections();
    logger_.info("stopped: every call was answered");
    // By now even a client that does not close its side has its answers.
    loop_.add_timer(loop_.now() + kClosingTime, [this] { is_closing_time_over_ = true; });
    loop_.add_timer(loop_.now() + kLastSyncTimeMax, [this] { loop_.stop(); });
  }
  const bool all_gone =
      client_server_.counters().connections == 0 && peer_server_.counters().connections == 0;
  const bool is_closed = stage_ == Stage::kClosing && (all_gone || is_closing_time_over_);
  if (is_closed && !node_->is_syncing()) loop_.stop();
}

}  // namespace rkv::daemon
