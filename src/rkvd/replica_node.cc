#include "rkvd/replica_node.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/parse_number.h"
#include "base/version.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/election_times.h"
#include "os/posix/system.h"
#include "server/datadir/join.h"
#include "server/monitor/replica_metrics.h"
#include "server/service/client_metrics.h"

namespace rkv::daemon {
namespace {

// Below 2^61, and not 0: protocol::Recovery requires it.
std::uint64_t draw_first_number() {
  std::uint64_t number = 0;
  posix::fill_random(&number, sizeof number);
  return number >> 3 | 1;
}

// Fills in what the data says of the cluster. Returns the members in force.
std::vector<Member> describe_cluster(const Options& options, const datadir::ReplicaData& data,
                                     Cluster& cluster) {
  const datadir::Identity& identity = data.files.identity();
  cluster.id = identity.cluster;
  cluster.self = identity.replica;
  cluster.incarnation = data.incarnation;
  cluster.start = data.record.starts.back().id;
  cluster.replication = identity.replication;
  cluster.replication_name = datadir::name_of(identity.replication);
  if (identity.single && data.members.at_start().slot == 0) {
    // After --recover-alone, only its own line of the replicas file counts.
    if (const ReplicaAddress* const own = cluster.find(cluster.self)) cluster.replicas = {*own};
    if (options.name) cluster.replicas = {*options.name};
    cluster.replicas.front().id = cluster.self;
  }
  std::vector<Member> in_force = data.members.in_force(cluster.replicas, data.record);
  if (data.members.newest().slot != 0) {
    cluster.members = data.members.newest().list;
    cluster.replicas = members::addresses_of(members::replicas_to_meet(cluster.members, in_force));
  }
  if (identity.replication == Replication::kPaxos) {
    cluster.lease_ms = static_cast<std::uint32_t>(options.paxos.lease.ms());
  }
  cluster.coordinator.value = options.coordinator.value_or(0);
  return in_force;
}

service::JoinTerms join_terms_of(const Node::Environment& environment, const LevelKeeper& levels) {
  const Options& options = environment.options;
  service::JoinTerms terms{environment.security.join_proof(),
                           options.security.takes_any_peer_address,
                           options.security.has_one_root,
                           {},
                           [&levels] { return levels.level(); }};
  if (options.name) terms.listed = datadir::members_to_ask(options.join).value();
  return terms;
}

std::unique_ptr<peers::MemberAddresses> make_addresses(const Node::Environment& environment,
                                                       datadir::AddressFile& file) {
  const Cluster& cluster = environment.cluster;
  if (cluster.replicas.size() == 1 && cluster.members.members.empty()) return nullptr;
  return std::make_unique<peers::MemberAddresses>(cluster.replicas, cluster.self, environment.loop,
                                                  environment.resolver, environment.logger,
                                                  [&] { file.save(cluster.replicas); });
}

}  // namespace

ReplicaNode::ReplicaNode(const Environment& environment, std::unique_ptr<datadir::ReplicaData> data)
    : environment_(environment),
      data_(std::move(data)),
      in_force_(describe_cluster(environment.options, *data_, environment.cluster)),
      address_file_(data_->files.directory().path()),
      addresses_(make_addresses(environment, address_file_)),
      meetings_(make_meetings()),
      peers_(make_peers()),
      protocol_(make_protocol(environment.options, environment.cluster, *data_, in_force_)),
      manager_(make_manager()),
      backend_(manager_, data_->files.store()),
      requests_(
          environment.cluster, backend_, [this]() -> std::string_view { return peers_.problem(); },
          environment.loop, environment.logger),
      client_service_(requests_, environment.client_server, environment.metrics, environment.loop,
                      environment.security.access()),
      peer_service_(environment.cluster, meetings_, manager_, peers_, environment.peer_server,
                    environment.logger),
      state_transfer_(make_state_transfer()),
      calls_(peers_),
      changes_(make_changes()),
      membership_({environment.cluster, changes_, meetings_.admission(), environment.logger},
                  in_force_, data_->members.newest()),
      editor_({environment.cluster, changes_, manager_, meetings_.admission(), calls_,
               [this](const ReplicaAddress& own) { return check_own_address(own); }}),
      restore_host_({environment_, *data_, manager_, changes_, meetings_, peers_, peer_service_}),
      lineage_keeper_({environment_, *data_, manager_, meetings_, peers_, peer_service_}),
      role_log_(environment.logger) {
  membership_.listen([this](const members::Membership::View& view) { members_changed(view); });
  if (const members::Membership::View view = membership_.view(); view.newest.slot != 0) {
    meetings_.set_members(view.newest, view.disks, view.on_disk);
  }
  if (const std::string removal = data_->members.removal(data_->record.disk); !removal.empty())
    meetings_.removed(removal);
  client_service_.serve_members(editor_, environment.resolver,
                                join_terms_of(environment, level_keeper_));
  if (protocol_.paxos != nullptr) serve_coordination();
  serve_status();
  serve_notes();
  if (environment.options.name) {
    named_member_.emplace(NamedMember::Parts{environment_, *data_, meetings_.admission(), peers_,
                                             editor_, client_service_.recent(), timers_});
  }
  file_watch_.emplace(data_->files, manager_, environment_);
  client_service_.restores().serve(restore_host_.participant());
  client_service_.traces().observe(manager_, protocol_.paxos);
  if (state_transfer_ == nullptr) {
    daily_hash_.emplace(timers_, [this] { manager_.hash([](const kv::StateHash& /*hash*/) {}); });
  }
  if (addresses_ == nullptr) return;
  if (environment.cluster.replication == Replication::kForward) {
    idle_comparer_.emplace(transfer::IdleComparer::Environment{
        environment.cluster.self, peers_, data_->files.store(), environment.loop,
        environment.logger, peer_service_, environment.metrics,
        environment.options.compare_interval});
  }
  environment.peer_server.set_accept_filter(
      [this](const net::Address& from) { return addresses_->admits(from); });
}

ReplicaNode::~ReplicaNode() {
  environment_.loop.cancel_timer(turn_timer_);
  peers_.stop_listening();
}

peers::Meetings ReplicaNode::make_meetings() {
  admission::Admission::Options options;
  options.self = environment_.cluster.self;
  for (const ReplicaAddress& replica : environment_.cluster.replicas)
    options.replicas.push_back(replica.id);
  std::ranges::sort(options.replicas);
  options.lease = environment_.options.paxos.lease;
  return peers::Meetings(
      options, data_->record,
      peers::Meetings::Environment{
          [this](const admission::Record& record, std::function<void()> done) {
            data_->metadata.save(record, std::move(done));
          },
          [this] { return batches(); }, [this] { return manager_.role().has_room; },
          [this](const std::string& reason) {
            data_->members.note_removal(data_->record.disk, reason);
          }},
      environment_.loop, environment_.logger);
}

peers::Peers ReplicaNode::make_peers() {
  peers::Peers::Options options;
  options.source = [this](const net::Address& to) { return addresses_->source_for(to); };
  options.tls = environment_.security.to_peer_ports();
  options.client_port_tls = environment_.security.to_client_ports();
  return {environment_.cluster,  meetings_,           environment_.loop,
          environment_.resolver, environment_.logger, options};
}

replica::Manager ReplicaNode::make_manager() {
  replica::Manager::Limits limits = environment_.options.replica_limits;
  limits.writes_waiting_max = environment_.options.client_limits.calls_max;
  limits.reads_waiting_max = environment_.options.client_limits.calls_max;
  limits.pacer.timeout = environment_.options.paxos.request_timeout;
  limits.epoch_age_max = environment_.options.epoch_age;
  limits.history_bytes_max = environment_.options.history_bytes;
  if (protocol_.paxos != nullptr && addresses_ != nullptr) {
    limits.old_log_bytes_min = environment_.options.paxos.kept_bytes;
  }
  data_->files.store().keep_counts(environment_.cluster.id);
  const auto save_lease_times = [this](std::string bytes) {
    data_->files.store().put_metadata(datadir::kLeaseTimesKey, std::move(bytes), [] {});
  };
  const auto flush_to_peers = [this] {
    peers_.flush();
    environment_.peer_server.write_replies();
  };
  return replica::Manager(std::move(protocol_.protocol),
                          replica::Manager::Environment{data_->files.store(),
                                                        peers_,
                                                        data_->files.log(),
                                                        environment_.cluster.self,
                                                        environment_.cluster.incarnation,
                                                        draw_first_number(),
                                                        data_->received,
                                                        data_->lost.has_value(),
                                                        {data_->lease_times, save_lease_times},
                                                        flush_to_peers},
                          limits, net::EventLoop::read_clock(),
                          [this] { environment_.loop.request_turn(); });
}

std::unique_ptr<transfer::StateTransfer> ReplicaNode::make_state_transfer() {
  if (protocol_.paxos == nullptr || addresses_ == nullptr) return nullptr;
  return std::make_unique<transfer::StateTransfer>(transfer::StateTransfer::Environment{
      environment_.cluster, *data_, manager_, peers_, environment_.loop, environment_.logger,
      peer_service_, environment_.metrics, environment_.options.state_bytes_per_second,
      environment_.options.compare_interval, environment_.restart});
}

members::Changes& ReplicaNode::make_changes() {
  const Cluster& cluster = environment_.cluster;
  if (protocol_.paxos != nullptr) {
    return log_changes_.emplace(
        members::LogChanges::Environment{cluster, data_->files.store(), manager_, *protocol_.paxos,
                                         meetings_.admission(), calls_, environment_.logger});
  }
  return list_wiring_
      .emplace(ListWiring::Parts{cluster, *data_, manager_, meetings_, peers_, calls_,
                                 peer_service_, environment_.metrics, environment_.loop,
                                 environment_.logger, environment_.restart})
      .changes();
}

void ReplicaNode::serve_coordination() {
  requests_.coordination().serve(manager_, level_keeper_.gate());
  service::add_coordination_metrics(manager_, environment_.metrics);
}

void ReplicaNode::serve_status() {
  Metrics& metrics = environment_.metrics;
  service::StatusService& status = client_service_.status();
  status.show_peers(peers_);
  status.show_lineage([this] { return lineage_keeper_.lineage(); },
                      [this] { return meetings_.admission().is_shut_out(); });
  metrics.add_gauge(
      kLevelCounter, "the lowest value of features with which a program opens this directory",
      [this] { return level_keeper_.level(); }, Metric::Shown::kOverTcp);
  monitor::add_peer_metrics(peers_, environment_.peer_server, metrics);
  monitor::add_disk_metrics(data_->files, manager_, metrics);
  monitor::add_cache_metrics(data_->files, metrics);
  monitor::add_role_metrics(manager_, metrics);
  if (protocol_.twopc != nullptr) {
    status.show_twopc(*protocol_.twopc, *data_->files.log());
    monitor::add_twopc_metrics(*protocol_.twopc, metrics);
  }
  if (protocol_.paxos != nullptr) {
    status.show_paxos(*protocol_.paxos, *data_->files.log());
    monitor::add_paxos_metrics(*protocol_.paxos, peers_, metrics);
    metrics.add_gauge(
        kElectionCounter, "the value of --election-ms",
        [this] { return std::uint64_t{environment_.cluster.lease_ms}; }, Metric::Shown::kOverTcp);
  }
  peer_service_.add(wire::kReport,
                    [this](ReplicaId, const wire::ReportWanted&, auto done) { done(report()); });
  peer_service_.add(wire::kPeerRecent, [this](ReplicaId, const wire::ReportWanted&, auto done) {
    done(client_service_.recent().report());
  });
}

void ReplicaNode::serve_notes() {
  const auto& [restored_at_s, source] = data_->last_restore;
  client_service_.recent().show_restore({restored_at_s, source, data_->restore_warning});
  if (data_->is_just_restored) {
    environment_.logger.announce(Logger::Tone::kPlain,
                                 "the cluster was restored from " + printable(source, 200));
  }
  const Result<std::optional<std::string>> saved =
      data_->files.store().metadata(datadir::kLastBackupKey);
  const std::string digits = saved.ok() ? saved.value().value_or("") : "";
  client_service_.recent().keep_backup_time(
      parse_number<std::uint64_t>(digits).value_or(0), [this](std::uint64_t at_s) {
        // A failed write would stop the replica.
        if (!manager_.role().has_room) return;
        data_->files.store().put_metadata(datadir::kLastBackupKey, std::to_string(at_s), [] {});
      });
  peer_service_.add(wire::kPeerNotes, [this](ReplicaId, const wire::ReportWanted&, auto done) {
    done(client_service_.recent().own_notes());
  });
}

wire::Report ReplicaNode::report() {
  wire::Report report = Node::report();
  report.disk_free_bytes = data_->files.store().database().free_bytes();
  return report;
}

void ReplicaNode::members_changed(const members::Membership::View& view) {
  // A restart, and a start without a replicas file, need the list on disk.
  if (view.on_disk) data_->members.note_list_on_disk();
  environment_.trust_members();
  if (addresses_ == nullptr) {
    if (view.on_disk) environment_.restart("to start again as a member of a cluster");
    return;
  }
  data_->members.keep_newest(view.newest);
  for (const Member& member : view.to_meet) {
    if (member.address.id == environment_.cluster.self) data_->members.note_self(member);
  }
  addresses_->set_replicas(environment_.cluster.replicas);
  peers_.keep_members();
  meetings_.set_members(view.newest, view.disks, view.on_disk);
  peers_.connect_new();
  // Writes that wait here might wait long, and the clients shall ask which replicas to use now.
  if (view.has_just_left) environment_.client_server.hang_up();
}

// A replica without a log reports the position of its state as its number of batches. A new member
// reports 0 until it has its vote, because its position goes back if it takes the state of another
// member. The others would then take its directory for an old copy.
std::uint64_t ReplicaNode::batches() const {
  const Member* const self = changes_.in_force().list.find(environment_.cluster.self);
  const bool is_new = self != nullptr && !self->votes;
  return is_new && data_->files.log() == nullptr ? 0 : data_->files.batches();
}

// A replica that is alone has no port for others yet. One with --name was started for a cluster.
Status ReplicaNode::check_own_address(const ReplicaAddress& own) const {
  if (addresses_ != nullptr || environment_.options.name) return {};
  if (const Status secured = environment_.options.security.check_for_cluster(); !secured.ok()) {
    return Status::invalid("restart this replica first: " + secured.reason());
  }
  rpc::Server probe(environment_.loop, environment_.logger, "peer port",
                    environment_.options.peer_limits);
  const Status status = listen_for_peers(environment_.options, own, probe).status();
  if (status.ok()) return status;
  return Status::unavailable("this replica cannot listen for others there: " + status.reason());
}

Status ReplicaNode::begin_role_failures() {
  if (environment_.options.role_failures.empty()) return {};
  Result<std::unique_ptr<RoleFailures>> begun =
      RoleFailures::begin(environment_.options.role_failures, manager_.roles(),
                          environment_.options.fail_seed, environment_.cluster.self,
                          {[this](std::string_view role) { return manager_.stop_role(role); },
                           [this](std::string_view role) { return manager_.start_role(role); },
                           [] { return net::EventLoop::read_clock(); },
                           [this](TimePoint when, std::function<void()> task) {
                             environment_.loop.add_timer(when, std::move(task));
                           },
                           environment_.logger});
  if (!begun.ok()) return Status::invalid("--fail: " + begun.status().reason());
  role_failures_ = std::move(begun).value();
  return {};
}

Status ReplicaNode::begin(const Ports& ports) {
  const Status status = begin_role_failures();
  if (!status.ok()) return status;
  peers_.start(this);
  const std::vector<net::Endpoint> endpoints = environment_.client_server.endpoints();
  const bool takes_udp = std::ranges::any_of(
      endpoints, [](const net::Endpoint& each) { return each.transport == net::Transport::kUdp; });
  environment_.logger.note(Logger::Tone::kPlain,
                           fmt::format("replica {} has started, with version {}",
                                       environment_.cluster.self.value, kSoftwareVersion));
  environment_.logger.info(
      "replica {} of cluster {}, replication {}, has started (start number {}): {}, "
      "clients at {} ({}){}{}",
      environment_.cluster.self.value, environment_.cluster.id.to_string(),
      environment_.cluster.replication_name, environment_.cluster.incarnation,
      counted(data_->files.store().keys(), "key"), list_of(ports.clients),
      takes_udp ? "tcp and udp" : "tcp", ports.peers.empty() ? "" : ", peers at ",
      list_of(ports.peers));
  return {};
}

// Afterwards the tables have all keys, so --recover-alone loses none if the logs are removed.
void ReplicaNode::end() {
  manager_.save_at_stop();
  if (data_->files.log() != nullptr) return;
  const Status flushed = data_->files.store().database().flush();
  if (!flushed.ok())
    environment_.logger.warning("the latest writes stay in store/*.log: {}", flushed.reason());
}

// The clock is read again, because reading the sockets took time.
void ReplicaNode::turn() {
  manager_.turn(net::EventLoop::read_clock());
  changes_.after_turn();
  level_keeper_.after_turn();
  membership_.follow(environment_.loop.now());
  const protocol::Role role = manager_.role();
  role_log_.log_problem(role);
  if (protocol_.paxos != nullptr && role.leader != role_log_.leader()) {
    role_log_.log_leader(role, *protocol_.paxos, environment_.cluster.self);
    if (role.leader != ReplicaId{}) requests_.writer().note_new_leader();
  }
  role_log_.log_campaign(role);
  if (state_transfer_ != nullptr) state_transfer_->role_changed(role);
  const TimePoint next = manager_.next_turn();
  if (next != turn_timer_at_) {
    environment_.loop.cancel_timer(turn_timer_);
    // The timer needs no task: its turn ends here too.
    turn_timer_ = next == kNever ? 0 : environment_.loop.add_timer(next, [] {});
    turn_timer_at_ = next;
  }
}

}  // namespace rkv::daemon
