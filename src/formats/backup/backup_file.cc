#include "formats/backup/backup_file.h"

#include <string_view>

#include "base/bytes.h"
#include "base/json.h"
#include "formats/backup/snapshot_source.h"
#include "model/kv/lease.h"
#include "model/kv/lease_table.h"

namespace rkv::backup {
namespace {

constexpr std::string_view kAdviceIfEdited =
    "if it was edited on purpose, 'rkv load --ignore-hash' puts its keys into a running cluster";

// The functions of input name the file, and the callers of this class do so too.
Status without_name(const Status& failure, const std::string& name) {
  const std::string prefix = printable(name, 300) + ": ";
  const std::string& reason = failure.reason();
  return Status::invalid(reason.starts_with(prefix) ? reason.substr(prefix.size()) : reason);
}

}  // namespace

Result<std::unique_ptr<BackupFile>> BackupFile::open(const std::string& path,
                                                     const Options& options) {
  using input::InputFile;
  Result<std::unique_ptr<InputFile>> file =
      path == "-" ? InputFile::standard_input() : InputFile::open(path);
  if (!file.ok()) return without_name(file.status(), path);
  std::unique_ptr<BackupFile> backup(new BackupFile(std::move(file).value()));
  if (Status status = backup->begin(options); !status.ok()) return status;
  return backup;
}

Status BackupFile::as_fault_of_file(const Status& failure) const {
  const bool is_of_spool = failure.code() == StatusCode::kUnavailable;
  return failure.ok() || is_of_spool ? failure : without_name(failure, file_->name());
}

Status BackupFile::begin(const Options& options) {
  const bool is_regular = file_->is_regular();
  if (options.is_read_twice && !is_regular) {
    auto copy = input::InputFile::spool({}, *file_, options.spool_folder);
    if (!copy.ok()) return as_fault_of_file(copy.status());
    file_ = std::move(copy).value();
  }
  const Result<input::FileStamp> stamp = file_->stamp();
  if (!stamp.ok()) return stamp.status();
  stamp_ = stamp.value();
  if (is_regular) modified_s_ = stamp_.modified_ns / 1'000'000'000;
  if (Status status = begin_text(); !status.ok()) return status;
  return snapshot::is_snapshot(beginning_) ? begin_snapshot(options.spool_folder) : begin_dump();
}

Status BackupFile::begin_text() {
  text_ = std::make_unique<input::TextInput>(*file_);
  Result<std::string> beginning = read_beginning(*text_);
  if (!beginning.ok()) return as_fault_of_file(beginning.status());
  beginning_ = std::move(beginning).value();
  beginning_read_ = 0;
  return {};
}

Result<std::size_t> BackupFile::read_text(char* buffer, std::size_t size) {
  if (beginning_read_ == beginning_.size()) return text_->read(buffer, size);
  const std::size_t count = beginning_.copy(buffer, size, beginning_read_);
  beginning_read_ += count;
  return count;
}

Status BackupFile::begin_dump() {
  if (beginning_.empty()) {
    return Status::invalid("it is empty, and even a dump without keys has two lines");
  }
  dump_ = std::make_unique<DumpEntries>(
      [this](char* buffer, std::size_t size) { return read_text(buffer, size); }, kAdviceIfEdited);
  Result<std::optional<DumpReader::Entry>> first = dump_->next();
  if (first.ok()) {
    first_entry_ = std::move(first).value();
    contents_.revision = find_number(dump_->reader().header(), "revision").value_or(0);
    return {};
  }
  if (beginning_.starts_with("{\"header\"")) {
    return Status::invalid(
        "this is the JSON of 'etcdctl get'; restore the file of 'etcdctl snapshot save'");
  }
  if (dump_->reader().has_header() || beginning_.starts_with('{')) {
    return as_fault_of_file(first.status());
  }
  return Status::invalid(
      "this is no dump and no snapshot of etcd; unpack it first, unless gzip or zstd has packed "
      "it");
}

Status BackupFile::begin_snapshot(const std::string& spool_folder) {
  Result<snapshot::Source> source = source_of_snapshot(*file_, *text_, beginning_, spool_folder);
  if (!source.ok()) return as_fault_of_file(source.status());
  Result<snapshot::Reader> reader = snapshot::Reader::open(std::move(source));
  if (!reader.ok()) return reader.status();
  snapshot_ = std::make_unique<snapshot::Reader>(std::move(reader).value());
  contents_.is_snapshot = true;
  contents_.level = kLevel050;
  contents_.revision = snapshot_->contents().revision;
  return snapshot_->contents().check_fit();
}

Status BackupFile::read(absl::FunctionRef<Status(restore::Record& record)> visitor) {
  const bool is_again = std::exchange(was_read_, true);
  Status status;
  if (is_again && snapshot_ == nullptr) {
    status = file_->rewind();
    if (status.ok()) status = begin_text();
    if (status.ok()) status = begin_dump();
  }
  const auto take = [&](restore::Record& record) {
    const Status counted = is_again ? Status() : count(record);
    return counted.ok() ? visitor(record) : counted;
  };
  if (status.ok()) status = snapshot_ == nullptr ? read_dump(take) : read_snapshot(take);
  if (!is_again) return status;
  const Result<input::FileStamp> stamp = file_->stamp();
  if (stamp.ok() && stamp.value() == stamp_) return status;
  return Status::invalid("the file has changed since it was checked");
}

Status BackupFile::read_dump(absl::FunctionRef<Status(restore::Record& record)> visitor) {
  std::optional<DumpReader::Entry> entry = std::move(first_entry_);
  while (entry) {
    restore::Record record{std::move(entry->key),
                           {.value = std::move(entry->value),
                            .version = keeps_versions_ ? entry->version : 0,
                            .lease = entry->lease.id},
                           entry->lease.ttl_ms};
    if (Status status = visitor(record); !status.ok()) return status;
    Result<std::optional<DumpReader::Entry>> next = dump_->next();
    if (!next.ok()) return as_fault_of_file(next.status());
    entry = std::move(next).value();
  }
  return {};
}

Status BackupFile::read_snapshot(absl::FunctionRef<Status(restore::Record& record)> visitor) const {
  std::map<kv::LeaseId, kv::LeaseId> new_ids;
  const auto id_for = [&](kv::LeaseId id) {
    if (id == 0 || first_lease_id_ == 0) return id;
    return new_ids.try_emplace(id, first_lease_id_ + new_ids.size()).first->second;
  };
  for (const auto& [id, ttl_ms] : snapshot_->contents().lease_ttls_ms) {
    restore::Record lease{{}, {.value = {}, .lease = id_for(id)}, ttl_ms};
    if (Status status = visitor(lease); !status.ok()) return status;
  }
  return snapshot_->visit([&](const snapshot::KeyRecord& each) {
    restore::Record record{std::string(each.key), kv::copy_of(each)};
    record.entry.lease = id_for(record.entry.lease);
    return visitor(record);
  });
}

Status BackupFile::count(const restore::Record& record) {
  const std::uint64_t keys = record.key.empty() ? 0 : 1;
  contents_.keys += keys;
  contents_.bytes += record.key.size() + record.entry.value.size();
  contents_.level = std::max(contents_.level, restore::level_of(record));
  if (snapshot_ == nullptr && record.entry.version > kDumpKeyVersionMax) {
    return Status::invalid("it has an impossible version for the key " + printable(record.key));
  }
  if (record.entry.lease == 0) return {};
  const auto [lease, is_new] = keys_of_lease_.try_emplace(record.entry.lease);
  lease->second += keys;
  contents_.leases = keys_of_lease_.size();
  contents_.lease_memory_bytes +=
      kv::LeaseTable::bytes_for(is_new ? 1 : 0, keys, record.key.size());
  if (contents_.leases > kv::kLeasesMax || lease->second > kv::kLeaseKeysMax) {
    return Status::invalid("it has too many leases, or too many keys on one");
  }
  return is_new ? kv::validate_ttl(record.ttl_ms) : Status();
}

std::vector<std::string> BackupFile::warnings() const {
  return snapshot_ == nullptr ? std::vector<std::string>() : snapshot_->contents().warnings;
}

std::string BackupFile::cluster() const {
  return snapshot_ == nullptr ? find_bytes(dump_->reader().header(), "cluster").value_or("") : "";
}

std::string BackupFile::header_hex() const {
  return snapshot_ == nullptr ? dump_->reader().hash().header_hex() : to_hex(snapshot_->digest());
}

std::string BackupFile::hash() const {
  return snapshot_ == nullptr ? dump_->reader().hash().bytes() : snapshot_->digest();
}

std::string BackupFile::versions_hash() const {
  return snapshot_ == nullptr ? dump_->reader().hash().versions_bytes() : "";
}

Status BackupFile::check_has_all_keys() const {
  if (snapshot_ != nullptr) return {};
  const Result<DumpRange> found = dump_->reader().range();
  if (!found.ok()) return found.status();
  const DumpRange& range = found.value();
  if (range.prefix.value_or("").empty() && range.from.empty() && range.to.empty()) return {};
  return Status::invalid(
      "it is the dump of a range, and a restore would remove all other keys; 'rkv load' puts it "
      "back, and with --replace it also removes the other keys of that range");
}

}  // namespace rkv::backup
