#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "client/async_client.h"
#include "etcd/proto/errors.h"
#include "etcd/upstream/rest_counts.h"
#include "net/event_loop.h"

namespace rkv::etcd {

// The cluster of rkv behind the gateway: the clients that call it, and what is known of it. For the
// loop's thread.
//
// Another cluster may take the place of the first one. It has another id, or it gives a
// linearizable answer below a revision that was seen before the call began. Then a new generation
// begins: the gateway forgets the revisions of the old cluster, and tells its observers.
class Upstream {
 public:
  static constexpr std::size_t kWatchesMax = 20'000;  // of all streams

  // What was known when a call began.
  struct Mark {
    std::uint64_t generation = 0;
    Position seen = 0;
  };

  // It is told for as long as it exists. Its functions must not make or destroy an observer.
  class Observer {
   public:
    explicit Observer(Upstream& upstream) : observed_(upstream) {
      observed_.observers_.insert(this);
    }
    virtual ~Observer() { observed_.observers_.erase(this); }
    Observer(const Observer&) = delete;
    Observer& operator=(const Observer&) = delete;

    virtual void on_new_cluster() {}
    // The files of --access and --users have been read again.
    virtual void on_new_rules() {}
    // Repeatedly, when has_leader() has been false for longer than an election takes.
    virtual void on_no_leader() = 0;

   private:
    Upstream& observed_;
  };

  // `on_tried` runs after each attempt to learn the state of the cluster. Its status is kInvalid if
  // the gateway can never work with that cluster, and kDenied if TLS or the access rules shut it
  // out. `loop` and `logger` must outlive the object.
  Upstream(net::EventLoop& loop, Logger& logger, const client::Target& target,
           std::function<void(const Status&)> on_tried);
  ~Upstream();
  Upstream(const Upstream&) = delete;
  Upstream& operator=(const Upstream&) = delete;

  // Whether the cluster has been reached, and has a revision above 0: Kubernetes refuses 0.
  bool is_ready() const { return is_ready_; }
  // False while no replica that answers knows a leader. It takes up to 3 s to become false.
  bool has_leader() const { return leaderless_attempts_ == 0; }
  // The highest revision of any answer in this generation.
  Position seen() const;
  // The highest revision of the earlier generations.
  Position seen_formerly() const { return seen_formerly_; }
  std::uint64_t generation() const { return generation_; }
  Mark mark() const { return {generation_, seen()}; }
  // Both take the answer to a call that began at `mark`, and may begin a new generation. They
  // return false if the answer may be of a former cluster. `is_present`: the position of the
  // outcome is the present revision, as after a write or a linearizable read.
  bool check(const Mark& mark, const client::Outcome& outcome, bool is_present);
  bool check(const Mark& mark, const client::ReplicaStatus& status);
  // Its term never falls while the id of the cluster stays.
  void fill(pb::ResponseHeader& head, Position revision) const;
  // Logs what etcd's texts cannot say.
  Error error_for(const Status& status);
  // Logs a line. Repeated lines are counted.
  void warn(const std::string& line);
  // The same for a client that is refused. Each address gets a line at intervals.
  void note_denial(const std::string& host, const std::string& line);
  std::uint64_t denials() const { return denials_; }
  void announce_new_rules();
  // No call may begin any more.
  bool is_closing() const { return is_closing_; }
  // Makes a write that changes no key, so that the cluster has a new revision.
  void take_revision();
  // The highest compacted revision that this gateway knows; 0 before its first compaction. The
  // gateway refuses lower revisions itself, because a lagging replica would still serve them.
  Position compacted() const { return compacted_; }
  void saw_compaction(Position revision);
  // The counts belong to this generation. A new generation clears them.
  RestCounts& rest_counts() { return rest_counts_; }

  // Each has connections and limits of its own. So long answers hold up no write, and no load ends
  // a lease.
  client::AsyncClient& calls() { return calls_; }
  client::AsyncClient& ranges() { return ranges_; }
  client::AsyncClient& watches() { return watches_; }
  client::AsyncClient& renewals() { return renewals_; }
  net::EventLoop& loop() { return loop_; }

  std::size_t watch_count = 0;

 private:
  void ask();
  void take_status(const Mark& mark, const Result<client::ReplicaStatus>& answer);
  void try_read(const Mark& mark, const client::ReplicaStatus& status);
  void ask_after_read(const Mark& mark, const client::ReplicaStatus& before);
  void take_id(const ClusterId& cluster);
  void begin_generation(const ClusterId& cluster, Position revision, std::string_view sign);
  void miss_leader();
  void take_first_write(const Result<client::HealthTrial>& trial, bool has_revision);
  void check_history(const client::ReplicaStatus& status);
  void end_attempt(const Status& status);

  net::EventLoop& loop_;
  Logger& logger_;
  const std::function<void(const Status&)> on_tried_;
  pb::ResponseHeader head_;
  ClusterId cluster_;  // all 0 before the first answer
  std::uint64_t generation_ = 0;
  Position seen_formerly_ = 0;
  Position compacted_ = 0;
  RestCounts rest_counts_;
  std::uint64_t leaderless_attempts_ = 0;  // in a row
  std::set<Observer*> observers_;
  RepeatedLines warnings_;
  RepeatedLines denied_hosts_;
  std::uint64_t denials_ = 0;
  net::EventLoop::TimerId timer_ = 0;  // 0 during an attempt
  std::optional<client::ReplicaStatus> last_status_;
  bool is_ready_ = false;
  bool has_written_ = false;  // in this attempt
  bool is_shut_out_ = false;  // the last attempt was denied
  bool is_taking_revision_ = false;
  bool is_closing_ = false;
  // Last, because their destructors run callbacks.
  client::AsyncClient calls_;
  client::AsyncClient ranges_;
  client::AsyncClient watches_;
  client::AsyncClient renewals_;
};

}  // namespace rkv::etcd
