#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"

namespace rkv::joining {

// rkvd --init and the waiting rkvd talk by a hidden file in the data directory, so --init needs no
// key and no network. --init creates the file .init, the mark, and keeps it open. rkvd takes the
// mark by renaming it to .init.taken, appends lines, and removes it at the end. Nothing is synced:
// a crash of the machine ends --init too. The lines:
//
//   host NAME      the cluster is founded, and this host is to vote
//   say TEXT       progress
//   done TEXT      the last line of a success
//   failed TEXT    the last line of a failure

// The side of rkvd. It ignores failures of the file, which cost --init its news and no more.
class InitFile {
 public:
  // Voids a mark from before this start.
  explicit InitFile(std::string data_dir);

  // Whether there was a mark. Not while an earlier one is taken.
  bool take_mark() const;
  // Whether a mark was taken and has not ended, also by an earlier start.
  bool is_taken() const;
  void add_hosts(const std::vector<std::string>& names) const;
  std::vector<std::string> hosts() const;
  void say(std::string_view text) const;
  // Shows --init that rkvd runs. Call it at least every few seconds.
  void touch() const;
  // Ends --init with this outcome, if a mark is taken. `text` is for a success.
  void end(const Status& status, std::string_view text = "") const;

 private:
  void append(std::string_view word, std::string_view text) const;

  const std::string mark_;
  const std::string taken_;
};

// rkvd --init. It blocks until the founding has ended, and calls `show` with each line of progress.
// A failure has a reason for people.
Status run_init(const std::string& data_dir,
                const std::function<void(const std::string& line)>& show);

}  // namespace rkv::joining
