// Compiled alone: it needs ISA-L, which librkv does without.

#include "model/access/access_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "model/kv/lease.h"
#include "model/kv/range.h"
#include "os/net/files.h"

namespace rkv::access {
namespace {

// The address of a datagram can be forged.
bool only_reads(const Caller& caller) { return caller.transport == net::Transport::kUdp; }

const char* name_of(Right right) { return right == Right::kRead ? "read" : "write"; }

std::string describe_keys(const Needs::Keys& keys) {
  const std::string first = '"' + printable(keys.first) + '"';
  if (keys.is_one) return "the key " + first;
  if (keys.first.empty() && keys.end.empty()) return "all keys";
  if (kv::Range::of_prefix(keys.first).end == keys.end) return "the keys that begin with " + first;
  if (keys.end.empty()) return "the keys from " + first + " on";
  return "the keys from " + first + " to \"" + printable(keys.end) + '"';
}

Status lacks(const AccessRules& rules, const Caller& caller, const std::string& what,
             const Needs& needs) {
  return {StatusCode::kDenied, fmt::format("{} needs {}, and no access rule grants that to {}",
                                           needs.procedure, what, describe_caller(caller, &rules))};
}

}  // namespace

AccessRules::AccessRules(std::vector<AccessLine> lines) : lines_(std::move(lines)) {
  std::ranges::sort(lines_);
  lines_.erase(std::unique(lines_.begin(), lines_.end()), lines_.end());
  std::vector<const AccessLine*> by_prefix;
  std::uint32_t checksum = 0;
  for (const AccessLine& line : lines_) {
    by_prefix.push_back(&line);
    checksum = crc32c(checksum,
                      xdr::encode(xdr::bytes(line.name, kAccessFileSizeMax), line.network.bytes,
                                  line.network.bits, line.is_admin, line.may_read, line.may_write,
                                  xdr::bytes(line.prefix, kLargeBounds.key_size)));
    const auto kind = static_cast<char>(line.kind);
    if (line.kind != AccessLine::Kind::kName) checksum = crc32c(checksum, {&kind, 1});
  }
  hash_ = checksum;
  // In this order, only the last prefix that was added can be the start of the next one.
  std::ranges::sort(by_prefix, {}, &AccessLine::prefix);
  const auto add = [](Prefixes& prefixes, const std::string& prefix) {
    if (!prefixes.empty() && prefix.starts_with(prefixes.rbegin()->first)) return;
    prefixes[prefix] = kv::Range::of_prefix(prefix).end;
  };
  for (const AccessLine* const line : by_prefix) {
    Granted& granted = granted_by(*line);
    if (line->name.empty()) network_bits_.insert(line->network.bits);
    granted.is_admin |= line->is_admin;
    if (line->is_admin || line->may_read) add(granted.read, line->prefix);
    if (line->is_admin || line->may_write) add(granted.write, line->prefix);
  }
}

Result<AccessRules> AccessRules::read(const std::string& path, Doubts& doubts) {
  Result<std::string> bytes = net::read_file(path, kAccessFileSizeMax);
  if (!bytes.ok()) return Status::invalid("--access " + bytes.status().reason());
  Result<std::vector<AccessLine>> lines =
      parse_access_file(std::move(bytes).value(), path, &doubts);
  if (!lines.ok()) return lines.status();
  return AccessRules(std::move(lines).value());
}

AccessRules::Granted& AccessRules::granted_by(const AccessLine& line) {
  if (line.kind == AccessLine::Kind::kUser) return by_user_[line.name];
  if (line.kind == AccessLine::Kind::kCommonName) return by_common_name_[line.name];
  return line.name.empty() ? by_network_[line.network] : by_name_[line.name];
}

bool AccessRules::any(const Caller& caller, absl::FunctionRef<bool(const Granted&)> test) const {
  const auto holds = [test](const ByName& all, std::string_view name) {
    const auto found = all.find(name);
    return found != all.end() && test(found->second);
  };
  if (!caller.user.empty()) return holds(by_user_, caller.user);
  for (const std::string& name : caller.names()) {
    if (holds(by_name_, name)) return true;
  }
  if (holds(by_common_name_, caller.common_name())) return true;
  if (caller.address.raw_size() == 0) return false;
  return std::ranges::any_of(network_bits_, [&](unsigned bits) {
    const auto found = by_network_.find(net::Network::of(caller.address, bits));
    return found != by_network_.end() && test(found->second);
  });
}

bool AccessRules::is_admin(const Caller& caller) const {
  return !only_reads(caller) && any(caller, [](const Granted& each) { return each.is_admin; });
}

bool AccessRules::has_standing(const Caller& caller, Needs::Standing standing) const {
  using enum Needs::Standing;
  switch (standing) {
    case kNone:
      return true;
    case kAnyLineOrPeer:
      return caller.is_replica() || has_standing(caller, kOwnLine);
    case kAnyLine:
      return (caller.is_replica() && !caller.is_outsider) || has_standing(caller, kOwnLine);
    case kOwnLine:
      return any(caller, [&caller](const Granted& each) {
        return !only_reads(caller) || !each.read.empty();
      });
    case kAnyWrite:
      return !only_reads(caller) &&
             any(caller, [](const Granted& each) { return !each.write.empty(); });
    case kTrial:
      return !only_reads(caller) && has_standing(caller, kAnyLine);
    case kAdmin:
      return is_admin(caller);
  }
  RKV_CHECK(false, "a standing out of range");
}

bool AccessRules::covers(const Caller& caller, const Needs::Keys& keys) const {
  if (keys.right == Right::kWrite && only_reads(caller)) return false;
  return any(caller, [&keys](const Granted& granted) {
    const Prefixes& prefixes = keys.right == Right::kRead ? granted.read : granted.write;
    const auto behind = prefixes.upper_bound(keys.first);
    if (behind == prefixes.begin()) return false;
    const auto& [prefix, end] = *std::prev(behind);
    return keys.first.starts_with(prefix) &&
           (keys.is_one || end.empty() || (!keys.end.empty() && keys.end <= end));
  });
}

Status AccessRules::check(const Caller& caller, const Needs& needs) const {
  for (const Needs::Keys& keys : needs.keys) {
    if (covers(caller, keys)) continue;
    return lacks(*this, caller,
                 fmt::format("the right {} on {}", name_of(keys.right), describe_keys(keys)),
                 needs);
  }
  // Whoever has a right on keys has a line.
  if (!needs.keys.empty() || has_standing(caller, needs.standing)) return {};
  using enum Needs::Standing;
  if (needs.standing == kTrial && only_reads(caller))
    return lacks(*this, caller, "TCP for a write", needs);
  if (needs.standing == kAdmin) return lacks(*this, caller, "the right admin", needs);
  if (needs.standing == kAnyWrite)
    return lacks(*this, caller, "the right write on some keys", needs);
  return lacks(*this, caller, "the right read, write or admin", needs);
}

Status AccessRules::check(const Caller& caller, const char* procedure, Right right, kv::LeaseId id,
                          const std::set<std::string, std::less<>>& keys) const {
  const auto is_covered = [&](const std::string& key) {
    return covers(caller, {right, key, {}, true});
  };
  if (std::ranges::all_of(keys, is_covered)) return {};
  return lacks(
      *this, caller,
      fmt::format("the right {} on every key of lease {}", name_of(right), kv::lease_name(id)),
      {procedure});
}

Rights AccessRules::rights_of(const Caller& caller) const {
  Rights rights{is_admin(caller), {}};
  if (rights.is_admin) return rights;
  any(caller, [&](const Granted& granted) {
    for (const auto& [prefix, end] : granted.read) rights.grants[prefix].may_read = true;
    if (only_reads(caller)) return false;
    for (const auto& [prefix, end] : granted.write) rights.grants[prefix].may_write = true;
    return false;
  });
  return rights;
}

const std::string* AccessRules::matched_name(const Caller& caller) const {
  for (const std::string& name : caller.names()) {
    if (by_name_.contains(name)) return &name;
  }
  return nullptr;
}

std::string describe_caller(const Caller& caller, const AccessRules* rules) {
  const std::string host =
      caller.address.raw_size() == 0 ? "a lost connection" : caller.address.host();
  if (!caller.user.empty()) return fmt::format("user {} ({})", printable(caller.user), host);
  if (only_reads(caller)) return host + " (over UDP, where rules grant only read)";
  if (caller.tls == nullptr || (!caller.tls->has_certificate && caller.tls->names.empty())) {
    return host + " (no certificate)";
  }
  const std::vector<std::string>& names = caller.tls->names;
  if (caller.is_replica()) {
    return fmt::format("{} (with a peer certificate that names {}{})", host,
                       net::list_of_names(names), caller.is_outsider ? ", and no member" : "");
  }
  const std::string_view common_name = caller.common_name();
  if (rules != nullptr && rules->has_common_name(common_name)) {
    return fmt::format("cn {} ({})", printable(common_name), host);
  }
  if (names.empty()) {
    return fmt::format(
        "{} (its certificate has no DNS name or IP address in its subjectAltName{})", host,
        common_name.empty() ? ""
                            : "; a line 'cn' can name its common name, " + printable(common_name));
  }
  const std::string* const matched = rules == nullptr ? nullptr : rules->matched_name(caller);
  if (matched != nullptr) return *matched + " (" + host + ")";
  const bool has_wildcard =
      std::ranges::any_of(names, [](const std::string& name) { return name.starts_with('*'); });
  return fmt::format("{} ({}{})", net::list_of_names(names), host,
                     has_wildcard ? "; a wildcard stands for no other name" : "");
}

std::string owner_name_of(const Caller& caller, const AccessRules* rules) {
  if (!caller.names().empty()) return "name " + caller.names().front();
  const std::string_view common_name = caller.common_name();
  if (rules != nullptr && rules->has_common_name(common_name)) {
    return "cn " + std::string(common_name);
  }
  return "address " + (caller.address.raw_size() == 0 ? "unknown" : caller.address.host());
}

}  // namespace rkv::access
