// Clients that make calls and do not read the answers.

#include <vector>

#include "attack.h"
#include "scene.h"

namespace rkv::attacks {
namespace {

const Setup kShortWrites = {.options = {"--write-timeout-s", "1"}};
constexpr Duration kWriteDeadline{6000};
constexpr int kSmallReceive = 4096;  // bytes that the attacker's kernel buffers for him
constexpr std::string_view kBigKey = "big";

// Stores the value that the attacks read.
void store_big_value(Scene& scene) {
  Socket socket = scene.connect();
  const Answer answer = socket.ask(put_call(1, kBigKey, std::string(kMebibyte, 'v')));
  scene.expect(answer.status() == 0U, "the big value is not stored: " + answer.what);
  for (int i = 0; i < 3 && answer.status() == 0U; ++i) socket.ask(get_call(2, kBigKey));
  scene.measure_from_here();
}

std::string many_gets(std::size_t count) {
  std::string calls;
  for (std::size_t i = 0; i < count; ++i) {
    calls += record(get_call(static_cast<std::uint32_t>(i), kBigKey));
  }
  return calls;
}

// Unread answers are limited for each connection (output_per_connection_max): above that, the
// server does not read its calls. If the client reads nothing for too long, the connection is
// closed (write_timeout).
void unread_gets(Scene& scene) {
  store_big_value(scene);
  Socket socket = scene.connect(kSmallReceive);
  const std::string calls = many_gets(64);
  socket.send_all(calls);
  scene.hold();
  // Finds out that the connection is closed without reading: sends more until that fails.
  const Deadline deadline(kWriteDeadline);
  while (!scene.failed() && !deadline.passed() && socket.send_some("x") > 0) {
    pause_for(Duration(50));
  }
  if (!scene.failed()) {
    scene.expect(socket.closed(), "not closed for answers that are not read", Verdict::kHeld);
  }
}

// The same on 16 connections. They ask for more than all connections may have together, and read a
// few bytes now and then, so that no deadline applies: the memory of each must stay within its
// limit.
void unread_trickle(Scene& scene) {
  store_big_value(scene);
  const std::string calls = many_gets(64);
  std::vector<Socket> sockets;
  for (int i = 0; i < 16; ++i) {
    sockets.push_back(scene.connect(kSmallReceive));
    sockets.back().send_all(calls);
  }
  scene.hold_while([&] {
    for (Socket& socket : sockets) socket.read_some(1);
    pause_for(Duration(20));
  });
}

// More connections than the output limit of all allows (output_bytes_max, 512 MiB), and each reads
// a byte now and then. The connection with the most output is closed; other clients must not get
// BUSY because of it.
void fill_output(Scene& scene) {
  store_big_value(scene);
  const std::string calls = many_gets(12);
  std::vector<Socket> sockets;
  for (int i = 0; i < 150 && !scene.failed(); ++i) {
    sockets.push_back(scene.connect(kSmallReceive));
    sockets.back().send_all(calls);
    sockets.back().wait_to_read(patience());
  }
  scene.hold_while([&] {
    for (Socket& socket : sockets) socket.read_some(1);
    pause_for(Duration(20));
  });
}

// The same at the same moment, so that the calls of every connection are read in one turn. The
// answers that are made in one turn are limited (output_per_turn_max), so that other clients need
// not wait for all of them.
void burst(Scene& scene) {
  store_big_value(scene);
  const std::string calls = many_gets(12);
  std::vector<Socket> sockets;
  sockets.reserve(150);
  for (int i = 0; i < 150; ++i) sockets.push_back(scene.connect(kSmallReceive));
  for (Socket& socket : sockets) socket.send_all(calls);
  scene.hold_while([&] {
    for (Socket& socket : sockets) socket.read_some(1);
    pause_for(Duration(20));
  });
}

// Small calls as fast as the server accepts them, without reading answers. The server stops reading
// (output_per_connection_max, calls_per_connection_max), so that its memory is bounded; then
// write_timeout closes the connection.
void unread_flood(Scene& scene) {
  Socket socket = scene.connect(kSmallReceive);
  std::string calls;
  for (std::uint32_t i = 0; i < 1000; ++i) calls += record(call({.xid = i}));
  std::string_view left = calls;
  scene.hold_while([&] {
    const Deadline turn(Duration(50));
    while (!turn.passed()) {
      const std::size_t sent = socket.send_some(left);
      if (sent == 0) break;
      left.remove_prefix(sent);
      if (left.empty()) left = calls;
    }
    pause_for(Duration(5));
  });
}

}  // namespace

std::vector<Attack> slow_reader_attacks() {
  // At most 4 MiB wait, and the answer that exceeds this limit; buffers grow by doubling.
  const Bounds one = {.memory_growth_max = 24 * kMebibyte};
  const Bounds sixteen = {.memory_growth_max = 16 * 12 * kMebibyte};
  const Bounds all = {.memory_growth_max = 700 * kMebibyte};
  // A buffer may be twice as large as its contents, which are limited to 512 MiB in all.
  const Bounds at_once = {
      .memory_growth_max = 1024 * kMebibyte, .cpu_max = 0, .others_wait_max = Duration(1000)};
  return {
      {.name = "unread-gets",
       .what = "64 GETs of 1 MiB, and no answer is read",
       .run = unread_gets,
       .setup = kShortWrites,
       .bounds = one,
       .stock_fails = true},
      {.name = "unread-trickle",
       .what = "16 times 64 GETs of 1 MiB, a byte read every 20 ms",
       .run = unread_trickle,
       .bounds = sixteen,
       .stock_fails = true},
      {.name = "fill-output",
       .what = "150 times 12 GETs of 1 MiB, a byte read every 20 ms",
       .run = fill_output,
       .bounds = all,
       .stock_fails = true},
      {.name = "burst",
       .what = "the same at once: 1,800 GETs of 1 MiB",
       .run = burst,
       .bounds = at_once,
       .stock_fails = true},
      {.name = "unread-flood",
       .what = "NULL calls without end, and no answer is read",
       .run = unread_flood,
       .bounds = {.memory_growth_max = 24 * kMebibyte, .cpu_max = 0},
       .stock_fails = true},
  };
}

}  // namespace rkv::attacks
