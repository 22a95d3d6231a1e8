#include "rkv/history/undo_list.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <string>

#include "base/counted.h"
#include "base/json.h"
#include "rkv/history/delete_search.h"
#include "rkv/history/undo_words.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// Without --limit. Applications remove single keys all the time, and those must not hide a range.
constexpr std::uint64_t kListedDeletes = 10;
constexpr std::uint64_t kListedSingleKeys = 5;

std::string text_of_deletion(const Deletion& it, const std::string& command,
                             ClusterHistory& history) {
  const std::string keys = it.keys == 1
                               ? on_one_line(it.first_key)
                               : fmt::format("{} keys, from {} to {}", it.keys,
                                             on_one_line(it.first_key), on_one_line(it.last_key));
  return fmt::format("{}  del {}\n    {}\n", history.text_of_time(it.revisions.first), keys,
                     command);
}

std::string json_of_deletion(const Deletion& it, const std::string& command,
                             ClusterHistory& history) {
  Json object{{"revisions", {{"first", it.revisions.first}, {"last", it.revisions.last}}}};
  history.add_time(object, it.revisions.first);
  object["dels"] = it.keys;
  add_bytes(object, "first_key", it.first_key);
  add_bytes(object, "last_key", it.last_key);
  object["command"] = command;
  return to_line(object) + "\n";
}

}  // namespace

Status list_deletes(const Options& options, const Session& session, ClusterHistory& history,
                    const std::vector<client::Range>& ranges) {
  const bool is_json = options.format == OutputFormat::kJson;
  const std::uint64_t limit = options.limit.value_or(kListedDeletes);
  const Revisions all{history.times().oldest(), history.present()};
  std::uint64_t listed = 0;
  std::uint64_t single_keys = 0;
  Status status =
      DeleteSearch(history, ranges, options.with_leases).visit(all, [&](const Deletion& it) {
        if (it.keys == 1 && !options.limit && ++single_keys > kListedSingleKeys) return true;
        const std::string command = undo_line(session, deletion_words(it, options, ranges));
        write_output((is_json ? json_of_deletion : text_of_deletion)(it, command, history));
        return ++listed < limit && flush_output();
      });
  if (!status.ok() || is_json) return status;
  if (single_keys > kListedSingleKeys) {
    write_output(fmt::format("Left out: {} of a single key. --limit N lists those too.\n",
                             counted(single_keys - kListedSingleKeys, "older delete")));
  }
  if (listed == limit) {
    write_output("A higher --limit lists earlier deletes.\n");
  } else if (all.first > all.last) {
    write_output("The history is empty.\n");
  } else {
    write_output(fmt::format(
        "The history has no {}delete{}. It reaches back to {}.\n", listed == 0 ? "" : "earlier ",
        options.with_leases ? "" : " of a key without a lease", history.describe(all.first)));
  }
  return {};
}

}  // namespace rkv::cli
