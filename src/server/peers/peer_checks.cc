#include "server/peers/peer_checks.h"

#include <type_traits>
#include <vector>

#include "base/check.h"
#include "base/xdr.h"
#include "model/cluster/reasons.h"
#include "model/kv/command.h"
#include "replication/admission/admission.h"
#include "replication/forward/forward_messages.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/twopc/twopc_messages.h"
#include "server/wire/wire.h"

namespace rkv::peers {

static_assert(static_cast<int>(Replication::kForward) == KV_REPLICATION_FORWARD);
static_assert(static_cast<int>(Replication::kPaxos) == KV_REPLICATION_PAXOS);
static_assert(static_cast<int>(Replication::kTwoPc) == KV_REPLICATION_2PC);
static_assert(static_cast<int>(Replication::kRedis) == KV_REPLICATION_REDIS);
static_assert(static_cast<int>(Replication::kRedisCluster) == KV_REPLICATION_REDIS_CLUSTER);

namespace {

// Whether kv.x defines that nothing happened with this status. False for a status that a later
// release may add.
bool nothing_happened(std::uint32_t status) {
  switch (status) {
    case KV_NOT_FOUND:
    case KV_INVALID:
    case KV_UNAVAILABLE:
    case KV_DENIED:
    case KV_OVER_LIMIT:
    case KV_BUSY:
    case KV_WRONG_CLUSTER:
    case KV_WRONG_REPLICA:
    case KV_WRONG_REPLICATION:
    case KV_USE_TCP:
    case KV_REMOVED:
      return true;
    default:
      return false;
  }
}

std::string with_coordinator(ReplicaId id) {
  if (id == ReplicaId{}) return "without --coordinator";
  return "with --coordinator " + std::to_string(id.value);
}

// Validates every command in a message, as a reader of its fields.
class CommandCheck {
 public:
  void operator()(const auto&... each) { (look(each), ...); }
  Status status() const { return status_; }

 private:
  void note(const Status& status) {
    if (status_.ok()) status_ = status;
  }
  static std::string_view view(const SharedBytes& command) {
    return command == nullptr ? std::string_view() : std::string_view(*command);
  }

  void look(const SharedBytes& command) { note(kv::validate_command(view(command))); }
  void look(const paxos::Value& value) {
    if (!value.is_no_op()) look(value.command);
  }
  void look(const twopc::Txn& transaction) { look_at_keys(transaction.keys, transaction.command); }
  void look(const twopc::Submission& submission) {
    look_at_keys(submission.keys, submission.command);
  }
  // The locked keys must be those of the command, in bytewise order.
  void look_at_keys(const std::vector<std::string>& keys, const SharedBytes& command) {
    if (keys.empty()) return note(Status::invalid("a transaction without keys"));
    const Result<std::vector<std::string>> wanted = kv::keys_of_command(view(command));
    note(wanted.status());
    if (wanted.ok() && wanted.value() != keys) {
      note(Status::invalid("a transaction whose keys are not those of its command"));
    }
  }

  template <typename T>
  void look(xdr::List<T> list) {
    for (const auto& each : list.items) look(each);
  }
  template <typename T>
  void look(const std::shared_ptr<const T>& each) {
    look(*each);
  }
  template <typename T>
  void look(const T& each) {
    if constexpr (requires { T::fields(*this, each); }) T::fields(*this, each);
  }

  Status status_;
};

// Checks the commands in a message of one protocol. False if the protocol has no such message.
template <typename... Each>
bool look_into(protocol::Exchanges<Each...> /*all*/, const protocol::Message& message,
               CommandCheck& commands) {
  const auto try_one = [&]<typename MessageType>() {
    if (message.tag() != MessageType::kTag) return false;
    commands(static_cast<const typename MessageType::Fields&>(protocol::as<MessageType>(message)));
    return true;
  };
  return (try_one.template operator()<typename Each::Request>() || ...) ||
         (try_one.template operator()<typename Each::Answer>() || ...);
}

Status check_message(auto exchanges, Status (*check)(const protocol::Message&, ReplicaId),
                     const protocol::Message& message, ReplicaId sender) {
  CommandCheck commands;
  if (!look_into(exchanges, message, commands)) {
    return Status::invalid("a message that this replication protocol does not have");
  }
  const Status status = check(message, sender);
  return status.ok() ? commands.status() : status;
}

Status check_message(Replication replication, const protocol::Message& message, ReplicaId sender) {
  switch (replication) {
    case Replication::kForward:
      return check_message(forward::Exchanges(), forward::check, message, sender);
    case Replication::kPaxos:
      return check_message(paxos::Exchanges(), paxos::check, message, sender);
    case Replication::kTwoPc:
      return check_message(twopc::Exchanges(), twopc::check, message, sender);
    case Replication::kRedis:
    case Replication::kRedisCluster:
      break;  // its servers have no messages for one another
  }
  RKV_CHECK(false, "replication protocol out of range");
}

}  // namespace

wire::Envelope make_envelope(const Cluster& cluster, ReplicaId recipient) {
  wire::Envelope envelope;
  envelope.cluster = cluster.id;
  envelope.sender = cluster.self;
  envelope.recipient = recipient;
  envelope.incarnation = cluster.start;
  envelope.replication = static_cast<std::uint32_t>(cluster.replication);
  envelope.lease_ms = cluster.lease_ms;
  envelope.coordinator = cluster.coordinator;
  return envelope;
}

EnvelopeCheck check_envelope(const Cluster& cluster, const wire::Envelope& envelope) {
  if (envelope.cluster != cluster.id) {
    return {KV_WRONG_CLUSTER, "this is a replica of cluster " + cluster.id.to_string() +
                                  ", not of cluster " + envelope.cluster.to_string()};
  }
  if (envelope.group != 0)
    return {KV_INVALID, "there is no group " + std::to_string(envelope.group)};
  if (envelope.recipient != cluster.self) {
    return {KV_WRONG_REPLICA, "this is replica " + std::to_string(cluster.self.value) +
                                  ", not replica " + std::to_string(envelope.recipient.value)};
  }
  const MemberList& members = cluster.members;
  if (!members.members.empty() && envelope.sender <= members.last_id &&
      cluster.find(envelope.sender) == nullptr && members.find(envelope.sender) == nullptr) {
    return {KV_REMOVED,
            "replica " + std::to_string(envelope.sender.value) + " was removed from this cluster"};
  }
  if (envelope.sender == cluster.self || cluster.find(envelope.sender) == nullptr) {
    return {KV_WRONG_REPLICA, "replica " + std::to_string(cluster.self.value) +
                                  " knows no other replica " +
                                  std::to_string(envelope.sender.value)};
  }
  if (envelope.replication != static_cast<std::uint32_t>(cluster.replication)) {
    return {KV_WRONG_REPLICATION,
            "this cluster was created with replication " + cluster.replication_name};
  }
  if (envelope.lease_ms != cluster.lease_ms) {
    return {KV_WRONG_REPLICATION,
            "this replica runs with --election-ms " + std::to_string(cluster.lease_ms) + ", not " +
                std::to_string(envelope.lease_ms) + "; it must be the same at all replicas"};
  }
  if (envelope.coordinator != cluster.coordinator) {
    return {KV_WRONG_REPLICATION, "this replica runs " + with_coordinator(cluster.coordinator) +
                                      ", not " + with_coordinator(envelope.coordinator) +
                                      "; it must be the same at all replicas"};
  }
  return {};
}

EnvelopeCheck check_former_self(const Lineage& own, const wire::MeetArgs& args) {
  const admission::Meeting& meeting = args.content;
  const Returner sender{args.envelope.cluster, args.envelope.sender, meeting.disks,
                        meeting.members.slot, meeting.problem.starts_with(kHoldsForRestore)};
  if (!own.former.contains(sender.cluster)) return {};
  // KV_REMOVED would last, but an empty disk may yet found a new cluster with other empty ones.
  if (!meeting.is_founded) {
    if (own.members.list.find(sender.id) == nullptr) return {};
    return {KV_WRONG_CLUSTER, admission::new_disk_refusal(sender.id)};
  }
  const std::string why = why_left_behind(sender, own);
  return {why.empty() ? KV_OK : KV_REMOVED, why};
}

Status check_result(const Cluster& cluster, ReplicaId peer, const wire::PeerResult& result) {
  if (result.status == KV_OK) {
    const EnvelopeCheck check = check_envelope(cluster, result.envelope);
    if (check.status != KV_OK) return Status::unknown("its answer is refused: " + check.reason);
    if (result.envelope.sender == peer) return {};
    return Status::unknown("it answers as replica " + std::to_string(result.envelope.sender.value));
  }
  const std::string reason =
      result.reason.empty() ? "status " + std::to_string(result.status) : result.reason;
  if (nothing_happened(result.status)) return Status::unavailable("it refuses: " + reason);
  return Status::unknown("it fails: " + reason);
}

Status check_request(Replication replication, ReplicaId sender, const wire::PeerRequest& request) {
  return check_message(replication, *request.message, sender);
}

Status check_answer(Replication replication, ReplicaId sender, std::uint32_t request_phase,
                    const wire::PeerAnswer& answer) {
  if (answer.phase != request_phase) return Status::invalid("an answer to another request");
  return check_message(replication, *answer.message, sender);
}

}  // namespace rkv::peers
