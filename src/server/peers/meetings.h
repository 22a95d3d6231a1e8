#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "os/net/event_loop.h"
#include "replication/admission/admission.h"

namespace rkv::peers {

// Runs an Admission: passes it the time, saves its record, and reports when the other replicas
// should get news. For the loop's thread.
class Meetings {
 public:
  struct Environment {
    // Makes the record durable, and then calls `done` on the loop's thread.
    std::function<void(const admission::Record& record, std::function<void()> done)> save;
    // How many batches have become durable here since the directory was created.
    std::function<std::uint64_t()> batches;
    // Whether there is room for writes here.
    std::function<bool()> has_room;
    // Keeps on disk that a peer has said that this replica was removed.
    std::function<void(const std::string& reason)> save_removal = nullptr;
  };
  // Everything passed by reference must outlive the object.
  Meetings(const admission::Admission::Options& options, admission::Record record,
           Environment environment, net::EventLoop& loop, Logger& logger);
  ~Meetings();
  Meetings(const Meetings&) = delete;
  Meetings& operator=(const Meetings&) = delete;

  // `changed` is called in a later turn after each change; null: no calls.
  void set_listener(std::function<void()> changed) { changed_ = std::move(changed); }

  const admission::Admission& admission() const { return admission_; }
  // As admission().meeting_for(), with the durable batches and the room of this replica.
  admission::Meeting meeting_for(ReplicaId peer, admission::StartId present = 0) const;
  void met(ReplicaId peer, const admission::Meeting& meeting);
  void answered(ReplicaId peer, const admission::Meeting& meeting);
  void lost(ReplicaId peer, const std::string& reason);
  void has_asked_for(Duration time, const std::set<ReplicaId>& connected);
  void removed(const std::string& reason);
  void hold(const std::string& reason);
  void set_members(const MembersAt& newest, const admission::Admission::Disks& accepted,
                   const std::optional<admission::Admission::Disks>& on_disk);

 private:
  void settle();
  void log_problem();

  const Environment environment_;
  net::EventLoop& loop_;
  Logger& logger_;
  admission::Admission admission_;
  std::function<void()> changed_;
  std::uint64_t news_sent_ = 0;
  std::string problem_seen_;
  bool is_problem_logged_ = false;
  net::EventLoop::TimerId log_timer_ = 0;
  net::EventLoop::TimerId timer_ = 0;
  // Posted tasks hold this weakly: none runs after the object is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::peers
