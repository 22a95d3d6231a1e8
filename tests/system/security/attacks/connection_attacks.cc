// Attacks with connections: many, idle, reset, or more than there are descriptors.

#include <sys/resource.h>

#include <algorithm>
#include <vector>

#include "attack.h"
#include "scene.h"

namespace rkv::attacks {
namespace {

constexpr std::size_t kConnections = 10'000;
constexpr std::size_t kTlsConnections = 2000;     // a handshake takes a millisecond or more
constexpr std::size_t kConnectionsAtATime = 250;  // fewer than the queue of any listener holds
constexpr std::size_t kDescriptorsBeside = 100;   // for other uses of this process
constexpr std::size_t kFewDescriptors = 64;
constexpr std::size_t kUsualDescriptors = 1024;
constexpr std::size_t kCrowd = 1100;  // connections: more than that
constexpr Duration kIdleDeadline{5000};

// Fewer than wanted if this process may not have enough descriptors.
std::size_t connections_possible(std::size_t wanted) {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  const std::size_t descriptors = std::max<std::size_t>(limit.rlim_cur, kDescriptorsBeside + 1);
  return std::min(wanted, descriptors - kDescriptorsBeside);
}

// An idle connection costs a few kilobytes, and no processor time.
void many_connections(Scene& scene) {
  const std::size_t count =
      connections_possible(scene.target().has_tls() ? kTlsConnections : kConnections);
  const std::string null_call = record(call({}));
  std::vector<Socket> sockets;
  while (sockets.size() < count && !scene.failed()) {
    const std::size_t begin = sockets.size();
    for (std::size_t i = 0; i < kConnectionsAtATime && sockets.size() < count; ++i) {
      sockets.push_back(scene.connect());
    }
    for (std::size_t i = begin; i < sockets.size(); ++i) sockets[i].send_all(null_call);
    for (std::size_t i = begin; i < sockets.size() && !scene.failed(); ++i) {
      scene.expect(sockets[i].read_message().has_value(),
                   "connection " + std::to_string(i + 1) + " of the attacker is not answered");
    }
  }
  scene.hold();
  for (Socket& socket : sockets) socket.reset();
}

// The server closes a connection that is idle for too long (idle_timeout).
void idle(Scene& scene) {
  constexpr int kSockets = 100;
  std::vector<Socket> sockets;
  sockets.reserve(kSockets);
  for (int i = 0; i < kSockets; ++i) sockets.push_back(scene.connect());
  scene.hold();
  for (Socket& socket : sockets) {
    if (scene.failed()) break;
    scene.expect_closed(socket, kIdleDeadline, "an idle connection");
  }
}

// Clients cannot take the descriptors that the server reserves for its files and peers. Existing
// connections are served, and new ones are accepted again when others have closed.
void descriptors(Scene& scene) {
  std::vector<Socket> sockets;
  sockets.reserve(4 * kFewDescriptors);
  for (std::size_t i = 0; i < 4 * kFewDescriptors; ++i) sockets.push_back(scene.connect());
  scene.hold();
  const std::size_t used = scene.target().process().usage().descriptors;
  scene.expect(used + 4 < kFewDescriptors,
               "clients have taken the reserve: " + std::to_string(used) + " descriptors in use");
  for (Socket& socket : sockets) socket.reset();
  const Deadline recovery(Duration(5000));
  Socket after = scene.connect();
  while (!recovery.passed() && after.ask(call({}), Duration(500)).what != "SUCCESS") {
    after = scene.connect();
  }
  scene.expect(!recovery.passed(), "new connections are not answered after the attack");
}

// Connections from another address, which stay open as long as the server lets them.
std::vector<Socket> crowd(Scene& scene) {
  const std::size_t count = connections_possible(kCrowd);
  std::vector<Socket> sockets;
  while (sockets.size() < count && !scene.failed()) {
    sockets.emplace_back(scene.target().port(), kStranger).ask(call({}), Duration(10));
  }
  return sockets;
}

// The log and the state need new files while connections have all other descriptors.
void file_descriptors(Scene& scene) {
  constexpr std::uint32_t kPuts = 80;
  Socket writer = scene.connect();
  scene.expect_answer(writer, call({}), "SUCCESS");
  const std::vector<Socket> sockets = crowd(scene);
  for (std::uint32_t i = 0; i < kPuts && !scene.failed(); ++i) {
    scene.expect(writer.ask(put_call(i, "long", std::string(kMebibyte, 'v'))).status() == 0U,
                 "a PUT has failed");
  }
  scene.hold();
}

// Callers without a right have a budget of their own, so the others can still connect.
void strangers(Scene& scene) {
  const std::vector<Socket> sockets = crowd(scene);
  scene.hold();
}

// Connections that are reset: at once, within a record, and with an answer under way. Their memory
// must be freed.
void resets(Scene& scene) {
  const std::string put = record(put_call(1, "reset", std::string(4000, 'v')));
  scene.hold_while([&] {
    for (int i = 0; i < 50; ++i) {
      Socket socket = scene.connect();
      if (i % 3 == 1) socket.send_all(put.substr(0, 50));
      if (i % 3 == 2) socket.send_all(put);
      socket.reset();
    }
    pause_for(Duration(1));
  });
  const Deadline gone(patience());
  while (!gone.passed() && scene.target().process().usage().descriptors > kFewDescriptors) {
    pause_for(Duration(10));
  }
  scene.expect(!gone.passed(), "descriptors of connections that are gone are still open");
}

}  // namespace

std::vector<Attack> connection_attacks() {
  return {
      {.name = "connections",
       .what = "10,000 connections, a NULL call on each",
       .run = many_connections,
       .bounds = {.memory_growth_max = 64 * kMebibyte},
       .stock_fails = true},
      {.name = "idle",
       .what = "100 connections that say nothing",
       .run = idle,
       .setup = {.options = {"--idle-timeout-s", "1"}},
       .bounds = {.memory_growth_max = 32 * kMebibyte},
       .stock_fails = true},
      {.name = "descriptors",
       .what = "256 connections to a server with 64 descriptors",
       .run = descriptors,
       .setup = {.descriptors_max = kFewDescriptors},
       .stock_fails = true,
       .new_connections = false},
      {.name = "file-descriptors",
       .what = "1,100 connections, 1,024 descriptors; 80 MiB of PUTs",
       .run = file_descriptors,
       .setup = {.descriptors_max = kUsualDescriptors},
       .bounds = {.memory_growth_max = 512 * kMebibyte},
       .new_connections = false,
       .rkvd_only = true},
      {.name = "strangers",
       .what = "1,100 connections without a right; 1,000 are allowed",
       .run = strangers,
       .setup = {.options = {"--connections-max", "1000"}, .rules = "net 127.0.0.1 admin\n"},
       .rkvd_only = true},
      {.name = "resets",
       .what = "connections that are reset, as many as can be made",
       .run = resets,
       // A third of them have stored a value, and 64 MiB of those are kept for lagging replicas.
       .bounds = {.memory_growth_max = 128 * kMebibyte, .cpu_max = 0},
       .stock_fails = true},
  };
}

}  // namespace rkv::attacks
