#include "rpc/rpcbind/rpcbind_registrar.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "rpc/rpcbind/rpcbind_call.h"

namespace rkv::rpc {
namespace {

const RpcbindEntry* find_in(const std::vector<RpcbindEntry>& entries, std::string_view netid) {
  const auto found =
      std::ranges::find_if(entries, [netid](const RpcbindEntry& at) { return at.netid == netid; });
  return found == entries.end() ? nullptr : &*found;
}

// The address in its usual form, with the port as one number.
std::string readable(const std::string& universal) {
  const Result<net::Address> address = parse_universal_address(universal);
  return address.ok() ? address.value().to_string() : "'" + universal + "'";
}

// True if the server bound to `own` also owns the port of the entry's address. Then no other server
// can be running there: the entry is left from a server with a wider or narrower address.
bool has_taken_over(const net::Address& own, const net::Address& entry) {
  return own.port() == entry.port() && (is_wildcard(own) || is_wildcard(entry));
}

}  // namespace

std::size_t RpcbindCheck::registered() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(states, [](const RpcbindState& state) { return state.is_registered; }));
}

bool RpcbindCheck::is_settled() const {
  return std::ranges::none_of(states, [](const auto& at) { return at.is_held || at.was_set; });
}

RpcbindRegistrar::RpcbindRegistrar(Options options, const std::vector<net::Endpoint>& endpoints,
                                   const std::atomic<bool>& stopping)
    : options_(std::move(options)),
      client_(options_.socket_path, options_.call_timeout),
      stopping_(stopping) {
  for (const net::Endpoint& endpoint : endpoints) {
    const bool is_known = std::ranges::any_of(endpoints_, [&](const net::Endpoint& known) {
      return netid_of(known) == netid_of(endpoint);
    });
    if (!is_known) endpoints_.push_back(endpoint);
  }
}

RpcbindCheck RpcbindRegistrar::check() const {
  RpcbindCheck done;
  for (std::uint32_t version = options_.version; version <= last_version(); ++version) {
    const bool is_first = version == options_.version;
    if (!is_first && stopping_) break;
    const Result<Entries> entries = client_.entries(options_.program, version);
    if (!entries.ok()) return {entries.status(), {}};
    for (std::size_t i = 0; i < endpoints_.size() && !stopping_; ++i) {
      if (is_first) done.states.emplace_back();
      if (!is_first && !done.states[i].is_registered) {
        const Status left = remove_own(entry_of(endpoints_[i], version), entries.value());
        if (!left.ok()) return {left, {}};
        continue;
      }
      Result<RpcbindState> state = check_endpoint(endpoints_[i], version, entries.value());
      if (!state.ok()) return {state.status(), {}};
      state.value().was_set |= done.states[i].was_set;
      done.states[i] = std::move(state).value();
    }
  }
  return done;
}

// The first version goes last: a server that takes it over then finds the others free.
void RpcbindRegistrar::withdraw() const {
  for (std::uint32_t above = last_version() + 1; above > options_.version; --above) {
    const Result<Entries> entries = client_.entries(options_.program, above - 1);
    if (!entries.ok()) return;
    for (const net::Endpoint& endpoint : endpoints_) {
      if (!remove_own(entry_of(endpoint, above - 1), entries.value()).ok()) return;
    }
  }
}

Status RpcbindRegistrar::remove_own(const RpcbindEntry& own, const Entries& entries) const {
  const RpcbindEntry* const entry = find_in(entries, own.netid);
  return entry == nullptr || entry->address != own.address ? Status() : client_.unset(own).status();
}

Result<RpcbindState> RpcbindRegistrar::check_endpoint(const net::Endpoint& endpoint,
                                                      std::uint32_t version,
                                                      const Entries& entries) const {
  const RpcbindEntry own = entry_of(endpoint, version);
  const RpcbindEntry* const entry = find_in(entries, own.netid);
  if (entry == nullptr) return set(own);
  if (entry->address == own.address) return RpcbindState{own.netid, true, false, {}};
  if (may_live(endpoint, *entry)) return held(*entry);
  return replace(own, *entry);
}

Result<RpcbindState> RpcbindRegistrar::set(const RpcbindEntry& own) const {
  const Result<bool> is_set = client_.set(own);
  if (!is_set.ok()) return is_set.status();
  if (is_set.value()) return RpcbindState{own.netid, true, true, {}};
  const Result<std::optional<RpcbindEntry>> other = find(own);
  if (!other.ok()) return other.status();
  if (other.value()) return held(*other.value());  // another server was quicker
  return RpcbindState{
      own.netid, false, false,
      fmt::format("netid {} is refused by rpcbind; does its /etc/netconfig have it?", own.netid)};
}

Result<RpcbindState> RpcbindRegistrar::replace(const RpcbindEntry& own,
                                               const RpcbindEntry& stale) const {
  const Result<std::optional<RpcbindEntry>> now = find(own);
  if (!now.ok()) return now.status();
  if (now.value() && *now.value() != stale) return held(*now.value());
  if (now.value()) {
    const Result<bool> is_unset = client_.unset(stale);
    if (!is_unset.ok()) return is_unset.status();
    if (!is_unset.value()) {
      std::string commands;
      for (std::uint32_t version = own.version; version <= last_version(); ++version) {
        commands += fmt::format("{}rpcinfo -d -T {} {} {}", commands.empty() ? "" : "; ", own.netid,
                                own.program, version);
      }
      return RpcbindState{
          stale.netid, false, false,
          fmt::format("netid {} of program {} still leads to {}, where that program does not run; "
                      "only the entry's owner ({}) or root can remove it: {}",
                      stale.netid, options_.program, readable(stale.address), stale.owner,
                      commands)};
    }
  }
  return set(own);
}

Result<std::optional<RpcbindEntry>> RpcbindRegistrar::find(const RpcbindEntry& own) const {
  const Result<Entries> entries = client_.entries(options_.program, own.version);
  if (!entries.ok()) return entries.status();
  const RpcbindEntry* const entry = find_in(entries.value(), own.netid);
  return entry == nullptr ? std::nullopt : std::optional<RpcbindEntry>(*entry);
}

RpcbindEntry RpcbindRegistrar::entry_of(const net::Endpoint& endpoint,
                                        std::uint32_t version) const {
  return {options_.program,
          version,
          std::string(netid_of(endpoint)),
          universal_address(endpoint.address),
          {}};
}

bool RpcbindRegistrar::may_live(const net::Endpoint& endpoint, const RpcbindEntry& entry) const {
  const Result<net::Address> address = parse_universal_address(entry.address);
  // No server of this family can be at such an address.
  if (!address.ok() || address.value().family() != endpoint.address.family()) return false;
  if (has_taken_over(endpoint.address, address.value())) return false;
  const RpcbindAnswer answer =
      call_at_endpoint({endpoint.transport, address.value()},
                       {options_.program, entry.version, NULLPROC, {}, options_.probe_timeout});
  const bool serves_another =
      answer.kind == RpcbindAnswer::Kind::kRefused &&
      (answer.error == RPC_PROGUNAVAIL || answer.error == RPC_PROGVERSMISMATCH);
  return answer.kind != RpcbindAnswer::Kind::kNobody && !serves_another;
}

RpcbindState RpcbindRegistrar::held(const RpcbindEntry& entry) const {
  return {entry.netid, false, false,
          fmt::format("netid {} of program {} is held by {}; clients must name this replica's port",
                      entry.netid, options_.program, readable(entry.address)),
          true};
}

}  // namespace rkv::rpc
