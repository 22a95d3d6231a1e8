#include "store/reclaim/shadow_filter.h"

#include <string>

#include "store/files/format.h"

namespace rkv::storage {
namespace {

// DB::CompactFiles() runs on its caller's thread. RocksDB's own compactions do not, and so get no
// filter.
thread_local const ShadowFilter* filter_of_thread = nullptr;

class ShadowedRecords final : public rocksdb::CompactionFilter {
 public:
  explicit ShadowedRecords(const ShadowFilter& filter) : filter_(filter) {}

  const char* Name() const override { return "rkv.ShadowFilter"; }
  Decision FilterV2(int /*level*/, const rocksdb::Slice& key, ValueType /*type*/,
                    const rocksdb::Slice& value, std::string* /*new_value*/,
                    std::string* skip_until) const override {
    return decide(key, &value, *skip_until);
  }
  Decision FilterBlobByKey(int /*level*/, const rocksdb::Slice& key, std::string* /*new_value*/,
                           std::string* skip_until) const override {
    return decide(key, nullptr, *skip_until);
  }

 private:
  // Unlike kRemove, this leaves no delete behind. The later table shadows older records too.
  Decision decide(const rocksdb::Slice& key, const rocksdb::Slice* record,
                  std::string& skip_until) const {
    if (!filter_.is_shadowed(key, record)) return Decision::kKeep;
    skip_until.assign(key.ToStringView()).push_back('\0');
    return Decision::kRemoveAndSkipUntil;
  }

  const ShadowFilter& filter_;
};

class ShadowFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  const char* Name() const override { return "rkv.ShadowFilter"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& /*context*/) override {
    if (filter_of_thread == nullptr) return nullptr;
    return std::make_unique<ShadowedRecords>(*filter_of_thread);
  }
};

}  // namespace

std::shared_ptr<rocksdb::CompactionFilterFactory> ShadowFilter::factory() {
  return std::make_shared<ShadowFilterFactory>();
}

ShadowFilter::ShadowFilter(rocksdb::DB& database, const rocksdb::Snapshot& snapshot)
    : database_(database) {
  options_.snapshot = &snapshot;
  filter_of_thread = this;
}

ShadowFilter::~ShadowFilter() { filter_of_thread = nullptr; }

// Each record of an entry has its own position, so another record is a later one.
bool ShadowFilter::is_shadowed(const rocksdb::Slice& key, const rocksdb::Slice* record) const {
  if (!key.ToStringView().starts_with(kEntryPrefix)) return false;
  rocksdb::PinnableSlice present;
  const rocksdb::Status status =
      database_.Get(options_, database_.DefaultColumnFamily(), key, &present);
  return status.IsNotFound() || (status.ok() && record != nullptr && present.compare(*record) != 0);
}

}  // namespace rkv::storage
