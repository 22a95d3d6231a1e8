#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/cluster/cluster.h"
#include "os/http/probes.h"
#include "os/http/server.h"
#include "os/net/event_loop.h"
#include "server/monitor/cluster_view.h"
#include "server/peers/peers.h"
#include "server/wire/peer_messages.h"

namespace rkv::monitor {

// Serves the status page, and its data at /status.json. It asks the other replicas at their peer
// ports. All browsers share one survey, so their number does not matter to the cluster. Without
// any it still makes one for each point of the plots. For the loop's thread.
class StatusPage {
 public:
  struct Environment {
    const Cluster& cluster;
    peers::Peers* peers;  // null for a gateway to Redis, which shows itself only
    std::function<wire::Report()> own_report;
    std::function<Recent()> own_recent;
    std::function<Notes()> own_notes;
    http::Probes& probes;
    net::EventLoop& loop;
  };

  // Everything passed by reference must outlive the object, and the server must not run without it.
  StatusPage(http::Server& server, Environment environment);
  ~StatusPage() { environment_.loop.cancel_timer(timer_); }
  StatusPage(const StatusPage&) = delete;
  StatusPage& operator=(const StatusPage&) = delete;

 private:
  void request(http::Server::Respond respond);
  void plan_survey();
  void begin_survey();
  void ask(std::size_t index);
  void arrived();
  void end_survey();

  const Environment environment_;
  std::vector<http::Server::Respond> waiting_;
  std::shared_ptr<Survey> survey_;     // null between two; answers hold it weakly
  std::size_t missing_ = 0;            // answers of that survey
  net::EventLoop::TimerId timer_ = 0;  // ends that survey, or begins the next one
  Past past_;
  std::string json_;  // of the last survey
  TimePoint surveyed_at_ = kLongAgo;
  // The chosen slots at two earlier moments, at least a second apart.
  struct Mark {
    TimePoint at = kLongAgo;
    Position chosen = 0;
  };
  Mark older_;
  Mark newer_;
};

}  // namespace rkv::monitor
