// The readers of files that tell rkv and rkvd what to do: transactions, scripts of the shell,
// configuration files, replicas files, and lists of servers. Each returns a result or a reason on
// one line.
//
// Input: a byte that picks the reader, then the bytes of the file.

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/replicas_config.h"
#include "client/core/server.h"
#include "fuzz.h"
#include "os/config/options_text.h"
#include "rkv/io/line_source.h"
#include "rkv/keys/txn_parser.h"
#include "rkv/shell_line.h"
#include "rkv/syntax/files.h"
#include "rkv/syntax/words.h"

namespace rkv::fuzz {
namespace {

void check_refusal(const Status& status) {
  RKV_CHECK(status.ok() || (!status.reason().empty() && is_text(status.reason()) &&
                            !status.reason().contains('\n')),
            "a reason is one line of text");
}

// Reads the bytes as rkv reads a file of commands.
void for_each_command(std::string_view bytes, const std::function<void(const std::string&)>& take) {
  static const int kFile = memfd_create("commands", MFD_CLOEXEC);
  RKV_CHECK(ftruncate(kFile, 0) == 0 &&
                pwrite(kFile, bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size()),
            "a file in memory takes the input");
  cli::FileLines lines(cli::InputFile::open("/proc/self/fd/" + std::to_string(kFile)).value());
  // Packed input may be very long.
  constexpr std::uint64_t kLinesMax = 5000;
  std::uint64_t last = 0;
  while (last < kLinesMax) {
    const Result<std::optional<std::string>> line = lines.next("");
    check_refusal(line.status());
    if (!line.ok() || !line.value()) break;
    RKV_CHECK(line.value()->size() <= cli::kLineSizeMax, "a line is within its limit");
    RKV_CHECK(lines.line() > last, "the numbers of lines grow");
    last = lines.line();
    take(*line.value());
  }
}

bool names_a_file(const std::string& line) {
  const Result<std::vector<cli::Word>> words = cli::split_words(line);
  return words.ok() && std::ranges::any_of(words.value(), [](const cli::Word& word) {
           return !word.literal && word.text.starts_with('@');
         });
}

void check_txn_file(std::string_view bytes) {
  cli::TxnParser parser("file");
  for_each_command(bytes, [&parser](const std::string& line) {
    if (names_a_file(line)) return;  // it would read a file of this machine
    const Status status = parser.take(line);
    check_refusal(status);
    RKV_CHECK(status.ok() || status.reason().starts_with("file:"), "a reason names the file");
    RKV_CHECK(!cli::TxnParser::is_end(line) || parser.ended(), "every end ends the transaction");
  });
  const client::Transaction& read = parser.transaction();
  RKV_CHECK(read.compares.size() <= kComparesMax && read.then.size() <= kStepsMax &&
                read.otherwise.size() <= kStepsMax,
            "a transaction is within its limits");
}

void check_shell_script(std::string_view bytes) {
  for_each_command(bytes, [](const std::string& line) {
    const Result<cli::Options> options = cli::parse_shell_line(line, {});
    check_refusal(options.status());
    const bool begins = cli::begins_transaction(line);
    RKV_CHECK(line != "txn" || begins, "txn begins a transaction");
  });
}

void check_config_file(std::string_view bytes) {
  const Result<std::vector<config::ConfigLine>> lines = config::parse_config(bytes, "file");
  check_refusal(lines.status());
  if (!lines.ok()) return;
  std::size_t last = 0;
  for (const config::ConfigLine& line : lines.value()) {
    RKV_CHECK(line.number > last, "the numbers of lines grow");
    last = line.number;
    RKV_CHECK(!(line.key + line.value).contains('\n'), "an option is on one line");
    RKV_CHECK(config::without_quotes(line.written).size() <= line.written.size(),
              "nothing is added");
  }
}

void check_server_list(std::string_view text) {
  const Result<std::vector<client::Server>> servers = client::parse_servers(text);
  check_refusal(servers.status());
  if (!servers.ok()) return;
  std::string written;
  for (const client::Server& server : servers.value()) {
    written += (written.empty() ? "" : ", ") + server.name();
  }
  const Result<std::vector<client::Server>> again = client::parse_servers(written);
  RKV_CHECK(again.ok() && again.value() == servers.value(), "written out, it means the same");
}

// The target text_input checks what the file means.
void check_hosts_of_replicas(std::string_view bytes) {
  const Result<std::vector<ReplicaAddress>> replicas = parse_replicas(bytes, "file");
  check_refusal(replicas.status());
  if (!replicas.ok()) return;
  for (const ReplicaAddress& replica : replicas.value()) {
    RKV_CHECK(printable(replica.host, SIZE_MAX) == replica.host, "a host can be shown as it is");
  }
}

void run_command_files(std::string_view input) {
  Taker taker(input);
  const unsigned kind = taker.take_byte() % 5;
  if (kind == 0) return check_txn_file(taker.rest());
  if (kind == 1) return check_shell_script(taker.rest());
  if (kind == 2) return check_config_file(taker.rest());
  if (kind == 3) return check_server_list(taker.rest());
  check_hosts_of_replicas(taker.rest());
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(command_files, rkv::fuzz::run_command_files)
