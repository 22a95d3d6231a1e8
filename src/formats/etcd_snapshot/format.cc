#include "formats/etcd_snapshot/format.h"

#include <openssl/evp.h>

#include <array>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "formats/etcd_snapshot/protobuf.h"

namespace rkv::snapshot {
namespace {

// The first fields of a message, by their numbers. A field of the wrong type counts as missing.
struct Fields {
  static constexpr std::size_t kCount = 7;
  std::array<std::uint64_t, kCount> numbers{};
  std::array<std::string_view, kCount> texts{};
};

std::optional<Fields> fields_of(std::string_view bytes) {
  Fields fields;
  const bool is_whole = take_fields(bytes, [&fields](const Field& field) {
    if (field.id >= Fields::kCount) return true;
    if (field.is_number) fields.numbers.at(field.id) = field.number;
    if (!field.is_number) fields.texts.at(field.id) = field.bytes;
    return true;
  });
  return is_whole ? std::optional(fields) : std::nullopt;
}

}  // namespace

// FNV-1a.
std::uint64_t Meta::own_checksum() const {
  std::array<unsigned char, offsetof(Meta, checksum)> bytes{};
  std::memcpy(bytes.data(), this, bytes.size());
  std::uint64_t hash = 0xCBF29CE484222325;
  for (const unsigned char byte : bytes) hash = (hash ^ byte) * 0x100000001B3;
  return hash;
}

// Text may have the four bytes of the magic, but it does not begin with the number of page 0.
bool is_snapshot(std::string_view beginning) {
  return beginning.size() >= kMarkedSize &&
         beginning.find_first_not_of('\0') >= sizeof(PageHead::number) &&
         beginning.substr(sizeof(PageHead)).starts_with("\xED\xDA\x0C\xED");
}

std::string place_of(Position revision, std::uint64_t index) {
  std::string place;
  append_uint64(place, revision);
  place += '_';
  append_uint64(place, index);
  return place;
}

void append_key_record(std::string& out, const KeyRecord& record) {
  append_field(out, 1, record.key);
  append_field(out, 2, record.created);
  append_field(out, 3, record.modified);
  append_field(out, 4, record.version);
  append_field(out, 5, record.value);
  append_field(out, 6, record.lease);
}

std::optional<KeyRecord> decode_key_record(std::string_view bytes) {
  const std::optional<Fields> fields = fields_of(bytes);
  if (!fields) return std::nullopt;
  const auto& [numbers, texts] = *fields;
  return KeyRecord{texts[1], texts[5], numbers[4], numbers[2], numbers[3], numbers[6]};
}

std::string encode_lease_record(const LeaseRecord& record) {
  std::string bytes;
  append_field(bytes, 1, record.id);
  append_field(bytes, 2, record.ttl_s);
  return bytes;
}

std::optional<LeaseRecord> decode_lease_record(std::string_view bytes) {
  const std::optional<Fields> fields = fields_of(bytes);
  if (!fields) return std::nullopt;
  return LeaseRecord{fields->numbers[1], fields->numbers[2]};
}

Sha256::Sha256() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  RKV_CHECK(context_ != nullptr && EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1,
            "OpenSSL has SHA-256");
}

void Sha256::add(std::string_view bytes) {
  EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size());
}

std::string Sha256::finish() {
  std::array<unsigned char, kDigestSize> digest{};
  EVP_DigestFinal_ex(context_.get(), digest.data(), nullptr);
  return {digest.begin(), digest.end()};
}

}  // namespace rkv::snapshot
