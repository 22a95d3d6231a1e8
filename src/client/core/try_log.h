#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace rkv::client {

// One copy of an operation that has ended: a call to one server, with the wait for its connection.
struct Try {
  std::string server;
  std::uint32_t procedure = 0;  // its number in kv.x
  TimePoint opened_at = {};
  TimePoint ended_at = {};
  Duration held = {};  // of that time: the ClusterGuard has asked the other servers
  bool may_have_arrived = false;
  bool is_answered = false;
  bool was_silent = false;            // the server has not answered probes either (open_copies.h)
  Status status = {};                 // of the answer; without one, kUnavailable with the reason
  bool has_failed_condition = false;  // it was a transaction, and its else branch has run

  // The name of the procedure in kv.x. "a call" for one that no command on keys makes.
  std::string_view name() const;
  // Whether the procedure reads or writes the state. Only such a call has steps at a replica.
  bool is_for_state() const;
  bool asks_for_session() const;
};

// Keeps the tries of a client for some time, as a trace needs them. For the client's thread.
class TryLog {
 public:
  static constexpr std::size_t kTriesMax = 10'000;  // later ones are dropped

  void begin() { is_on_ = true; }
  // Returns the tries since begin(), in the order in which they were opened.
  std::vector<Try> end();

  // If this is false, add() must not be called.
  bool wants_more() const { return is_on_ && tries_.size() < kTriesMax; }
  void add(Try ended);

 private:
  bool is_on_ = false;
  std::vector<Try> tries_;
};

}  // namespace rkv::client
