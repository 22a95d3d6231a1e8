#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/env/timer.h"
#include "os/net/loop_timers.h"
#include "os/posix/data_directory.h"
#include "rkvd/node.h"
#include "server/joining/applicant.h"
#include "server/joining/init_file.h"
#include "server/peers/host_calls.h"
#include "server/peers/member_addresses.h"
#include "server/service/waiting_service.h"

namespace rkv::daemon {

// An rkvd with --name and an empty data directory. It runs the rounds of a joining::Applicant. When
// it has a place, it restarts the daemon, whose next start creates the replica. It also
// restarts the daemon if the directory is not empty any more, or its path leads to another one.
class WaitingNode final : public Node {
 public:
  // It keeps the directory locked.
  WaitingNode(const Environment& environment, posix::DataDirectory directory);

  bool has_peers() const override { return false; }
  Release lowest_release() const override { return kOwnRelease; }
  service::ClientService* service() override { return nullptr; }
  Status check_ready() override { return Status::unavailable(why_waiting_); }
  std::optional<datadir::Place> place() const override { return place_; }
  Status begin(const Ports& ports) override;
  void turn() override {}
  bool quiet() const override { return true; }

 private:
  struct Round {
    Greeting greeting;
    TimePoint deadline;
    std::vector<joining::Applicant::Answer> answers;  // by the numbers of the hosts
    std::size_t unanswered = 0;
    joining::Applicant::Step step;  // once all have answered
    std::string refusals;           // of JOIN
    std::unique_ptr<peers::HostCalls> calls;
  };

  bool is_still_empty();
  Result<HostStanding> answer_greeting(const Greeting& greeting);
  void look_for_mark();
  void begin_round();
  void greet(std::size_t number);
  void take_answer(std::size_t number, Result<HostStanding> standing);
  void end_round();
  void apply(std::size_t tried);
  void wait(const std::string& why);
  void leave(datadir::Place place, const char* why);

  const Environment environment_;
  const posix::DataDirectory directory_;
  const std::string name_;  // HOST:PORT
  const DiskId disk_;
  const joining::InitFile init_file_;
  joining::Applicant applicant_{name_, disk_};
  service::WaitingService service_;
  peers::MemberAddresses own_address_;
  bool is_told_to_found_ = false;  // and no round has begun for that
  Duration patience_;              // of a round, and of a JOIN
  std::string why_waiting_;
  std::string logged_;
  TimePoint logged_at_ = kLongAgo;
  std::optional<datadir::Place> place_;
  net::LoopTimers timers_{environment_.loop};
  env::Timer mark_timer_{timers_};
  env::Timer next_step_{timers_};
  std::shared_ptr<Round> round_;  // null in a pause. Its calls hold it weakly
};

}  // namespace rkv::daemon
