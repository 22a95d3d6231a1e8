#pragma once

#include <cstdint>
#include <string>

#include "rkv/history/undo_key.h"
#include "rkv/io/progress.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

struct UndoCounts {
  std::uint64_t puts = 0;
  std::uint64_t put_bytes = 0;
  std::uint64_t overwritten = 0;  // of the puts
  std::uint64_t removals = 0;
  std::uint64_t done = 0;
  std::uint64_t left_alone = 0;
  std::uint64_t changed = 0;  // of those

  // Returns the count that has grown.
  std::uint64_t add(const UndoKey& key, UndoKey::Verdict verdict);
  std::uint64_t writes() const { return puts + removals; }
  std::uint64_t keys() const { return writes() + done + left_alone; }
  // ", 2 already as wanted, 1 left alone"; it may be empty.
  std::string rest_text() const;
};

// Prints and counts the keys of an undo. With -w json, standard output has objects alone.
class UndoReport {
 public:
  explicit UndoReport(const Options& options)
      : is_json_(options.format == OutputFormat::kJson), shows_all_(is_json_ || options.dry_run) {}

  void say(const std::string& line);
  void planned(const UndoKey& key, UndoKey::Verdict verdict);
  // Prints the totals of the plan. `left_alone`: by an earlier run, which has named those keys.
  void end_plan(std::uint64_t left_alone);
  // From now on the counts have the writes that are done. Returns the planned ones.
  std::uint64_t begin_writes();
  // `is_unchecked`: the key may have been put and deleted meanwhile, so a put of it is named.
  void written(const UndoKey& key, UndoKey::Verdict verdict, bool is_unchecked);
  void erase_progress() { progress_.erase(); }

  const UndoCounts& counts() const { return counts_; }

 private:
  void show(const UndoKey& key, UndoKey::Verdict verdict);

  const bool is_json_;
  const bool shows_all_;
  UndoCounts counts_;
  std::uint64_t hidden_ = 0;
  std::uint64_t planned_ = 0;
  Progress progress_;
};

}  // namespace rkv::cli
