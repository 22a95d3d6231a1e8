#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/metrics.h"
#include "etcd/auth/auth_config.h"
#include "etcd/auth/logins.h"
#include "etcd/auth/principal.h"
#include "etcd/call_counts.h"
#include "etcd/proto/call.h"
#include "etcd/services/cluster_calls.h"
#include "etcd/services/snapshot_stream.h"
#include "etcd/upstream/unary_call.h"
#include "etcd/upstream/upstream.h"
#include "etcd/watch/watch_polls.h"

namespace rkv::etcd {

constexpr std::string_view kMetricsPrefix = "rkv_etcd_";

// Hands each call of etcd's API to the function that serves it, if its client has the right. For
// the loop's thread.
class Gateway final : public Service {
 public:
  // `upstream` and the gateway must outlive the streams, and the other references `upstream`.
  struct Parts {
    Upstream& upstream;
    ReplyMemory& memory;
    CallCounts& counts;
    const AuthConfig& auth;
    const Metrics& metrics;
    Advertised advertised;
    std::string spool_dir;
  };
  explicit Gateway(Parts parts)
      : parts_(std::move(parts)),
        logins_(parts_.upstream.loop()),
        snapshots_{parts_.spool_dir},
        polls_(parts_.upstream) {}

  void run(const Method& method, Message& request, CallPointer transport) override;
  std::shared_ptr<Stream> open(const Method& method, Call& call) override;
  void note_too_large() override;
  void note_left_out(const LeftOut& left_out) override;

 private:
  void count_end(const Method& method, Call& call);
  Error refusal_of(const Call& call) const;
  bool answer_alone(const Method& method, Call& call) const;
  void serve(const Method& method, Message& request, const UnaryCallPointer& call,
             const Principal& principal);
  void serve_login(const UnaryCallPointer& call, const pb::AuthenticateRequest& request);

  const Parts parts_;
  Logins logins_;
  SnapshotSlot snapshots_;
  WatchPolls polls_;
};

}  // namespace rkv::etcd
