#include "server/service/join_witness.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "os/net/last_addresses.h"
#include "os/net/member_address.h"

namespace rkv::service {
namespace {

using Certificate = members::JoinEvidence::Certificate;
using FoundAddresses = Result<std::vector<net::Address>>;

bool has_socket_address(const std::vector<net::Address>& all, const net::Address& wanted) {
  return std::ranges::contains(all, wanted.to_string(), &net::Address::to_string);
}

// Without a look-up: the peer port keeps the addresses of the members fresh.
std::vector<net::Address> client_addresses_of(const ReplicaAddress& member) {
  const Result<net::Address> numeric = net::Address::parse(member.host, member.client_port);
  return numeric.ok() ? std::vector{numeric.value()}
                      : net::last_addresses(member.host, member.client_port);
}

}  // namespace

bool may_call_from(const net::Address& host, const net::Address& caller) {
  if (caller.raw_size() == 0) return false;
  return host.host() == caller.host() || (net::is_loopback(host) && net::is_loopback(caller));
}

struct JoinWitness::Case {
  ReplicaAddress name;
  net::Address caller;
  members::JoinEvidence evidence;
  Done done;
  std::size_t look_ups = 0;          // of --join that have not ended
  std::vector<net::Address> listed;  // what those have found
};

void JoinWitness::examine(const ReplicaAddress& name, const api::Caller& caller, Done done) {
  members::JoinEvidence evidence;
  evidence.needs_certificate = terms_.proof == JoinProof::kCertificate;
  evidence.takes_any_address = terms_.takes_any_address;
  // With one root, the peer port takes each certificate that has a member's name.
  const bool shares_root = terms_.has_one_root && evidence.needs_certificate &&
                           caller.tls != nullptr && caller.tls->has_certificate;
  if (caller.is_replica() || shares_root) {
    evidence.certificate =
        caller.tls->is_named(name.host) ? Certificate::kOfName : Certificate::kOfOtherName;
  }
  const bool is_refuted =
      evidence.certificate == Certificate::kOfOtherName ||
      (evidence.needs_certificate && evidence.certificate == Certificate::kNone);
  if (is_refuted) return done(evidence);
  const auto added = std::make_shared<Case>(
      Case{name, caller.address, evidence, std::move(done), terms_.listed.size(), {}});
  cases_.push_back(added);
  if (terms_.listed.empty()) return look_up_name(added);
  for (const auto& [host, port] : terms_.listed) {
    resolver_.resolve(host, port, [this, weak = std::weak_ptr(added)](const FoundAddresses& found) {
      const std::shared_ptr<Case> open = weak.lock();
      if (open == nullptr) return;
      if (found.ok()) std::ranges::copy(found.value(), std::back_inserter(open->listed));
      if (--open->look_ups == 0) look_up_name(open);
    });
  }
}

void JoinWitness::look_up_name(const std::shared_ptr<Case>& open) {
  const auto is_caller = [&](const net::Address& it) { return may_call_from(it, open->caller); };
  const auto is_row = [&](const Member& it) { return net::have_same_name(it.address, open->name); };
  if (open->evidence.certificate != Certificate::kOfName &&
      std::ranges::none_of(open->listed, is_caller) &&
      std::ranges::none_of(cluster_.members.members, is_row)) {
    std::erase(cases_, open);
    return open->done(members::refuse_unlisted());
  }
  resolver_.resolve(open->name.host, open->name.client_port,
                    [this, weak = std::weak_ptr(open)](const FoundAddresses& found) {
                      const std::shared_ptr<Case> ended = weak.lock();
                      if (ended == nullptr) return;
                      std::erase(cases_, ended);
                      conclude(*ended, found.ok() ? found.value() : std::vector<net::Address>());
                    });
}

// One address must be both the caller's and a listed one, because a name may have any addresses.
void JoinWitness::conclude(Case& open, const std::vector<net::Address>& addresses) const {
  members::JoinEvidence& evidence = open.evidence;
  const bool takes_any = terms_.takes_any_address && evidence.certificate == Certificate::kOfName;
  for (const net::Address& address : addresses) {
    const bool is_caller = may_call_from(address, open.caller);
    evidence.name_leads_to_caller |= is_caller;
    evidence.is_listed |= (is_caller || takes_any) && has_socket_address(open.listed, address);
    for (const Member& member : cluster_.members.members) {
      if (net::have_same_name(member.address, open.name)) continue;
      if (has_socket_address(client_addresses_of(member.address), address)) {
        evidence.alias = member.address.id;
      }
    }
  }
  open.done(evidence);
}

}  // namespace rkv::service
