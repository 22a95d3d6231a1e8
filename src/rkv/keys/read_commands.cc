#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "client/core/client.h"
#include "client/recipes/listing.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/io/output.h"
#include "rkv/keys/entry_output.h"
#include "rkv/syntax/selection.h"

namespace rkv::cli {
namespace {

ExitStatus get_one(const Options& options, ReadPoint& point, bool in_shell) {
  const std::string& key = options.arguments[0];
  client::CallOptions call = point.call;
  call.wants_revisions = options.format == OutputFormat::kJson;
  const client::ReadOutcome outcome = point.revision != 0
                                          ? client::get_at(*point.client, key, point.revision, call)
                                          : point.client->get(key, call);
  if (!outcome.status.ok()) return report("get", point.explain(outcome.status));
  if (options.format != OutputFormat::kJson) {
    show_value(outcome.entry.value, in_shell);
    return kExitOk;
  }
  Json object;
  add_bytes(object, "key", key);
  object.update(entry_json(outcome.entry));
  object["position"] = outcome.position;
  object["server"] = outcome.server;
  write_output(to_text(object));
  return kExitOk;
}

ExitStatus get_several(const Options& options, client::Client& client) {
  const client::ReadManyOutcome outcome = client.get_many(options.arguments, options.call());
  if (!outcome.status.ok()) return report("get", outcome.status);
  EntryPrinter printer(options.format, false);
  Json missing = Json::array();
  for (std::size_t i = 0; i < options.arguments.size(); ++i) {
    const std::optional<client::Entry>& entry = outcome.entries[i];
    if (entry) {
      printer.add(options.arguments[i], *entry);
    } else {
      Json key;
      add_bytes(key, "key", options.arguments[i]);
      missing.push_back(std::move(key));
      write_error(fmt::format("get: not found: {}", on_one_line(options.arguments[i])));
    }
  }
  const ExitStatus status = missing.empty() ? kExitOk : kExitNotFound;
  printer.finish({{"missing", std::move(missing)},
                  {"at_once", outcome.at_once},
                  {"position", outcome.position},
                  {"server", outcome.server}});
  return status;
}

ExitStatus count_keys(const Options& options, const client::Range& range, ReadPoint& point) {
  const client::CountOutcome outcome =
      client::count_range(*point.client, range, point.call, point.revision);
  if (!outcome.status.ok()) return report(options.command, point.explain(outcome.status));
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(Json{{"count", outcome.count}, {"revision", outcome.position}}));
  } else {
    write_output(fmt::format("{}\n", outcome.count));
  }
  return kExitOk;
}

// False if the key has a NUL byte: the reader would take its parts for other keys.
bool print_with_null(const std::string& key) {
  if (key.contains('\0')) {
    write_error(fmt::format("ls: left out, because it has a NUL byte: {}", on_one_line(key)));
    return false;
  }
  write_output(output_is_terminal() ? on_one_line(key) + '\n' : key + '\0');
  return true;
}

ExitStatus get_range(const Options& options, const client::Range& range, ReadPoint& point) {
  client::ListingOptions listing_options;
  listing_options.keys_only = options.keys_only;
  listing_options.reverse = options.reverse;
  listing_options.limit = options.limit.value_or(0);
  listing_options.revision = point.revision;
  listing_options.call = point.call;
  client::Listing listing(*point.client, range, listing_options);
  EntryPrinter printer(options.format, options.keys_only);
  bool has_all = true;
  while (listing.next()) {
    if (options.null_ends_keys) {
      has_all &= print_with_null(listing.entry().key);
    } else {
      printer.add(listing.entry().key, listing.entry().entry);
    }
    // Stops if the output cannot be written any more.
    if (listing.count() % EntryPrinter::kTableRowsMax == 0 && !flush_output()) return kExitError;
  }
  const Status status = point.explain(listing.status());
  if (!status.ok() && listing.count() == 0) return report(options.command, status);
  printer.finish(
      {{"count", listing.count()}, {"revision", listing.revision()}, {"complete", status.ok()}});
  if (status.ok() && listing.count() == 0 && options.prefix.value_or("").ends_with('*')) {
    write_error(fmt::format("{}: no key begins with {}, and a prefix is not a pattern",
                            options.command, on_one_line(*options.prefix)));
  }
  if (status.ok()) return has_all ? kExitOk : kExitError;
  const ExitStatus exit_status = report(options.command, status);
  write_error(fmt::format("{}: that is not all: the listing ended after {}", options.command,
                          counted(listing.count(), "key")));
  return exit_status;
}

// Checks that the arguments and options go together: keys, or a range with its options.
Status check_get(const Options& options, bool has_range) {
  const bool has_range_options =
      options.limit || options.keys_only || options.count_only || options.reverse;
  if (has_range && !options.arguments.empty()) {
    return Status::invalid("a KEY goes with neither --prefix, --from nor --to");
  }
  if (!has_range && options.arguments.empty()) {
    return Status::invalid("a KEY is missing, or --prefix, --from or --to");
  }
  if (!has_range && has_range_options) {
    return Status::invalid(
        "--limit, --keys-only, --count-only and --reverse go with --prefix, --from or --to");
  }
  if (options.at && options.arguments.size() > 1) {
    return Status::invalid("--at goes with one KEY, or with a range");
  }
  if (options.count_only && (options.limit || options.keys_only || options.reverse)) {
    return Status::invalid("--count-only goes with neither --limit, --keys-only nor --reverse");
  }
  return Status();
}

}  // namespace

ExitStatus run_get(const Options& options, Session& session) {
  const Result<std::optional<client::Range>> range = range_of(options);
  if (!range.ok()) return report(options.command, range.status());
  if (const Status status = check_get(options, range.value().has_value()); !status.ok()) {
    return report(options.command, status);
  }
  const std::optional<client::Range>& given = range.value();
  const client::Range keys = given ? *given : client::Range::of_key(options.arguments[0]);
  Result<ReadPoint> point = find_read_point(options, keys, session);
  if (!point.ok()) return report(options.command, point.status());
  if (given) {
    return options.count_only ? count_keys(options, keys, point.value())
                              : get_range(options, keys, point.value());
  }
  return options.arguments.size() == 1 ? get_one(options, point.value(), session.in_shell())
                                       : get_several(options, *point.value().client);
}

ExitStatus run_list(const Options& given, Session& session) {
  Options options = given;
  options.prefix = given.arguments.empty() ? "" : given.arguments[0];
  options.keys_only = !given.count_only;
  options.arguments.clear();
  if (options.null_ends_keys) {
    const bool has_format = is_given(given.given, "output");
    if (given.count_only || (has_format && given.format != OutputFormat::kSimple)) {
      return report("ls",
                    Status::invalid("-0 goes with neither --count-only, -w table nor -w json"));
    }
    options.format = OutputFormat::kSimple;
  }
  return run_get(options, session);
}

}  // namespace rkv::cli
