#pragma once

#include <kv.h>

#include <string>

#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/cluster/lineage.h"
#include "server/wire/peer_messages.h"

namespace rkv::peers {

// Which messages a replica accepts from another one, and which it refuses.

// The envelope of a message to `recipient`.
wire::Envelope make_envelope(const Cluster& cluster, ReplicaId recipient);

// Whether a message is for this replica and from another one of its cluster. If not, `status` is
// the kv_status to refuse it with.
struct EnvelopeCheck {
  kv_status status = KV_OK;
  std::string reason;
};
EnvelopeCheck check_envelope(const Cluster& cluster, const wire::Envelope& envelope);

// The refusal of a meeting with a replica that has a former id of this cluster. KV_OK: there is no
// more to say than check_envelope() does.
EnvelopeCheck check_former_self(const Lineage& own, const wire::MeetArgs& args);

// Whether the result of an RPUT or MEET is an answer of replica `peer` to this one. If not:
// kUnavailable if the message had no effect there, and kUnknown if it may have had one. The reason
// is one printable line.
Status check_result(const Cluster& cluster, ReplicaId peer, const wire::PeerResult& result);

// Whether a request of `sender` belongs to this replication protocol, and every command in it is
// valid: if not, kInvalid with a reason. The request must not be a hello.
Status check_request(Replication replication, ReplicaId sender, const wire::PeerRequest& request);
// The same for an answer of `sender` to a request of this phase.
Status check_answer(Replication replication, ReplicaId sender, std::uint32_t request_phase,
                    const wire::PeerAnswer& answer);

}  // namespace rkv::peers
