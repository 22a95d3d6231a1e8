// What a client makes of results: decoded as src/client does it, and put into its own types by
// its descriptions. Whatever a server sends, a reason is one line for a person, nothing is
// longer than kv.x allows, and what is a success says what the server said.
//
// Input: a byte that picks the procedure, then its result.

#include <kv.h>

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/limits.h"
#include "client/core/procedures.h"
#include "fuzz.h"

namespace rkv::fuzz {
namespace {

const std::string kServer = "server:7411";

void check_line(std::string_view text) {
  RKV_CHECK(is_text(text) && text.find_first_of("\t\n") == std::string_view::npos,
            "what people see is one line of text");
}

void check_status(const Status& status) {
  if (status.ok()) return;
  check_line(status.reason());
  RKV_CHECK(status.reason().contains(kServer), "a reason names the server");
}

template <typename Request>
void check_write(std::string_view bytes) {
  const auto decoded = client::Call<Request>::decode(bytes, kServer);
  if (!decoded) return;
  const client::WriteOutcome& outcome = *decoded;
  check_status(outcome.status);
  RKV_CHECK(outcome.server == kServer, "an outcome names the server");
  RKV_CHECK(outcome.missing.size() <= kReplicasMax, "no more replicas than a cluster has");
  XdrReader reader(bytes);
  RKV_CHECK(outcome.status.ok() == (reader.read_uint32() == KV_OK), "only success is success");
  if (!outcome.status.ok()) return;
  RKV_CHECK(outcome.key_version == reader.read_uint64(), "the version is the one that was sent");
  RKV_CHECK(outcome.position == reader.read_uint64(), "the position is the one that was sent");
}

void check_read(std::string_view bytes) {
  const auto decoded = client::Call<client::Get>::decode(bytes, kServer);
  if (!decoded) return;
  const client::ReadOutcome& outcome = *decoded;
  check_status(outcome.status);
  XdrReader reader(bytes);
  RKV_CHECK(outcome.status.ok() == (reader.read_uint32() == KV_OK), "only success is success");
  if (!outcome.status.ok()) return;
  RKV_CHECK(outcome.entry.value == reader.read_opaque(kValueSizeMax), "the value is the one sent");
  RKV_CHECK(outcome.entry.version == reader.read_uint64(), "the version is the one that was sent");
  RKV_CHECK(outcome.position == reader.read_uint64(), "the position is the one that was sent");
}

void check_replicas(std::string_view bytes) {
  const auto decoded = client::Call<client::AskReplicas>::decode(bytes, kServer);
  if (!decoded) return;
  const Result<client::ReplicaList>& list = *decoded;
  check_status(list.status());
  if (!list.ok()) return;
  RKV_CHECK(list.value().replicas.size() <= kReplicasMax, "no more replicas than a cluster has");
  for (const ReplicaAddress& replica : list.value().replicas) check_line(replica.host);
}

void check_replica_status(std::string_view bytes) {
  const auto decoded = client::Call<client::AskStatus>::decode(bytes, kServer);
  if (!decoded) return;
  const Result<client::ReplicaStatus>& got = *decoded;
  check_status(got.status());
  if (!got.ok()) return;
  const client::ReplicaStatus& status = got.value();
  check_line(status.replication);
  check_line(status.role);
  check_line(status.software);
  RKV_CHECK(status.uptime.ns >= 0, "no time is negative");
  RKV_CHECK(status.peers.size() <= kReplicasMax, "no more peers than a cluster has");
  for (const client::PeerStatus& peer : status.peers) {
    check_line(peer.reason);
    RKV_CHECK(peer.since.ns >= 0, "no time is negative");
  }
  RKV_CHECK(status.counters.size() <= kCountersMax, "no more counters than kv.x allows");
  for (const auto& [name, value] : status.counters) check_line(name);
  if (status.twopc) {
    RKV_CHECK(status.twopc->in_doubt.size() <= KV_IN_DOUBT_MAX, "no more than kv.x allows");
    for (const client::InDoubt& each : status.twopc->in_doubt) {
      RKV_CHECK(each.key.size() <= kKeySizeMax, "a key has its limit");
      RKV_CHECK(each.since.ns >= 0, "no time is negative");
    }
  }
}

void run_client_results(std::string_view input) {
  Taker taker(input);
  const std::uint8_t procedure = taker.take_byte();
  const ExactCopy copy(taker.rest());
  switch (procedure % 5) {
    case 0:
      return check_write<client::Put>(copy.view());
    case 1:
      return check_write<client::Del>(copy.view());
    case 2:
      return check_read(copy.view());
    case 3:
      return check_replicas(copy.view());
    default:
      return check_replica_status(copy.view());
  }
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(client_results, rkv::fuzz::run_client_results)
