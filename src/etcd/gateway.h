#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/metrics.h"
#include "etcd/auth/auth_config.h"
#include "etcd/auth/logins.h"
#include "etcd/auth/principal.h"
#include "etcd/call_counts.h"
#include "etcd/keys/range_reader.h"
#include "etcd/proto/api_options.h"
#include "etcd/proto/call.h"
#include "etcd/services/abandoned_keys.h"
#include "etcd/services/cluster_calls.h"
#include "etcd/services/page_turns.h"
#include "etcd/services/snapshot_stream.h"
#include "etcd/upstream/cluster_probe.h"
#include "etcd/upstream/unary_call.h"
#include "etcd/upstream/upstream.h"
#include "etcd/watch/watch_polls.h"
#include "os/net/zones.h"

namespace rkv::etcd {

constexpr std::string_view kMetricsPrefix = "rkv_etcd_";

// The services of etcd's API, and all state that they share. It hands each call to the function
// that serves it, if its client has the right. It knows no socket, clock or thread, so the
// simulator runs it too. For the loop's thread.
class Gateway final : public Service {
 public:
  // The references must outlive the gateway, and the gateway its streams.
  struct Parts {
    Environment& environment;
    MemoryBudget& memory;
    const AuthConfig& auth;
    const Metrics& metrics;
    Advertised advertised;
    std::string spool_dir;
    std::function<void(const Status&)> on_probed;  // see ClusterProbe
    ApiOptions api = {};
    std::string first_server = {};  // the name of the one that it prefers; empty: none
    net::Zones* zones = nullptr;    // null: every address is trusted
  };
  explicit Gateway(Parts parts);

  // Call this when Parts::auth has changed.
  void on_new_rules() { streams_.announce_new_rules(); }
  // True while it removes the keys of lock calls that have ended.
  bool is_cleaning_up() const { return !abandoned_.empty(); }
  Upstream& upstream() { return upstream_; }
  const CallCounts& counts() const { return counts_; }
  const ClusterFigures& figures() const { return probe_.figures(); }
  std::uint64_t snapshots_sent() const { return snapshots_.sent; }
  const DenialLog& denials() const { return denials_; }

  void run(const Method& method, Message& request, CallPointer transport) override;
  std::shared_ptr<Stream> open(const Method& method, Call& call) override;
  void note_too_large() override;
  void note_left_out(const LeftOut& left_out) override;
  void note_foreign_page(const Call& call, const std::string& reason) override;
  void note_stalled(const Call& call) override;

 private:
  void on_probed(const Status& status);
  void on_new_cluster();
  Error check_zone(const Method& method, const Message& request, const Call& call);
  Error refusal_of(const Call& call);
  bool answer_alone(const Method& method, Call& call);
  void serve(const Method& method, Message& request, const UnaryCallPointer& call,
             const Principal& principal);
  void serve_login(const UnaryCallPointer& call, const pb::AuthenticateRequest& request);

  const Parts parts_;
  CallCounts counts_{parts_.environment.timers()};
  DenialLog denials_;
  StreamRegistry streams_;
  Upstream upstream_;
  ClusterProbe probe_;
  RangeReader ranges_{parts_.memory, upstream_.timers()};
  PageTurns page_turns_{parts_.memory, upstream_.timers()};
  AbandonedKeys abandoned_{upstream_, parts_.memory, ranges_};
  Logins logins_;
  SnapshotSlot snapshots_;
  WatchPolls polls_;
};

}  // namespace rkv::etcd
