#pragma once

#include <kv.h>

#include "replication/restore/participant.h"
#include "rpc/reply.h"
#include "server/api/requests.h"

namespace rkv::service {

// RESTORE: passes the calls of `rkv restore` to the participant. For the loop's thread.
class RestoreService {
 public:
  // Everything passed by reference must live while calls come, here and below.
  explicit RestoreService(api::Requests& requests) : requests_(requests) {}

  // Without this, RESTORE is refused.
  void serve(restore::Participant& participant) { participant_ = &participant; }

  void take_step(const kv_restore_args& args, rpc::Reply<kv_restore_result> reply);

 private:
  Result<restore::Report> report_after(const kv_restore_args& args, const api::Caller& caller);

  api::Requests& requests_;
  restore::Participant* participant_ = nullptr;
};

}  // namespace rkv::service
