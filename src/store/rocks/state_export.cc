#include "store/rocks/state_export.h"

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "base/failpoint.h"
#include "store/files/state_folder.h"

namespace rkv::storage {

StateExport::StateExport(RocksDatabase& database, std::string folder,
                         std::function<void(std::function<void()> task)> post)
    : database_(database), folder_(std::move(folder)), post_(std::move(post)) {
  drop_copy();
}

void StateExport::make_copy(CopyDone done) {
  thread_.run([this, done = std::move(done)] { post_([done, copied = copy()] { done(copied); }); });
}

Result<env::StateFiles> StateExport::copy() {
  present_ = {};
  const Result<Position> position = database_.position();
  if (!position.ok()) return position.status();
  Status status = remove_own_files(folder_);
  if (status.ok()) status = database_.make_copy(folder_);
  RKV_FAILPOINT(export_after_copy);
  if (!status.ok()) return status;
  env::StateFiles files;
  files.position = position.value();
  std::map<std::string, env::StateFile> unchanged;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, error)) {
    if (is_ending_) return Status::unavailable("the replica stops");
    env::StateFile file{entry.path().filename().string(), size_of(entry.path().string()), {}};
    const auto known = known_.find(file.name);
    if (known != known_.end()) {
      file = known->second;
    } else {
      const Result<env::StateFileHash> hash = hash_file(entry.path().string());
      if (!hash.ok()) return hash.status();
      file.hash = hash.value();
    }
    if (has_records(file.name)) unchanged[file.name] = file;
    files.files.push_back(std::move(file));
  }
  if (error) return Status::unavailable(folder_ + ": " + error.message());
  known_ = std::move(unchanged);
  present_ = files;
  return files;
}

void StateExport::read(std::size_t file, std::uint64_t offset, std::size_t size, ReadDone done) {
  thread_.run([this, file, offset, size, done = std::move(done)] {
    auto part = std::make_shared<Result<std::string>>(
        file < present_.files.size()
            ? read_part(folder_ + "/" + present_.files[file].name, offset, size)
            : Status::invalid("the copy has no such file"));
    post_([done, part] { done(std::move(*part)); });
  });
}

void StateExport::drop_copy() {
  thread_.run([this] {
    present_ = {};
    // What stays behind is removed before the next copy is made.
    static_cast<void>(remove_own_files(folder_));
  });
}

}  // namespace rkv::storage
