#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "server/members/editor.h"
#include "server/members/log_changes.h"
#include "server/members/membership.h"
#include "sim/gate.h"
#include "sim/joins/machine.h"
#include "sim/joins/peer_links.h"
#include "sim/list_calls.h"

namespace rkv::sim::joins {

// As datadir::StoredMembers::newest().
const MembersAt& newest_members(const Directory& directory, const StateImage& image);

// One start of a replica, of the product's parts. They are connected as in rkvd/replica_node.cc.
class ReplicaProcess {
 public:
  // All of it must outlive the object.
  struct Environment {
    World& world;
    Judge& judge;
    Machine& machine;
    Tasks& tasks;
    Directory& directory;
    SimLog& log;
    StateImage& image;
  };
  struct JoinCall {
    members::NamedJoin join;
    Address caller = 0;
    Machine::Certificate certificate = Machine::Certificate::kNone;
  };

  explicit ReplicaProcess(const Environment& environment);

  // The calls of hosts and of peers.
  HostStanding standing() const;
  void join(const JoinCall& call, const Reply<Welcome>& reply);
  Result<MembersAt> members_for(ReplicaId member) const;
  void peer_request(ReplicaId from, Start start, protocol::MessagePtr message,
                    Endpoint::Answer answer);

  // The calls of a client and of an admin.
  void write(const std::string& key);
  void change(const members::Edit& edit);

  bool serves() const { return gate_.problem().empty(); }
  bool votes() const;
  const MemberList& newest() const { return cluster_.members; }

 private:
  class TraceLogger final : public Logger {
   public:
    TraceLogger(const Machine& machine, bool is_wanted)
        : Logger(is_wanted ? LogLevel::kInfo : LogLevel::kError), machine_(machine) {}
    void write(LogLevel /*level*/, std::string_view line) override {
      machine_.trace(std::string(line));
    }

   private:
    const Machine& machine_;
  };

  Cluster describe_cluster();
  replica::Manager make_manager();
  Gate make_gate();
  void members_changed(const members::Membership::View& view);
  void want_turn();
  void turn();
  void tick();
  void write_first_list();
  void fetch_state();
  members::JoinEvidence gather(const JoinCall& call);
  void decide(const members::NamedJoin& join, const members::JoinEvidence& evidence,
              const Reply<Welcome>& reply);

  const Environment environment_;
  World& world_;
  Machine& machine_;
  Directory& directory_;
  TraceLogger logger_;
  const std::unique_ptr<env::LogDevice> log_;
  const std::vector<Member> in_force_;  // at the start
  Cluster cluster_;
  const bool is_alone_;  // it has started without a list, and so without a port for peers
  bool is_turn_wanted_ = false;
  TimePoint wake_at_ = kNever;
  bool is_writing_first_list_ = false;
  bool is_fetching_ = false;
  PeerLinks links_;
  SimStore store_;
  const paxos::Paxos* paxos_ = nullptr;
  replica::Manager manager_;
  Gate gate_;
  ListCalls calls_;
  members::LogChanges changes_;
  members::Membership membership_;
  members::Editor editor_;
};

}  // namespace rkv::sim::joins
