#include "rkv/history/undo_report.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/byte_size.h"
#include "base/check.h"
#include "base/counted.h"
#include "base/json.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

using UndoVerdict = UndoKey::Verdict;

constexpr std::uint64_t kShownWritesMax = 20;  // puts, and as many removals; --dry-run shows all

struct VerdictWords {
  const char* name;      // in JSON
  const char* why = "";  // the key is left alone
};

VerdictWords words_of(UndoVerdict verdict) {
  switch (verdict) {
    case UndoVerdict::kPut:
      return {"put"};
    case UndoVerdict::kOverwritten:
      return {"overwritten"};
    case UndoVerdict::kRemove:
      return {"del"};
    case UndoVerdict::kDone:
      return {"done"};
    case UndoVerdict::kChanged:
      return {"changed", "it has changed since"};
    case UndoVerdict::kOnLease:
      return {"on_lease", "it is or was on a lease; see --with-leases"};
    case UndoVerdict::kLeaseIsLost:
      return {"lease_lost", "its lease has ended, or is of another owner"};
    case UndoVerdict::kOfLock:
      return {"lock", "it belongs to a lock"};
  }
  RKV_CHECK(false, "a verdict out of range");
}

}  // namespace

std::uint64_t UndoCounts::add(const UndoKey& key, UndoVerdict verdict) {
  if (verdict == UndoVerdict::kRemove) return ++removals;
  if (verdict == UndoVerdict::kDone) return ++done;
  if (verdict == UndoVerdict::kChanged) ++changed;
  if (verdict > UndoVerdict::kDone) return ++left_alone;
  if (verdict == UndoVerdict::kOverwritten) ++overwritten;
  put_bytes += key.value.size();
  return ++puts;
}

std::string UndoCounts::rest_text() const {
  return (done == 0 ? "" : fmt::format(", {} already as wanted", done)) +
         (left_alone == 0 ? "" : fmt::format(", {} left alone", left_alone));
}

void UndoReport::say(const std::string& line) {
  progress_.erase();
  is_json_ ? write_error("undo: " + line) : write_output(line + "\n");
}

void UndoReport::show(const UndoKey& key, UndoVerdict verdict) {
  const auto [name, why] = words_of(verdict);
  progress_.erase();
  if (is_json_) {
    Json object{{"verdict", name}};
    add_bytes(object, "key", key.key);
    write_output(to_line(object) + "\n");
  } else if (verdict > UndoVerdict::kDone) {
    say(fmt::format("  left alone: {}: {}", on_one_line(key.key), why));
  } else if (verdict == UndoVerdict::kOverwritten) {
    say(fmt::format("  overwritten: {}: another client put and deleted it just before this write",
                    on_one_line(key.key)));
  } else {
    say(fmt::format("  {} {}", name, on_one_line(key.key)));
  }
}

void UndoReport::planned(const UndoKey& key, UndoVerdict verdict) {
  const bool is_shown =
      counts_.add(key, verdict) <= kShownWritesMax || shows_all_ || verdict > UndoVerdict::kDone;
  if (verdict != UndoVerdict::kDone) is_shown ? show(key, verdict) : void(++hidden_);
  progress_.show(0, 0, counts_.keys());
}

void UndoReport::end_plan(std::uint64_t left_alone) {
  if (hidden_ > 0) say(fmt::format("  and {} more, which --dry-run shows", hidden_));
  if (left_alone > 0)
    say(fmt::format("  left alone: {} that the first run has named", counted(left_alone, "key")));
  counts_.left_alone += left_alone;
  say(counts_.writes() == 0
          ? "Nothing to write" + counts_.rest_text()
          : fmt::format("{} to put ({}), {} to remove{}", counted(counts_.puts, "key"),
                        size_text(counts_.put_bytes), counts_.removals, counts_.rest_text()));
}

std::uint64_t UndoReport::begin_writes() {
  planned_ = counts_.writes();
  counts_.puts = counts_.put_bytes = counts_.removals = 0;
  return planned_;
}

void UndoReport::written(const UndoKey& key, UndoVerdict verdict, bool is_unchecked) {
  counts_.add(key, verdict);
  const bool is_in_doubt = verdict == UndoVerdict::kPut && is_unchecked && !shows_all_;
  if (verdict > UndoVerdict::kDone || verdict == UndoVerdict::kOverwritten || is_in_doubt)
    show(key, verdict);
  progress_.show(counts_.writes(), planned_, counts_.writes());
}

}  // namespace rkv::cli
