#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/env/peer_state.h"
#include "base/ids.h"
#include "base/time.h"
#include "replication/protocol/list_change.h"
#include "server/members/list_environment.h"
#include "server/members/list_keeper.h"
#include "server/transfer/state_fetcher.h"

namespace rkv::members {

// Brings a new replica into a cluster with replication 2pc or forward; PROTOCOL.txt has the rules.
// It fetches the state of a member, starts again with it, and applies what has changed there since.
// Only the last of these changes come while all members pause. For one thread.
class Newcomer {
 public:
  // Both must outlive the object.
  Newcomer(const ListEnvironment& environment, ListKeeper& keeper);
  ~Newcomer();
  Newcomer(const Newcomer&) = delete;
  Newcomer& operator=(const Newcomer&) = delete;

  // A line for STATUS; empty if this replica has its vote.
  std::string progress() const;
  // Null while it fetches no state.
  const transfer::StateFetcher* fetcher() const { return fetcher_.get(); }

 private:
  enum class Stage {
    kLooking,     // for a member, and whether its state is here already
    kFetching,    // that member's state
    kCatchingUp,  // with its changes, while writes go on
    kPausing,     // the same, until no write is under way anywhere and all of it is on disk here
    kVoting,      // the whole state is here
    kDone,
  };

  void go_on();
  void enter(Stage stage);
  void leave_member(const std::string& why);
  ReplicaId choose_member();
  bool has_vote() const;
  std::string why_no_vote() const;
  void ask_member();
  void take_answer(const env::Called<protocol::ListAnswer>& called);
  void fetch();
  void watch_fetcher();
  void fetched();
  void ask_changes();
  void take_changes(const env::Called<protocol::ChangesPart>& called);
  void apply_changes(Position member_position);
  void forget_origin();
  // Wraps a callback that must not run after a change of the stage.
  template <typename Callback>
  auto in_this_stage(Callback callback);

  const ListEnvironment& environment_;
  ListKeeper& keeper_;
  TimePoint patience_ends_ = kNever;  // for the member whose state is here
  Stage stage_ = Stage::kLooking;
  std::string problem_;  // why the last attempt has failed
  env::Timers::Id timer_ = 0;

  ReplicaId member_;  // that is asked
  ReplicaId failed_;  // the last member whose state could not be fetched
  bool is_asking_ = false;
  std::unique_ptr<transfer::StateFetcher> fetcher_;

  ReplicaId source_;         // the member whose state is here, with its changes; none: no state
  bool has_origin_ = false;  // the disk says that the state is an unchanged copy
  bool is_saving_origin_ = false;
  std::uint64_t notes_ = 0;  // of that member, from which changes were taken
  bool is_asking_changes_ = false;
  std::string changes_;        // the parts of an answer
  Position caught_up_at_ = 0;  // the state on disk must be this far before the members pause
  bool has_caught_up_ = false;

  // Callbacks hold these weakly. Each stage has another token.
  std::shared_ptr<bool> stage_token_ = std::make_shared<bool>(true);
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::members
