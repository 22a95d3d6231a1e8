#include <csv.h>
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/counted.h"
#include "base/plain_text.h"
#include "rkv/bulk/load_form.h"
#include "rkv/bulk/load_text_form.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kCsvColumnsMax = 1024;
constexpr std::size_t kCsvBufferStep = 64 * 1024;  // libcsv enlarges its buffer by equal steps

// The commas, semicolons and tabs of a line that are not between quotes.
std::string csv_separators_in(std::string_view line) {
  std::string found;
  bool is_quoted = false;
  for (const char c : line) {
    if (c == '"') is_quoted = !is_quoted;
    if (!is_quoted && (c == ',' || c == ';' || c == '\t')) found += c;
  }
  return found;
}

bool has_csv_controls(std::string_view text) {
  return std::ranges::any_of(text, [](char c) {
    return c == '\x7f' ||
           (static_cast<unsigned char>(c) < ' ' && c != '\t' && c != '\n' && c != '\r');
  });
}

bool is_in_single_quotes(std::string_view text) {
  return text.size() > 1 && text.starts_with('\'') && text.ends_with('\'');
}

class CsvForm : public TextForm {
 public:
  CsvForm(const LoadSink& sink, const LoadRules& rules) : TextForm(sink), rules_(rules) {
    RKV_CHECK(csv_init(&parser_, CSV_STRICT) == 0, "libcsv takes a parser");
    csv_set_space_func(&parser_, [](unsigned char) { return 0; });  // blanks belong to a field
    csv_set_blk_size(&parser_, kCsvBufferStep);
  }
  ~CsvForm() override { csv_free(&parser_); }
  CsvForm(const CsvForm&) = delete;
  CsvForm& operator=(const CsvForm&) = delete;

 private:
  bool take_line(std::string_view line) override {
    if (!is_in_row_) {
      if (line.find_first_not_of(" \t\r") == line.npos) return false;
      if (rules_.comments && line.starts_with('#')) return false;
      has_comment_ = has_comment_ || line.starts_with('#');
      if (!has_separator_ && !find_separator(line)) return false;
    }
    is_in_row_ = true;
    parse(line);
    parse("\n");
    return is_in_row_;
  }

  void take_end(bool is_open) override {
    if (is_open) return refuse_row("a quote is not closed: \"");
    if (has_doubtful_row_) {
      sink().note(
          "the first row is stored as a key; say with --header yes or no whether it is a header");
    }
    for (const Remark* each :
         {&header_, &two_separators_, &comments_, &blanks_, &quotes_, &controls_}) {
      each->tell(sink());
    }
  }

  // Returns whether the line is a row too.
  bool find_separator(std::string_view line) {
    constexpr std::string_view kOfExcel = "sep=";
    has_separator_ = true;
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.starts_with(kOfExcel) && line.size() == kOfExcel.size() + 1) {
      csv_set_delim(&parser_, static_cast<unsigned char>(line.back()));
      return false;
    }
    const std::string found = csv_separators_in(line);
    if (found.empty()) return true;
    csv_set_delim(&parser_, static_cast<unsigned char>(found.front()));
    if (found.find_first_not_of(found.front()) != found.npos) remark(two_separators_);
    return true;
  }

  void parse(std::string_view bytes) {
    const auto on_field = [](void* field, std::size_t size, void* form) {
      static_cast<CsvForm*>(form)->take_field({static_cast<const char*>(field), size});
    };
    const auto on_row = [](int, void* form) { static_cast<CsvForm*>(form)->end_row(); };
    if (csv_parse(&parser_, bytes.data(), bytes.size(), on_field, on_row, this) == bytes.size()) {
      return;
    }
    refuse_row(
        csv_error(&parser_) == CSV_EPARSE
            ? "a quote is misplaced: it must enclose a whole field, and is doubled within one"
            : csv_strerror(csv_error(&parser_)));
  }

  void take_field(std::string_view field) {
    is_in_row_ = true;
    if (row_.size() < kCsvColumnsMax) {
      row_.emplace_back(field);
    } else if (goes_on()) {
      refuse(fmt::format("more than {} columns, which is the limit", kCsvColumnsMax),
             StatusCode::kOverLimit);
    }
  }

  void end_row() {
    is_in_row_ = false;
    std::vector<std::string> row = std::exchange(row_, {});
    // Spreadsheets write empty rows, and empty columns at the end.
    const std::size_t written = row.size();
    while (!row.empty() && row.back().empty()) row.pop_back();
    if (row.empty() || !goes_on()) return;
    const bool is_first = std::exchange(is_first_row_, false);
    if (is_first && take_header(row)) return;
    if (written < columns_ || row.size() > columns_) {
      return refuse_columns(written < columns_ ? written : row.size());
    }
    row.resize(columns_);
    std::string& key = row[key_column_];
    std::string& value = row[value_column_];
    if (rules_.header != false && names_keys(key) && names_values(value)) {
      return refuse_row(
          "a header that is not the first row: remove the rows above it, or store all rows with "
          "--header no");
    }
    if (!rules_.comments && key.starts_with('#')) remark(comments_);
    if (without_blanks(key) != key || value.starts_with(' ')) remark(blanks_);
    if (is_first && !rules_.header) doubt_first_row(key, value);
    if (is_in_single_quotes(key)) remark(quotes_);
    if (has_csv_controls(key) || has_csv_controls(value)) remark(controls_);
    check_encoding(key, value);
    put(std::move(key), std::move(value));
  }

  // Returns whether the first row is a header.
  bool take_header(const std::vector<std::string>& row) {
    if (rules_.header == false) return false;
    const auto column = [&row](std::string_view name) -> std::optional<std::size_t> {
      for (std::size_t i = 0; i < row.size(); ++i) {
        if (in_lower_case(without_blanks(row[i])) == name) return i;
      }
      return std::nullopt;
    };
    const std::optional<std::size_t> key = column("key") ? column("key") : column("name");
    const std::optional<std::size_t> value = column("value");
    if (!key || !value) return rules_.header.has_value();
    key_column_ = *key;
    value_column_ = *value;
    columns_ = row.size();
    has_names_ = true;
    return true;
  }

  // No guess knows each header, such as "iso2,German". So the user always hears of this row.
  void doubt_first_row(std::string_view key, std::string_view value) {
    has_doubtful_row_ = !looks_like_header(key, value);
    if (!has_doubtful_row_) remark(header_);
  }

  void refuse_columns(std::size_t count) {
    const std::string_view advice =
        count < columns_ ? "a row needs all of them, with commas or semicolons between them"
        : has_names_     ? "put a value that has the separator between quotes"
                         : "put a value that has the separator between quotes, or name two "
                           "columns key and value in the first row";
    refuse_row(fmt::format("{} and not {}: {}", counted(count, "column"), columns_, advice));
  }

  // A comment may be the cause of a later row's mistake too, since it can hide the header.
  void refuse_row(std::string_view why) {
    refuse(fmt::format("{}{}", why,
                       has_comment_ ? "; --comments leaves out the rows that begin with #" : ""));
  }

  const LoadRules rules_;
  csv_parser parser_{};
  bool has_separator_ = false;
  bool is_in_row_ = false;
  bool is_first_row_ = true;
  bool has_comment_ = false;       // a row has begun with #, and was not left out
  bool has_doubtful_row_ = false;  // the first row is stored, and looks like data
  bool has_names_ = false;         // the header has named the columns
  std::vector<std::string> row_;
  std::size_t columns_ = 2;
  std::size_t key_column_ = 0;
  std::size_t value_column_ = 1;
  Remark two_separators_{
      "with two kinds of separators, of which the first one counts, unless the file begins with a "
      "line such as sep=;"};
  Remark comments_{"with # before the key, which only --comments takes for a comment"};
  Remark blanks_{"with a blank beside the key or before the value, which is stored with it"};
  Remark header_{"that looks like a header, and is stored unless you give --header yes"};
  Remark quotes_{"with single quotes around the key, which are stored with it"};
  Remark controls_{"with control characters, which are stored as they are"};
};

}  // namespace

std::unique_ptr<LoadForm> load_csv_form(const LoadSink& sink, const LoadRules& rules) {
  return std::make_unique<CsvForm>(sink, rules);
}

}  // namespace rkv::cli
