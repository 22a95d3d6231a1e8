#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "deadline.h"
#include "target.h"

namespace rkv::attacks {

class Scene;

constexpr std::size_t kMebibyte = std::size_t{1} << 20;

// The resources of the server that an attack may use.
struct Bounds {
  std::size_t memory_growth_max = 32 * kMebibyte;  // bytes; above that: "grew"
  // The share of one core that the server must come down to while the attacker only holds his
  // connections; above that: "spins". 0: no bound, for an attacker whose calls the server must
  // answer all the time.
  double cpu_max = 0.75;
  // The longest time that another client may wait for an answer; above that: "stalled". 0:
  // patience().
  Duration others_wait_max{0};
};

struct Attack {
  const char* name;
  const char* what;  // describes the attack, for people; without a full stop
  std::function<void(Scene&)> run;
  Setup setup = {};
  Bounds bounds = {};
  bool stock_fails = false;     // expected result for stock libtirpc; the system test checks it
  bool new_connections = true;  // whether other clients can connect during the attack
  bool needs_udp = false;
  bool rkvd_only = false;  // stock libtirpc has nothing comparable to attack
};

// Each is defined in a file of its own.
std::vector<Attack> framing_attacks();
std::vector<Attack> slow_reader_attacks();
std::vector<Attack> connection_attacks();
std::vector<Attack> message_attacks();
std::vector<Attack> stream_attacks();
std::vector<Attack> cluster_attacks();
std::vector<Attack> udp_attacks();
std::vector<Attack> caller_attacks();
// Some of the `plain` ones again, inside of TLS.
std::vector<Attack> tls_attacks(const std::vector<Attack>& plain);

// All attacks, in the order of the table.
std::vector<Attack> all_attacks();

}  // namespace rkv::attacks
