#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "etcd/proto/errors.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// Returns the query of a request, without its start revision.
client::EventQuery query_of(const pb::WatchCreateRequest& begin);
// While the cluster has not reached the revisions of a former one, a future start is of that one.
bool is_foreign(const ClusterView& view, const pb::WatchCreateRequest& begin, Position present);

// The requests of a stream of watches that are not served yet. Clients rely on the order of the
// answers, so a request waits for the one before it. A watch from the present first needs the
// present revision from rkv. The requests that wait ask for it together, once for each range,
// because rkvd checks the gateway's right to that range. For the loop's thread.
class WatchRequests {
 public:
  struct Ready {
    pb::WatchRequest request;
    Position present = 0;
    bool is_denied = false;  // by rkvd
  };

  // `on_answers` runs when next() can go on, or with the error that ends the stream. It does not
  // run after the object is destroyed. `upstream` must outlive the object.
  WatchRequests(Upstream& upstream, std::function<void(const Error& error)> on_answers)
      : upstream_(upstream), on_answers_(std::move(on_answers)) {}

  void add(pb::WatchRequest request);
  // Takes the first request. Nothing if there is none, or if it must wait.
  std::optional<Ready> next();
  std::size_t bytes() const { return bytes_; }

 private:
  struct Present {
    Position revision = 0;
    bool is_denied = false;
  };
  using Bounds = std::pair<std::string, std::string>;
  // A round asks for the present revisions. It serves only requests that came before it began.
  struct Round {
    std::uint64_t generation = 0;
    std::size_t requests = 0;  // it serves this many from the front of the queue
    std::size_t unanswered = 0;
    std::map<Bounds, Present> presents;
  };

  std::optional<Bounds> question_of(const pb::WatchRequest& request) const;
  void ask();
  void on_answer(const Bounds& bounds, const client::EventsOutcome& answer);

  Upstream& upstream_;
  const std::function<void(const Error& error)> on_answers_;
  std::deque<pb::WatchRequest> requests_;
  std::size_t bytes_ = 0;
  const std::shared_ptr<Round> round_ = std::make_shared<Round>();  // callbacks see if it is gone
};

}  // namespace rkv::etcd
