#include "net/certificates.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "net/byte_stream.h"
#include "net/files.h"

namespace rkv::net {
namespace {

constexpr std::size_t kPemSizeMax = 1 << 20;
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

// `convert`: the command of openssl that reads this kind of file.
Result<std::string> read_pem(const TlsFile& file, std::string_view convert) {
  Result<std::string> content = read_file(file.path, kPemSizeMax);
  const Status status = content.status();
  if (status.code() == StatusCode::kOverLimit) return wrong_file(file, "it is larger than 1 MiB");
  if (!status.ok()) return Status::invalid(file.option + " " + status.reason());
  std::string& bytes = content.value();
  const bool is_der = bytes.size() > 1 && bytes[0] == '0' && (bytes[1] & 0x80) != 0;
  if (is_der || bytes.starts_with("0w\x02")) {
    return wrong_file(
        file,
        fmt::format("it is binary, and not PEM; 'openssl {} -inform der' converts DER", convert));
  }
  const Result<std::string> text = to_plain_text(std::move(bytes));
  if (!text.ok()) return wrong_file(file, text.status().reason());
  return aligned_pem(text.value());
}

MemoryBio reader_of(const std::string& text) {
  return MemoryBio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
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

}  // namespace

bool TlsPeer::is_named(std::string_view host) const {
  if (std::ranges::count(names, host) > 0) return true;
  const Result<Address> numeric = Address::parse(host, 0);
  if (host.ends_with('.')) host.remove_suffix(1);
  return std::ranges::count(names, numeric.ok() ? numeric.value().host() : in_lower_case(host)) > 0;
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
  const bool has_key = text.value().find("PRIVATE KEY-----") != std::string::npos;
  return wrong_file(file, has_key ? "it has a key, but no certificate"
                                  : "it has no certificate (BEGIN CERTIFICATE)");
}

Result<PrivateKey> read_private_key(const TlsFile& file) {
  const Result<std::string> text = read_pem(file, "pkey");
  if (!text.ok()) return text.status();
  const auto has = [&text](const char* part) {
    return text.value().find(part) != std::string::npos;
  };
  if (!has("PRIVATE KEY-----")) return wrong_file(file, "it has no key (BEGIN PRIVATE KEY)");
  PrivateKey key(
      PEM_read_bio_PrivateKey(reader_of(text.value()).get(), nullptr, no_password, nullptr));
  const std::string reason = take_openssl_reason();
  if (key != nullptr) return key;
  return wrong_file(file, has("ENCRYPTED")
                              ? "its key has a password; 'openssl pkey' writes it without one"
                              : "its key is damaged (" + reason + ")");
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
      return it + " has the wrong name: it names " + list_of_names(names_in(certificate));
    case X509_V_ERR_INVALID_PURPOSE:
      return it + " is not for this use: see its extendedKeyUsage (serverAuth, clientAuth)";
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
