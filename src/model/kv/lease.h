#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "base/xdr.h"
#include "model/kv/entry.h"

namespace rkv::kv {

// The types of leases that client and service share. kv.x says what a lease promises.

constexpr std::size_t kLeasesMax = 1'000'000;  // in one cluster
constexpr std::size_t kLeaseKeysMax = 10'000;  // on one lease
constexpr std::size_t kRenewMax = 1024;        // leases in one renewal
constexpr std::uint64_t kTtlMsMin = 1000;
constexpr std::uint64_t kTtlMsMax = std::uint64_t{3650} * 24 * 3600 * 1000;

// The owner of a lease, or the caller of a command: see kv_command_extension in kv.x.
constexpr std::size_t kOwnerSizeMax = 264;

// Encodes it as an extension, which has case 0 if it is empty.
void owner_fields(auto& io, auto& owner) {
  std::uint32_t revision = owner.empty() ? 0 : 1;
  io(revision);
  if (revision > 1) return io.fail("it has fields of a later version");
  if (revision == 0) return;
  io(xdr::bytes(owner, kOwnerSizeMax));
  if (owner.empty()) io.fail("an owner has no name");
}

// A lease in the state. Time is not in the state: see replica::LeaseTimer.
struct Lease {
  std::uint64_t ttl_ms = 0;
  Position renewed = 0;    // the position of its grant, or of its last renewal
  std::string owner = {};  // empty: it was granted without access rules, and anybody may use it

  // An empty caller is an admin.
  bool is_open_to(std::string_view caller) const {
    return owner.empty() || caller.empty() || caller == owner;
  }
  Duration ttl() const { return milliseconds(static_cast<std::int64_t>(ttl_ms)); }
  bool operator==(const Lease&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.ttl_ms, it.renewed);
    owner_fields(io, it.owner);
  }
};

// A lease as it is from now on, or nothing if it ends.
struct LeaseChange {
  LeaseId id = 0;
  std::optional<Lease> lease;
};

// The content of a grant, a renewal, a revoke or an expiry; kv_command_lease in kv.x.
struct LeaseOrder {
  std::vector<LeaseId> ids;  // one, except for a renewal. 0 in a grant: the state chooses it
  std::uint64_t ttl_ms = 0;  // of a grant
  Position renewed = 0;      // of an expiry, which is void unless this is Lease::renewed
  static void fields(auto& io, auto& it) {
    io(xdr::list(it.ids, kRenewMax), it.ttl_ms, it.renewed);
  }
};

// The result of a renewal: the TTL of each lease, or 0 if there is no such lease.
struct Renewed {
  std::vector<std::uint64_t> ttls_ms;
  static void fields(auto& io, auto& it) { io(xdr::list(it.ttls_ms, kRenewMax)); }
};

// A read of one lease, or of a page of all; kv_lease_read_args in kv.x.
struct LeaseQuery {
  LeaseId id = 0;  // with `all`: the page begins above it
  bool all = false;
  bool wants_keys = false;
  std::string keys_after = {};
  bool is_ttl_only = false;       // of one lease, which may have another owner
  std::vector<LeaseId> ids = {};  // with is_ttl_only: up to kEntriesMax, in the place of `id`
};

struct LeaseState {
  LeaseId id = 0;
  Duration ttl;
  Duration left;  // as one replica counts
  std::size_t keys = 0;
};

struct LeasePage {
  std::vector<LeaseState> leases;
  std::vector<std::string> keys;
  bool more = false;  // further leases, or further keys, did not fit
};

// The id as people read and type it: in hexadecimal, without leading zeros.
std::string lease_name(LeaseId id);
// Nothing unless the text is 1 to 16 hexadecimal digits, and not 0.
std::optional<LeaseId> parse_lease_name(std::string_view text);
// kNotFound, with a reason that names the lease.
Status no_such_lease(LeaseId id);
// kDenied, with a reason that names the lease and the caller.
Status lease_of_another(LeaseId id, std::string_view caller);
// kInvalid, with a reason, unless a lease may have this time to live.
Status validate_ttl(std::uint64_t ttl_ms);

}  // namespace rkv::kv
