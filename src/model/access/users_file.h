#pragma once

#include <cstddef>
#include <string_view>

namespace rkv::access {

// What the reader and the writer of the file of rkv-etcd --users share.

constexpr std::size_t kUsersFileSizeMax = std::size_t{4} << 20;

// The file may have one line "# MARK HEX", whose secret goes into each token. It is a comment, so
// htpasswd keeps it.
constexpr std::string_view kTokenSecretMark = "rkv-etcd-token-secret";
constexpr std::size_t kTokenSecretSize = 32;  // bytes

}  // namespace rkv::access
