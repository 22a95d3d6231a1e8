#include "os/net/certificates.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "os/net/byte_stream.h"
#include "os/net/files.h"

namespace rkv::net {
namespace {

constexpr std::size_t kPemSizeMaxMb = 1;
constexpr std::size_t kListsSizeMaxMb = 4;  // a reload parses them on the loop's thread
constexpr std::size_t kNameSizeMax = 255;

using MemoryBio = std::unique_ptr<BIO, FreedBy<BIO_free>>;

// OpenSSL wants each line at its left edge, and a line end between two blocks. Text from YAML is
// indented, and `cat` joins files that lack their last line end.
std::string aligned_pem(std::string_view text) {
  std::string aligned;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_line_start = aligned.empty() || aligned.back() == '\n';
    if (is_line_start && (text[i] == ' ' || text[i] == '\t')) continue;
    if (!is_line_start && text.substr(i).starts_with("-----BEGIN ")) aligned += '\n';
    aligned += text[i];
  }
  return aligned;
}

MemoryBio reader_of(const std::string& text) {
  return MemoryBio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

Result<std::string> read_bytes(const TlsFile& file, std::size_t size_max_mb) {
  Result<std::string> content = read_file(file.path, size_max_mb << 20);
  const Status status = content.status();
  if (status.ok()) return content;
  if (status.code() != StatusCode::kOverLimit) {
    return Status::invalid(file.option + " " + status.reason());
  }
  return wrong_file(file, fmt::format("it is larger than {} MiB", size_max_mb));
}

bool is_der(std::string_view bytes) {
  return (bytes.size() > 1 && bytes[0] == '0' && (bytes[1] & 0x80) != 0) ||
         bytes.starts_with("0w\x02");
}

// Whether the first block ends on the line on which it begins.
bool lacks_line_ends(std::string_view text) {
  const std::size_t begin = text.find("-----BEGIN ");
  if (begin == std::string_view::npos) return false;
  const std::string_view line = text.substr(begin, text.find('\n', begin) - begin);
  return line.contains("-----END ");
}

Result<std::string> to_pem(const TlsFile& file, std::string bytes) {
  const Result<std::string> text = to_plain_text(std::move(bytes));
  if (!text.ok()) return wrong_file(file, text.status().reason());
  std::string pem = aligned_pem(text.value());
  if (pem.starts_with("LS0tLS1CRUdJT")) {  // "-----BEGIN"
    return wrong_file(file, "it is PEM that was encoded in base64 again; 'base64 -d' decodes it");
  }
  if (lacks_line_ends(pem)) {
    return wrong_file(file, "it has lost its line ends: BEGIN and END are on one line");
  }
  return pem;
}

// `convert`: the command of openssl that reads this kind of file.
Result<std::string> read_pem(const TlsFile& file, std::string_view convert) {
  Result<std::string> bytes = read_bytes(file, kPemSizeMaxMb);
  if (!bytes.ok()) return bytes;
  if (!is_der(bytes.value())) return to_pem(file, std::move(bytes).value());
  const std::unique_ptr<PKCS12, FreedBy<PKCS12_free>> bundle(
      d2i_PKCS12_bio(reader_of(bytes.value()).get(), nullptr));
  ERR_clear_error();
  if (bundle != nullptr) {
    return wrong_file(file, "it is PKCS#12, and not PEM; 'openssl pkcs12 -nodes' converts it");
  }
  return wrong_file(
      file,
      fmt::format("it is binary, and not PEM; 'openssl {} -inform der' converts DER", convert));
}

int no_password(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) { return -1; }

// Empty if it is of another kind.
std::string text_of(const GENERAL_NAME& name) {
  if (name.type != GEN_DNS && name.type != GEN_IPADD) return {};
  const ASN1_STRING* const data = name.type == GEN_DNS ? name.d.dNSName : name.d.iPAddress;
  const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(data)),
                               static_cast<std::size_t>(ASN1_STRING_length(data)));
  if (name.type == GEN_DNS) {
    const bool is_plain = std::ranges::all_of(bytes, [](char c) { return c > ' ' && c <= '~'; });
    return is_plain && bytes.size() <= kNameSizeMax ? in_lower_case(bytes) : std::string();
  }
  if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) return {};
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(),
            text.size());
  return text.data();
}

// OpenSSL gives no usable error for such a key: each handshake fails.
Status check_key_kind(const TlsFile& file, const EVP_PKEY* key) {
  constexpr unsigned kFirstMinorWithBrainpool = 2;
  std::array<char, 64> name{};
  std::string kind = "DSA";
  if (EVP_PKEY_is_a(key, "EC") == 1) {
    EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr);
    const std::string curve = name.data();
    const bool has_brainpool =
        OPENSSL_version_major() > 3 || OPENSSL_version_minor() >= kFirstMinorWithBrainpool;
    if (curve == "prime256v1" || curve == "secp384r1" || curve == "secp521r1" ||
        (has_brainpool && curve.starts_with("brainpool"))) {
      return {};
    }
    kind = "on the curve " + curve;
  } else if (EVP_PKEY_is_a(key, "DSA") != 1) {
    return {};
  }
  return wrong_file(file, "its key is " + kind +
                              ", which TLS 1.3 lacks; use P-256, P-384, P-521, Ed25519 or RSA");
}

// Why a name that looks right does not count; empty if there is no such name.
std::string hint_at_names(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, FreedBy<GENERAL_NAMES_free>> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::string hint;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME& name = *sk_GENERAL_NAME_value(all.get(), i);
    if (name.type == GEN_URI && hint.empty()) hint = "; a URI does not count";
    if (name.type != GEN_DNS) continue;
    const std::string text = text_of(name);
    if (Address::parse(text, 0).ok()) return fmt::format("; it needs IP:{0}, not DNS:{0}", text);
    if (text.contains('*')) hint = "; wildcards do not count";
  }
  return hint;
}

// Whether it has id-kp-rpcTLSClient or id-kp-rpcTLSServer.
bool has_rpc_usage(const X509* certificate) {
  const std::unique_ptr<EXTENDED_KEY_USAGE, FreedBy<EXTENDED_KEY_USAGE_free>> all(
      static_cast<EXTENDED_KEY_USAGE*>(
          X509_get_ext_d2i(certificate, NID_ext_key_usage, nullptr, nullptr)));
  for (int i = 0; i < sk_ASN1_OBJECT_num(all.get()); ++i) {
    std::array<char, 32> text{};
    OBJ_obj2txt(text.data(), static_cast<int>(text.size()), sk_ASN1_OBJECT_value(all.get(), i), 1);
    const std::string_view usage = text.data();
    if (usage == "1.3.6.1.5.5.7.3.33" || usage == "1.3.6.1.5.5.7.3.34") return true;
  }
  return false;
}

}  // namespace

std::string text_of(const X509_NAME* name) {
  std::array<char, kNameSizeMax> text{};
  X509_NAME_oneline(name, text.data(), static_cast<int>(text.size()));
  return text[0] == '\0' ? "a nameless owner" : printable(text.data() + 1);
}

std::string text_of(const ASN1_TIME* time) {
  std::tm parts{};
  std::array<char, 32> text{};
  ASN1_TIME_to_tm(time, &parts);
  return {text.data(), std::strftime(text.data(), text.size(), "%F %R UTC", &parts)};
}

bool TlsPeer::is_named(std::string_view host) const {
  if (std::ranges::contains(names, host)) return true;
  const Result<Address> numeric = Address::parse(host, 0);
  if (host.ends_with('.')) host.remove_suffix(1);
  return std::ranges::contains(names, numeric.ok() ? numeric.value().host() : in_lower_case(host));
}

Status wrong_file(const TlsFile& file, const std::string& what) {
  return Status::invalid(fmt::format("{} {}: {}", file.option, file.path, what));
}

Result<std::vector<Certificate>> read_certificates(const TlsFile& file) {
  const Result<std::string> text = read_pem(file, "x509");
  if (!text.ok()) return text.status();
  const MemoryBio reader = reader_of(text.value());
  std::vector<Certificate> all;
  while (X509* const next = PEM_read_bio_X509_AUX(reader.get(), nullptr, no_password, nullptr)) {
    all.emplace_back(next);
  }
  const bool is_at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_openssl_reason();
  if (!is_at_end) {
    return wrong_file(file,
                      fmt::format("its certificate {} is damaged ({})", all.size() + 1, reason));
  }
  if (!all.empty()) return all;
  const bool has_key = text.value().contains("PRIVATE KEY-----");
  return wrong_file(file, has_key ? "it has a key, but no certificate"
                                  : "it has no certificate (BEGIN CERTIFICATE)");
}

Result<PrivateKey> read_private_key(const TlsFile& file) {
  const Result<std::string> text = read_pem(file, "pkey");
  if (!text.ok()) return text.status();
  const auto has = [&text](const char* part) { return text.value().contains(part); };
  if (!has("PRIVATE KEY-----")) return wrong_file(file, "it has no key (BEGIN PRIVATE KEY)");
  PrivateKey key(
      PEM_read_bio_PrivateKey(reader_of(text.value()).get(), nullptr, no_password, nullptr));
  const std::string reason = take_openssl_reason();
  if (key != nullptr) {
    if (Status kind = check_key_kind(file, key.get()); !kind.ok()) return kind;
    return key;
  }
  return wrong_file(file, has("ENCRYPTED")
                              ? "its key has a password; 'openssl pkey' writes it without one"
                              : "its key is damaged (" + reason + ")");
}

Result<std::vector<RevocationList>> read_revocation_lists(const TlsFile& file) {
  Result<std::string> content = read_bytes(file, kListsSizeMaxMb);
  if (!content.ok()) return content.status();
  const bool is_binary = is_der(content.value());
  if (!is_binary) content = to_pem(file, std::move(content).value());
  if (!content.ok()) return content.status();
  const MemoryBio reader = reader_of(content.value());
  std::vector<RevocationList> all;
  bool is_at_end = false;
  while (!is_at_end) {
    X509_CRL* const next = is_binary
                               ? d2i_X509_CRL_bio(reader.get(), nullptr)
                               : PEM_read_bio_X509_CRL(reader.get(), nullptr, no_password, nullptr);
    if (next == nullptr) break;
    all.emplace_back(next);
    is_at_end = BIO_eof(reader.get()) == 1;
  }
  is_at_end |= !is_binary && ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_openssl_reason();
  if (!is_at_end) {
    return wrong_file(
        file, fmt::format("its revocation list {} is damaged ({})", all.size() + 1, reason));
  }
  if (all.empty()) return wrong_file(file, "it has no revocation list (BEGIN X509 CRL)");
  return all;
}

std::vector<std::string> names_in(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, FreedBy<GENERAL_NAMES_free>> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    std::string name = text_of(*sk_GENERAL_NAME_value(all.get(), i));
    if (!name.empty()) names.push_back(std::move(name));
  }
  return names;
}

std::string common_name_in(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) return {};
  unsigned char* text = nullptr;
  const int size =
      ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  std::string name(text, text + std::max(size, 0));
  OPENSSL_free(text);
  return name;
}

std::string list_of_names(const std::vector<std::string>& names) {
  constexpr std::size_t kShownMax = 4;
  if (names.empty()) return "no host in its subjectAltName";
  std::string text = names.front();
  for (std::size_t i = 1; i < std::min(names.size(), kShownMax); ++i) text += ", " + names[i];
  return names.size() > kShownMax ? text + ", ..." : text;
}

std::string key_hash_of(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  X509_pubkey_digest(certificate, EVP_sha256(), hash.data(), &size);
  return {hash.begin(), hash.begin() + size};
}

std::int64_t expiry_of(const X509* certificate) {
  std::tm parts{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) == 1 ? timegm(&parts) : 0;
}

std::string describe_refusal(const X509* certificate, int error, const TlsFile& roots) {
  const std::string it = "the certificate of " + text_of(X509_get_subject_name(certificate));
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
      return it + " has expired on " + text_of(X509_get0_notAfter(certificate));
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return it + " is not valid before " + text_of(X509_get0_notBefore(certificate)) +
             "; check the clocks";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return it + " has the wrong name: it names " + list_of_names(names_in(certificate)) +
             hint_at_names(certificate);
    case X509_V_ERR_CERT_REVOKED:
      return it + " is revoked";
    case X509_V_ERR_INVALID_PURPOSE:
      return it + " is not for this use: see its extendedKeyUsage (serverAuth, clientAuth)" +
             (has_rpc_usage(certificate) ? "; rpcTLSServer and rpcTLSClient are not enough" : "");
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return fmt::format("{} has an unknown root: its issuer {} is not in {}", it,
                         text_of(X509_get_issuer_name(certificate)), roots.option);
    default:
      return it + " is refused: " + X509_verify_cert_error_string(error);
  }
}

std::string take_openssl_reason() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "no reason is known" : reason;
}

}  // namespace rkv::net
