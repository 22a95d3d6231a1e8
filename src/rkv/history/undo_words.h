#pragma once

#include <string>
#include <vector>

#include "rkv/history/delete_rounds.h"
#include "rkv/history/review.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The commands `rkv undo` that rkv proposes, for the user's shell.

// "rkv -s kv1 undo " and the words. It has the session's options for servers, TLS and the timeout.
std::string undo_line(const Session& session, const std::string& words);
// "1041", or "1041..1050".
std::string span_word(Revisions revisions);
// The range and --with-leases as they were given, each behind a blank.
std::string range_words(const Options& options);
// The words that bring back a delete within `ranges`, which are those of `options`.
std::string deletion_words(const Deletion& deletion, const Options& options,
                           const std::vector<client::Range>& ranges);

}  // namespace rkv::cli
