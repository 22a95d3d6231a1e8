// Compiled alone: the fuzzers link it without the simulator.

#include "sim/memory_folder.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::sim {

std::vector<env::Folder::File> MemoryFolder::list() const {
  std::vector<File> listed;
  listed.reserve(files_.size());
  for (const auto& [name, bytes] : files_) listed.push_back({name, bytes.size(), 0});
  return listed;
}

Result<std::string> MemoryFolder::read(const std::string& name, std::uint64_t offset,
                                       std::size_t size) const {
  const auto file = files_.find(name);
  if (file == files_.end() || offset >= file->second.size()) return std::string();
  read_bytes_ += std::min(size, file->second.size() - offset);
  return file->second.substr(offset, size);
}

Status MemoryFolder::write(const std::string& name, std::uint64_t offset, std::string_view bytes) {
  if (offset != 0 && !files_.contains(name)) return Status::unavailable("no such file");
  if (offset == 0) removed_.clear();
  std::string& file = files_[name];
  RKV_CHECK(offset <= file.size(), "a write leaves no hole");
  file.replace(offset, std::string::npos, bytes);
  unsettled_.emplace(name, offset);
  return {};
}

void MemoryFolder::remove(const std::string& name) { removed_.insert(files_.extract(name)); }

Status MemoryFolder::sync() {
  removed_.clear();
  return {};
}

Status MemoryFolder::rename(const std::string& from, const std::string& to) {
  RKV_CHECK(files_.contains(from) && !files_.contains(to), "a file gets a free name");
  files_[to] = std::move(files_.extract(from).mapped());
  unsettled_.erase(to);
  return sync();
}

void MemoryFolder::cut_power(Random& random) {
  for (auto& [name, bytes] : std::exchange(removed_, {})) {
    if (random.below(4) == 0) files_.emplace(name, std::move(bytes));
  }
  for (const auto& [name, offset] : std::exchange(unsettled_, {})) {
    const auto file = files_.find(name);
    if (file == files_.end() || random.below(3) == 0) continue;
    std::string& bytes = file->second;
    const std::size_t size = bytes.size();
    bytes.resize(offset + random.below(size - offset + 1));
    if (random.below(2) == 0) bytes.resize(size, static_cast<char>(random.below(2)));
  }
}

}  // namespace rkv::sim
