#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "base/status.h"

namespace rkv::xdr {

// XDR (RFC 4506) for messages between replicas and for records on disk.
//
// A type lists its fields once, in their encoded order. The functions below use that list to
// measure, write and read it:
//
//   struct Ballot {
//     std::uint64_t round = 0;
//     ReplicaId replica;
//     static void fields(auto& io, auto& it) { io(it.round, it.replica); }
//   };
//
// Numbers, bool, arrays of bytes, optional values, shared_ptr<const T> (never null) and types with
// such a list are listed directly. Data with a length is wrapped in bytes(), text() or list(). An
// enum counts from 1 and needs a function last_of(Enum) that returns its last value.
//
// Data over its limit is a broken invariant for a writer, and damage for a reader.

template <typename T>
struct Bytes {
  T& value;
  std::size_t size_max;
};
template <typename T>
struct Text {
  T& value;
  std::size_t size_max;
};
template <typename T>
struct List {
  T& items;
  std::size_t count_max;
  std::size_t size_max;
};

// Opaque data: std::string; std::string_view, which refers to the input after reading; or
// SharedBytes, where null means no bytes.
template <typename T>
Bytes<T> bytes(T& value, std::size_t size_max) {
  return {value, size_max};
}
// A line for a person. The writer cuts it to its limit; the reader makes it printable.
template <typename T>
Text<T> text(T& value, std::size_t size_max) {
  return {value, size_max};
}
// A vector, or a map as a list of keys with their values. `size_max` is the limit of each item that
// is opaque data.
template <typename T>
List<T> list(T& items, std::size_t count_max, std::size_t size_max = 0) {
  return {items, count_max, size_max};
}
// Room for fields of a later release: a number that is 0 as long as there are none.
struct Extension {};

template <typename T>
concept Enum = std::is_enum_v<T>;
template <typename T>
concept Number = std::is_integral_v<T> && (sizeof(T) == 4 || sizeof(T) == 8);
template <typename T>
concept OpaqueData = std::is_same_v<T, std::string> || std::is_same_v<T, std::string_view> ||
                     std::is_same_v<T, SharedBytes>;

constexpr std::size_t kUnit = 4;  // bytes; the size of every field is a multiple of this
constexpr std::size_t padding(std::size_t size) { return (kUnit - size % kUnit) % kUnit; }

// ---- writing ------------------------------------------------------------------------------------

// Counts bytes.
class SizeSink {
 public:
  void put_uint32(std::uint32_t /*number*/) { size_ += kUnit; }
  void put(std::string_view data) { size_ += data.size() + padding(data.size()); }
  std::size_t size() const { return size_; }

 private:
  std::size_t size_ = 0;
};

// Writes to memory that has room for everything.
class MemorySink {
 public:
  explicit MemorySink(char* at) : at_(at) {}
  void put_uint32(std::uint32_t number) {
    for (int shift = 24; shift >= 0; shift -= 8) *at_++ = static_cast<char>(number >> shift);
  }
  void put(std::string_view data) {
    if (!data.empty()) std::memcpy(at_, data.data(), data.size());
    at_ += data.size();
    for (std::size_t i = 0; i < padding(data.size()); ++i) *at_++ = '\0';
  }

 private:
  char* at_;
};

template <typename Sink>
class Writer {
 public:
  static constexpr bool kReads = false;

  explicit Writer(Sink& sink) : sink_(sink) {}

  void operator()(const auto&... each) { (write(each), ...); }

  // The counterpart of Reader::fail(). In a writer it is a broken invariant.
  void fail(std::string_view /*reason*/) { RKV_CHECK(false, "written data is valid"); }

 private:
  void write(bool value) { sink_.put_uint32(value ? 1 : 0); }
  template <Number T>
  void write(T number) {
    if constexpr (sizeof(T) == 8) {
      sink_.put_uint32(static_cast<std::uint32_t>(static_cast<std::uint64_t>(number) >> 32));
    }
    sink_.put_uint32(static_cast<std::uint32_t>(number));
  }
  template <Enum T>
  void write(T value) {
    sink_.put_uint32(static_cast<std::uint32_t>(value));
  }
  template <std::size_t kSize>
  void write(const std::array<std::uint8_t, kSize>& data) {
    sink_.put({reinterpret_cast<const char*>(data.data()), kSize});
  }
  template <typename T>
  void write(Bytes<T> each) {
    const std::string_view data = view(each.value);
    RKV_CHECK(data.size() <= each.size_max, "written data is within its limit");
    write_opaque(data);
  }
  template <typename T>
  void write(Text<T> each) {
    write_opaque(std::string_view(each.value).substr(0, each.size_max));
  }
  template <typename T>
  void write(List<T> each) {
    RKV_CHECK(each.items.size() <= each.count_max, "a list that is written is within its limit");
    sink_.put_uint32(static_cast<std::uint32_t>(each.items.size()));
    for (const auto& item : each.items) {
      if constexpr (OpaqueData<std::remove_cvref_t<decltype(item)>>) {
        write(bytes(item, each.size_max));
      } else {
        write(item);
      }
    }
  }
  template <typename Key, typename Value>
  void write(const std::pair<Key, Value>& each) {
    (*this)(each.first, each.second);
  }
  template <typename T>
  void write(const std::optional<T>& each) {
    write(each.has_value());
    if (each) write(*each);
  }
  template <typename T>
  void write(const std::shared_ptr<const T>& each) {
    write(*each);
  }
  void write(Extension /*none*/) { sink_.put_uint32(0); }
  template <typename T>
    requires std::is_class_v<T>
  void write(const T& each) {
    T::fields(*this, each);
  }

  static std::string_view view(std::string_view data) { return data; }
  static std::string_view view(const SharedBytes& data) {
    return data == nullptr ? std::string_view() : std::string_view(*data);
  }
  void write_opaque(std::string_view data) {
    sink_.put_uint32(static_cast<std::uint32_t>(data.size()));
    sink_.put(data);
  }

  Sink& sink_;
};

// The encoded size of all arguments together, in bytes.
std::size_t size_of(const auto&... each) {
  SizeSink sink;
  Writer writer(sink);
  writer(each...);
  return sink.size();
}

// Writes size_of(each...) bytes to `at`.
void write_to(char* at, const auto&... each) {
  MemorySink sink(at);
  Writer writer(sink);
  writer(each...);
}

std::string encode(const auto&... each) {
  std::string encoded(size_of(each...), '\0');
  write_to(encoded.data(), each...);
  return encoded;
}

// ---- reading ------------------------------------------------------------------------------------

// Reads values from the front of `input`. After the first value that cannot be read, all others
// stay unchanged, and failure() returns the reason. Memory use grows with the bytes that are there,
// not with announced lengths.
class Reader {
 public:
  static constexpr bool kReads = true;

  explicit Reader(std::string_view input) : input_(input), size_(input.size()) {}

  void operator()(auto&&... each) { (read(each), ...); }

  // Reports an error, for a type whose fields depend on one another. Only the first reason is kept.
  void fail(std::string_view reason) {
    if (failure_.empty()) failure_ = reason;
    input_ = {};
  }
  bool ok() const { return failure_.empty(); }
  std::string_view failure() const { return failure_; }
  // The number of bytes read so far.
  std::size_t position() const { return size_ - input_.size(); }
  // kInvalid after a failure, or if bytes are left.
  Status finish() {
    if (!input_.empty()) fail("it has bytes after its end");
    return ok() ? Status() : Status::invalid(std::string(failure_));
  }

 private:
  std::string_view take(std::size_t size) {
    if (input_.size() < size) fail("it is cut short");
    if (!ok()) return {};
    const std::string_view taken = input_.substr(0, size);
    input_.remove_prefix(size);
    return taken;
  }
  std::string_view take_opaque(std::size_t size_max) {
    const std::size_t size = take_uint32();
    if (size > size_max) fail("a field is over its limit");
    const std::string_view data = take(size);
    take(padding(size));
    return ok() ? data : std::string_view();
  }
  std::uint32_t take_uint32() {
    const std::string_view data = take(kUnit);
    if (!ok()) return 0;
    // Compilers make one load and one byte swap of this.
    const auto byte = [data](std::size_t i) -> std::uint32_t {
      return static_cast<std::uint8_t>(data[i]);
    };
    return byte(0) << 24 | byte(1) << 16 | byte(2) << 8 | byte(3);
  }

  void read(bool& value) {
    const std::uint32_t number = take_uint32();
    if (number > 1) fail("a boolean is neither 0 nor 1");
    if (ok()) value = number == 1;
  }
  template <Number T>
  void read(T& number) {
    std::uint64_t taken = take_uint32();
    if constexpr (sizeof(T) == 8) taken = taken << 32 | take_uint32();
    if (ok()) number = static_cast<T>(taken);
  }
  template <Enum T>
  void read(T& value) {
    const std::uint32_t number = take_uint32();
    if (number < 1 || number > static_cast<std::uint32_t>(last_of(T{}))) {
      fail("a field has a number that this version does not know");
    } else if (ok()) {
      value = static_cast<T>(number);
    }
  }
  template <std::size_t kSize>
  void read(std::array<std::uint8_t, kSize>& data) {
    const std::string_view taken = take(kSize + padding(kSize));
    if (ok()) std::memcpy(data.data(), taken.data(), kSize);
  }
  template <typename T>
  void read(Bytes<T> each) {
    const std::string_view data = take_opaque(each.size_max);
    if (!ok()) return;
    if constexpr (!std::is_same_v<T, SharedBytes>) {
      each.value = data;
    } else if (!data.empty()) {
      each.value = std::make_shared<const std::string>(data);
    }
  }
  template <typename T>
  void read(Text<T> each) {
    const std::string_view data = take_opaque(each.size_max);
    const bool is_line = std::ranges::all_of(data, [](char c) { return c >= ' ' && c <= '~'; });
    if (ok()) each.value = is_line ? std::string(data) : printable(data, each.size_max);
  }
  template <typename T>
  void read(List<std::vector<T>> each) {
    const std::size_t count = take_count(each.count_max);
    each.items.reserve(count);
    for (std::size_t i = 0; i < count && ok(); ++i) {
      T& item = each.items.emplace_back();
      if constexpr (OpaqueData<T>) {
        read(Bytes<T>{item, each.size_max});
      } else {
        read(item);
      }
    }
  }
  template <typename Key, typename Value>
  void read(List<std::map<Key, Value>> each) {
    const std::size_t count = take_count(each.count_max);
    for (std::size_t i = 0; i < count && ok(); ++i) {
      std::pair<Key, Value> item;
      (*this)(item.first, item.second);
      if (ok()) each.items.insert_or_assign(std::move(item.first), std::move(item.second));
    }
  }
  std::size_t take_count(std::size_t count_max) {
    const std::size_t count = take_uint32();
    if (count > count_max) fail("a list is over its limit");
    return ok() ? count : 0;
  }
  template <typename T>
  void read(std::optional<T>& each) {
    bool has_value = false;
    read(has_value);
    if (has_value) read(each.emplace());
  }
  template <typename T>
  void read(std::shared_ptr<const T>& each) {
    auto value = std::make_shared<T>();
    read(*value);
    each = std::move(value);
  }
  void read(Extension /*none*/) {
    if (take_uint32() != 0) fail("it has fields of a later version");
  }
  template <typename T>
    requires std::is_class_v<T>
  void read(T& each) {
    T::fields(*this, each);
  }

  std::string_view input_;
  const std::size_t size_;
  std::string_view failure_;  // a literal
};

// Reads all arguments in order. Returns kInvalid with a reason if the input does not match them
// exactly; the arguments may then be partly filled.
Status decode(std::string_view input, auto&&... each) {
  Reader reader(input);
  reader(each...);
  return reader.finish();
}

}  // namespace rkv::xdr
