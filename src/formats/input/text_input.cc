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

constexpr std::size_t kBytesAtOnce = 16 * 1024;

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
    const auto may_follow = [this](std::string_view mark) {
      return mark.size() > beginning_.size() && mark.starts_with(beginning_);
    };
    while (!has_ended_ && std::ranges::any_of(marks, may_follow)) {
      const std::size_t held = beginning_.size();
      beginning_.resize(held + kBytesAtOnce);
      const Result<std::size_t> count = input_.read(beginning_.data() + held, kBytesAtOnce);
      beginning_.resize(held + (count.ok() ? count.value() : 0));
      if (!count.ok()) return count.status();
      has_ended_ = count.value() == 0;
    }
    for (const std::string_view mark : marks) {
      if (beginning_.starts_with(mark)) return mark;
    }
    return std::string_view();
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

// Converts another encoding to UTF-8. The input has no byte order mark any more.
class DecodedInput : public Input {
 public:
  DecodedInput(Input& input, const char* encoding) : input_(input), encoding_(encoding) {}

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    while (text_.empty()) {
      const std::size_t held = bytes_.size();
      bytes_.resize(kBytesAtOnce);
      const Result<std::size_t> count = input_.read(bytes_.data() + held, kBytesAtOnce - held);
      if (!count.ok()) return count.status();
      bytes_.resize(held + count.value());
      if (bytes_.empty()) return std::size_t{0};
      Result<std::string> text = take_characters(encoding_, bytes_, count.value() == 0);
      if (!text.ok()) {
        return Status::invalid(
            fmt::format("{}: {}", printable(name(), 300), text.status().reason()));
      }
      text_ = std::move(text).value();
    }
    const std::size_t count = text_.copy(buffer, size);
    text_.erase(0, count);
    return count;
  }
  bool ready() const override { return !text_.empty() || input_.ready(); }
  const std::string& name() const override { return input_.name(); }

 private:
  Input& input_;
  const char* const encoding_;
  std::string bytes_;  // read and not converted yet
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
  std::vector<std::string_view> text_marks = {kUtf8Mark};
  for (const MarkedEncoding& each : kMarkedEncodings) text_marks.push_back(each.mark);
  const Result<std::string_view> mark = text->find_mark(text_marks);
  if (!mark.ok()) return mark.status();
  text->skip(mark.value().size());
  add(std::move(text));
  for (const auto& [its_mark, encoding] : kMarkedEncodings) {
    if (its_mark == mark.value()) add(std::make_unique<DecodedInput>(*top_, encoding));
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
