#include "rkv/bulk/load_choice.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/plain_text.h"
#include "formats/dump/dump_format.h"
#include "formats/etcd_snapshot/format.h"
#include "rkv/bulk/load_text_form.h"

namespace rkv::cli {
namespace {

// A form that the end of a name tells.
struct Ending {
  std::string_view format;  // the ending without its dot, and the word for --format
  LoadChoice form;
};

// In lower case, without its directory and without the ending of a compressed file. A template such
// as env.example or app.json.dist gives the name of the file that it stands for.
std::string plain_name_of(std::string_view path) {
  std::string name = in_lower_case(path.substr(path.rfind('/') + 1));
  if (name.ends_with(".gz") || name.ends_with(".zst")) name.erase(name.rfind('.'));
  for (const std::string_view last : {".example", ".sample", ".template", ".dist"}) {
    if (name.ends_with(last)) return '.' + name.substr(0, name.size() - last.size());
  }
  return name;
}

const Ending* ending_of(std::string_view path) {
  static constexpr std::array<Ending, 4> kEndings = {{{"env", LoadChoice::kEnv},
                                                      {"properties", LoadChoice::kProperties},
                                                      {"csv", LoadChoice::kCsv},
                                                      {"json", LoadChoice::kJson}}};
  const std::string name = plain_name_of(path);
  for (const Ending& ending : kEndings) {
    if (name.ends_with(fmt::format(".{}", ending.format))) return &ending;
  }
  return name.starts_with(".env.") ? kEndings.data() : nullptr;  // such as .env.local
}

// Refuses files whose bytes might pass as lines.
Status check_other_formats(std::string_view text) {
  using std::string_view_literals::operator""sv;
  struct Mark {
    std::size_t place;
    std::string_view bytes;
    std::string_view what;
  };
  constexpr std::array<Mark, 10> kMarks = {{
      {0, "\xfd\x37zXZ\0"sv, "packed with xz: unpack it first"},
      {0, "BZh91AY&SY", "packed with bzip2: unpack it first"},
      {0, "\x04\x22\x4d\x18", "packed with lz4: unpack it first"},
      {0, "7z\xbc\xaf\x27\x1c", "a 7z archive: unpack it first"},
      {0, "\x1f\x8b\x08", "packed twice: unpack it first"},
      {0, "\x28\xb5\x2f\xfd", "packed twice: unpack it first"},
      {0, "PK\x03\x04", "a zip archive or a spreadsheet: unpack it, or save it as CSV"},
      {0, "SQLite format 3\0"sv, "a database of SQLite: export two columns as CSV"},
      {257, "ustar\0"sv, "a tar archive: unpack it, and load the directory"},
      {257, "ustar  \0"sv, "a tar archive: unpack it, and load the directory"},
  }};
  if (snapshot::is_snapshot(text)) {
    return Status::invalid("this is a snapshot of etcd: unpack it, and name it as a regular file");
  }
  for (const Mark& mark : kMarks) {
    if (text.size() > mark.place && text.substr(mark.place).starts_with(mark.bytes)) {
      return Status::invalid(fmt::format("this is {}", mark.what));
    }
  }
  return Status();
}

bool has_key_and_tab(std::string_view line) {
  const std::size_t tab = line.find('\t');
  return tab != 0 && tab != line.npos;
}

// The lines at the beginning of a file, without blank ones and without comments.
struct FirstLines {
  // `is_final`: no more text will be looked at, so a line counts without its end.
  FirstLines(std::string_view text, bool is_final) {
    while (!text.empty()) {
      const std::size_t end = text.find('\n');
      if (end == text.npos && !is_final) break;
      std::string_view line = text.substr(0, end);
      text.remove_prefix(std::min(line.size() + 1, text.size()));
      if (line.ends_with('\r')) line.remove_suffix(1);
      const std::string_view words = without_indent(line);
      const bool is_comment = words.starts_with('#') || words.starts_with("// ");
      has_tab |= has_key_and_tab(line);
      has_comment_first |= is_comment && lines.empty();
      if (!words.empty() && !is_comment) lines.push_back(line);
    }
  }

  std::vector<std::string_view> lines;
  bool has_comment_first = false;
  bool has_tab = false;  // after a key, in any line
};

// `is_likely`: nothing speaks against JSON, so that a bracket is enough.
bool begins_json(std::string_view line, bool is_likely) {
  if (has_key_and_tab(line)) return false;
  line = without_indent(line);
  if (!line.starts_with('{') && !line.starts_with('[')) return false;
  const std::string_view rest = without_indent(line.substr(1));
  return is_likely || rest.empty() || rest.find_first_of(line.front() == '{' ? "\"}" : "{]") == 0;
}

// A dump whose header is changed or missing.
bool begins_edited_dump(std::string_view line, const LoadRules& rules) {
  if (!without_indent(line).starts_with('{')) return false;
  if (line.contains("\"rkv_dump\"")) return true;
  const bool has_key = line.starts_with("{\"key\"") || line.starts_with("{\"key_base64\"");
  if (rules.ignore_hash) return has_key;
  const bool has_value = line.contains("\"value\"") ||  //
                         line.contains("\"value_base64\"");
  return has_key && has_value && rules.format == LoadFormat::kNotGiven;
}

LoadChoice form_of(LoadFormat format, std::string_view line, const LoadRules& rules) {
  switch (format) {
    case LoadFormat::kCsv:
      return LoadChoice::kCsv;
    case LoadFormat::kEnv:
      return LoadChoice::kEnv;
    case LoadFormat::kProperties:
      return LoadChoice::kProperties;
    case LoadFormat::kGet:
      return begins_json(line, false) ? LoadChoice::kExport : LoadChoice::kGet;
    case LoadFormat::kJson:
      return begins_edited_dump(line, rules) ? LoadChoice::kDump : LoadChoice::kJson;
    case LoadFormat::kConsul:
    case LoadFormat::kEtcd:
      return LoadChoice::kExport;
    default:
      return LoadChoice::kLines;
  }
}

// Whether a line with tabs has what only CSV explains: a field in quotes, or the line of Excel.
bool has_csv_syntax(std::string_view line) {
  return line.starts_with('"') || line.contains("\t\"") || line.starts_with("sep=");
}

// The ending decides. The exception is a file of lines KEY<TAB>VALUE without the syntax that its
// name promises, which that format would refuse or read the same.
LoadChoice choose_by_ending(const Ending& ending, const FirstLines& first, const LoadRules& rules) {
  if (first.lines.empty()) {
    const bool has_comments =
        ending.form == LoadChoice::kEnv || ending.form == LoadChoice::kProperties;
    return first.has_tab && !has_comments ? LoadChoice::kLines : ending.form;
  }
  const std::string_view line = first.lines.front();
  const std::size_t key_end = has_key_and_tab(line) ? line.find('\t')
                              : rules.comments      ? line.find(' ')
                                                    : line.npos;
  if (key_end == line.npos) return ending.form;
  const std::string_view key = line.substr(0, key_end);
  bool fits = true;  // each line is one of .properties
  if (ending.form == LoadChoice::kEnv) {
    fits = key.contains('=') || is_assignment(line);
  } else if (ending.form == LoadChoice::kJson) {
    fits = without_indent(line).find_first_of("{[") == 0;
  } else if (ending.form == LoadChoice::kCsv) {
    fits = key.find_first_of(",;") != key.npos || rules.header.has_value() ||
           (line[key_end] == '\t' && names_keys(key) && names_values(line.substr(key_end + 1))) ||
           std::ranges::any_of(first.lines, has_csv_syntax);
  }
  return fits ? ending.form : LoadChoice::kLines;
}

// Why a file without tabs that begins with this line is refused; empty if it is not.
std::string_view other_form_of(std::string_view line, const LoadRules& rules) {
  if (is_assignment(line)) return "this looks like KEY=VALUE: give --format env, or properties";
  const std::size_t separator = line.find_first_of(",;");
  const bool ends_key = separator != line.npos && (!rules.comments || separator < line.find(' '));
  return ends_key ? "this has no tabs and looks like CSV: give --format csv" : "";
}

}  // namespace

Result<std::optional<LoadChoice>> choose_load_form(std::string_view name,
                                                   std::string_view beginning, bool is_all,
                                                   const LoadRules& rules) {
  const std::optional<LoadChoice> not_yet;
  const auto chosen = [](LoadChoice form) { return std::optional(form); };
  const bool is_final = is_all || beginning.size() >= kLoadBeginningMax;
  beginning = beginning.substr(0, kLoadBeginningMax);
  if (beginning.starts_with(kDumpBeginning)) return chosen(LoadChoice::kDump);
  const FirstLines first(beginning, is_final);
  if (first.lines.empty() && !first.has_tab && !is_final) return not_yet;
  const std::string_view line = first.lines.empty() ? "" : first.lines.front();
  if (rules.format != LoadFormat::kTsv) {
    if (Status status = check_other_formats(beginning); !status.ok()) return status;
  }
  if (line == "{") {  // as jq indents a dump; its reader has the advice
    if (first.lines.size() == 1 && !is_final) return not_yet;
    if (first.lines.size() > 1 && without_indent(first.lines[1]).starts_with("\"rkv_dump\":")) {
      return chosen(LoadChoice::kDump);
    }
  }
  if (is_all && beginning.find_first_not_of(" \t\r\n") == beginning.npos) {
    // Blanks can be a key only in lines with tabs. The form of .env files skips them.
    const bool has_lines =
        rules.format == LoadFormat::kNotGiven || rules.format == LoadFormat::kTsv;
    if (rules.header) return chosen(LoadChoice::kCsv);
    return chosen(has_lines ? LoadChoice::kLines : LoadChoice::kEnv);
  }
  if (rules.format != LoadFormat::kNotGiven) return chosen(form_of(rules.format, line, rules));

  const Ending* const ending = ending_of(name);
  const bool is_named_json = ending != nullptr && ending->form == LoadChoice::kJson;
  if (begins_json(line, line.data() == beginning.data() && ending == nullptr)) {
    if (first.has_comment_first) {
      return Status::invalid("this is JSON after a comment, and JSON has none: remove the comment");
    }
    if (begins_edited_dump(line, rules)) return chosen(LoadChoice::kDump);
    return chosen(is_named_json ? LoadChoice::kJson : LoadChoice::kExport);
  }
  if (ending != nullptr) {
    return is_final ? std::optional(choose_by_ending(*ending, first, rules)) : not_yet;
  }
  const std::string_view other_form = first.has_tab ? "" : other_form_of(line, rules);
  if (other_form.empty()) return chosen(LoadChoice::kLines);
  if (!is_final) return not_yet;
  return Status::invalid(std::string(other_form));
}

}  // namespace rkv::cli
