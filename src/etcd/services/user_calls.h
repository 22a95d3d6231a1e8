#pragma once

#include "etcd/auth/users.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// Answers with the names in the file of --users, in their bytewise order.
void serve_user_list(const UnaryCallPointer& call, const Users& users);
// Answers with an empty list: the rules of --access give rights to users, and know no roles.
void serve_role_list(const UnaryCallPointer& call);

}  // namespace rkv::etcd
