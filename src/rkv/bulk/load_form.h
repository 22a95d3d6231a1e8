#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "formats/dump/dump_format.h"
#include "rkv/syntax/load_format.h"

namespace rkv::cli {

// Receives the keys and values that are read, and reports about them.
struct LoadSink {
  std::function<void(std::string key, std::string value)> put;
  // Something could not be read. `name` is the line or directory. It is empty if the source is
  // refused from some place on; then the reason names the place.
  std::function<void(const std::string& name, const Status& status)> fail;
  // Reports something that the user may not expect.
  std::function<void(const std::string& text)> note;
  // Waits until every put has ended. Called before a source waits for more input.
  std::function<void()> settle;
  // Whether to continue.
  std::function<bool()> wanted;
  // Reports how much of the source has been read, in files or in bytes; `total` is 0 if it is not
  // known.
  std::function<void(std::uint64_t done, std::uint64_t total)> reached = [](std::uint64_t,
                                                                            std::uint64_t) {};
  // For a key of a dump that has a lease. If it is empty, put() gets such keys too.
  std::function<void(const DumpReader& dump, DumpReader::Entry entry)> put_leased = {};
};

// Options of the user.
struct LoadRules {
  bool comments = false;     // a file of keys and values may have comments
  bool ignore_hash = false;  // a dump may have been edited
  LoadFormat format = LoadFormat::kNotGiven;
  std::optional<bool> header;  // whether CSV begins with one; nothing: if it names key and value
  bool skip_hidden = false;    // of a directory, names that begin with a dot are left out
  bool refuses_empty = false;  // an input without a byte is a failure, and not only worth a note
};

// The format of a file. take() gets its bytes as they arrive.
class LoadForm {
 public:
  virtual ~LoadForm() = default;
  virtual void take(std::string_view bytes) = 0;
  // The file has ended.
  virtual void finish() = 0;
};

// A longer line of keys and values is taken to have no end.
constexpr std::size_t kLoadLineMax = 64 * 1024 * 1024;

// Lines of a key and a value. The key ends at the first tab, the value at the newline or at the end
// of the file; both may have any other bytes. A line without a tab fails; blank lines are ignored.
// If the first line ends with CRLF, all lines must. A file that mixes both line ends is refused,
// and so is a file that has bytes other than text in a line without a tab. So is a file with a line
// over kLoadLineMax. Lines that look like another form get a note, unless the format is kTsv.
//
// With comments, as in the tables of /etc, lines that begin with # are ignored, and so are blanks
// around the value. A key may then also end at a blank, if the line has no tab. Such a line is
// refused if it looks like KEY=VALUE, unless the format is kTsv.
std::unique_ptr<LoadForm> load_lines_form(const LoadSink& sink, const LoadRules& rules);

// A dump. It is refused from the first wrong line on, and if it is cut off.
std::unique_ptr<LoadForm> load_dump_form(const LoadSink& sink, const LoadRules& rules);

// docs/load.txt has the syntax of the following forms. Each is refused from its first mistake on.

// The lines that `rkv get` prints for a range, with their escapes.
std::unique_ptr<LoadForm> load_get_form(const LoadSink& sink);
// KEY=VALUE, as in .env files. Variables are not expanded.
std::unique_ptr<LoadForm> load_env_form(const LoadSink& sink);
// Java's .properties files.
std::unique_ptr<LoadForm> load_properties_form(const LoadSink& sink);
// RFC 4180, with commas, semicolons or tabs.
std::unique_ptr<LoadForm> load_csv_form(const LoadSink& sink, const LoadRules& rules);

}  // namespace rkv::cli
