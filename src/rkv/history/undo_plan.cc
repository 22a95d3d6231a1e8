#include "rkv/history/undo_plan.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/xdr.h"

namespace rkv::cli {
namespace {

// The first byte of a record.
constexpr char kPlannedKey = 'k';
constexpr char kPlannedRange = 'r';
constexpr char kPlanSummary = 's';
constexpr char kPlanProgress = 'p';

auto code_range(const auto& io, auto& range) {
  return io(xdr::bytes(range.first, kLargeBounds.key_size),
            xdr::bytes(range.end, kLargeBounds.key_size));
}

auto code_summary(const auto& io, auto& it) {
  return io(it.lineage, it.revisions, it.present, xdr::text(it.range_words, Spool::kRecordBytesMax),
            it.with_leases, it.left_alone);
}

}  // namespace

Status UndoPlan::add(const UndoKey& key) {
  Status status = spool_.write(kPlannedKey + xdr::encode(key));
  keys_end_ = spool_.end();
  return status;
}

Status UndoPlan::keep(const Summary& summary) {
  const auto encode = [](const auto&... each) { return xdr::encode(each...); };
  for (const client::Range& range : summary.ranges) {
    Status status = spool_.write(kPlannedRange + code_range(encode, range));
    if (!status.ok()) return status;
  }
  const Status status = spool_.write(kPlanSummary + code_summary(encode, summary));
  return status.ok() ? spool_.keep("rkv-undo-") : status;
}

// A crash may have torn the last note of the progress.
Result<UndoPlan::Summary> UndoPlan::open(const std::string& path) {
  if (Status status = spool_.open(path); !status.ok()) return status;
  Summary summary;
  bool is_whole = false;
  std::uint64_t offset = 0;
  for (std::uint64_t next = 0;; offset = next) {
    const Result<std::string> record = spool_.read(next);
    if (record.status().code() == StatusCode::kInternal) return record.status();
    if (!record.ok() || record.value().empty()) break;
    const auto decode = [&record](auto&&... each) {
      return xdr::decode(std::string_view(record.value()).substr(1), each...).ok();
    };
    const char kind = record.value().front();
    if (kind == kPlannedKey) {
      keys_end_ = next;
    } else if (kind == kPlanSummary) {
      is_whole = code_summary(decode, summary);
    } else if (kind == kPlannedRange) {
      if (!code_range(decode, summary.ranges.emplace_back())) break;
    } else if (kind != kPlanProgress || !decode(finished_)) {
      break;
    }
  }
  if (!is_whole) return Status::invalid("it is no plan of an undo, or it is damaged");
  spool_.rewind_to(offset);
  return summary;
}

Status UndoPlan::visit(absl::FunctionRef<Status(UndoKey key)> take) const {
  Status status;
  for (std::uint64_t offset = 0, number = 0; status.ok() && offset < keys_end_; ++number) {
    const Result<std::string> record = spool_.read(offset);
    if (!record.ok()) return record.status();
    if (!record.value().starts_with(kPlannedKey)) return Status::invalid("the plan is damaged");
    UndoKey key;
    key.number = number;
    status = xdr::decode(std::string_view(record.value()).substr(1), key);
    if (status.ok()) status = take(std::move(key));
  }
  return status;
}

void UndoPlan::note_finished(std::uint64_t count) {
  if (!path().empty()) static_cast<void>(spool_.write(kPlanProgress + xdr::encode(count)));
}

Status UndoPlan::remove_file() const {
  if (path().empty() || unlink(path().c_str()) == 0 || errno == ENOENT) return {};
  return Status::internal(std::strerror(errno));
}

}  // namespace rkv::cli
