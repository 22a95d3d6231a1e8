#pragma once

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <string>
#include <vector>

#include "base/random.h"
#include "sim/linearizability/operation.h"

namespace rkv::chaos {

// Chooses the operations of a load, and records their results.
class Workload {
 public:
  virtual ~Workload() = default;
  Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  // A new operation: its kind, key and argument.
  virtual linearizability::Operation next() = 0;
  // The operation has ended; `server` was asked.
  virtual void ended(const linearizability::Operation& operation, const std::string& server) = 0;
  // Writes the rest of the file; false if that failed. To be called once, at the end.
  virtual bool save() = 0;
};

// Puts of different values, and gets, on a few random keys. A key is replaced by a new one when it
// has too many operations, or too many with an unknown outcome, for a checker.
class RegisterWorkload final : public Workload {
 public:
  // Replaces the file. `seed` determines the operations, and is a part of the keys: loads with
  // different seeds share no key.
  RegisterWorkload(const std::string& file, std::size_t keys, std::uint64_t read_percent,
                   std::uint64_t seed);

  linearizability::Operation next() override;
  void ended(const linearizability::Operation& operation, const std::string& server) override;
  bool save() override;

 private:
  struct Key {
    std::string name;
    std::size_t operations = 0;
    std::size_t unknown = 0;
  };
  // A search for an order takes longer with each operation that may or may not have happened.
  static constexpr std::size_t kUnknownMax = 10;
  static constexpr std::size_t kOperationsMax = 2000;

  void renew(Key& key);

  std::ofstream file_;
  const std::uint64_t read_percent_;
  const std::uint64_t seed_;
  Random random_;
  std::vector<Key> keys_;
  std::uint64_t next_key_ = 1;
  std::uint64_t next_value_ = 1;
};

// Puts, each with a new key. For each acknowledged put a line "KEY VALUE" is added to the file.
class RecordWorkload final : public Workload {
 public:
  // Appends to the file. `seed` is a part of the keys: loads with different seeds share no key.
  RecordWorkload(const std::string& file, std::size_t value_size, std::uint64_t seed);

  linearizability::Operation next() override;
  void ended(const linearizability::Operation& operation, const std::string& server) override;
  bool save() override;

 private:
  std::ofstream file_;
  const std::size_t value_size_;
  const std::uint64_t seed_;
  std::uint64_t next_key_ = 1;
};

}  // namespace rkv::chaos
