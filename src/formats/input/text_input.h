#pragma once

#include <memory>
#include <string>
#include <vector>

#include "formats/input/input_file.h"

namespace rkv::input {

// A text file as the readers of rkv expect it, even if an editor, Windows or a backup program has
// changed its form. Data packed with gzip or zstd is unpacked, a byte order mark is removed, and
// the encoding that such a mark names is converted to UTF-8. All other bytes are unchanged.
class TextInput : public Input {
 public:
  // `input` must outlive it, and must not be read by others.
  explicit TextInput(Input& input) : top_(&input) {}

  // Also fails as kInvalid, with the name of the input, if the data is damaged.
  Result<std::size_t> read(char* buffer, std::size_t size) override;
  bool ready() const override { return top_->ready(); }
  const std::string& name() const override { return top_->name(); }
  // Known after the first read().
  bool is_packed() const { return is_packed_; }

 private:
  Status open();

  Input* top_;                                  // the last of the layers, or the input itself
  std::vector<std::unique_ptr<Input>> layers_;  // each reads from the one before it
  bool is_open_ = false;
  bool is_packed_ = false;
};

}  // namespace rkv::input
