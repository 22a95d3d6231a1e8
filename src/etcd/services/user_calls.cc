#include "etcd/services/user_calls.h"

#include <etcd.pb.h>

#include <string>

#include "base/bytes.h"

namespace rkv::etcd {

void serve_user_list(const UnaryCallPointer& call, const Users& users) {
  pb::AuthUserListResponse reply;
  // Clients refuse a whole reply for one string that is not UTF-8.
  for (const std::string& name : users.names()) {
    reply.add_users(is_text(name) ? name : printable(name, std::string::npos));
  }
  if (const Error error = call->reserve_reply(reply.SpaceUsedLong()); !error.ok()) {
    return call->fail(error);
  }
  call->answer(reply, call->upstream.view().seen());
}

void serve_role_list(const UnaryCallPointer& call) {
  pb::AuthRoleListResponse reply;
  call->answer(reply, call->upstream.view().seen());
}

}  // namespace rkv::etcd
