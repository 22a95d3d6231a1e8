#include "client/status/security_notes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdint>
#include <map>
#include <optional>

#include "base/counted.h"
#include "base/security_counters.h"

namespace rkv::client {
namespace {

std::string describe_expiry(const std::string& whose, std::optional<std::uint64_t> left_s) {
  if (!left_s || *left_s >= kCertificateWarningDays * kSecondsPerDay) return {};
  const std::uint64_t days = *left_s / kSecondsPerDay;
  const std::string in = days == 0 ? "less than a day" : counted(days, "day");
  return fmt::format("a certificate of {} {}\n", whose,
                     *left_s == 0 ? "has expired" : "expires in " + in);
}

std::string describe_rules(const std::vector<StatusRow>& rows) {
  std::map<std::optional<std::uint64_t>, std::vector<std::uint32_t>> by_hash;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    by_hash[counter_of(row.status.value(), kAccessRulesCounter)].push_back(row.replica.id.value);
  }
  if (by_hash.size() <= 1) return {};
  std::vector<std::string> groups;
  groups.reserve(by_hash.size());
  for (const auto& [hash, ids] : by_hash) {
    groups.push_back(fmt::format("{} at {}", hash ? fmt::format("hash {:08x}", *hash) : "none",
                                 fmt::join(ids, ", ")));
  }
  return fmt::format("the access rules of the replicas differ: {}\n", fmt::join(groups, "; "));
}

// A caller without TLS counts its own connections too.
std::string describe_plain(const ReplicaStatus& status) {
  const std::uint64_t clients = counter_of(status, kPlainCounter).value_or(0);
  const std::uint64_t peers = counter_of(status, kPeerPlainCounter).value_or(0);
  if (clients + peers == 0) return {};
  return fmt::format("replica {} has connections without TLS: {} of clients, {} of replicas\n",
                     status.replica.value, clients, peers);
}

std::string describe_security_problems(const ReplicaStatus& status) {
  const std::uint64_t bits = counter_of(status, kSecurityProblemsCounter).value_or(0);
  std::string text;
  const auto add = [&](std::uint64_t bit, const char* what) {
    if ((bits & bit) == 0) return;
    text += fmt::format("replica {} {}; see its log\n", status.replica.value, what);
  };
  add(kCertificatesNotReloaded, "failed to reload its certificates, and uses the old ones");
  add(kRenewalLacksHost, "has refused a renewed certificate that does not name its host");
  add(kRulesNotReloaded, "failed to reload its access rules, and uses the old ones");
  add(kRulesAreNewer, "has a file of access rules that is newer than the rules in force");
  add(kRevocationNeedsCare, "has a revocation list that has expired, or has its own certificate");
  return text;
}

}  // namespace

std::string describe_security(const std::vector<StatusRow>& rows, const net::TlsContext* own) {
  std::string text = own == nullptr ? "" : describe_expiry("this client", own->seconds_left());
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    text += describe_expiry(fmt::format("replica {}", row.replica.id.value),
                            counter_of(row.status.value(), kCertificateCounter));
    text += describe_security_problems(row.status.value());
    text += describe_plain(row.status.value());
  }
  return text + describe_rules(rows);
}

}  // namespace rkv::client
