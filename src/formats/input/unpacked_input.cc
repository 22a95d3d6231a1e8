#include "formats/input/unpacked_input.h"

#include <fmt/format.h>
#define ZLIB_CONST  // input may be const
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <string>

#include "base/bytes.h"
#include "base/check.h"

namespace rkv::input {
namespace {

constexpr std::size_t kPackedAtOnce = 4 * 1024;  // small, so that the progress of a load is visible
constexpr int kAnyWindowAndGzip = 15 + 16;  // windowBits of inflateInit2(): any window size, with a
                                            // gzip header

// zstd keeps a window of what it has unpacked. `zstd --long=31` asks for 2 GiB even for little
// data, so the limit is on the part of the window that is filled.
constexpr std::size_t kZstdWindowFilledMax = 256 * 1024 * 1024;

// Shared by both formats: reads the packed bytes in chunks.
class PackedInput : public Input {
 public:
  explicit PackedInput(Input& packed) : packed_(packed) {}
  bool ready() const override { return packed_.ready(); }
  const std::string& name() const override { return packed_.name(); }

 protected:
  // Empty at the end.
  Result<std::string_view> read_chunk() {
    const Result<std::size_t> count = packed_.read(chunk_.data(), chunk_.size());
    if (!count.ok()) return count.status();
    return std::string_view(chunk_).substr(0, count.value());
  }
  Status failure(std::string_view what, StatusCode code = StatusCode::kInvalid) const {
    return {code, fmt::format("{}: the compressed data is {}", printable(name(), 300), what)};
  }

 private:
  Input& packed_;
  std::string chunk_ = std::string(kPackedAtOnce, '\0');
};

class GzipInput : public PackedInput {
 public:
  explicit GzipInput(Input& packed) : PackedInput(packed) {
    RKV_CHECK(inflateInit2(&stream_, kAnyWindowAndGzip) == Z_OK, "there is memory for zlib");
  }
  ~GzipInput() override { inflateEnd(&stream_); }
  GzipInput(const GzipInput&) = delete;
  GzipInput& operator=(const GzipInput&) = delete;

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    stream_.next_out = reinterpret_cast<Bytef*>(buffer);
    stream_.avail_out = static_cast<uInt>(size);
    while (stream_.avail_out == size) {
      if (stream_.avail_in == 0) {
        const Result<std::string_view> chunk = read_chunk();
        if (!chunk.ok()) return chunk.status();
        if (chunk.value().empty()) {
          if (has_ended_) return std::size_t{0};
          return failure("cut off");
        }
        stream_.next_in = reinterpret_cast<const Bytef*>(chunk.value().data());
        stream_.avail_in = static_cast<uInt>(chunk.value().size());
      }
      // Tapes and dd fill the last block with zeros.
      if (has_ended_ && *stream_.next_in == 0) {
        ++stream_.next_in;
        --stream_.avail_in;
        continue;
      }
      if (has_ended_) inflateReset(&stream_);
      const int code = inflate(&stream_, Z_NO_FLUSH);
      if (code != Z_OK && code != Z_STREAM_END) return failure("damaged");
      has_ended_ = code == Z_STREAM_END;
    }
    return size - stream_.avail_out;
  }

 private:
  z_stream stream_{};
  bool has_ended_ = false;  // the present part has ended; another one may follow
};

class ZstdInput : public PackedInput {
 public:
  explicit ZstdInput(Input& packed) : PackedInput(packed) {
    RKV_CHECK(context_ != nullptr, "there is memory for zstd");
    ZSTD_DCtx_setParameter(context_.get(), ZSTD_d_windowLogMax,
                           ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound);
  }

  Result<std::size_t> read(char* buffer, std::size_t size) override {
    ZSTD_outBuffer out{buffer, size, 0};
    while (out.pos == 0) {
      if (in_.pos == in_.size && !has_more_) {
        const Result<std::string_view> chunk = read_chunk();
        if (!chunk.ok()) return chunk.status();
        if (chunk.value().empty()) {
          if (has_ended_) return std::size_t{0};
          return failure("cut off");
        }
        in_ = {chunk.value().data(), chunk.value().size(), 0};
      }
      const std::size_t code = ZSTD_decompressStream(context_.get(), &out, &in_);
      if (ZSTD_isError(code) != 0) return failure_of(code);
      frame_size_ += out.pos;
      if (fills_memory()) return too_large();
      has_ended_ = code == 0;
      if (has_ended_) frame_size_ = 0;
      has_more_ = !has_ended_ && out.pos == out.size;
    }
    return out.pos;
  }

 private:
  bool fills_memory() const {
    constexpr std::size_t kBesideWindow = 4 * 1024 * 1024;
    return frame_size_ > kZstdWindowFilledMax &&
           ZSTD_sizeof_DCtx(context_.get()) > kZstdWindowFilledMax + kBesideWindow;
  }

  Status too_large() const {
    return failure("made for more memory than rkv may use: unpack it with zstd -d --long=31",
                   StatusCode::kOverLimit);
  }

  Status failure_of(std::size_t code) const {
    const ZSTD_ErrorCode error = ZSTD_getErrorCode(code);
    if (error == ZSTD_error_memory_allocation) return too_large();
    if (error == ZSTD_error_dictionary_wrong) {
      return failure("made with a dictionary: unpack it with zstd -d -D DICTIONARY");
    }
    return failure(fmt::format("damaged ({})", ZSTD_getErrorName(code)));
  }

  struct ContextEnd {
    void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
  };
  const std::unique_ptr<ZSTD_DCtx, ContextEnd> context_{ZSTD_createDCtx()};
  ZSTD_inBuffer in_{nullptr, 0, 0};
  std::size_t frame_size_ = 0;  // unpacked bytes of the present part
  bool has_more_ = false;       // there is more output, which did not fit into the buffer
  bool has_ended_ = false;      // the present part has ended; another one may follow
};

}  // namespace

std::unique_ptr<Input> unpack_gzip(Input& packed) { return std::make_unique<GzipInput>(packed); }
std::unique_ptr<Input> unpack_zstd(Input& packed) { return std::make_unique<ZstdInput>(packed); }

}  // namespace rkv::input
