#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/check.h"
#include "fuzz.h"
#include "rkv/bulk/load_source.h"

// What the targets for the files of rkv load share.

namespace rkv::fuzz {

// Gives a text in pieces of one size.
class PiecesInput : public cli::Input {
 public:
  PiecesInput(std::string name, std::string_view text, std::size_t piece)
      : name_(std::move(name)), rest_(text), piece_(piece) {}

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    const std::size_t count = rest_.copy(buffer, std::min(size, piece_));
    rest_.remove_prefix(count);
    return count;
  }
  bool ready() const override { return true; }
  const std::string& name() const override { return name_; }

 private:
  const std::string name_;
  std::string_view rest_;
  const std::size_t piece_;
};

using LoadedPairs = std::vector<std::pair<std::string, std::string>>;

struct LoadOutcome {
  LoadedPairs pairs;
  std::size_t failures = 0;
  bool is_refused = false;
};

// Loads a text, and checks what holds for every format. A packed text may be very long, so the load
// stops after some questions whether it should go on.
inline LoadOutcome load_text(const std::string& name, std::string_view text,
                             const cli::LoadRules& rules, std::size_t piece = SIZE_MAX) {
  constexpr std::size_t kQuestionsMax = 50'000;
  const auto check_message = [](const std::string& message) {
    const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
    RKV_CHECK(!message.empty() && std::none_of(message.begin(), message.end(), is_control),
              "a message is one line of text");
  };
  LoadOutcome outcome;
  cli::LoadSink sink;
  sink.put = [&outcome](std::string key, std::string value) {
    RKV_CHECK(!key.empty() && !outcome.is_refused, "no key is empty, or follows a refusal");
    outcome.pairs.emplace_back(std::move(key), std::move(value));
  };
  sink.fail = [&](const std::string& what, const Status& status) {
    RKV_CHECK(!outcome.is_refused, "nothing follows a refusal");
    check_message(status.reason());
    ++outcome.failures;
    outcome.is_refused = what.empty();
  };
  sink.note = check_message;
  sink.settle = [] {};
  sink.wanted = [questions = std::size_t{0}]() mutable { return ++questions < kQuestionsMax; };
  PiecesInput input(name, text, piece);
  cli::load_input(input, rules, sink);
  return outcome;
}

// Writes a key and a value as a record of a format.
using WriteRecord = std::string (*)(const std::string& key, const std::string& value);

// The input is a byte for the size of the pieces, then a file of this format. Its pieces must not
// matter. If `write` is given, what was loaded must load the same once it is written again.
inline void check_load_format(std::string_view input, const cli::LoadRules& rules,
                              WriteRecord write = nullptr) {
  constexpr std::size_t kShortText = 4096;
  Taker taker(input);
  const std::size_t piece = 1 + std::size_t{taker.take_byte()};
  // A newline in front keeps the text from being a dump, or packed, or in UTF-16.
  const std::string text = '\n' + std::string(taker.take(kShortText));
  const LoadOutcome whole = load_text("file", text, rules);
  const LoadOutcome cut = load_text("file", text, rules, piece);
  if (whole.is_refused) return;
  RKV_CHECK(!cut.is_refused && cut.pairs == whole.pairs && cut.failures == whole.failures,
            "the pieces do not matter");
  if (write == nullptr) return;
  std::string written = "\n";
  for (const auto& [key, value] : whole.pairs) written += write(key, value);
  const LoadOutcome again = load_text("file", written, rules);
  RKV_CHECK(again.failures == 0 && again.pairs == whole.pairs, "written out, it means the same");
}

inline cli::LoadRules rules_of(cli::LoadFormat format) {
  cli::LoadRules rules;
  rules.format = format;
  return rules;
}

}  // namespace rkv::fuzz
