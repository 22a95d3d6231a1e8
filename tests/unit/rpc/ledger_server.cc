#include "ledger_server.h"

#include <cppunit/TestAssert.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <future>

namespace rkv::rpc {

LedgerServer::LedgerServer(const ServerLimits& limits) : server_(loop_, logger_, "ledger", limits) {
  server_.add_program(LEDGER_PROG, LEDGER_V2, ledger_prog_2, &ledger_);
  server_.add_program(LEDGER_PROG, LEDGER_V3, ledger_prog_3, &ledger_);
  const Result<net::Address> address = server_.listen(net::Address::parse("127.0.0.1", 0).value());
  CPPUNIT_ASSERT_MESSAGE(address.status().to_string(), address.ok());
  address_ = address.value();
}

LedgerServer::~LedgerServer() {
  if (thread_.joinable()) {
    loop_.stop();
    thread_.join();
  }
  ledger_.waiting.clear();
}

void LedgerServer::start() {
  thread_ = std::thread([this] { loop_.run(); });
}

void LedgerServer::on_loop(const std::function<void()>& task) {
  if (!thread_.joinable()) {
    task();
    return;
  }
  std::promise<void> ran;
  std::future<void> done = ran.get_future();
  loop_.post([&task, &ran] {
    task();
    ran.set_value();
  });
  // Without a deadline of its own: the task refers to this stack.
  done.get();
}

void LedgerServer::wait_until(const std::string& what, const std::function<bool()>& condition) {
  const TimePoint deadline = net::EventLoop::read_clock() + kPatience;
  if (!thread_.joinable()) {
    // The loop would wait for the sweep before it looked again at what does not come over a socket.
    CPPUNIT_ASSERT_MESSAGE(what, loop_.run_until(condition, deadline));
    return;
  }
  bool is_true = false;
  while (!is_true) {
    on_loop([&] { is_true = condition(); });
    CPPUNIT_ASSERT_MESSAGE(what, net::EventLoop::read_clock() < deadline);
    if (!is_true) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

ServerCounters LedgerServer::counters() {
  ServerCounters counters;
  on_loop([&] { counters = server_.counters(); });
  return counters;
}

std::size_t LedgerServer::calls_waiting() {
  std::size_t count = 0;
  on_loop([&] { count = ledger_.waiting.size(); });
  return count;
}

int run_in_child(const std::function<void()>& body, std::string* errors) {
  std::array<int, 2> ends{};
  CPPUNIT_ASSERT_EQUAL(0, pipe(ends.data()));
  std::fflush(nullptr);
  const pid_t child = fork();
  CPPUNIT_ASSERT(child >= 0);
  if (child == 0) {
    const rlimit no_core{0, 0};
    setrlimit(RLIMIT_CORE, &no_core);
    dup2(ends[1], STDERR_FILENO);
    close(ends[0]);
    close(ends[1]);
    try {
      body();
    } catch (const std::exception& failure) {
      std::fprintf(stderr, "%s\n", failure.what());
      _exit(kChildFailed);
    }
    _exit(0);
  }
  close(ends[1]);
  std::array<char, 4096> bytes{};
  for (ssize_t count = 0; (count = read(ends[0], bytes.data(), bytes.size())) > 0;) {
    errors->append(bytes.data(), static_cast<std::size_t>(count));
  }
  close(ends[0]);
  int status = 0;
  CPPUNIT_ASSERT_EQUAL(child, waitpid(child, &status, 0));
  return status;
}

}  // namespace rkv::rpc
