#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/status.h"
#include "rkv/io/spool.h"

namespace rkv::cli {

// Sorts values by their keys, in bounded memory: an external merge sort. All are added before the
// first one is taken. No key may come twice. It fails as a Spool does.
class SortedSpool {
 public:
  static constexpr std::size_t kRunBytes = std::size_t{16} << 20;

  // `free_bytes`: see Spool.
  explicit SortedSpool(std::uint64_t free_bytes, std::size_t run_bytes = kRunBytes)
      : run_bytes_(run_bytes), spool_(free_bytes) {}

  Status add(std::string key, std::string value);
  // The lowest key that is left, until take(); null at the end.
  const std::string* next_key() const;
  // Removes that key, and returns its value.
  Result<std::string> take();

 private:
  // The rest of a sorted part of the spool, in which keys and values alternate.
  struct Run {
    std::uint64_t offset = 0;
    std::uint64_t end = 0;
  };

  Status queue(Run run);
  bool is_next_in_memory() const;

  const std::size_t run_bytes_;
  std::map<std::string, std::string> in_memory_;  // the last run
  std::size_t bytes_ = 0;
  Spool spool_;
  std::map<std::string, Run> runs_;  // by their next keys
};

}  // namespace rkv::cli
