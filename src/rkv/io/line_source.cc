#include "rkv/io/line_source.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// The prompt while a quote is open. As wide as the prompts of the shell and of txn.
constexpr const char* kPromptInQuotes = "...> ";

Status quoted_too_long(std::uint64_t line) {
  return {StatusCode::kOverLimit,
          fmt::format("a quote of line {} is not closed within {} bytes, which is the limit", line,
                      kLineSizeMax)};
}

// Whether there is text behind a CR that is outside of quotes.
bool has_bare_return(std::string_view line) {
  line = line.substr(0, line.find_last_not_of('\r') + 1);
  char quote = '\0';
  for (std::size_t end = line.find('\r'); end != std::string_view::npos; end = line.find('\r')) {
    quote = open_quote(line.substr(0, end), quote);
    if (quote == '\0') return true;
    line.remove_prefix(end + 1);
  }
  return false;
}

}  // namespace

Result<std::optional<std::string>> LineSource::next(const std::string& prompt) {
  std::optional<std::string> text;
  char quote = '\0';
  line_ = lines_read_ + 1;
  while (!has_failed_) {
    const Result<std::optional<std::string>> line = read_line(text ? kPromptInQuotes : prompt);
    if (!line.ok()) return failure(line.status());
    if (!line.value()) break;
    ++lines_read_;
    if (is_dropped()) return std::optional<std::string>("");
    quote = open_quote(*line.value(), quote);
    (text ? text->append("\n") : text.emplace()).append(*line.value());
    if (text->size() > kLineSizeMax) return failure(quoted_too_long(line_));
    if (quote == '\0') break;
  }
  if (text && listener_) listener_(*text);
  return text;
}

Status LineSource::failure(const Status& status) {
  has_failed_ = true;
  return {status.code(), fmt::format("{}; nothing after it is read", status.reason())};
}

FileLines::FileLines(std::unique_ptr<InputFile> file)
    : file_(std::move(file)), text_(*file_), lines_(text_, kLineSizeMax) {}

Result<std::optional<std::string>> FileLines::read_line(const std::string&) {
  Result<std::optional<std::string>> line = lines_.next();
  // Not taken for line ends: a CR in the data of a script would then begin a command.
  if (std::exchange(is_first_, false) && line.ok() && line.value() &&
      has_bare_return(*line.value())) {
    return Status::invalid(
        R"(line 1 ends with CR alone, not with LF or CRLF; tr '\r' '\n' converts such text)");
  }
  const bool has_return = line.ok() && line.value() && line.value()->ends_with('\r');
  if (has_return) line.value()->pop_back();
  return line;
}

}  // namespace rkv::cli
