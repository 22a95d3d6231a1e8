#include "rkv/keys/txn_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "client/core/client.h"
#include "rkv/handlers.h"
#include "rkv/io/line_editor.h"
#include "rkv/io/line_source.h"
#include "rkv/io/output.h"
#include "rkv/keys/txn_output.h"
#include "rkv/keys/txn_parser.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

constexpr const char* kTxnPrompt = "txn> ";
// Of a file with one transaction, with its comments and empty lines.
constexpr std::uint64_t kTxnLinesMax = 100'000;
constexpr std::size_t kTxnTextSizeMax = std::size_t{64} << 20;

// The transaction that `txn` has read; nothing if the user has dropped it.
using Read = Result<std::optional<client::Transaction>>;

// Reads up to the line `end`. `needs_end`: lines that do not belong to the transaction follow it.
// Then a missing `end` is an error, and after a wrong line the rest is still read, so that it is
// not taken for commands.
Read read_transaction(const Options& options, LineSource& lines, const std::string& source,
                      bool needs_end) {
  TxnParser parser(source, options.literal);
  Status first_failure;
  std::size_t text_size = 0;
  while (!parser.ended() || !needs_end) {
    const Result<std::optional<std::string>> line = lines.next(kTxnPrompt);
    if (!line.ok()) return line.status();
    if (!line.value()) {
      if (lines.is_interactive()) return std::optional<client::Transaction>();
      if (needs_end) return Status::invalid("the input ends before 'end'");
      break;
    }
    text_size += line.value()->size();
    if (!needs_end && (lines.line() > kTxnLinesMax || text_size > kTxnTextSizeMax)) {
      return Status(StatusCode::kOverLimit,
                    fmt::format("{} has more than {} lines or {} bytes, which is the limit", source,
                                kTxnLinesMax, kTxnTextSizeMax));
    }
    const Status status = parser.take(*line.value());
    if (status.ok()) {
      if (parser.ended() && lines.is_interactive()) break;
    } else if (lines.is_interactive()) {
      write_error(fmt::format("txn: {}; the line is dropped", status.reason()));
      flush_output();
    } else if (first_failure.ok()) {
      first_failure = status;
    }
    if (!first_failure.ok() && !needs_end) return first_failure;
  }
  if (!first_failure.ok()) return first_failure;
  return std::optional(parser.transaction());
}

Read read_from_file(const Options& options, const std::string& path) {
  Result<std::unique_ptr<InputFile>> file = InputFile::open(path);
  if (!file.ok()) return file.status();
  FileLines lines(std::move(file).value());
  return read_transaction(options, lines, printable(path, 300), false);
}

Read read_from_input(const Options& options) {
  FileLines lines(InputFile::standard_input());
  return read_transaction(options, lines, "standard input", false);
}

Read read_from_terminal(const Options& options) {
  LineEditor editor(kTxnPrompt, {});
  if (!editor.ok()) return read_from_input(options);
  write_error("txn: 'end' sends the transaction, ^D drops it");
  TypedLines lines(editor);
  return read_transaction(options, lines, "line", true);
}

Read read_asked_for(const Options& options, Session& session) {
  if (options.arguments.empty()) {
    if (session.lines() != nullptr)
      return read_transaction(options, *session.lines(), "line", true);
    return isatty(STDIN_FILENO) == 1 ? read_from_terminal(options) : read_from_input(options);
  }
  const std::string& name = options.arguments[0];
  if (name == "-" && !options.literal_value) return read_from_input(options);
  return read_from_file(options, name);
}

}  // namespace

bool has_lines_of_its_own(const Options& options) {
  if (options.command != "txn") return false;
  // In the shell, the lines of the transaction come from standard input anyway.
  const bool is_input = options.arguments == std::vector<std::string>{"-"};
  return options.arguments.empty() || (is_input && !options.literal_value);
}

void drop_transaction(LineSource& lines) {
  if (lines.is_interactive()) flush_output();
  while (true) {
    const Result<std::optional<std::string>> line = lines.next(kTxnPrompt);
    if (!line.ok()) {
      write_error(fmt::format("txn: {}", line.status().to_string()));
      return;
    }
    if (!line.value()) {
      if (!lines.is_interactive()) write_error("txn: the input ends before 'end'");
      return;
    }
    if (TxnParser::is_end(*line.value())) return;
  }
}

ExitStatus run_txn(const Options& options, Session& session) {
  const Read read = read_asked_for(options, session);
  if (!read.ok()) return report_not_tried("txn", read.status());
  if (!read.value()) {
    write_error("txn: dropped; nothing happened");
    return kExitUsage;
  }
  const client::Transaction& transaction = *read.value();
  const bool reads = kv::only_reads(transaction);
  if (!reads && is_given(options.given, "consistency")) {
    return report_not_tried("txn",
                            Status::invalid("--consistency is for a transaction that only reads"));
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("txn", client.status());
  const client::TransactOutcome outcome =
      client.value()->call(client::Transact{transaction}, options.call());
  if (!outcome.status.ok()) {
    return report("txn", outcome.status);
  }
  const std::string text = txn_text(transaction, outcome, options.format);
  reads ? write_output(text) : write_done(text);
  return outcome.succeeded ? kExitOk : kExitNotFound;
}

}  // namespace rkv::cli
