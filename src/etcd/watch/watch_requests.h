#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "etcd/proto/errors.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// Returns the query of a request, without its start revision.
client::EventQuery query_of(const pb::WatchCreateRequest& begin);
// While the cluster has not reached the revisions of a former one, a future start is of that one.
bool is_foreign(const ClusterView& view, const pb::WatchCreateRequest& begin, Position present);

// The requests of a stream of watches that are not served yet. Clients rely on the order of the
// answers, so a request waits for the one before it. A watch from the present first needs the
// present revision from rkv. The requests that wait ask for it together.
//
// That question also has rkvd check the gateway's right to their ranges. So it names one range that
// covers them all. Once rkvd has denied that, the gateway asks for each range. For the loop's
// thread.
class WatchRequests {
 public:
  struct Ready {
    pb::WatchRequest request;
    Position present = 0;
    bool is_denied = false;  // by rkvd
  };

  // `on_answers` runs when next() can go on, with the error of a question that has failed. The next
  // call of next() repeats that question. `upstream` must outlive the object.
  WatchRequests(Upstream& upstream, std::function<void(const Error& error)> on_answers)
      : upstream_(upstream), on_answers_(std::move(on_answers)) {}

  void add(pb::WatchRequest request);
  // Takes the first request. Nothing if there is none, or if it must wait.
  std::optional<Ready> next();
  std::size_t bytes() const { return bytes_; }

 private:
  struct Waiting : Ready {
    std::size_t bytes = 0;
    std::optional<std::uint64_t> answered_in = {};  // the generation of `present`
  };
  using Bounds = std::pair<std::string, std::string>;
  using Askers = std::vector<Waiting*>;  // no request leaves the queue during a question

  bool must_ask(const Waiting& waiting) const;
  bool ask_for_all();
  void ask_for_each();
  void ask(kv::Range range, Askers askers, bool is_joint);
  void on_answer(const Askers& askers, bool is_joint, const client::EventsOutcome& answer);

  Upstream& upstream_;
  const std::function<void(const Error& error)> on_answers_;
  std::deque<Waiting> requests_;
  std::size_t bytes_ = 0;
  std::size_t questions_ = 0;                                         // under way
  Error failure_;                                                     // of one of them
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace rkv::etcd
