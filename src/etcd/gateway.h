#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/metrics.h"
#include "etcd/backend.h"
#include "etcd/call.h"
#include "etcd/call_counts.h"
#include "etcd/cluster_calls.h"
#include "etcd/door.h"
#include "etcd/logins.h"
#include "etcd/pass.h"
#include "etcd/snapshot_stream.h"
#include "etcd/watch_polls.h"
#include "etcd/work.h"

namespace rkv::etcd {

constexpr std::string_view kMetricsPrefix = "rkv_etcd_";

// Hands each call of etcd's API to the function that serves it, if its client has the right. For
// the loop's thread.
class Gateway final : public Service {
 public:
  // `backend` and the gateway must outlive the streams, and the other references `backend`.
  struct Parts {
    Backend& backend;
    ReplyMemory& memory;
    CallCounts& counts;
    const Door& door;
    const Metrics& metrics;
    Advertised advertised;
    std::string spool_dir;
  };
  explicit Gateway(Parts parts)
      : parts_(std::move(parts)),
        logins_(parts_.backend.loop()),
        snapshots_{parts_.spool_dir},
        polls_(parts_.backend) {}

  void run(const Method& method, Message& request, CallPointer call) override;
  std::shared_ptr<Stream> open(const Method& method, Call& call) override;
  void note_too_large() override;
  void note_left_out(const LeftOut& left_out) override;

 private:
  void count_end(const Method& method, Call& call);
  Error refusal_of(const Call& call) const;
  bool answer_alone(const Method& method, Call& call) const;
  void serve(const Method& method, Message& request, const WorkPointer& work, const Pass& pass);
  void serve_login(const WorkPointer& work, const pb::LoginCall& call);

  const Parts parts_;
  Logins logins_;
  SnapshotDesk snapshots_;
  WatchPolls polls_;
};

}  // namespace rkv::etcd
