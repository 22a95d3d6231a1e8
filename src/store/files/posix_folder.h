#pragma once

#include <string>
#include <utility>

#include "base/env/folder.h"

namespace rkv::storage {

// A folder of the operating system. It keeps no file open, so a removal frees the room at once.
class PosixFolder final : public env::Folder {
 public:
  // The folder is `name` in `parent`, which must exist.
  PosixFolder(std::string parent, const std::string& name)
      : parent_(std::move(parent)), path_(parent_ + "/" + name) {}

  std::vector<File> list() const override;
  Result<std::string> read(const std::string& name, std::uint64_t offset,
                           std::size_t size) const override;
  Status write(const std::string& name, std::uint64_t offset, std::string_view bytes) override;
  void remove(const std::string& name) override;
  Status sync() override;
  Status rename(const std::string& from, const std::string& to) override;
  Space space() const override;
  std::string path() const override { return path_; }

 private:
  std::string path_of(const std::string& name) const { return path_ + "/" + name; }

  const std::string parent_;
  const std::string path_;
};

}  // namespace rkv::storage
