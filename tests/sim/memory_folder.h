#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/folder.h"
#include "base/random.h"

namespace rkv::sim {

// A folder in memory, which counts what is read, and can lose its power. For one thread.
class MemoryFolder final : public env::Folder {
 public:
  std::vector<File> list() const override;
  Result<std::string> read(const std::string& name, std::uint64_t offset,
                           std::size_t size) const override;
  Status write(const std::string& name, std::uint64_t offset, std::string_view bytes) override;
  void remove(const std::string& name) override;
  Status sync() override;
  Status rename(const std::string& from, const std::string& to) override;
  Space space() const override { return {UINT64_MAX, free_bytes_}; }
  std::string path() const override { return "memory"; }

  void set_free_bytes(std::uint64_t bytes) { free_bytes_ = bytes; }
  // Something now relies on all writes so far, so no cut of the power has come during them.
  void settle() { unsettled_.clear(); }
  // The power has failed at some moment since then. What was written after that moment is missing
  // or garbage. Files that were removed since the last creation may be back.
  void cut_power(Random& random);

  std::map<std::string, std::string>& files() { return files_; }
  std::uint64_t read_bytes() const { return read_bytes_; }

 private:
  std::map<std::string, std::string> files_;
  std::map<std::string, std::uint64_t> unsettled_;  // the offsets of the first such writes
  std::map<std::string, std::string> removed_;
  mutable std::uint64_t read_bytes_ = 0;
  std::uint64_t free_bytes_ = UINT32_MAX;
};

}  // namespace rkv::sim
