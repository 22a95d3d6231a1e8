#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/link.h"
#include "server/redis/options.h"

namespace rkv::redis {

// Asks Redis's Sentinels which server is the primary, and which are its replicas. Goes on with the
// next Sentinel when one does not answer. For the loop's thread.
class Sentinels {
 public:
  // `found` gets the primary and then its replicas. It is called after each answer. All references
  // must outlive the object.
  using Found = std::function<void(const std::vector<net::HostPort>& servers)>;
  Sentinels(net::EventLoop& loop, net::Resolver& resolver, const Options& options, Found found);
  ~Sentinels();
  Sentinels(const Sentinels&) = delete;
  Sentinels& operator=(const Sentinels&) = delete;

  // Whether no Sentinel has answered or failed yet.
  bool is_new() const { return is_new_; }
  // Why no Sentinel names a primary; empty if one does.
  const std::string& problem() const { return problem_; }

 private:
  void connect();
  void log_in();
  void ask_primary();
  void ask_replicas(const net::HostPort& primary);
  void fail(const std::string& problem);
  void set_timer(std::function<void()> task);

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Options& options_;
  const Found found_;
  std::size_t next_ = 0;  // of options_.servers
  std::string name_;      // of the one that is asked
  std::unique_ptr<Link> link_;
  net::EventLoop::TimerId timer_ = 0;
  bool has_logged_in_ = false;  // on this connection
  bool is_failing_ = false;     // until it connects again
  bool is_new_ = true;
  std::string problem_ = "no Sentinel has been asked yet";
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::redis
