#pragma once

#include <fmt/core.h>

#include <string_view>
#include <utility>
#include <vector>

#include "base/recent.h"

namespace rkv {

// kWarning: something fails now but may recover by itself.
enum class LogLevel { kError, kWarning, kInfo, kDebug, kTrace };

// The destination of a program's log lines. Thread-safe. Passed to each part that logs; there is no
// global logger.
class Logger {
 public:
  virtual ~Logger() = default;

  // Writes one line, without a newline at the end. The line says first what happened, then where,
  // then what to do.
  virtual void write(LogLevel level, std::string_view line) = 0;

  // Keeps an event for the status page and `rkv status --events`, and writes no line. The text must
  // name no key and no client. Only the logger of rkvd keeps any.
  enum class Tone { kPlain, kTrouble };
  virtual void note(Tone /*tone*/, std::string_view /*text*/) {}
  virtual std::vector<Happening> happenings() const { return {}; }
  // Both: an event, and a line with the same text.
  void announce(Tone tone, std::string_view text) {
    note(tone, text);
    const LogLevel level = tone == Tone::kPlain ? LogLevel::kInfo : LogLevel::kWarning;
    if (enabled(level)) write(level, text);
  }

  bool enabled(LogLevel level) const { return level <= level_; }

  template <typename... Args>
  void error(fmt::format_string<Args...> format, Args&&... args) {
    write(LogLevel::kError, fmt::format(format, std::forward<Args>(args)...));
  }
  template <typename... Args>
  void warning(fmt::format_string<Args...> format, Args&&... args) {
    if (enabled(LogLevel::kWarning)) {
      write(LogLevel::kWarning, fmt::format(format, std::forward<Args>(args)...));
    }
  }
  template <typename... Args>
  void info(fmt::format_string<Args...> format, Args&&... args) {
    if (enabled(LogLevel::kInfo)) {
      write(LogLevel::kInfo, fmt::format(format, std::forward<Args>(args)...));
    }
  }
  template <typename... Args>
  void debug(fmt::format_string<Args...> format, Args&&... args) {
    if (enabled(LogLevel::kDebug)) {
      write(LogLevel::kDebug, fmt::format(format, std::forward<Args>(args)...));
    }
  }

 protected:
  explicit Logger(LogLevel level) : level_(level) {}

 private:
  const LogLevel level_;
};

// Drops every line. For tests, and for programs that write to stderr only.
class NullLogger final : public Logger {
 public:
  NullLogger() : Logger(LogLevel::kError) {}
  void write(LogLevel, std::string_view) override {}
};

}  // namespace rkv
