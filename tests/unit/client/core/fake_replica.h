#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/server.h"
#include "client/core/target.h"

namespace rkv::client {

// Numbers of kv_status in kv.x, and of kv_consistency.
inline constexpr int kInvalidOnWire = 2;
inline constexpr int kUnavailableOnWire = 3;
inline constexpr int kUnknownOnWire = 4;
inline constexpr int kDeniedOnWire = 5;
inline constexpr int kBusyOnWire = 9;
inline constexpr int kUseTcpOnWire = 13;
inline constexpr int kExpiredOnWire = 14;
inline constexpr int kRevisionGoneOnWire = 15;
inline constexpr int kSequentialOnWire = 1;

inline Target over_tcp(std::vector<Server> servers) {
  return {std::move(servers), net::Transport::kTcp, nullptr};
}
inline Target over_udp(std::vector<Server> servers) {
  return {std::move(servers), net::Transport::kUdp, nullptr};
}

// Long enough for any call that is answered; and short, for those that are not.
inline const ClientOptions kPatient = {seconds(20)};
inline const ClientOptions kImpatient = {milliseconds(300)};

inline bool contains(const std::string& text, const std::string& part) {
  return text.contains(part);
}

inline ReplicaAddress replica_at(std::uint32_t id, const Server& server) {
  return {ReplicaId{id}, server.host, server.port, 1};
}

// What a FakeReplica does with a call.
struct Reaction {
  enum class Kind {
    kServe,          // do it
    kFail,           // answer with `status` and `reason`
    kPartly,         // answer a write as partly applied
    kCrash,          // answer SYSTEM_ERR: the outcome is unknown
    kUnknownCall,    // answer GARBAGE_ARGS, as a release does that lacks an extension
    kHold,           // do not answer until release()
    kServeSilently,  // do it, and then answer as kCrash does
  };
  Kind kind = Kind::kServe;
  int status = 0;  // of kv_status
  std::string reason;
};

// A call that a FakeReplica got.
struct SeenCall {
  // "put", "get", "del", "txn", "range", "change", "members", "replicas", "status" or "session"
  std::string what;
  // Of a transaction: of its first step, then or else; of a range: its token; of a change of
  // members: its kind and id.
  std::string key;
  std::string value;  // of a change of members: the address
  OperationId operation;
  int consistency = 0;  // of kv_consistency
  std::uint64_t seen = 0;
  std::size_t steps = 0;                // of a transaction: of `then`
  bool has_options = false;             // of a get: its arguments have case 1
  bool wants_missing_position = false;  // of a get or del: its arguments do not have case 0
  bool one_page = false;                // of a range
};

// A server of KV_PROG, over TCP and UDP, that keeps its keys to itself and misbehaves when it is
// told to; in a thread of its own, on a port of 127.0.0.1 that the kernel picks. Thread-safe.
class FakeReplica {
 public:
  explicit FakeReplica(std::uint32_t id);
  // Offers another program instead, so that every call is refused with PROG_UNAVAIL.
  static std::unique_ptr<FakeReplica> without_program();
  // The same at a port of 127.0.0.1 that was free a moment ago.
  FakeReplica(std::uint32_t id, std::uint16_t port);
  // Whoever still waits gets SYSTEM_ERR.
  ~FakeReplica();
  FakeReplica(const FakeReplica&) = delete;
  FakeReplica& operator=(const FakeReplica&) = delete;

  Server address() const;
  // What to do with the puts, gets, dels, transactions, ranges and changes of members to come, one
  // each; after the last one all are served.
  void expect(std::vector<Reaction> reactions);
  // What to do with all of them from now on.
  void always(Reaction reaction);
  // What SESSION answers; 1 at first.
  void set_first_sequence(std::uint64_t first_sequence);
  // What STATUS calls the replication; "paxos" at first.
  void set_replication(std::string replication);
  // Where the position of the next write comes behind.
  void set_position(std::uint64_t position);
  // How many entries a page has at most; 0: all. A page's token is the key that it goes on with.
  void set_page(std::size_t entries);
  // What REPLICAS answers, and MEMBERS: there a replica without a peer port has not joined yet.
  void set_replicas(std::vector<ReplicaAddress> replicas);
  // Whom MEMBERS names as the leader; this replica at first.
  void set_leader(std::uint32_t id);
  // Serves what is held back, and holds nothing back from now on.
  void release();

  // The puts, gets, dels, transactions, ranges and changes of members so far; a question for a
  // session is none.
  std::vector<SeenCall> calls() const;
  // How often it was asked for its replicas, its members, its status, a session.
  std::size_t questions(const std::string& what) const;
  // Waits until there are that many, or fails the test.
  void wait_for_calls(std::size_t count) const;

 private:
  FakeReplica(std::uint32_t id, std::uint16_t port, bool with_program);
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
