// The reader of dumps, as rkv load, load --replace and rkvd --restore use it. It fails only with a
// line that says why, and gives the same however the input is cut. What it accepts is the same when
// it is written and read again. Each line is read and written as by reference_dump.h.
//
// Input: a byte with the size of the pieces in which the text arrives, less one; then the text.

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "formats/dump/dump_format.h"
#include "fuzz.h"
#include "reference_dump.h"

namespace rkv::fuzz {
namespace {

struct ReadDump {
  std::vector<std::pair<std::string, std::string>> entries;
  std::string failure;  // empty: the dump is whole
  std::string again;    // of a whole dump: as rkv would write it
  bool operator==(const ReadDump&) const = default;
};

void check_dump_reason(const Status& status) {
  RKV_CHECK(status.ok() || (!status.reason().empty() &&
                            status.reason().find_first_of("\n\x1b") == std::string::npos),
            "a reason is one line of text");
}

ReadDump read_dump(std::string_view text, std::size_t piece_size) {
  Taker rest(text);
  DumpEntries dump(
      [&](char* buffer, std::size_t size) -> Result<std::size_t> {
        return rest.take(std::min(size, piece_size)).copy(buffer, size);
      },
      "advice");
  ReadDump read;
  std::string lines;
  Result<std::optional<DumpReader::Entry>> entry = dump.next();
  for (; entry.ok() && entry.value(); entry = dump.next()) {
    const auto& [key, value, lease, version] = *entry.value();
    RKV_CHECK(!key.empty() && key.size() <= kKeySizeMax, "a key is within its limits");
    read.entries.emplace_back(key, value);
    lines += dump_entry(key, value, lease, version);
  }
  check_dump_reason(entry.status());
  read.failure = entry.status().reason();
  if (!entry.ok()) return read;
  check_dump_reason(dump.reader().range().status());
  read.again = dump_header(dump.reader().header()) + lines + dump_end(dump.reader().hash());
  return read;
}

// With --ignore-hash.
void read_edited_dump(std::string_view text) {
  DumpReader reader(true);
  Taker rest(text);
  while (!rest.empty()) {
    const Status status = reader.take(rest.take(rest.rest().find('\n'))).status();
    check_dump_reason(status);
    if (!status.ok()) break;
    rest.take_byte();
  }
}

// Each text between two quotes also serves as base64, and as a key and a value.
void compare_with_reference(std::string_view text) {
  LineParser parser(kDumpLineItemsMax);
  for (Taker rest(text); !rest.empty(); rest.take_byte()) {
    RKV_CHECK(parses_as_reference(parser, rest.take(rest.rest().find('\n'))),
              "a line is read as by the JSON library");
  }
  for (Taker rest(text); !rest.empty(); rest.take_byte()) {
    const std::string_view bytes = rest.take(rest.rest().find('"'));
    RKV_CHECK(has_reference_base64(bytes), "base64 is that of the RFC");
    RKV_CHECK(has_reference_entry(bytes, bytes, bytes.size() % 2 == 0),
              "an entry is written as by the JSON library");
  }
}

void run_dump_reader(std::string_view input) {
  Taker taker(input);
  const std::size_t piece_size = taker.take_byte() + std::size_t{1};
  const std::string_view text = taker.rest();
  const ReadDump read = read_dump(text, text.size());
  RKV_CHECK(read_dump(text, piece_size) == read, "it does not matter how the input is cut");
  read_edited_dump(text);
  compare_with_reference(text);
  if (!read.failure.empty()) return;
  RKV_CHECK(read_dump(read.again, read.again.size()) == read, "written again, a dump is the same");
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(dump_reader, rkv::fuzz::run_dump_reader)
