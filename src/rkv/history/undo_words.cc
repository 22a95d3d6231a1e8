#include "rkv/history/undo_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

std::string given_words(const Options& options, std::initializer_list<std::string_view> names) {
  std::string words;
  for (const GivenOption& each : options.given) {
    if (!std::ranges::contains(names, each.spec->name)) continue;
    words += " " + each.shown + (each.spec->value.empty() ? "" : " " + shell_word(each.value));
  }
  return words;
}

}  // namespace

std::string undo_line(const Session& session, const std::string& words) {
  return "rkv" +
         given_words(session.options(), {"servers", "replicas", "ca", "cert", "key", "timeout"}) +
         " undo " + words;
}

std::string span_word(Revisions revisions) {
  if (revisions.first == revisions.last) return std::to_string(revisions.first);
  return fmt::format("{}..{}", revisions.first, revisions.last);
}

std::string range_words(const Options& options) {
  return given_words(options, {"prefix", "from", "to", "with-leases"});
}

// Other clients may have removed keys between two rounds, so a span gets the narrowest range.
std::string deletion_words(const Deletion& deletion, const Options& options,
                           const std::vector<client::Range>& ranges) {
  const std::string words = "--deleted " + span_word(deletion.revisions);
  const std::string folder = deletion.folder();
  const auto has_folder = [&folder](const client::Range& it) {
    return it.contains(client::Range::of_prefix(folder));
  };
  if (deletion.revisions.first == deletion.revisions.last || folder.empty() ||
      std::ranges::none_of(ranges, has_folder)) {
    return words + range_words(options);
  }
  return words + " --prefix " + shell_word(folder) + given_words(options, {"with-leases"});
}

}  // namespace rkv::cli
