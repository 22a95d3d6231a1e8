#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/range_query.h"
#include "client/core/results.h"

namespace rkv::client {

// Writes the operations of clients to a file. Each operation is a line of JSON, written when the
// operation has ended, in the format of tests/sim/linearizability/recording_file.h. Operations that
// had not ended when the program was killed have no line. Clients on several threads may share a
// recorder, and several programs may append to one file: each line is written at once, in one
// piece.
class CallRecorder {
 public:
  // The fields that every line has.
  struct Call {
    TimePoint begun;
    Status status;
    ReplicaId replica;          // 0: not known
    std::uint64_t process = 0;  // number of the client
    bool has_slots = false;     // the positions are slots: replication paxos
  };

  // Appends to the file, and creates it if necessary. The file holds values, so it is closed to
  // other users, also if it exists. kInternal if it cannot be opened.
  static Result<std::unique_ptr<CallRecorder>> open(const std::string& path);
  ~CallRecorder();
  CallRecorder(const CallRecorder&) = delete;
  CallRecorder& operator=(const CallRecorder&) = delete;

  // Called by the clients when an operation ends. The outcome is used only if the status is
  // success.
  void put(const Call& call, const std::string& key, const std::string& value,
           const WriteOutcome& outcome);
  void del(const Call& call, const std::string& key, const WriteOutcome& outcome);
  void get(const Call& call, const std::string& key, Consistency consistency,
           const ReadOutcome& outcome);
  void transact(const Call& call, const Transaction& transaction, Consistency consistency,
                const TransactOutcome& outcome);
  // One page of a range.
  void list(const Call& call, const RangeQuery& query, Consistency consistency,
            const PageOutcome& outcome);

  // The first failure to write, if there was one. After a failure nothing more is written.
  Status status() const;

 private:
  class State;
  explicit CallRecorder(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
