#pragma once

#include <cstddef>
#include <optional>

#include "base/env/timers.h"
#include "base/time.h"
#include "client/core/members.h"
#include "client/core/server_pool.h"

namespace rkv::client {

// Finds the server of a pool that leads. A write or a linearizable read saves a round trip there.
//
// It asks MEMBERS in the background, of a server in use. A server counts as the leader only after
// it has said so itself, so one that cannot be reached from here delays nothing. A server that the
// pool has learnt counts only if the server in use has its address of the member list. Otherwise a
// proxy or a tunnel may be in between, which the client must not bypass.
//
// While the leader is silent, another server is asked. If that names a new leader, the calls at the
// old one end, so that they are sent again. For the loop's thread.
class LeaderFinder {
 public:
  using Index = ServerPool::Index;
  static constexpr Duration kAskAgain = seconds(2);
  static constexpr Duration kSilence = milliseconds(100);

  // The pool must be destroyed first, which ends the questions under way.
  LeaderFinder(env::Timers& timers, ServerPool& pool) : timers_(timers), pool_(pool) {}
  ~LeaderFinder();
  LeaderFinder(const LeaderFinder&) = delete;
  LeaderFinder& operator=(const LeaderFinder&) = delete;

  // Nothing if no leader is known, or it has failed.
  std::optional<Index> leader();

  // Report each call that wants the leader, whichever server it goes to. sent() returns whether
  // that is the leader; pass this on to ended().
  bool sent(Index server);
  void ended(bool was_at_leader);
  void answered(Index server);

 private:
  void ask(Index server, bool may_ask_on);
  void take(Index server, const Members& members, bool may_ask_on);
  void watch_silence();

  env::Timers& timers_;
  ServerPool& pool_;
  std::optional<Index> leader_;
  bool is_asking_ = false;
  TimePoint ask_after_ = kLongAgo;
  env::Timers::Id ask_timer_ = 0;
  std::size_t calls_at_leader_ = 0;
  TimePoint silent_since_;  // the leader's last answer, or the first call after it had none
  env::Timers::Id silence_timer_ = 0;
};

}  // namespace rkv::client
