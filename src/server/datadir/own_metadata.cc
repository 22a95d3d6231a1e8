#include "server/datadir/own_metadata.h"

#include <utility>

#include "base/xdr.h"
#include "store/rocks/damaged_state.h"

namespace rkv::datadir {
namespace {

// The record without the progress of the other replicas, which is new each second under a load. Its
// loss would do no harm: an old copy of a peer's directory might be noticed later.
admission::Record without_progress(admission::Record record) {
  for (auto& [id, progress] : record.peers) progress.batch = 0;
  return record;
}

}  // namespace

OwnMetadata::OwnMetadata(ReplicaFiles& files, std::function<const MembersAt&()> newest)
    : files_(files), newest_(std::move(newest)), copy_path_(own_copy_path_of(files.directory())) {}

Status OwnMetadata::begin_copy(const admission::Record& record) {
  if (!files_.has_common_log()) return {};
  const Result<storage::RocksDatabase::OwnMetadata> own = files_.store().database().own_metadata();
  if (!own.ok()) return own.status();
  own_ = own.value();
  copied_record_ = without_progress(record);
  const Status copied = storage::write_metadata_copy(copy_path_, copied_metadata());
  if (!copied.ok()) files_.logger().warning("{}", copied.reason());
  copier_ = std::make_unique<posix::TaskThread>();
  return {};
}

storage::RocksDatabase::OwnMetadata OwnMetadata::copied_metadata() const {
  storage::RocksDatabase::OwnMetadata copied = own_;
  if (newest_().slot != 0) copied[kNewestMembersKey] = xdr::encode(newest_());
  return copied;
}

// `done` waits for the copy too. If that fails, for example because the disk is full, it only
// cannot help any more.
void OwnMetadata::put(const char* name, std::string value, std::function<void()> done) {
  own_[name] = value;
  files_.store().put_metadata(name, std::move(value), [this, done = std::move(done)] {
    if (copier_ == nullptr) return done();
    copier_->run([this, done, copied = copied_metadata()] {
      const Status written = storage::write_metadata_copy(copy_path_, copied);
      files_.loop().post([this, done, written] {
        if (!written.ok()) files_.logger().warning("{}", written.reason());
        done();
      });
    });
  });
}

void OwnMetadata::save(const admission::Record& record, std::function<void()> done) {
  admission::Record copied = without_progress(record);
  if (copied == copied_record_) {
    own_[kRecordKey] = record.encode();
    return files_.store().put_metadata(kRecordKey, record.encode(), std::move(done));
  }
  copied_record_ = std::move(copied);
  put(kRecordKey, record.encode(), std::move(done));
}

}  // namespace rkv::datadir
