#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/cluster.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "datadir/replica_data.h"
#include "env/state_files.h"
#include "members/list_keeper.h"
#include "net/event_loop.h"
#include "peers/peers.h"
#include "transfer/state_fetcher.h"

namespace rkv::members {

// Brings a new replica into a cluster with replication 2pc or forward. There is no common log from
// which it could catch up. So it fetches the state of a member twice: first while writes go on, and
// then, when all members pause, the files that are new. With that state it starts again, and gets
// its vote from the same member. For the loop's thread.
class Newcomer {
 public:
  struct Environment {
    const Cluster& cluster;
    datadir::ReplicaData& data;
    ListKeeper& keeper;
    peers::Peers& peers;
    env::StateSink& sink;
    net::EventLoop& loop;
    Logger& logger;
    std::function<void(const char* why)> wants_restart;
  };
  // Everything passed by reference must outlive the object.
  explicit Newcomer(const Environment& environment);
  ~Newcomer();
  Newcomer(const Newcomer&) = delete;
  Newcomer& operator=(const Newcomer&) = delete;

  // A line for STATUS; empty if this replica has its vote.
  std::string progress() const;
  // Null while it fetches no state.
  const transfer::StateFetcher* fetcher() const { return fetcher_.get(); }

 private:
  enum class Stage {
    kLooking,   // for a member, and whether its state is here already
    kFetching,  // while writes go on
    kPausing,   // until no write is under way anywhere
    kFetchingRest,
    kVoting,  // the whole state is here
    kDone,
  };
  class Prefetch;

  void go_on();
  void ask();
  void take_answer(Stage asked_in, const Result<protocol::ListAnswer>& answer);
  void answered(const protocol::ListAnswer& answer);
  ReplicaId choose_member() const;
  bool has_vote() const;
  void fetch(bool is_rest);
  void fetched(bool is_rest, Duration took);
  void enter(Stage stage);

  const Environment environment_;
  const std::unique_ptr<Prefetch> prefetch_;
  const TimePoint started_ = net::EventLoop::read_clock();
  Stage stage_ = Stage::kLooking;
  datadir::StateOrigin origin_;  // of the state that is here
  ReplicaId member_;             // that is asked
  bool is_asking_ = false;
  Position final_ = 0;  // of the member's state while all pause
  std::unique_ptr<transfer::StateFetcher> fetcher_;
  net::EventLoop::TimerId timer_ = 0;
  // Callbacks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
