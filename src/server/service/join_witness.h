#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/cluster/release.h"
#include "os/net/address.h"
#include "os/net/resolver.h"
#include "server/api/requests.h"
#include "server/members/named_join.h"

namespace rkv::service {

// How the caller of JOIN must prove that it is the host of the member. An admin of the access rules
// need not, unless it joins by name. With kNone, a trusted address need not either.
enum class JoinProof { kNone, kCertificateOrAddress, kCertificate };

// What a member asks of the caller of a JOIN.
struct JoinTerms {
  JoinProof proof = JoinProof::kNone;
  bool takes_any_address = false;     // --peer-any-address
  bool has_one_root = false;          // --one-root
  std::vector<net::HostPort> listed;  // its --join; empty without --name
  std::function<Level()> level;       // of its directory, which a new member's release must reach
};

// Whether a call from `caller` may be one of the host with this address. Every program of a host
// can call from each of its loopback addresses. False if the caller's connection is lost.
bool may_call_from(const net::Address& host, const net::Address& caller);

// Gathers the evidence on the caller of a JOIN with a name. For the loop's thread.
class JoinWitness {
 public:
  // Both references must outlive the object.
  JoinWitness(const Cluster& cluster, net::Resolver& resolver, JoinTerms terms)
      : cluster_(cluster), resolver_(resolver), terms_(std::move(terms)) {}

  // `done` runs once, perhaps before the call returns, or is dropped with the object. It gets
  // kDenied for a stranger, whose name is not even looked up: slow names could occupy the resolver.
  using Done = std::move_only_function<void(const Result<members::JoinEvidence>& evidence)>;
  void examine(const ReplicaAddress& name, const api::Caller& caller, Done done);

 private:
  struct Case;
  void look_up_name(const std::shared_ptr<Case>& open);
  void conclude(Case& open, const std::vector<net::Address>& addresses) const;

  const Cluster& cluster_;
  net::Resolver& resolver_;  // it limits the open cases
  const JoinTerms terms_;
  // Each open case is here, so that none outlives the object. Look-ups hold them weakly.
  std::vector<std::shared_ptr<Case>> cases_;
};

}  // namespace rkv::service
