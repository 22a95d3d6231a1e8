#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "client/core/results.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {

// Parses a transaction, line by line, in the language of docs/using.txt:
//
//   if version KEY = 3
//   then
//     put KEY VALUE
//   else
//     get KEY
//   end
class TxnParser {
 public:
  // `source`: the name of the input in error messages. `is_literal`: no value names a file.
  explicit TxnParser(std::string source, bool is_literal = false)
      : source_(std::move(source)), is_literal_(is_literal) {}

  // Takes the next line, with the lines that its quotes span. kInvalid or kOverLimit with
  // "source:line: reason"; the line is then counted and ignored. Reads the files that the line
  // names as values.
  Status take(std::string_view line);

  // Whether the line `end` has been read: the transaction is complete.
  bool ended() const { return part_ == Part::kEnded; }
  // Whether this line is `end`.
  static bool is_end(std::string_view line);

  const client::Transaction& transaction() const { return transaction_; }

 private:
  enum class Part { kConditions, kThen, kElse, kEnded };
  using Words = std::vector<Word>;

  Status take_words(Words words);
  Status take_part(const std::string& keyword, const Words& words);
  Status take_condition(const Words& words);
  Status take_step(Words words);

  const std::string source_;
  const bool is_literal_;
  std::size_t line_ = 0;
  Part part_ = Part::kConditions;
  client::Transaction transaction_;
};

}  // namespace rkv::cli
