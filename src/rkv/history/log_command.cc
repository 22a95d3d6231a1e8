// rkv log.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/counted.h"
#include "base/json.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/io/output.h"
#include "rkv/syntax/selection.h"

namespace rkv::cli {
namespace {

// The changes of one revision, which come in the order of their keys.
class LoggedRevision {
 public:
  static constexpr std::size_t kNamedMax = 3;  // with more changes, it only sums them up

  // 0 without a change.
  Position revision() const { return first_.empty() ? 0 : first_.front().position; }
  void add(client::Event change) {
    ++(change.entry ? puts_ : dels_);
    last_key_ = change.key;
    if (first_.size() < kNamedMax) first_.push_back(std::move(change));
  }
  std::string text() const;
  Json json(const kv::TimeSpan& time) const;

 private:
  std::vector<client::Event> first_;
  std::uint64_t puts_ = 0;
  std::uint64_t dels_ = 0;
  std::string last_key_;
};

std::string LoggedRevision::text() const {
  std::vector<std::string> parts;
  if (puts_ + dels_ > kNamedMax) {
    if (puts_ > 0) parts.push_back("put " + counted(puts_, "key"));
    if (dels_ > 0) parts.push_back("del " + counted(dels_, "key"));
    parts.push_back(
        fmt::format("from {} to {}", on_one_line(first_.front().key), on_one_line(last_key_)));
  } else {
    for (const client::Event& each : first_) {
      const std::string key = on_one_line(each.key);
      parts.push_back(each.entry ? fmt::format("put {} ({})", key, size_text(each.missing_bytes))
                                 : "del " + key);
    }
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

Json LoggedRevision::json(const kv::TimeSpan& time) const {
  Json object{{"revision", revision()},
              {"time", time_text(time.latest_s)},
              {"time_is_exact", time.earliest_s == time.latest_s},
              {"puts", puts_},
              {"dels", dels_}};
  add_bytes(object, "first_key", first_.front().key);
  add_bytes(object, "last_key", last_key_);
  return object;
}

Result<client::Range> logged_range(const Options& options) {
  const Result<std::optional<client::Range>> range = range_of(options);
  if (!range.ok()) return range.status();
  if (options.arguments.empty()) return range.value().value_or(client::Range());
  if (range.value()) return Status::invalid("a KEY goes with neither --prefix, --from nor --to");
  return client::Range::of_key(options.arguments[0]);
}

// close_output() reports an output that cannot be written.
Status print_log(ClusterHistory& history, const client::Range& range, Revisions revisions,
                 OutputFormat format) {
  constexpr std::uint64_t kLinesPerFlush = 1024;
  LoggedRevision logged;
  std::uint64_t lines = 0;
  const auto print = [&] {
    const Position revision = logged.revision();
    if (revision == 0) return true;
    write_output(
        format == OutputFormat::kJson
            ? to_line(logged.json(history.time_of(revision))) + "\n"
            : fmt::format("{}\t{}\t{}\n", history.text_of_time(revision), revision, logged.text()));
    logged = {};
    return ++lines % kLinesPerFlush != 0 || flush_output();
  };
  const Status status = review_changes(history.client(), range, revisions, [&](auto& change) {
    if (change.position != logged.revision() && !print()) {
      return Status::internal("the output cannot be written");
    }
    logged.add(std::move(change));
    return Status();
  });
  if (status.ok()) print();
  return history.with_reach(status);
}

}  // namespace

ExitStatus run_log(const Options& options, Session& session) {
  const Result<client::Range> range = logged_range(options);
  if (!range.ok()) return report("log", range.status());
  Result<ClusterHistory> history = ClusterHistory::open(options, session);
  if (!history.ok()) return report("log", history.status());
  const Result<Revisions> revisions = history.value().readable_since(options.since, "log");
  if (!revisions.ok()) return report("log", revisions.status());
  const Status status =
      print_log(history.value(), range.value(), revisions.value(), options.format);
  return status.ok() ? kExitOk : report("log", status);
}

}  // namespace rkv::cli
