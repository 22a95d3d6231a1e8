#pragma once

#include <kv.h>

#include "api/requests.h"
#include "members/editor.h"
#include "rpc/reply.h"

namespace rkv::service {

// MEMBERS, CHANGE_MEMBERS and JOIN: their arguments and results. For the loop's thread.
class MemberService {
 public:
  // Both must outlive the service.
  MemberService(const api::Requests& requests, members::Editor& editor)
      : cluster_(requests.cluster()), requests_(requests), editor_(editor) {}

  void members(const kv_members_args& args, rpc::Reply<kv_members_result> reply);
  void change(const kv_change_members_args& args, rpc::Reply<kv_change_members_result> reply);
  void join(const kv_join_args& args, rpc::Reply<kv_join_result> reply);

 private:
  const Cluster& cluster_;
  const api::Requests& requests_;
  members::Editor& editor_;
};

}  // namespace rkv::service
