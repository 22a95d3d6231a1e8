#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "attack.h"
#include "bystander.h"
#include "socket.h"
#include "target.h"

namespace rkv::attacks {

// How a server withstood an attack: the worst verdict that applies.
enum class Verdict {
  kPassed,
  kWrong,    // an answer was not the right one
  kHeld,     // the attacker's connection was not closed when it should have been
  kGrew,     // over the bound of memory
  kSpins,    // over the bound of CPU
  kStalled,  // other clients got no answer in time, or a wrong one
  kDied
};
const char* to_string(Verdict verdict);

struct Outcome {
  Verdict verdict = Verdict::kPassed;
  std::string problem;  // empty when passed
  Treatment others;
  std::size_t memory_growth = 0;  // bytes, at the peak
  double cpu_share = 0;           // of one core, after it had come to rest under the attack
  std::size_t descriptors = 0;    // open in the server at the end of the attack
};

// One attack on one target: the attacker's connections, the other clients, and the verdict. The
// other clients make calls from beginning to end. hold() makes sure that a stall is noticed while
// the connections of the attack are still open.
class Scene {
 public:
  Scene(const Attack& attack, Target& target);

  Target& target() { return target_; }
  bool is_stock() const { return target_.kind() == Kind::kStock; }
  Socket connect(int receive_size = 0) const { return target_.connect(0, receive_size); }

  // From now on the present memory counts as what the server needs without the attack.
  void measure_from_here();
  // Keeps the attack up until the server is at rest and the other clients have made enough calls,
  // or one failed. Calls `step` repeatedly, which should return soon.
  void hold() {
    hold_while([] { pause_for(Duration(20)); });
  }
  void hold_while(const std::function<void()>& step);

  // Reports a problem if `holds` is false; the attack may end then.
  void expect(bool holds, const std::string& otherwise, Verdict verdict = Verdict::kWrong);
  // The server must give this answer to the message.
  void expect_answer(Socket& socket, std::string_view message, const std::string& what);
  // The server must close the connection in time.
  void expect_closed(Socket& socket, Duration limit, const std::string& why);
  // Whether there was a problem already, here or with the other clients.
  bool failed() const;

  // For run_attack().
  Outcome judge();

 private:
  double cpu_share_while(const std::function<void()>& step);
  void note(Verdict verdict, const std::string& problem);

  const Attack& attack_;
  Target& target_;
  Bystander others_;
  std::size_t memory_before_ = 0;
  double cpu_share_ = 0;
  Verdict verdict_ = Verdict::kPassed;
  std::string problem_;
};

// Starts the target, runs the attack, and returns the verdict.
Outcome run_attack(const Attack& attack, Kind kind, const std::string& programs);

}  // namespace rkv::attacks
