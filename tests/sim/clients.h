#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "server/replica/manager.h"
#include "sim/counters.h"
#include "sim/invariants.h"
#include "sim/linearizability/operation.h"
#include "sim/read_promise.h"
#include "sim/replica.h"
#include "sim/schedule.h"
#include "sim/scheduler.h"
#include "sim/slab.h"
#include "sim/violation.h"
#include "sim/workload.h"
#include "store/cache/store.h"

namespace rkv::sim {

// The clients. Each one does one operation after another. It tries one replica after another, with
// the same operation id, until it has an answer. It asks a replica for the epoch before the first
// write of a session, and begins another session when a write has expired. Records the results that
// each client got.
//
// Some calls arrive twice or are delayed, sometimes until their epoch is over. Some writes have no
// operation id, and are sent once.
class Clients final : public EventHandler {
 public:
  struct Options {
    std::size_t clients = 6;
    Duration attempt_timeout = seconds(1);
    Duration operation_timeout = seconds(10);  // then the client gives it up
    std::size_t backlog_max = 4;  // operations that wait for one client; further ones are left out
    bool has_total_order = true;
    double duplicates = 0;  // share of calls with an operation id that arrive twice
    double anonymous = 0;   // share of writes without an operation id
    Workload::Options workload;
  };

  // The arguments passed by reference must outlive the object.
  Clients(Scheduler& scheduler, std::uint64_t seed, Counters& counters, Invariants& invariants,
          Violation& violation, std::vector<Replica*> replicas, const Options& options);

  // Begins an operation, or queues it if its client is busy.
  void begin(const Step& step);
  // Sets the share of replies that are lost from now on.
  void set_reply_loss(double probability) { reply_loss_ = probability; }
  // From now on no client gives up.
  void set_patient() { patient_ = true; }
  // A replica's process has ended: clients that wait for it get no answer.
  void replica_stopped(ReplicaId replica);

  // Number of operations that have not ended.
  std::size_t open() const;
  // Describes the first of them.
  std::string describe_open() const;
  // The results of all operations. Operations that are still open have an unknown outcome.
  linearizability::Recording recording() const;
  // Every operation id that was sent.
  const std::vector<OperationId>& issued() const { return issued_; }

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  // An attempt under way, and its result.
  struct Call {
    std::size_t client = 0;
    std::uint64_t operation = 0;  // serial number
    std::uint32_t attempt = 0;
    std::size_t replica = 0;
    bool asks_epoch = false;  // it asks for the epoch, before a write
    Request request;
    ReadPromise promise;  // for a read
    StatusCode status = StatusCode::kUnknown;
    kv::Applied applied;
    std::optional<kv::Entry> entry;
    Position position = 0;
    kv::ScanPage page;
    std::uint64_t epoch = 0;
  };
  using CallId = Slab<Call>::Id;
  struct Client {
    std::uint64_t process = 0;   // its name, and its client number in operation ids
    std::uint64_t sequence = 0;  // of its last write
    std::uint64_t first_outstanding = 0;
    bool has_session = false;  // its next sequence belongs to an epoch that a replica has returned
    Position seen = 0;         // the highest position in any answer
    std::deque<Step> backlog;
    // The operation under way:
    bool busy = false;
    std::uint64_t serial = 0;  // its serial number
    std::uint32_t attempt = 0;
    std::size_t replica = 0;    // the replica that was asked last
    bool waiting = false;       // for the answer of that replica
    bool maybe_done = false;    // the outcome of one of the attempts is unknown
    bool is_anonymous = false;  // it has no operation id
    int pages_failed = 0;       // failures of the present page of a listing
    Request request;            // has its operation id as soon as there is one
    Position seen_before = 0;
    linearizability::Operation operation;
  };

  void next_operation(std::size_t client, const Step& step);
  void name_operation(Client& client);
  bool lacks_name(const Client& client) const;
  void try_once(std::size_t client);
  void send(std::size_t client, bool again);
  void arrive(CallId call);
  void ask(CallId call, replica::Manager& manager);
  ReadPromise promise_of(const Call& call) const;
  void answered(CallId call);
  void reply_arrives(CallId call);
  void write_reply_arrives(std::size_t client, const Call& call);
  void attempt_failed(std::size_t client, bool maybe_done);
  void succeed(Client& client, const Call& call);
  void write_succeeds(Client& client, const Call& call);
  void read_succeeds(Client& client, const Call& call);
  void page_succeeds(std::size_t client, const Call& call);
  void saw(const Client& client, const Call& call);
  void check_bank(const kv::StepsResult& result);
  void refuse(Client& client);
  void give_up(Client& client);
  void end(Client& client, linearizability::Outcome outcome);
  Duration draw_delay();
  Duration draw_late_delay();
  static bool is_write(const Client& it) { return it.request.what == Request::What::kWrite; }
  static std::uint64_t token(std::size_t client, const Client& it) {
    return static_cast<std::uint64_t>(client) << 56 | (it.serial & 0xFFFFFF) << 32 | it.attempt;
  }

  Scheduler& scheduler_;
  Random random_;
  Counters& counters_;
  Invariants& invariants_;
  Violation& violation_;
  const std::vector<Replica*> replicas_;
  const Options options_;
  Workload workload_;
  std::vector<Client> clients_;
  Slab<Call> calls_;
  linearizability::Recording recording_;
  std::vector<OperationId> issued_;
  std::uint64_t next_process_ = 1;
  std::uint64_t writes_ = 0;
  double reply_loss_ = 0;
  bool patient_ = false;
};

}  // namespace rkv::sim
