#include "rkv/bulk/packing.h"

#define ZLIB_CONST  // input may be const
#include <zlib.h>
#include <zstd.h>

#include <algorithm>
#include <array>

namespace rkv::cli {
namespace {

constexpr int kLargestWindowAndGzip = 15 + 16;  // windowBits of deflateInit2()
constexpr int kGzipMemoryLevel = 8;             // zlib's default

Status packing_failure() { return Status::internal("there is no memory to pack the data"); }

Result<std::string> pack_gzip(std::string_view bytes) {
  z_stream stream{};
  if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kLargestWindowAndGzip,
                   kGzipMemoryLevel, Z_DEFAULT_STRATEGY) != Z_OK) {
    return packing_failure();
  }
  std::string packed(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(bytes.data());
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int outcome = deflate(&stream, Z_FINISH);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  if (outcome != Z_STREAM_END) return packing_failure();
  return packed;
}

Result<std::string> pack_zstd(std::string_view bytes, int level) {
  std::string packed(ZSTD_compressBound(bytes.size()), '\0');
  ZSTD_CCtx* const context = ZSTD_createCCtx();
  if (context == nullptr) return packing_failure();
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, level);
  ZSTD_CCtx_setParameter(context, ZSTD_c_checksumFlag, 1);  // for zstd --test
  const std::size_t size =
      ZSTD_compress2(context, packed.data(), packed.size(), bytes.data(), bytes.size());
  ZSTD_freeCCtx(context);
  if (ZSTD_isError(size) != 0) return packing_failure();
  packed.resize(size);
  return packed;
}

}  // namespace

Packing packing_of_name(std::string_view path) {
  if (path.ends_with(".gz")) return Packing::kGzip;
  return path.ends_with(".zst") ? Packing::kZstd : Packing::kNone;
}

bool promises_other_packing(std::string_view path) {
  constexpr std::array kEndings = {".xz",  ".bz2", ".lz",  ".lz4", ".lzma", ".lzo",  ".br", ".Z",
                                   ".zip", ".7z",  ".tar", ".tgz", ".gzip", ".zstd", ".GZ", ".ZST"};
  return std::ranges::any_of(kEndings, [path](const char* each) { return path.ends_with(each); });
}

Result<std::string> pack(Packing packing, std::string_view bytes) {
  if (packing == Packing::kNone) return std::string(bytes);
  if (packing == Packing::kGzip) return pack_gzip(bytes);
  return pack_zstd(bytes, packing == Packing::kQuickZstd ? 1 : ZSTD_CLEVEL_DEFAULT);
}

}  // namespace rkv::cli
