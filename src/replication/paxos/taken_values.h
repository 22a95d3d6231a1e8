#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>

#include "base/time.h"
#include "replication/paxos/value.h"

namespace rkv::paxos {

// Values that a leader has taken and not proposed yet, the oldest first.
class TakenValues {
 public:
  bool empty() const { return values_.empty(); }
  std::size_t size() const { return values_.size(); }
  std::size_t bytes() const { return bytes_; }
  const Value& front() const { return values_.front().value; }

  // Nobody waits for the value any more after `deadline`.
  void push(Value value, TimePoint deadline) {
    bytes_ += value.size();
    values_.push_back({std::move(value), deadline});
  }
  Value pop() {
    Value value = std::move(values_.front().value);
    values_.pop_front();
    bytes_ -= value.size();
    return value;
  }
  void drop_expired(TimePoint now) {
    while (!empty() && values_.front().deadline <= now) pop();
  }
  void put_first(const auto& is_urgent) {
    std::stable_partition(values_.begin(), values_.end(),
                          [&](const Taken& each) { return is_urgent(each.value); });
  }

 private:
  struct Taken {
    Value value;
    TimePoint deadline;
  };

  std::deque<Taken> values_;
  std::size_t bytes_ = 0;
};

}  // namespace rkv::paxos
