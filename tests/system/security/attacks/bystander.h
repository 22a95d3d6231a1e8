#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "deadline.h"
#include "socket.h"
#include "target.h"

namespace rkv::attacks {

// The results of the well-behaved client.
struct Treatment {
  std::size_t answered = 0;
  std::size_t unanswered = 0;  // within patience()
  std::size_t wrong = 0;       // answers that were not the right ones
  double median_ms = 0;        // of the duration of a call, including unanswered ones
  double worst_ms = 0;
  std::string first_problem;  // of an unanswered or wrong call; empty if there is none
};

// A well-behaved client with a thread of its own. It calls NULL, PUT and GET in turn, one at a
// time, on a connection that it keeps; every fourth call uses a new connection. It checks every
// answer: a GET must return the value of the last acknowledged PUT.
class Bystander {
 public:
  // Connects, but makes no calls yet. In a cluster it uses another replica than the attacker.
  Bystander(const Target& target, bool takes_new_connections);
  ~Bystander();
  Bystander(const Bystander&) = delete;
  Bystander& operator=(const Bystander&) = delete;

  void start();
  // Ends after the call under way.
  void stop();
  // The results so far; for any thread.
  Treatment treatment() const;
  // Number of calls that have ended, and whether all of them were right; for any thread.
  std::size_t calls() const;
  bool all_well() const;

 private:
  struct Step {
    Procedure procedure = kNull;
    bool on_new_connection = false;
  };
  Socket connect() const { return target_.connect(target_.size() - 1); }
  void run();
  void make_call(const Step& step);
  // Returns an empty string if the answer is right. Remembers the value of a PUT.
  std::string judge(Procedure procedure, const std::string& value, const Answer& answer);
  void note(double ms, const Answer& answer, const std::string& problem);

  const Target& target_;
  const bool takes_new_connections_;
  Socket kept_;
  std::uint32_t xid_ = 0;
  std::string stored_;

  mutable std::mutex mutex_;
  bool stopping_ = false;
  std::size_t answered_ = 0;
  std::size_t unanswered_ = 0;
  std::size_t wrong_ = 0;
  std::string first_problem_;
  std::vector<double> times_ms_;
  std::thread thread_;
};

}  // namespace rkv::attacks
