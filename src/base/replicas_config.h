#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"

namespace rkv {

constexpr std::uint16_t kDefaultClientPort = 7411;  // where a replica accepts calls of clients
constexpr std::uint16_t kDefaultPeerPort = 7412;    // where it accepts calls of other replicas

// The address of a replica.
struct ReplicaAddress {
  ReplicaId id;
  std::string host;  // a name, an IPv4 or an IPv6 address, the latter without brackets
  std::uint16_t client_port = kDefaultClientPort;
  std::uint16_t peer_port = kDefaultPeerPort;

  bool operator==(const ReplicaAddress&) const = default;
};

// Reads the bytes of a replicas file as an editor saved it (see plain_text.h). It has one line for
// each replica: `id host [client-port [peer-port]]`. Blanks or tabs separate the fields, and `#`
// starts a comment. In a bare file, each line has a host alone, and its id is its place among the
// hosts, from 1. Returns the replicas in the order of the file: at least one, at most kReplicasMax,
// no two with the same id, or with the same port of one host. Sets `*is_bare`, if that is given.
// Does not look names up. Fails with kInvalid and a reason that names `file_name`, the line and the
// error.
Result<std::vector<ReplicaAddress>> parse_replicas(std::string_view bytes,
                                                   std::string_view file_name,
                                                   bool* is_bare = nullptr);

// An edit of a bare file may change ids that nobody sees. Fails with kInvalid and a reason for
// people if `known` has a host of the file, but only with other ids. Ports do not count.
Status check_bare_ids(const std::vector<ReplicaAddress>& in_file,
                      const std::vector<ReplicaAddress>& known, std::string_view file_name);

std::vector<ReplicaId> ids_of(const std::vector<ReplicaAddress>& replicas);

}  // namespace rkv
