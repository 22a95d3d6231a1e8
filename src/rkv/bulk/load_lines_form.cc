#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "rkv/bulk/load_form.h"
#include "rkv/bulk/load_text_form.h"
#include "rkv/syntax/files.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// Whether the line has nothing but blanks and tabs, and no key before its first tab.
bool is_blank(std::string_view line) {
  const std::size_t tab = line.find('\t');
  return line.find_first_not_of(kBlanks) == std::string_view::npos &&
         (tab == 0 || tab == std::string_view::npos);
}

// Whether the line has control characters that no text has in any encoding.
bool has_controls(std::string_view line) {
  return std::ranges::any_of(line, [](char c) {
    constexpr std::string_view kOfText = "\a\b\t\v\f\r\x1b";
    return static_cast<unsigned char>(c) < ' ' && !kOfText.contains(c);
  });
}

class LinesForm : public LoadForm {
 public:
  LinesForm(const LoadSink& sink, const LoadRules& rules) : sink_(sink), rules_(rules) {}

  void take(std::string_view bytes) override {
    while (!bytes.empty() && goes_on()) {
      const std::size_t end = std::min(bytes.find('\n'), bytes.size());
      size_ += end;
      if (size_ > kLoadLineMax) return refuse_long_line();
      line_.append(bytes.substr(0, std::min(end, kKept - line_.size())));
      if (end > 0) has_return_ = bytes[end - 1] == '\r';
      if (end == bytes.size()) return;
      end_line();
      bytes.remove_prefix(end + 1);
    }
  }

  void finish() override {
    if (!goes_on()) return;
    // A tab after a CR means that the program that wrote the file ends its lines with CR alone.
    const std::size_t last_tab = line_.rfind('\t');
    const bool has_other_ends =
        number_ == 0 && last_tab != std::string::npos && line_.find('\r') < last_tab;
    is_last_ = true;
    if (has_other_ends) {
      refuse("the lines end with CR alone: save the file with LF or CRLF");
    } else if (size_ > 0) {
      end_line();
    }
    if (!guesses() || is_refused_) return;
    if (header_line_ != 0) {
      sink_.note(fmt::format(
          "line {} looks like a header, and is stored; --format csv --header yes leaves it out",
          header_line_));
    }
    for (const Remark* each : {&quotes_, &tabs_, &controls_, &colons_, &comments_})
      each->tell(sink_);
    if (!is_binary_) encoding_.tell(sink_);
    if (!has_other_backslash_) escapes_.tell(sink_);
  }

 private:
  // Enough to see that a key, or a value after the longest key, is over its limit.
  static constexpr std::size_t kKept = kLargeBounds.key_size + 1 + kLargeBounds.value_size + 2;

  bool goes_on() const { return !is_refused_ && sink_.wanted(); }

  bool guesses() const { return rules_.format != LoadFormat::kTsv; }

  void end_line() {
    ++number_;
    if (!ends_with_return_) ends_with_return_ = has_return_;
    if (*ends_with_return_ && has_return_) {
      if (size_ == line_.size()) line_.pop_back();
      --size_;
    }
    if (is_blank(line_) || (rules_.comments && line_.front() == '#')) {
      // Nothing to store.
    } else if (has_return_ != *ends_with_return_ && !is_last_) {
      refuse_line_end();
    } else {
      take_line();
    }
    line_.clear();
    size_ = 0;
    has_return_ = false;
  }

  void refuse_line_end() {
    const std::string_view ends[] = {"LF", "CRLF"};
    refuse(fmt::format("line {} ends with {}, and those before it with {}: make them all the same",
                       number_, ends[has_return_ ? 1 : 0], ends[has_return_ ? 0 : 1]));
  }

  void refuse_long_line() {
    refuse(fmt::format("line {}: {}", number_ + 1, line_too_long(kLoadLineMax).reason()),
           StatusCode::kOverLimit);
  }

  void refuse_binary(std::string_view sign, std::string_view advice = "") {
    refuse(
        fmt::format("line {} has {}: this is a binary file, or UTF-16 without a byte order mark{}",
                    number_, sign, advice));
  }

  void refuse(std::string why, StatusCode code = StatusCode::kInvalid) {
    is_refused_ = true;
    sink_.fail({}, {code, std::move(why)});
  }

  void take_line() {
    std::size_t tab = line_.find('\t');
    if (tab == std::string::npos && rules_.comments) {
      if (guesses() && is_assignment(line_)) {
        return refuse(
            fmt::format("line {} looks like KEY=VALUE: give --format env, or properties", number_));
      }
      tab = line_.find(' ');
      if (tab != std::string::npos && tab > 0 && line_[tab - 1] == ':') colons_.add(number_);
    }
    if (tab == std::string::npos && has_controls(line_)) {
      refuse_binary("no tab, and bytes that are not text");
    } else if (tab == std::string::npos) {
      fail(line_.front() == '#' ? "no tab, as in a comment: --comments leaves those out"
                                : "no tab between a key and a value");
    } else if (tab == 0) {
      fail("the key is empty, it needs at least 1 byte");
    } else if (size_ - tab - 1 > kLargeBounds.value_size) {
      fail({StatusCode::kOverLimit, fmt::format("the value has {} bytes, the limit is {}",
                                                size_ - tab - 1, kLargeBounds.value_size)});
    } else if (size_ > line_.size()) {
      fail({StatusCode::kOverLimit,
            fmt::format("the key has {} bytes, the limit is {}", tab, kLargeBounds.key_size)});
    } else {
      const std::string_view key = std::string_view(line_).substr(0, tab);
      std::string_view value = std::string_view(line_).substr(tab + 1);
      if (rules_.comments) value = without_blanks(value);
      if (guesses() && is_first_entry_ && key.ends_with('\0') && value.contains('\0')) {
        return refuse_binary("NUL bytes before and after its tab",
                             ". Save it as UTF-8, or give --format tsv to store these bytes");
      }
      look_for_other_forms(key, value);
      sink_.put(std::string(key), std::string(value));
    }
  }

  void look_for_other_forms(std::string_view key, std::string_view value) {
    const auto is_odd = [](std::string_view text) {
      return text.starts_with(' ') || text.starts_with('\t') || text.starts_with('"');
    };
    if (is_odd(key) || is_odd(value)) quotes_.add(number_);
    if (!rules_.comments && value.find('\t', 1) != value.npos) tabs_.add(number_);
    if (std::exchange(is_first_entry_, false) && looks_like_header(key, value))
      header_line_ = number_;
    if (key == "#" || key.starts_with("# ")) comments_.add(number_);
    is_binary_ = is_binary_ || value.contains('\0');
    if (guesses() && !is_binary_) encoding_.look_at(key, value, number_);
    if (has_controls(key)) controls_.add(number_);
    if (has_other_backslash_ || !line_.contains('\\')) return;
    has_other_backslash_ = !without_get_escapes(line_);
    escapes_.add(number_);
  }

  void fail(const Status& status) { sink_.fail(fmt::format("line {}", number_), status); }
  void fail(const char* why) { fail(Status::invalid(why)); }

  const LoadSink& sink_;
  const LoadRules rules_;
  std::uint64_t number_ = 0;
  std::string line_;                      // its first kKept bytes
  std::size_t size_ = 0;                  // of the whole line
  bool has_return_ = false;               // it ends with one so far
  std::optional<bool> ends_with_return_;  // whether every line ends with CR, as the first one does
  bool is_last_ = false;                  // a line without a newline, which does not count as
                                          // another line end
  bool is_refused_ = false;
  bool is_first_entry_ = true;
  bool is_binary_ = false;         // a value has a NUL, so the values are not text in any encoding
  std::uint64_t header_line_ = 0;  // 0: none
  EncodingRemarks encoding_;
  bool has_other_backslash_ = false;  // one that get does not print
  Remark quotes_{"with a quote or a blank before the key or the value, which is stored with it"};
  Remark tabs_{"with a third column or a tab at the end, which is stored as a part of the value"};
  Remark controls_{
      "with bytes in the key that are not text, as in a binary file, or in UTF-16 "
      "without a byte order mark"};
  Remark comments_{"with # before the key, which only --comments takes for a comment"};
  Remark colons_{
      "with a colon after the key, which is stored with it unless --format is properties"};
  Remark escapes_{
      "with \\\\ or \\xNN as get prints them, which only --format get turns back into bytes"};
};

}  // namespace

std::unique_ptr<LoadForm> load_lines_form(const LoadSink& sink, const LoadRules& rules) {
  return std::make_unique<LinesForm>(sink, rules);
}

}  // namespace rkv::cli
