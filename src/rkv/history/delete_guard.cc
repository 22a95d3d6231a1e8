#include "rkv/history/delete_guard.h"

#include <fmt/format.h>

#include <string>

#include "base/byte_size.h"
#include "base/counted.h"
#include "client/core/cluster_verdict.h"
#include "client/recipes/listing.h"
#include "rkv/history/undo_words.h"
#include "rkv/io/output.h"
#include "rkv/io/question.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

// A delete should leave half of the history to the writes that come before its undo.
constexpr std::uint64_t kPartOfHistory = 2;

// Any other failure is left to the delete itself.
Status only_if_unserved(const Status& status) {
  return exit_status_of(status.code()) == kExitUnavailable &&
                 status.code() != StatusCode::kRevisionGone
             ? status
             : Status();
}

}  // namespace

Status DeleteGuard::look(const client::Range& keys) {
  if (!output_is_terminal() || options_.format == OutputFormat::kJson ||
      options_.transport != net::Transport::kTcp) {
    return {};
  }
  // xargs, loops over a file, and rkv's own shell get no line for each key.
  if (!options_.arguments.empty() && (session_.in_shell() || !is_input_typed())) return {};
  const client::CallOptions call = options_.call();
  const Result<client::ReplicaStatus> status = client_.call(client::AskStatus(), call);
  if (!status.ok()) return only_if_unserved(status.status());
  if (!status.value().paxos) return {};
  const client::TimesOutcome times =
      client_.call(client::AskTimes{{}, {kv::TimeQuery::kNoSpans}, true}, call);
  if (!times.status.ok()) return only_if_unserved(times.status);
  const Result<client::Identity> caller = client_.call(client::Whoami(), call);
  if (!caller.ok()) return only_if_unserved(caller.status());
  if (!readable_around(keys, caller.value())) return {};
  room_bytes_ = times.page.room_bytes.value_or(0);
  fits_ = room_bytes_ > 0;
  next_ = times.position + 1;
  return {};
}

Status DeleteGuard::ask_if_too_large(const client::Range& range) {
  if (!is_active()) return {};
  const client::CountOutcome keys = client::count_range(client_, range, options_.call());
  if (!keys.status.ok()) return only_if_unserved(keys.status);
  const std::uint64_t bytes = keys.bytes + keys.count * kSizeOverhead;
  fits_ = bytes <= room_bytes_ / kPartOfHistory;
  if (fits_ || options_.yes || !is_input_typed()) return {};
  write_error(fmt::format(
      "del: the range has {} in {}, and the history holds {}. So 'rkv undo' may fail for this "
      "delete, and for earlier changes. 'rkv dump' saves a range",
      size_text(bytes), counted(keys.count, "key"), size_text(room_bytes_)));
  return ask_for_yes("delete it");
}

void DeleteGuard::print_undo(Revisions revisions) const {
  if (!is_active() || room_bytes_ == 0) return;
  if (revisions.first == 0) revisions.first = next_;
  std::string words =
      revisions.last == 0 ? fmt::format("--since {}", revisions.first) : span_word(revisions);
  for (const std::string& key : options_.arguments) words += " --prefix " + shell_word(key);
  write_done((fits_ ? "To take it back: " : "If the history has held it, this takes it back: ") +
             undo_line(session_, "--deleted " + words + range_words(options_)) + "\n");
}

}  // namespace rkv::cli
