#include "formats/input/text_input.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "formats/input/unpacked_input.h"

namespace rkv::input {
namespace {

constexpr std::size_t kUnitsAtOnce = 16 * 1024;

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf16LittleMark = "\xff\xfe";
constexpr std::string_view kUtf16BigMark = "\xfe\xff";

// All beginnings of packed data.
std::vector<std::string> packing_marks() {
  constexpr int kSkippableKinds = 16;
  std::vector<std::string> marks = {std::string(kGzipMark), std::string(kZstdMark)};
  for (int kind = 0; kind < kSkippableKinds; ++kind) {
    marks.emplace_back(kZstdSkippableMark).front() =
        static_cast<char>(kZstdSkippableMark[0] + kind);
  }
  return marks;
}

// An input whose first bytes can be examined before they are read.
class PeekedInput : public Input {
 public:
  explicit PeekedInput(Input& input) : input_(input) {}

  // The mark at the beginning of the input; empty if it has none of these. Reads no more bytes than
  // necessary.
  Result<std::string_view> find_mark(const std::vector<std::string_view>& marks) {
    while (true) {
      bool may_be_one = false;
      for (const std::string_view mark : marks) {
        if (beginning_.starts_with(mark)) return mark;
        may_be_one |= mark.starts_with(beginning_);
      }
      if (!may_be_one) return std::string_view();
      const std::size_t held = beginning_.size();
      beginning_.resize(held + kUnitsAtOnce);
      const Result<std::size_t> count = input_.read(beginning_.data() + held, kUnitsAtOnce);
      beginning_.resize(held + (count.ok() ? count.value() : 0));
      if (!count.ok()) return count.status();
      has_ended_ = count.value() == 0;
      if (has_ended_) return std::string_view();
    }
  }
  void skip(std::size_t size) { beginning_.erase(0, size); }

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    if (has_ended_ && beginning_.empty()) return std::size_t{0};
    if (beginning_.empty()) return input_.read(buffer, size);
    const std::size_t count = beginning_.copy(buffer, size);
    skip(count);
    return count;
  }
  bool ready() const override { return has_ended_ || !beginning_.empty() || input_.ready(); }
  const std::string& name() const override { return input_.name(); }

 private:
  Input& input_;
  std::string beginning_;   // read and not returned yet
  bool has_ended_ = false;  // a terminal could give more after its end
};

// Converts UTF-16 to UTF-8. The input has no byte order mark any more.
class Utf16Input : public Input {
 public:
  Utf16Input(Input& input, std::string_view mark) : input_(input), mark_(mark) {}

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    while (text_.empty()) {
      const std::size_t held = units_.size();
      units_.resize(kUnitsAtOnce);
      const Result<std::size_t> count = input_.read(units_.data() + held, kUnitsAtOnce - held);
      if (!count.ok()) return count.status();
      units_.resize(held + count.value());
      if (units_.empty()) return std::size_t{0};
      const std::size_t whole = count.value() == 0 ? held : whole_characters();
      Result<std::string> text = to_utf8(mark_ + units_.substr(0, whole));
      if (!text.ok()) {
        return Status::invalid(
            fmt::format("{}: {}", printable(name(), 300), text.status().reason()));
      }
      text_ = std::move(text).value();
      units_.erase(0, whole);
    }
    const std::size_t count = text_.copy(buffer, size);
    text_.erase(0, count);
    return count;
  }
  bool ready() const override { return !text_.empty() || input_.ready(); }
  const std::string& name() const override { return input_.name(); }

 private:
  // How many bytes of units_ are whole characters: one may have two units, of two bytes each.
  std::size_t whole_characters() const {
    const std::size_t even = units_.size() / 2 * 2;
    if (even == 0) return 0;
    const char high_byte = units_[mark_ == kUtf16BigMark ? even - 2 : even - 1];
    const bool is_first_of_two = (static_cast<unsigned char>(high_byte) & 0xfc) == 0xd8;
    return is_first_of_two ? even - 2 : even;
  }

  Input& input_;
  const std::string mark_;
  std::string units_;  // read and not converted yet
  std::string text_;   // converted and not returned yet
};

}  // namespace

Status TextInput::open() {
  is_open_ = true;
  const auto add = [this](std::unique_ptr<Input> layer) {
    layers_.push_back(std::move(layer));
    top_ = layers_.back().get();
  };
  const std::vector<std::string> marks = packing_marks();
  auto packed = std::make_unique<PeekedInput>(*top_);
  const Result<std::string_view> packing = packed->find_mark({marks.begin(), marks.end()});
  if (!packing.ok()) return packing.status();
  add(std::move(packed));
  is_packed_ = !packing.value().empty();
  if (is_packed_) {
    add(packing.value() == kGzipMark ? unpack_gzip(*top_) : unpack_zstd(*top_));
  }

  auto text = std::make_unique<PeekedInput>(*top_);
  const Result<std::string_view> mark =
      text->find_mark({kUtf32Marks[0], kUtf32Marks[1], kUtf8Mark, kUtf16LittleMark, kUtf16BigMark});
  if (!mark.ok()) return mark.status();
  if (const Status known = check_not_utf32(mark.value()); !known.ok()) {
    return known.with_reason(fmt::format("{}: {}", printable(name(), 300), known.reason()));
  }
  text->skip(mark.value().size());
  add(std::move(text));
  if (mark.value() == kUtf16LittleMark || mark.value() == kUtf16BigMark) {
    add(std::make_unique<Utf16Input>(*top_, mark.value()));
  }
  return Status();
}

Result<std::size_t> TextInput::read(char* buffer, std::size_t size) {
  if (!is_open_) {
    if (Status status = open(); !status.ok()) return status;
  }
  return top_->read(buffer, size);
}

}  // namespace rkv::input
