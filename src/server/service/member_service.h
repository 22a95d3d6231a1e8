#pragma once

#include <kv.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/cluster/features.h"
#include "os/net/resolver.h"
#include "rpc/reply.h"
#include "server/api/requests.h"
#include "server/members/editor.h"

namespace rkv::service {

// How the caller of JOIN must prove that it is the host of the member. An admin of the access rules
// need not.
enum class JoinProof { kNone, kCertificateOrAddress, kCertificate };

// MEMBERS, CHANGE_MEMBERS and JOIN: their arguments and results. For the loop's thread.
class MemberService {
 public:
  // Everything passed by reference must outlive the service.
  MemberService(api::Requests& requests, members::Editor& editor, net::Resolver& resolver,
                JoinProof proof)
      : cluster_(requests.cluster()),
        requests_(requests),
        editor_(editor),
        resolver_(resolver),
        proof_(proof) {}

  void members(const kv_members_args& args, rpc::Reply<kv_members_result> reply);
  void change(const kv_change_members_args& args, rpc::Reply<kv_change_members_result> reply);
  void join(const kv_join_args& args, rpc::Reply<kv_join_result> reply);

 private:
  struct Joining {
    ReplicaAddress member;  // only the id is set before the proof
    DiskId disk;
    bool names_features = false;
    Features features = 0;
    rpc::Reply<kv_join_result> reply;
  };
  using JoiningPtr = std::unique_ptr<Joining>;
  void prove_host(JoiningPtr joining);
  void prove_address(std::uint64_t number, const Result<std::vector<net::Address>>& addresses);
  void refuse_join(Joining& joining, const std::string& why);
  void deny_join(Joining& joining, const Status& cause);
  void let_join(Joining& joining);

  const Cluster& cluster_;
  api::Requests& requests_;
  members::Editor& editor_;
  net::Resolver& resolver_;
  const JoinProof proof_;
  std::map<std::uint64_t, JoiningPtr> looked_up_;  // at most Resolver::kLookupsMax wait for long
  std::uint64_t look_ups_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // look-ups hold it weakly
};

}  // namespace rkv::service
