#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <thread>

#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "raw_client.h"
#include "rpc/server.h"
// Last: rpcgen makes macros of the procedures' names.
#include "unit/rpc/ledger_service.h"

namespace rkv::rpc {

// A server of both versions of the ledger program on a loopback port. Its loop is run by a thread
// after start(), and by the test otherwise.
class LedgerServer {
 public:
  explicit LedgerServer(const ServerLimits& limits = {});
  ~LedgerServer();
  LedgerServer(const LedgerServer&) = delete;
  LedgerServer& operator=(const LedgerServer&) = delete;

  void start();
  // Runs `task` on the loop's thread and waits for it.
  void on_loop(const std::function<void()>& task);
  // Waits until `condition`, looked at on the loop's thread, is true; fails the test after
  // kPatience.
  void wait_until(const std::string& what, const std::function<bool()>& condition);
  ServerCounters counters();
  std::size_t calls_waiting();

  const net::Address& address() const { return address_; }
  net::EventLoop& loop() { return loop_; }
  // The loop's thread only, once started.
  Server& server() { return server_; }
  Ledger& ledger() { return ledger_; }

 private:
  net::EventLoop loop_;
  NullLogger logger_;
  Ledger ledger_;
  Server server_;
  net::Address address_;
  std::thread thread_;
};

// Runs `body` in a child process, without threads, and returns what wait() says of its end. A
// failed assertion in it ends the child with kChildFailed. What the child wrote to stderr goes to
// `errors`.
constexpr int kChildFailed = 99;
int run_in_child(const std::function<void()>& body, std::string* errors);

}  // namespace rkv::rpc
