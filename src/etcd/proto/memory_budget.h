#pragma once

#include <cstddef>

#include "base/check.h"

namespace rkv::etcd {

// An amount that many calls share. Only a Reservation changes its use. The use may exceed the
// limit, because the size of an answer is known only when it is there. The holder of the
// reservation then decides whether it waits, drops the answer, or fails. For one thread.
class Budget {
 public:
  explicit Budget(std::size_t limit) : limit_(limit) {}
  ~Budget() { RKV_CHECK(used_ == 0, "a budget outlives its reservations"); }
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;

  std::size_t limit() const { return limit_; }
  std::size_t used() const { return used_; }
  bool is_exceeded() const { return used_ > limit_; }

 private:
  friend class Reservation;

  const std::size_t limit_;
  std::size_t used_ = 0;
};

// A part of a budget. Its destructor returns it.
class Reservation {
 public:
  explicit Reservation(Budget& budget, std::size_t size = 0) : budget_(budget) { resize(size); }
  ~Reservation() { resize(0); }
  Reservation(const Reservation&) = delete;
  Reservation& operator=(const Reservation&) = delete;

  std::size_t size() const { return size_; }
  void resize(std::size_t size) {
    budget_.used_ = budget_.used_ - size_ + size;
    size_ = size;
  }
  void grow(std::size_t amount) { resize(size_ + amount); }

 private:
  Budget& budget_;
  std::size_t size_ = 0;
};

// All budgets of a gateway. Each counts bytes, except for `watches`.
struct MemoryBudget {
  static constexpr std::size_t kRefetchDivisor = 16;
  static constexpr std::size_t kRequestBytesMax = std::size_t{96} << 20;
  static constexpr std::size_t kWatchesMax = 20'000;

  // `bytes_max` is --memory-mb.
  explicit MemoryBudget(std::size_t bytes_max)
      : replies(bytes_max), refetches(bytes_max / kRefetchDivisor), connections(bytes_max) {}

  Budget replies;                     // that are being read from rkv
  Budget refetches;                   // events of deferred watches that are being read again
  Budget connections;                 // unread replies, unfinished requests, and streams
  Budget requests{kRequestBytesMax};  // of the calls that are at rkv
  Budget watches{kWatchesMax};        // of all streams
};

}  // namespace rkv::etcd
