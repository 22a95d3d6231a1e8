#include "formats/input/text_input.h"
#include "rkv/syntax/files.h"

#include <cppunit/extensions/HelperMacros.h>
#include <fmt/format.h>
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace rkv::cli {
namespace {

using std::string_literals::operator""s;

// Gives its bytes in pieces of one size. A terminal would wait behind its end.
class GivenInput : public Input {
 public:
  GivenInput(std::string_view bytes, std::size_t piece) : rest_(bytes), piece_(piece) {}
  Result<std::size_t> read(char* buffer, std::size_t size) override {
    CPPUNIT_ASSERT_MESSAGE("it is read behind its end", !has_ended_);
    const std::size_t count = rest_.copy(buffer, std::min(size, piece_));
    has_ended_ = count == 0;
    rest_.remove_prefix(count);
    return count;
  }
  bool ready() const override { return true; }
  const std::string& name() const override { return name_; }

 private:
  std::string_view rest_;
  const std::size_t piece_;
  const std::string name_ = "given";
  bool has_ended_ = false;
};

std::string gzip(std::string bytes) {
  std::string packed(compressBound(bytes.size()) + 32, '\0');
  z_stream stream{};
  constexpr int kGzip = 15 + 16;
  deflateInit2(&stream, 6, Z_DEFLATED, kGzip, 8, Z_DEFAULT_STRATEGY);
  stream.next_in = reinterpret_cast<Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  CPPUNIT_ASSERT_EQUAL(Z_STREAM_END, deflate(&stream, Z_FINISH));
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

std::string zstd(std::string_view bytes) {
  std::string packed(ZSTD_compressBound(bytes.size()), '\0');
  packed.resize(ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), 1));
  return packed;
}

// In UTF-16 without a mark. For characters of one unit.
std::string utf16(std::u16string_view text, bool is_big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char low = static_cast<char>(unit & 0xff);
    const char high = static_cast<char>(unit >> 8);
    bytes += is_big_endian ? high : low;
    bytes += is_big_endian ? low : high;
  }
  return bytes;
}

}  // namespace

class TextInputTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TextInputTest);
  CPPUNIT_TEST(leaves_other_bytes_as_they_are);
  CPPUNIT_TEST(unpacks_gzip_and_zstd);
  CPPUNIT_TEST(unpacks_what_other_packers_write);
  CPPUNIT_TEST(limits_the_memory_of_zstd);
  CPPUNIT_TEST(notices_damage);
  CPPUNIT_TEST(converts_what_windows_writes);
  CPPUNIT_TEST_SUITE_END();

 public:
  void leaves_other_bytes_as_they_are() {
    for (const std::string& bytes :
         {""s, "a"s, "\0\r\n\xff"s, "\x1f"s, "\x28\xb5"s, "\xef\xbb"s, "\xff"s}) {
      CPPUNIT_ASSERT_EQUAL(bytes, read(bytes));
    }
  }

  void unpacks_gzip_and_zstd() {
    const std::string large(300'000, 'x');
    for (const std::string& text : {""s, "a\tb\n"s, large + "y"}) {
      CPPUNIT_ASSERT_EQUAL(text, read(gzip(text)));
      CPPUNIT_ASSERT_EQUAL(text, read(zstd(text)));
      // Several pieces in one file, as `cat a.gz b.gz` makes them.
      CPPUNIT_ASSERT_EQUAL(fmt::format("{0}b{0}", text),
                           read(fmt::format("{0}{1}{0}", gzip(text), gzip("b"))));
      CPPUNIT_ASSERT_EQUAL(fmt::format("{0}b{0}", text),
                           read(fmt::format("{0}{1}{0}", zstd(text), zstd("b"))));
    }
    CPPUNIT_ASSERT_EQUAL("a"s, read(gzip("\xef\xbb\xbf"
                                         "a")));
  }

  void unpacks_what_other_packers_write() {
    CPPUNIT_ASSERT_EQUAL("a"s, read("\x50\x2a\x4d\x18\1\0\0\0x"s + zstd("a")));
    CPPUNIT_ASSERT_EQUAL("a"s, read("\x5f\x2a\x4d\x18\0\0\0\0"s + zstd("a")));
    CPPUNIT_ASSERT_EQUAL("a"s, read(gzip("a") + std::string(10'000, '\0')));
    // A window of 512 MiB, and a last block with one byte.
    CPPUNIT_ASSERT_EQUAL("a"s, read("\x28\xb5\x2f\xfd\0\x98\x09\0\0a"s));
  }

  void limits_the_memory_of_zstd() {
    // A window of 512 MiB, and blocks of 128 KiB of one byte.
    std::string packed = "\x28\xb5\x2f\xfd\0\x98"s;
    for (int i = 0; i < 4096; ++i) packed += "\2\0\x10x"s;
    GivenInput given(packed, packed.size());
    input::TextInput input(given);
    std::string buffer(100'000, '\0');
    Result<std::size_t> count = buffer.size();
    while (count.ok() && count.value() > 0) count = input.read(buffer.data(), buffer.size());
    CPPUNIT_ASSERT_EQUAL(StatusCode::kOverLimit, count.status().code());
  }

  void notices_damage() {
    std::string text;
    for (int i = 0; i < 10'000; ++i) text += std::to_string(i * 7919);
    for (const std::string& packed : {gzip(text), zstd(text)}) {
      for (const std::size_t size : {std::size_t{5}, packed.size() / 2, packed.size() - 1}) {
        CPPUNIT_ASSERT_EQUAL("(given: the compressed data is cut off)"s,
                             read(packed.substr(0, size)));
      }
    }
    std::string damaged = gzip(text);
    damaged[damaged.size() - 6] ^= 1;  // in its checksum
    CPPUNIT_ASSERT_EQUAL("(given: the compressed data is damaged)"s, read(damaged));
    CPPUNIT_ASSERT_EQUAL("(given: the compressed data is damaged (Unknown frame descriptor))"s,
                         read(zstd("a") + "wrong"));
  }

  void converts_what_windows_writes() {
    CPPUNIT_ASSERT_EQUAL("K\xc3\xbc\r\n"s, read("\xef\xbb\xbfK\xc3\xbc\r\n"));
    CPPUNIT_ASSERT_EQUAL(""s, read("\xff\xfe"));
    // A character of two units wherever a piece may end.
    std::u16string text(40'000, u'x');
    std::string expected(40'000, 'x');
    for (std::size_t i = 0; i < 100; ++i) {
      text += u"\u20ac\U0001f600";
      expected += "\xe2\x82\xac\xf0\x9f\x98\x80";
    }
    CPPUNIT_ASSERT_EQUAL(expected, read("\xff\xfe" + utf16(text, false)));
    CPPUNIT_ASSERT_EQUAL(expected, read("\xfe\xff" + utf16(text, true)));
    CPPUNIT_ASSERT_EQUAL("z\n"s, read("\xff\xfe\0\0z\0\0\0\n\0\0\0"s));
    CPPUNIT_ASSERT_EQUAL("(given: the UTF-16LE text is corrupt)"s, read("\xff\xfe\0\xdcz\0"s));
    CPPUNIT_ASSERT_EQUAL("(given: the UTF-16LE text ends within a character)"s, read("\xff\xfe"
                                                                                     "a"));
  }

 private:
  // The text; in parentheses what is wrong with it. The same whatever the pieces are that come.
  static std::string read(const std::string& bytes) {
    const std::string text = read(bytes, 1'000'000, 100'000);
    CPPUNIT_ASSERT_EQUAL(text, read(bytes, 3, 100'000));
    CPPUNIT_ASSERT_EQUAL(text, read(bytes, 1'000'000, 7));
    return text;
  }

  static std::string read(const std::string& bytes, std::size_t piece, std::size_t size) {
    GivenInput given(bytes, piece);
    input::TextInput input(given);
    std::string text;
    std::string buffer(size, '\0');
    while (true) {
      const Result<std::size_t> count = input.read(buffer.data(), size);
      if (!count.ok()) return "(" + count.status().reason() + ")";
      if (count.value() == 0) return text;
      text += buffer.substr(0, count.value());
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(TextInputTest);

}  // namespace rkv::cli
