#pragma once

#include <string>
#include <vector>

#include "base/env/timer.h"
#include "replication/admission/admission.h"
#include "rkvd/node.h"
#include "server/datadir/replica_data.h"
#include "server/joining/init_file.h"
#include "server/members/editor.h"
#include "server/service/recent_service.h"

namespace rkv::daemon {

// What a replica with --name does beyond any other (server/joining/PROTOCOL.txt). It writes the
// first member list, tells --init who votes, and says what a person must do. For the loop's thread.
class NamedMember {
 public:
  // All of them must outlive the object.
  struct Parts {
    const Node::Environment& node;
    const datadir::ReplicaData& data;
    const admission::Admission& admission;
    peers::Peers& peers;
    members::Editor& editor;
    service::RecentService& recent;
    env::Timers& timers;
  };
  explicit NamedMember(const Parts& parts);

 private:
  void look();
  void write_first_list();
  void tell_init();
  void advise();

  const Parts parts_;
  const bool had_list_at_start_ = !parts_.node.cluster.members.members.empty();
  const joining::InitFile init_file_;
  std::vector<std::string> founding_hosts_;  // for which --init waits; empty: it does not
  std::string told_init_;
  TimePoint hint_at_ = kNever;  // when to tell --init where to look for the cause
  std::string advice_;
  bool is_proposing_ = false;
  env::Timer timer_{parts_.timers};
};

}  // namespace rkv::daemon
