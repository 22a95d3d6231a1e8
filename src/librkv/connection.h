#pragma once

#include <absl/functional/function_ref.h>
#include <sys/types.h>

#include <cstdint>
#include <memory>

#include "base/status.h"
#include "client/core/client.h"

namespace rkv::library {

// Tells a process from its parent and from its children.
struct ProcessMark {
  pid_t pid = 0;
  std::uint64_t forks = 0;  // that led to it; a descendant can have the pid of an ancestor

  static ProcessMark now();
  bool operator==(const ProcessMark&) const = default;
};

// Keeps the memory at `inherited` reachable, so that no leak checker reports it. A child of fork()
// must not destroy objects of its parent that have descriptors or locks: the parent shares the
// epoll instance, the child may have reused the numbers, and a lock may be held by a thread that is
// gone.
void abandon(const void* inherited) noexcept;

// A client::Client inside a program of others, which may fork or run out of memory or descriptors.
// The client is made at its first use, and again after each of these events. For one thread at a
// time.
class Connection {
 public:
  // If `target` is a failure, every use fails with that.
  Connection(Result<client::Target> target, const client::ClientOptions& options);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Runs `call` with the client of this process, or returns why there is none. Passes
  // std::bad_alloc on, and then begins anew at the next use.
  Status use(absl::FunctionRef<void(client::Client&)> call);
  // Sets ClientOptions::is_large for all later uses.
  void use_large_bounds() noexcept;

 private:
  Status open();
  void close() noexcept;

  Result<client::Target> target_;
  client::ClientOptions options_;
  Position seen_ = 0;  // by the clients before the present one
  ProcessMark owner_;  // made the client
  // Freed before the client is destroyed, which needs a little memory and must not fail. If
  // another thread takes that memory first, the program ends with std::bad_alloc.
  std::unique_ptr<char[]> reserve_;  // its pages are never touched
  std::unique_ptr<client::Client> client_;
};

}  // namespace rkv::library
