#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client.h"
#include "client/core/results.h"

namespace rkv::client {

struct LoaderOptions {
  std::size_t calls_max = 1024;  // puts under way at once
  std::size_t bytes_max =
      8 * 1024 * 1024;             // bytes of their keys and values; fewer on a slow network
  Duration timeout = seconds(10);  // for one put, from when it is sent; and for start()
};

// Counters of a loader.
struct LoaderTotals {
  std::uint64_t stored = 0;       // acknowledged puts, and puts whose value a later put replaced
                                  // before it was sent
  std::uint64_t value_bytes = 0;  // bytes of their values
  std::uint64_t skipped = 0;      // puts whose condition did not hold
  std::uint64_t failed = 0;       // puts that ended in any other way
};

// Puts many keys, with many puts under way at once. It uses an AsyncClient, whose comment describes
// retries. For one thread; the calls that wait say so. Puts of different keys may be executed in
// any order. If a key is put while an earlier put of it is under way, the new value waits until
// that put ends. Only the last waiting value is sent; the values before it get its outcome.
//
// The cluster keeps a client's answers until a later write says that they have arrived. So the last
// put before a drain() waits until nearly all others have ended. Otherwise each load would leave a
// whole window of answers in its host's share of that memory (docs/clients.txt).
//
// The loader gives up when a put has failed after at least three quarters of its timeout because no
// server executed it, and no other put was acknowledged in that time. Then all puts that are not
// under way yet fail at once, as kUnavailable.
class Loader {
 public:
  // Called for each put that failed, from within the calls below.
  using OnFailure = std::function<void(const std::string& key, const Status& status)>;

  // It has connections of its own to the target of `first`, and records as that client does. It
  // learns the other replicas, and sends its puts to the leader.
  Loader(const Client& first, const LoaderOptions& options, OnFailure on_failure);
  // Does not wait for puts that are under way, and does not report their outcomes: call drain()
  // first.
  ~Loader();
  Loader(const Loader&) = delete;
  Loader& operator=(const Loader&) = delete;

  // Waits for the first server that answers. kUnavailable, with the reason of each server, if none
  // does.
  Status start();

  // Takes a put; waits while the window is full. The put may begin only in the next call of put()
  // or drain(). A key or value over its limit fails at once.
  // If its lease has ended, the put counts as stored: the key would be gone by now.
  // `condition` is checked in one transaction with the put, which then needs the right to read.
  void put(const std::string& key, std::string value, LeaseId lease = 0,
           std::optional<Compare> condition = std::nullopt);

  // Waits until every put has ended.
  void drain();

  bool gave_up() const;
  // The highest position in any answer to a put: for Client::saw().
  Position seen() const;
  const LoaderTotals& totals() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::client
