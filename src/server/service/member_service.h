#pragma once

#include <kv.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "model/cluster/release.h"
#include "os/net/resolver.h"
#include "rpc/reply.h"
#include "server/api/requests.h"
#include "server/members/editor.h"
#include "server/service/join_witness.h"

namespace rkv::service {

// MEMBERS, CHANGE_MEMBERS, JOIN and GREET: their arguments and results. For the loop's thread.
class MemberService {
 public:
  // Everything passed by reference must outlive the service.
  MemberService(api::Requests& requests, members::Editor& editor, net::Resolver& resolver,
                JoinTerms terms)
      : cluster_(requests.cluster()),
        requests_(requests),
        editor_(editor),
        resolver_(resolver),
        proof_(terms.proof),
        level_(terms.level),
        witness_(cluster_, resolver, std::move(terms)) {}

  void members(const kv_members_args& args, rpc::Reply<kv_members_result> reply);
  void change(const kv_change_members_args& args, rpc::Reply<kv_change_members_result> reply);
  void join(const kv_join_args& args, rpc::Reply<kv_join_result> reply);
  void greet(const kv_greet_args& args, rpc::Reply<kv_greet_result> reply);

 private:
  struct Joining {
    ReplicaAddress member;  // only the id is set before the proof
    DiskId disk;
    Release release = 0;
    rpc::Reply<kv_join_result> reply;
    bool needs_proof = true;  // if not, its address only confirms the guess of its id
  };
  using JoiningPtr = std::unique_ptr<Joining>;
  void prove_host(JoiningPtr joining);
  void prove_address(std::uint64_t number, const Result<std::vector<net::Address>>& addresses);
  void doubt_guess(Joining& joining, const Status& look_up);
  void refuse_join(Joining& joining, const std::string& why);
  void deny_join(Joining& joining, const Status& cause);
  void join_by_name(const kv_named_join& named, JoiningPtr joining);
  Status check_release(const Joining& joining) const;
  void let_join(Joining& joining);
  members::Editor::Done answer_to(Joining& joining);

  const Cluster& cluster_;
  api::Requests& requests_;
  members::Editor& editor_;
  net::Resolver& resolver_;
  const JoinProof proof_;
  const std::function<Level()> level_;
  JoinWitness witness_;
  std::map<std::uint64_t, JoiningPtr> looked_up_;  // at most Resolver::kLookupsMax wait for long
  std::uint64_t look_ups_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // look-ups hold it weakly
};

}  // namespace rkv::service
