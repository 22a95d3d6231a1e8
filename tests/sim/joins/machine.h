#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/cluster/member_list.h"
#include "replication/admission/disk_record.h"
#include "server/joining/applicant.h"
#include "server/members/named_join.h"
#include "sim/host.h"
#include "sim/joins/judge.h"
#include "sim/joins/world.h"
#include "sim/sim_log.h"
#include "sim/sim_store.h"

namespace rkv::sim::joins {

class ReplicaProcess;

// What a data directory has beside its log and its state. It is created in one step.
struct Directory {
  ClusterId cluster = {};  // none: the single replica of a fresh package
  ReplicaId id = {1};
  admission::Record record = {};
  MembersAt joined = {};  // as in datadir::StoredMembers
  MembersAt newest = {};
  std::optional<Member> self = {};
  std::string removal = {};
  Incarnation starts = 0;
  Position received = 0;  // the position of the last state that came from another replica
};

// The answer to a JOIN.
struct Welcome {
  ClusterId cluster;
  ReplicaId id;
  MembersAt members;
};

template <typename Answer>
using Reply = std::function<void(const Result<Answer>& answer)>;

// A host with rkvd. While its directory is empty, it runs the rounds of an Applicant as rkvd does.
class Machine final : public Host {
 public:
  enum class Role {
    kListed,    // --join leads to it
    kGuest,     // only its own name does
    kStranger,  // no name does
  };
  using Certificate = members::JoinEvidence::Certificate;

  // Both references must outlive the object.
  Machine(World& world, Judge& judge, std::string host, Role role);
  ~Machine();
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  Role role() const { return role_; }
  const std::string& host() const { return host_; }
  // Its --name: host(), or a second name of the same address.
  ReplicaAddress name() const { return {{}, uses_second_name_ ? "second-" + host_ : host_}; }
  Certificate certificate() const { return certificate_; }
  Address address() const { return address_; }
  TimePoint has_address_since() const { return has_address_since_; }
  // That of its directory, or the one that it has decided to found.
  ClusterId cluster() const { return directory_ ? directory_->cluster : founded_; }
  TimePoint has_cluster_since() const { return has_cluster_since_; }
  const std::optional<Directory>& directory() const { return directory_; }
  const StateImage& image() const { return image_; }
  bool is_running() const { return alive_ != nullptr; }
  bool has_ever_run() const { return has_ever_run_; }
  bool is_off() const { return is_off_; }
  bool is_cut_off() const { return world_.now() < cut_off_until_; }
  ReplicaProcess* replica() const { return replica_.get(); }  // null: none runs

  // ---- What people and faults do. None of it may come from its own process ----

  // Gives it an address, to which its names lead from this time on.
  void install(TimePoint known_from);
  void start();
  // It starts again by itself. The weather decides about its disk and its address.
  void crash();
  void restart_empty();
  void switch_off();  // for good, with its disk
  void init() { has_mark_ = true; }
  void install_package();
  void restart_with_other_name();
  void set_certificate(Certificate certificate) { certificate_ = certificate; }
  void set_in_names(bool is_in_names, TimePoint now);
  void pause(Duration time) { paused_until_ = world_.now() + time; }
  void cut_off(Duration time) { cut_off_until_ = world_.now() + time; }

  // ---- For its process ----

  // It expires when the process ends.
  std::weak_ptr<bool> alive() const { return alive_; }
  // The task does not run if the process has ended.
  void after(Duration delay, std::function<void()> task);
  Addresses look_up(const std::string& name);
  // True if the process ends at this step: the caller then does nothing more.
  bool crashes_at(const std::string& step);
  // `state`: that of another replica, which the next process has; null: its own.
  void restart(const SharedState& state);
  void trace(const std::string& line) const;

  bool put_off(EventHandler& handler, EventKind kind, std::uint64_t argument) override;
  void fatal(const Status& status) override;

 private:
  struct Round;
  using RoundPtr = std::shared_ptr<Round>;

  void stop(Duration start_after);
  void empty_directory();
  void create(const ClusterId& cluster, ReplicaId id, const MembersAt& members);
  void end_process(std::function<void()> how);
  void ask_for_members();
  void run_replica();
  template <typename Answer>
  void call(Address to, std::function<void(Machine& callee, Reply<Answer> reply)> serve,
            Reply<Answer> done);
  void begin_round();
  void greet(const RoundPtr& round, const Greeting& greeting);
  Result<HostStanding> greeted(const Greeting& greeting);
  void end_round(const RoundPtr& round);
  void ask_to_join(const RoundPtr& round, std::size_t turn);
  void take_welcome(const Welcome& welcome);

  World& world_;
  Judge& judge_;
  const std::string host_;
  const Role role_;
  const Duration cache_age_;  // of a stale answer of the name server
  Tasks tasks_;
  bool uses_second_name_ = false;
  Certificate certificate_ = Certificate::kNone;
  Address address_ = 0;
  TimePoint has_address_since_;
  TimePoint has_cluster_since_;
  TimePoint paused_until_;
  TimePoint cut_off_until_;
  bool has_ever_run_ = false;
  bool is_off_ = false;
  // A JOIN of an earlier start. It arrives when it can do most harm: a later start has its row.
  std::function<void()> late_join_;

  // The disk.
  bool has_mark_ = false;
  std::optional<Directory> directory_;
  SimLog log_;
  StateImage image_;

  // The process.
  std::shared_ptr<bool> alive_;
  DiskId disk_;  // that an empty directory will have
  ClusterId founded_;
  std::optional<joining::Applicant> applicant_;
  std::unique_ptr<ReplicaProcess> replica_;
};

}  // namespace rkv::sim::joins
