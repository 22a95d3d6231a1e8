#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstring>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/json.h"
#include "client/recipes/watcher.h"
#include "model/kv/command.h"
#include "rkv/coordination/child.h"
#include "rkv/coordination/passed_signals.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/reader_watch.h"
#include "rkv/keys/entry_output.h"
#include "rkv/syntax/selection.h"

namespace rkv::cli {
namespace {

// The end of the command cuts this wait short.
constexpr Duration kCommandLookStep = milliseconds(500);

struct Watched {
  client::Range range;
  std::vector<std::string> command;  // empty: the changes are printed
};

// A key that begins with a dash follows "--" too, and then a second "--" begins the command.
Result<Watched> watched_of(const Options& options) {
  const Result<std::optional<client::Range>> range = range_of(options);
  if (!range.ok()) return range.status();
  if (options.initial && options.from_revision != 0) {
    return Status::invalid("--initial begins at the present: leave out --from-revision");
  }
  const std::size_t before_dashes = options.arguments.size() - options.arguments_after_dashes;
  Watched watched{range.value().value_or(client::Range()), options.arguments};
  if (range.value()) {
    if (before_dashes == 0) return watched;
    return Status::invalid(
        "a KEY goes with neither --prefix, --from nor --to; a COMMAND follows --");
  }
  if (watched.command.empty())
    return Status::invalid("a KEY is missing, or --prefix, --from or --to");
  if (Status status = kv::validate_key(watched.command.front(), kLargeBounds); !status.ok())
    return status;
  watched.range = client::Range::of_key(watched.command.front());
  watched.command.erase(watched.command.begin());
  if (before_dashes == 1 || watched.command.empty()) return watched;
  if (before_dashes > 1 || watched.command.front() != "--") {
    return Status::invalid("it takes one KEY, or --prefix; a COMMAND follows --");
  }
  watched.command.erase(watched.command.begin());
  return watched;
}

const char* kind_of(const client::Event& event) { return event.entry ? "put" : "del"; }

std::string event_line(const client::Event& event, const Options& options) {
  if (options.format == OutputFormat::kJson) {
    Json object{{"event", kind_of(event)}, {"revision", event.position}};
    add_bytes(object, "key", event.key);
    if (event.entry) object.update(entry_json(*event.entry));
    if (options.prev) object["previous"] = event.previous ? entry_json(*event.previous) : Json();
    return to_line(object) + "\n";
  }
  std::string line =
      fmt::format("{}\t{}\t{}", event.position, kind_of(event), on_one_line(event.key));
  if (event.entry || event.previous)
    line += "\t" + (event.entry ? on_one_line(event.entry->value) : "");
  if (event.previous)
    line += fmt::format("\t{}\t{}", event.previous->version, on_one_line(event.previous->value));
  return line + "\n";
}

// Returns the exit status of the command. A signal is passed on, and ends rkv after the command.
Result<int> run_to_end(const ChildCommand& command) {
  const PassedSignals signals;
  const Result<pid_t> child = start_child(command);
  int status = 0;
  int received = 0;
  while (child.ok() && waitpid(child.value(), &status, WNOHANG) == 0) {
    const PassedSignals::Taken taken = signals.take(kCommandLookStep);
    if (taken.number == 0) continue;
    received = taken.number;
    // The command is in rkv's process group, so it has a typed signal already.
    if (!taken.is_typed) kill(child.value(), taken.number);
  }
  if (received != 0) die_by(received);
  signals.unblock();
  if (!child.ok()) return child.status();
  return shell_status_of(status);
}

// Returns the exit status of the command. The value is in a file in memory, so a command that does
// not read it blocks nothing.
Result<int> run_for_event(const std::vector<std::string>& words, const client::Event& event) {
  const std::string_view value = event.entry ? std::string_view(event.entry->value) : "";
  const int input = memfd_create("value", MFD_CLOEXEC);
  const bool is_written =
      input >= 0 && pwrite(input, value.data(), value.size(), 0) == std::ssize(value);
  Result<int> status =
      is_written
          ? run_to_end({words,
                        {{"RKV_EVENT", kind_of(event)},
                         {"RKV_EVENT_KEY", event.key},
                         {"RKV_EVENT_REVISION", std::to_string(event.position)}},
                        input})
          : Status::internal(std::string("cannot pass the value on: ") + std::strerror(errno));
  if (input >= 0) close(input);
  return status;
}

// Hands the changes to the user, and remembers how that went.
class EventConsumer {
 public:
  EventConsumer(const Options& options, std::vector<std::string> command)
      : options_(options), command_(std::move(command)) {
    if (command_.empty()) reader_watch_.emplace();
  }

  // False: the watch is over.
  bool take(const std::vector<client::Event>& events) {
    for (const client::Event& event : events) {
      const bool is_last = ++taken_ == options_.count;
      // A reader that leaves after the last line has missed nothing.
      if (is_last) reader_watch_.reset();
      if (command_.empty()) {
        write_output(event_line(event, options_));
      } else if (!run(event)) {
        return false;
      }
      if (is_last) return false;
    }
    return flush_output();
  }
  ExitStatus exit_status() const { return exit_status_; }

 private:
  bool run(const client::Event& event) {
    const std::string what = fmt::format("{} of {} at revision {}", kind_of(event),
                                         on_one_line(event.key), event.position);
    if (event.key.contains('\0')) {
      write_error(fmt::format(
          "watch: the command was not run for the {}: no variable holds a NUL byte", what));
      exit_status_ = kExitError;
      return true;
    }
    const Result<int> status = run_for_event(command_, event);
    if (!status.ok()) {
      write_error("watch: " + status.status().reason());
      exit_status_ = status.status().code() == StatusCode::kInternal ? kExitError : kExitUsage;
    } else if (status.value() != 0) {
      write_error(fmt::format("watch: the command ended with {} for the {}", status.value(), what));
      exit_status_ = kExitError;
    }
    return status.ok();
  }

  const Options& options_;
  const std::vector<std::string> command_;
  std::optional<ReaderWatch> reader_watch_;
  std::uint64_t taken_ = 0;
  ExitStatus exit_status_ = kExitOk;
};

}  // namespace

ExitStatus run_watch(const Options& options, Session& session) {
  Result<Watched> watched = watched_of(options);
  if (!watched.ok()) return report("watch", watched.status());
  EventConsumer consumer(options, std::move(watched.value().command));
  const Result<std::unique_ptr<client::Client>> client = session.lasting_client();
  if (!client.ok()) return report("watch", client.status());
  client::Watcher watcher(watched.value().range,
                          {options.from_revision, options.initial, options.prev});
  bool has_begun = false;
  // Each failed call has taken the whole timeout, so this loop does not spin.
  for (bool is_failing = false;;) {
    const client::ChangesOutcome changes =
        watcher.next(*client.value(), has_begun ? client::Watcher::kPollMax : Duration());
    const StatusCode code = changes.status.code();
    if (has_begun && (code == StatusCode::kUnavailable || code == StatusCode::kBusy)) {
      if (!std::exchange(is_failing, true))
        write_error("watch: still trying: " + changes.status.reason());
      continue;
    }
    if (!changes.status.ok()) return report("watch", changes.status);
    if (std::exchange(is_failing, false)) write_error("watch: it goes on");
    if (std::exchange(has_begun, true) && changes.is_listing) {
      write_error(
          "watch: the history is gone or another cluster answers, so the keys were listed again");
    }
    if (!consumer.take(changes.events)) return consumer.exit_status();
  }
}

}  // namespace rkv::cli
