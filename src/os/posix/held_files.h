#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace rkv::posix {

// Holds the files of a folder open, so that it can write them again if another program removes
// them. Jobs that tidy up do so with names such as *.log. Thread-safe, but nobody may write to the
// files during put_back().
class HeldFiles {
 public:
  static constexpr std::size_t kOpenMax = 64;  // the loss of further files is only noticed

  // `folder` is a descriptor of `path`, and must outlive the object. If the folder is made again,
  // that descriptor then means the new one.
  HeldFiles(std::string path, int folder) : path_(std::move(path)), folder_(folder) {}
  ~HeldFiles();
  HeldFiles(const HeldFiles&) = delete;
  HeldFiles& operator=(const HeldFiles&) = delete;

  // Of a file in a subfolder, only the size is kept: nobody needs its content.
  void hold(const std::string& name);
  void release(const std::string& name);

  // Writes the removed files again, durably. Returns their names, and whether each is back.
  std::map<std::string, bool> put_back();
  // If this file of a subfolder was removed, a file of zeros takes its place.
  void replace_unneeded(const std::string& name);

 private:
  bool is_gone(const std::string& name) const;
  bool make_folder() const;
  bool write_again(const std::string& name, int& descriptor) const;

  const std::string path_;
  const int folder_;
  std::mutex mutex_;
  std::map<std::string, int> descriptors_;              // under mutex_; -1: none
  std::map<std::string, std::int64_t> unneeded_sizes_;  // the same
};

}  // namespace rkv::posix
