#include "os/net/trust.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

namespace rkv::net {
namespace {

bool is_signed_by(X509_CRL* list, const X509* issuer) {
  const bool is_signed = X509_CRL_verify(list, X509_get0_pubkey(issuer)) == 1;
  ERR_clear_error();
  return is_signed;
}

// The certificates of the file that can end a chain. An empty path has none.
Result<std::vector<Certificate>> read_authorities(const TlsFile& file) {
  if (file.path.empty()) return std::vector<Certificate>();
  Result<std::vector<Certificate>> all = read_certificates(file);
  if (!all.ok()) return all;
  std::erase_if(all.value(), [](const Certificate& each) {
    return X509_self_signed(each.get(), 0) != 1 && X509_check_ca(each.get()) == 0;
  });
  if (!all.value().empty()) return all;
  return wrong_file(file, "it has no root and no intermediate: give the issuer's certificate");
}

}  // namespace

Result<std::shared_ptr<const Trust>> Trust::load(const TlsFiles& files, X509_STORE* store) {
  auto trust = std::make_shared<Trust>();
  trust->files_ = files;
  Status status = trust->load_authorities(files.ca, files.crl, trust->roots_, store);
  if (status.ok()) {
    status = trust->load_authorities(files.other_ca, files.other_crl, trust->other_roots_, store);
  }
  if (status.ok()) status = trust->load_authorities(files.barred_ca, {}, trust->barred_, nullptr);
  if (!status.ok()) return status;
  const bool is_barred = !trust->barred_.empty();
  for (const auto& [key, expiry] : is_barred ? trust->barred_ : trust->other_roots_) {
    if (!trust->roots_.contains(key)) continue;
    return wrong_file(is_barred ? files.barred_ca : files.other_ca,
                      fmt::format("it has the same root as {} {}: each needs a root of its own, "
                                  "unless rkvd has --one-root",
                                  files.ca.option, files.ca.path));
  }
  return std::shared_ptr<const Trust>(std::move(trust));
}

// Without a store, the authorities are only noted.
Status Trust::load_authorities(const TlsFile& file, const TlsFile& lists, Authorities& authorities,
                               X509_STORE* store) {
  const Result<std::vector<Certificate>> all = read_authorities(file);
  if (!all.ok()) return all.status();
  std::int64_t last_anchor_expiry_s = 0;
  for (const Certificate& each : all.value()) {
    std::int64_t& expiry_s = authorities[key_hash_of(each.get())];
    expiry_s = std::max(expiry_s, expiry_of(each.get()));
    if (store == nullptr) continue;
    if (X509_STORE_add_cert(store, each.get()) != 1) return wrong_file(file, take_openssl_reason());
    const bool is_root = X509_self_signed(each.get(), 0) == 1;
    const bool has_issuer = std::ranges::any_of(all.value(), [&each](const Certificate& issuer) {
      return X509_check_issued(issuer.get(), each.get()) == X509_V_OK;
    });
    if (!is_root && has_issuer) continue;
    if (!is_root) X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    last_anchor_expiry_s = std::max(last_anchor_expiry_s, expiry_s);
  }
  if (last_anchor_expiry_s != 0) expire_by(last_anchor_expiry_s);
  return load_lists(lists, all.value());
}

// The issuer of a list may be an intermediate that only the other side sends. So a list of an
// unknown issuer is taken, and find_revoked() checks its signature.
Status Trust::load_lists(const TlsFile& file, const std::vector<Certificate>& authorities) {
  if (file.path.empty()) return {};
  Result<std::vector<RevocationList>> all = read_revocation_lists(file);
  if (!all.ok()) return all.status();
  for (RevocationList& list : all.value()) {
    const X509_NAME* const issuer = X509_CRL_get_issuer(list.get());
    bool is_known = false;
    bool is_signed = false;
    for (const Certificate& each : authorities) {
      if (X509_NAME_cmp(issuer, X509_get_subject_name(each.get())) != 0) continue;
      is_known = true;
      is_signed = is_signed || is_signed_by(list.get(), each.get());
    }
    if (is_known && !is_signed) {
      return wrong_file(file, fmt::format("the list of {} is not signed with the key of that root",
                                          text_of(issuer)));
    }
    lists_.push_back({std::move(list), file});
  }
  return {};
}

bool Trust::has_other_root(Chain chain) const {
  return other_roots_.contains(key_hash_of(sk_X509_value(chain, sk_X509_num(chain) - 1)));
}

std::optional<Trust::Refusal> Trust::check(Chain chain, bool is_other) const {
  bool has_root = false;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const std::string key = key_hash_of(sk_X509_value(chain, i));
    has_root = has_root || (is_other ? other_roots_ : roots_).contains(key);
    if (has_root || !barred_.contains(key)) continue;
    return Refusal{X509_V_ERR_CERT_UNTRUSTED,
                   fmt::format("its certificate comes from {}, which does not count at this port",
                               files_.barred_ca.option)};
  }
  if (!has_root) {
    return Refusal{X509_V_ERR_CERT_UNTRUSTED,
                   fmt::format("the root of its certificate is not in {} any more",
                               (is_other ? files_.other_ca : files_.ca).option)};
  }
  std::optional<std::string> revoked = find_revoked(chain);
  if (!revoked) return std::nullopt;
  return Refusal{X509_V_ERR_CERT_REVOKED, std::move(*revoked)};
}

// Two authorities may have the same name and the same serial numbers, so the signature decides. The
// last certificate has no issuer in the chain; there the name must do.
std::optional<std::string> Trust::find_revoked(Chain chain) const {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* const certificate = sk_X509_value(chain, i);
    const X509* issuer = i + 1 < sk_X509_num(chain) ? sk_X509_value(chain, i + 1) : nullptr;
    if (issuer == nullptr && X509_self_signed(certificate, 0) == 1) issuer = certificate;
    for (const List& list : lists_) {
      X509_REVOKED* entry = nullptr;
      if (X509_CRL_get0_by_cert(list.content.get(), &entry, certificate) != 1) continue;
      if (issuer != nullptr && !is_signed_by(list.content.get(), issuer)) continue;
      return fmt::format("the certificate of {} is revoked by {}",
                         text_of(X509_get_subject_name(certificate)), list.file.option);
    }
  }
  return std::nullopt;
}

std::optional<std::string> Trust::find_outdated_list() const {
  for (const List& list : lists_) {
    const ASN1_TIME* const due = X509_CRL_get0_nextUpdate(list.content.get());
    if (due == nullptr || X509_cmp_current_time(due) > 0) continue;
    return fmt::format("{} {}: the list of {} has expired on {}, but stays in force",
                       list.file.option, list.file.path,
                       text_of(X509_CRL_get_issuer(list.content.get())), text_of(due));
  }
  return std::nullopt;
}

void Trust::note_use(Chain chain) const {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    const std::string key = key_hash_of(sk_X509_value(chain, i));
    for (const Authorities* const each : {&roots_, &other_roots_}) {
      if (const auto found = each->find(key); found != each->end()) expire_by(found->second);
    }
  }
}

std::int64_t Trust::renewed_expiry_of(const X509* certificate) const {
  const auto found = roots_.find(key_hash_of(certificate));
  return std::max(expiry_of(certificate), found == roots_.end() ? 0 : found->second);
}

void Trust::expire_by(std::int64_t time_s) const {
  std::int64_t known_s = expires_s_;
  while (time_s < known_s && !expires_s_.compare_exchange_weak(known_s, time_s)) {
  }
}

}  // namespace rkv::net
