#pragma once

#include <cstdint>
#include <deque>
#include <istream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log_record.h"
#include "base/time.h"
#include "kind.h"
#include "replication/protocol/protocol.h"

namespace rkv::scenario {

// A few replicas, driven step by step by a script. Nothing happens by itself: messages wait in
// their links until they are delivered or dropped, written data waits for its sync, and time stands
// still. All consequences of a step are written to the transcript.
//
// Under Paxos, replica 1 has the shortest election timeout: replica N campaigns (80 + 20 N) ms
// after the last message of a leader. A lease lasts 80 ms, and heartbeats come every 40 ms. A
// leader that could not be called for 100 ms is refused. Under two-phase commit, a vote must come
// within 200 ms. A participant that has voted asks for the outcome after 100 ms. A message that
// could not be delivered is sent again after 50 ms, and a conflict is tried again after 10 ms. At
// the start of two-phase commit each replica knows that it reaches all others; the steps `up` and
// `down` change what it knows.
//
// Steps, one on a line (# begins a comment, which is copied to the transcript):
//   replicas N          the first step: N replicas of Paxos,
//   replicas N 2pc [C]  or of two-phase commit; replica C coordinates all writes
//   advance MS          lets time pass, in steps of 10 ms, with the ticks that become due
//   put R NAME          a client of replica R writes the value NAME
//   read R NAME         a client of replica R reads; NAME is for the transcript
//                       (2pc: put R KEY=VALUE, and read R KEY)
//   retry R KEY=VALUE   the client of that write sends it again, to replica R
//   deliver A B         delivers the oldest message from A to B; answers are messages too
//   drop A B            drops it; its sender learns that there will be no answer
//   sync R              makes everything durable that R has written
//   settle              delivers and syncs until nothing is left to do
//   cut A B             from now on messages between A and B are lost
//   block A B           from now on calls of A to B are lost, and A knows it; B can still call A
//   heal A B            ends a cut or a block
//   up A B              A and B learn that they reach each other
//   down A B            A learns that it does not reach B
//   crash R             ends R, which loses all data that is not durable
//   restart R           starts R again
//   stop R ROLE         stops a role of R: acceptor, proposer or learner; coordinator
//                       or participant
//   start R ROLE        starts it again from the log, once all that R has written is durable
//   state               prints a line for each replica
class World {
 public:
  // Runs one line. Throws std::runtime_error if the line is wrong.
  void run(std::string_view line);
  const std::string& transcript() const { return transcript_; }

 private:
  struct InFlight {
    bool is_answer = false;
    protocol::CallId call = 0;  // the sender's number of the request
    protocol::MessagePtr message;
    std::uint64_t asker_life = 0;  // incarnation of the replica that asks
    std::string text;              // for the transcript
  };
  struct Asker {
    std::uint32_t replica = 0;
    protocol::CallId call = 0;
    std::uint64_t life = 0;
    protocol::MessagePtr request;
  };
  struct Replica {
    std::unique_ptr<protocol::Protocol> protocol;  // null: it is down
    Incarnation incarnation = 0;
    std::vector<LogBatch> durable;  // over all its starts
    std::deque<LogBatch> written;   // not durable yet
    protocol::SyncPoint synced = 0;
    std::vector<std::pair<protocol::SyncPoint, protocol::Effect>> held;
    std::map<protocol::CallId, Asker> requests;
    protocol::CallId next_request = 1;
    Position applied = 0;
    std::map<std::string, std::string> values;  // by key, for protocols with keys
    std::set<std::string> done;                 // names of the writes that were applied
    std::deque<protocol::Checked> checked;      // results to report
  };
  using Link = std::pair<std::uint32_t, std::uint32_t>;  // from, to

  bool run_without_numbers(const std::string& verb);
  void run(const std::string& verb, std::uint32_t a, std::istream& words);
  void prepare(std::uint32_t count);
  void put(std::uint32_t id, const std::string& name, OperationId operation);
  void apply(std::uint32_t id, const protocol::Apply& apply);
  void check(std::uint32_t id, const protocol::Check& check);
  void advance(Duration duration);
  void start(std::uint32_t id);
  void crash(std::uint32_t id);
  void stop_role(std::uint32_t id, const std::string& role);
  void start_role(std::uint32_t id, const std::string& role);
  void deliver(Link link);
  void drop(Link link);
  void sync(std::uint32_t id);
  void settle();
  void print_state();

  void step(std::uint32_t id, protocol::Event event);
  void carry_out(std::uint32_t id, protocol::Effects& effects);
  void carry_out(std::uint32_t id, protocol::Effect& effect);
  void send(std::uint32_t id, const protocol::Send& send);
  void respond(std::uint32_t id, const protocol::Respond& respond);
  void post(Link link, InFlight message);
  void lose(Link link, const InFlight& message);
  void say(const std::string& text) { transcript_ += text + "\n"; }
  Replica& replica(std::uint32_t id);

  std::unique_ptr<Kind> kind_;
  TimePoint now_{0};
  std::map<std::uint32_t, Replica> replicas_;
  std::map<Link, std::deque<InFlight>> links_;
  std::set<Link> truncated_;
  std::set<Link> blocked_;                      // for calls, not for answers
  std::map<std::uint64_t, std::string> names_;  // of writes and reads, by number
  std::uint64_t next_name_ = 1;
  std::map<std::string, OperationId> operations_;  // of writes, by name
  std::string transcript_;
};

}  // namespace rkv::scenario
