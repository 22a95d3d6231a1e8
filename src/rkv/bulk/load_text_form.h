#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "rkv/bulk/load_form.h"

namespace rkv::cli {

// What the forms that read lines have in common.

// Without blanks and tabs at its beginning, or at both ends.
std::string_view without_indent(std::string_view text);
std::string_view without_blanks(std::string_view text);

// Whether the line begins with a word and "=", as those of .env files do.
bool is_assignment(std::string_view line);

// Whether these are the words that a header has above the keys and above the values.
bool names_keys(std::string_view word);
bool names_values(std::string_view word);

// Whether a first row looks like the names of two columns. "name,Ada" does not.
bool looks_like_header(std::string_view key, std::string_view value);

// Whether the key has the syntax of a related format: the ; or // of a comment, or the + of +=.
bool has_foreign_syntax(std::string_view key);

// Whether the bytes above ASCII are not text in UTF-8, as in a file in Latin-1.
bool has_other_encoding(std::string_view text);

// Undoes the escapes that `rkv get` prints. Nothing if the text has another backslash.
std::optional<std::string> without_get_escapes(std::string_view text);

// Counts the lines of a file that deserve one and the same warning.
class Remark {
 public:
  // `what` follows "2 lines", and must outlive the remark.
  explicit Remark(std::string_view what) : what_(what) {}

  void add(std::uint64_t line) {
    if (++count_ == 1) first_line_ = line;
  }
  // Makes a note if there were such lines.
  void tell(const LoadSink& sink) const;

 private:
  const std::string_view what_;
  std::uint64_t count_ = 0;
  std::uint64_t first_line_ = 0;
};

// The warnings about encodings that all forms share.
class EncodingRemarks {
 public:
  // `key` and `value`: as the file has them, or after escapes that give UTF-8.
  void look_at(std::string_view key, std::string_view value, std::uint64_t line);
  void tell(const LoadSink& sink) const;

 private:
  Remark other_bytes_{
      "with bytes that are not text in UTF-8, which are stored as they are (iconv converts Latin-1 "
      "and other encodings)"};
  Remark marks_{
      "with a byte order mark before the key, as in joined files, which is stored with it"};
};

// A form with a syntax, whose records have one or more lines. The file is refused from its first
// mistake on, because the lines after a mistake may belong to a value. It is also refused at a NUL
// byte, and at a record of more than kLineSizeMax bytes.
class TextForm : public LoadForm {
 public:
  void take(std::string_view bytes) final;
  void finish() final;

 protected:
  explicit TextForm(const LoadSink& sink) : sink_(sink) {}

  // `line` has no LF, but may end with CR. Returns whether the record continues in the next line.
  virtual bool take_line(std::string_view line) = 0;
  // The file has ended. `is_open`: its last record has not.
  virtual void take_end(bool is_open) = 0;

  // The line without the CR of a CRLF. Refuses the file if it ends its lines with CR alone.
  std::optional<std::string_view> without_return(std::string_view line);

  // Each of these is about the present record, and names its first line.
  void put(std::string key, std::string value);
  void check_encoding(std::string_view key, std::string_view value) {
    encoding_.look_at(key, value, record_line_);
  }
  void refuse(std::string_view why, StatusCode code = StatusCode::kInvalid);
  void remark(Remark& remark) const { remark.add(record_line_); }

  bool goes_on() const { return !is_refused_ && sink_.wanted(); }
  const LoadSink& sink() const { return sink_; }

 private:
  void end_line();

  const LoadSink& sink_;
  EncodingRemarks encoding_;
  std::string line_;
  std::uint64_t lines_ = 0;        // that have ended
  std::uint64_t record_line_ = 1;  // where the present record begins
  std::size_t record_size_ = 0;
  bool is_open_ = false;  // the record began in an earlier line
  bool is_refused_ = false;
};

}  // namespace rkv::cli
