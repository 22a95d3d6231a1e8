#include "rkv/io/line_source.h"

#include <fmt/format.h>

#include <utility>

#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// The prompt while a quote is open. As wide as the prompts of the shell and of txn.
constexpr const char* kPromptInQuotes = "...> ";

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
    text = text ? std::move(*text) + "\n" + *line.value() : *line.value();
    if (text->size() > kLineSizeMax) return failure(line_too_long(kLineSizeMax));
    if (quote == '\0') break;
  }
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
  const bool has_return = line.ok() && line.value() && line.value()->ends_with('\r');
  if (has_return) line.value()->pop_back();
  return line;
}

}  // namespace rkv::cli
