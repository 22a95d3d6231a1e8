#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "state.h"

namespace rkv::linearizability {

// A set of small numbers that fills up from below. Whole words of ones at its start and of zeros at
// its end cost no time.
class WindowBits {
 public:
  explicit WindowBits(std::size_t size) : words_(size / 64 + 1) {}

  bool test(std::size_t i) const { return (words_[i / 64] >> (i % 64) & 1) != 0; }
  void set(std::size_t i);
  void clear(std::size_t i);

  // The words from begin() up to but not including end() define the set: all words before them are
  // ones, all after them are zeros. begin() is never above end().
  std::size_t begin() const { return begin_; }
  std::size_t end() const { return end_; }
  std::uint64_t word(std::size_t i) const { return words_[i]; }

 private:
  std::vector<std::uint64_t> words_;  // the last one is never all ones
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

// The operations that a search has in its order.
struct Configuration {
  WindowBits answered{0};
  WindowBits unanswered{0};
};

// The configurations and states that a search has visited. It need not visit one again, nor the
// same one with more unanswered operations used.
class ConfigurationSet {
 public:
  // Adds it if it is new; returns whether it was.
  bool add(const Configuration& configuration, const State& state);
  void clear();

 private:
  struct Entry {
    std::uint64_t hash = 0;
    std::uint32_t next = 0;   // next entry in the bucket; 0: none
    std::uint32_t words = 0;  // number of words of both sets together, in words_ from `first` on
    std::uint64_t first = 0;
    std::uint32_t answered_begin = 0;
    std::uint32_t answered_end = 0;
    std::uint32_t unanswered_begin = 0;
    State state;
  };

  bool covers(const Entry& entry, const Configuration& configuration) const;
  void insert(std::uint64_t hash, const Configuration& configuration, const State& state);
  void grow();

  std::vector<std::uint32_t> buckets_;  // the first entry of each bucket, from 1; 0: none
  std::vector<Entry> entries_;
  std::vector<std::uint64_t> words_;
};

}  // namespace rkv::linearizability
