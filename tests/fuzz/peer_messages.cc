// What replicas take from one another: RPUT's arguments and results as src/server/wire reads them,
// and single commands, beside rpcgen's own routines for them.
//
// Input: a byte that picks what it is, then its encoding.

#include <kv.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "fuzz.h"
#include "model/cluster/cluster.h"
#include "model/kv/command.h"
#include "replication/forward/forward_messages.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/twopc/twopc_messages.h"
#include "rpc/xdr_stream.h"
#include "server/peers/peer_checks.h"
#include "server/wire/transaction_codec.h"
#include "server/wire/wire.h"

namespace rkv::fuzz {
namespace {

using kv::Command;

// Of one message: as many as ends of submissions in it, four characters for each byte.
constexpr std::size_t kReasonsSizeMax = kBatchCommandsMax * 4 * kReasonSizeMax;

// Replica 1 of two, as the seeds have it.
Cluster make_cluster(Replication replication) {
  Cluster cluster;
  cluster.id.bytes.fill(7);
  cluster.self = ReplicaId{1};
  cluster.incarnation = 3;
  cluster.replication = replication;
  if (replication == Replication::kForward) cluster.replication_name = "forward";
  if (replication == Replication::kPaxos) {
    cluster.replication_name = "paxos";
    cluster.lease_ms = 100;
  }
  if (replication == Replication::kTwoPc) {
    cluster.replication_name = "2pc";
    cluster.coordinator = ReplicaId{2};
  }
  cluster.replicas = {{ReplicaId{1}, "one"}, {ReplicaId{2}, "two"}};
  return cluster;
}

template <typename T>
std::string encoded(rpc::XdrRoutine<T> routine, T value, std::size_t size_max) {
  std::string bytes(size_max, '\0');
  XDR xdr;
  xdrmem_create(&xdr, bytes.data(), static_cast<u_int>(bytes.size()), XDR_ENCODE);
  RKV_CHECK(routine(&xdr, &value) != FALSE, "what came from the wire can go back to it");
  bytes.resize(XDR_GETPOS(&xdr));
  return bytes;
}

bool takes_envelope(const Cluster& cluster, const wire::Envelope& envelope) {
  const peers::EnvelopeCheck check = peers::check_envelope(cluster, envelope);
  RKV_CHECK((check.status == KV_OK) == check.reason.empty(), "a refusal has a reason");
  RKV_CHECK(is_text(check.reason) && check.reason.size() <= kReasonSizeMax,
            "a reason is text that fits the wire");
  if (check.status != KV_OK) return false;
  RKV_CHECK(
      envelope.recipient == ReplicaId{1} && envelope.sender == ReplicaId{2} && envelope.group == 0,
      "it is from the other replica and for this one");
  RKV_CHECK(envelope.lease_ms == cluster.lease_ms, "it is of the same lease");
  RKV_CHECK(envelope.coordinator == cluster.coordinator, "it is of the same coordinator");
  return true;
}

void check_envelope(const wire::Envelope& envelope) {
  static const Cluster kForwarding = make_cluster(Replication::kForward);
  static const Cluster kOfPaxos = make_cluster(Replication::kPaxos);
  static const Cluster kOfTwoPc = make_cluster(Replication::kTwoPc);
  const int taken = takes_envelope(kForwarding, envelope) + takes_envelope(kOfPaxos, envelope) +
                    takes_envelope(kOfTwoPc, envelope);
  RKV_CHECK(taken <= 1, "an envelope is of one protocol");
}

void check_keys(const std::vector<std::string>& keys, const std::string& command) {
  RKV_CHECK(!keys.empty() && keys.size() <= kTxnKeysMax, "a transaction locks some keys");
  RKV_CHECK(keys == kv::keys_of(kv::decode_command(command).value()),
            "they are those of its command");
}

// Of a message that carries any; a no-op has none.
std::vector<SharedBytes> commands_of(const protocol::Message& message) {
  std::vector<SharedBytes> commands;
  const auto add = [&commands](const std::vector<paxos::Value>& values) {
    for (const paxos::Value& value : values) {
      if (!value.is_no_op()) commands.push_back(value.command);
    }
  };
  switch (message.tag()) {
    case forward::kWrites:
      commands = forward::as<forward::Writes>(message).commands;
      RKV_CHECK(!commands.empty(), "a message of forward has commands");
      break;
    case paxos::kAccept:
      add(paxos::as<paxos::Accept>(message).values);
      break;
    case paxos::kSubmit:
      add(paxos::as<paxos::Submit>(message).values);
      break;
    case paxos::kFetched:
      add(paxos::as<paxos::Fetched>(message).values);
      break;
    case paxos::kPromise:
      for (const paxos::AcceptedValue& vote : paxos::as<paxos::Promise>(message).accepted) {
        add({vote.value});
      }
      RKV_CHECK(commands.size() <= kVotesMax, "a promise has as many votes as fit");
      return commands;
    case twopc::kTxnPrepare:
      for (const auto& each : twopc::as<twopc::TxnPrepare>(message).transactions) {
        check_keys(each->keys, *each->command);
        commands.push_back(each->command);
      }
      break;
    case twopc::kTxnSubmit:
      for (const auto& each : twopc::as<twopc::TxnSubmit>(message).submissions) {
        check_keys(each.keys, *each.command);
        commands.push_back(each.command);
      }
      break;
    default:
      break;
  }
  RKV_CHECK(commands.size() <= kBatchCommandsMax, "a message has as many commands as fit");
  return commands;
}

void check_commands(const protocol::Message& message) {
  for (const SharedBytes& command : commands_of(message)) {
    RKV_CHECK(kv::decode_command(*command).ok(), "a command that was let in can be applied");
  }
}

constexpr std::array kProtocols = {Replication::kForward, Replication::kPaxos, Replication::kTwoPc};

// Reads one value as rkv does. False if it is none; else rpcgen's routine reads the same.
template <typename T, typename Wire>
bool read(std::string_view bytes, rpc::XdrRoutine<T> routine, rpc::XdrRoutine<Wire> stock,
          T* value) {
  rpc::Decoded<Wire> wire(stock);
  const bool stock_ok = rpc::decode_all(bytes, stock, wire.get());
  if (!rpc::decode_all(bytes, routine, value)) return false;
  RKV_CHECK(stock_ok, "what is taken, rpcgen's routine takes too");
  // A reason may have been made printable, which can make it longer.
  const std::string written = encoded(routine, *value, bytes.size() + kReasonsSizeMax);
  rpc::Decoded<Wire> again(stock);
  RKV_CHECK(rpc::decode_all(written, stock, again.get()), "what is written, it takes too");
  RKV_CHECK(encoded(stock, *again, written.size()) == written, "and writes alike");
  return true;
}

void check_arguments(std::string_view bytes) {
  wire::RputArgs args;
  if (!read(bytes, wire::xdr_rput_args, xdr_kv_rput_args, &args)) return;
  check_envelope(args.envelope);
  if (args.content.message == nullptr) return;
  const auto taken = std::ranges::count_if(kProtocols, [&args](Replication each) {
    return peers::check_request(each, ReplicaId{2}, args.content).ok();
  });
  RKV_CHECK(taken <= 1, "a phase is of one protocol");
  if (taken == 1) check_commands(*args.content.message);
}

void check_result(std::string_view bytes) {
  wire::RputResult result;
  if (!read(bytes, wire::xdr_rput_result, xdr_kv_rput_result, &result)) return;
  const Cluster asker = make_cluster(Replication::kPaxos);
  const Status checked = peers::check_result(asker, ReplicaId{2}, result);
  RKV_CHECK(std::ranges::all_of(checked.reason(), [](char c) { return c >= ' ' && c <= '~'; }),
            "a reason is one printable line");
  if (result.status != KV_OK) return;
  check_envelope(result.envelope);
  const wire::PeerAnswer& answer = result.content;
  if (answer.message == nullptr) return;
  const bool is_taken = std::ranges::any_of(kProtocols, [&answer](Replication each) {
    return peers::check_answer(each, ReplicaId{2}, answer.phase, answer).ok();
  });
  if (is_taken) check_commands(*answer.message);
}

// Whether rpcgen's routine takes a command whole, and its caller and key have the lengths that kv.x
// allows. rkv has further rules for transactions, member lists and leases.
bool stock_takes(std::string_view bytes, rpc::Decoded<kv_command_body>* body) {
  if (!rpc::decode_all(bytes, xdr_kv_command_body, body->get())) return false;
  const kv_command_extension& extension = (*body)->extension;
  if (extension.revision == 1 && extension.kv_command_extension_u.caller.caller_len == 0) {
    return false;
  }
  const kv_command_change& change = (*body)->change;
  const auto fits = [is_large = extension.revision == 2](const kv_key& key) {
    return key.kv_key_len > 0 && (is_large || key.kv_key_len <= KV_KEY_MAX);
  };
  if (change.kind == KV_COMMAND_PUT) return fits(change.kv_command_change_u.put.key);
  if (change.kind == KV_COMMAND_DEL) return fits(change.kv_command_change_u.del.key);
  return true;
}

// Both have read the same.
void check_change(const Command& command, const kv_command_change& change) {
  const auto& arms = change.kv_command_change_u;
  RKV_CHECK(static_cast<int>(command.kind) == wire::number_of(change.kind),
            "both read the same kind");
  switch (command.kind) {
    case Command::Kind::kPut:
      RKV_CHECK(command.key == wire::view_of(arms.put.key) &&
                    command.value == wire::view_of(arms.put.value),
                "both read the same key and value");
      return;
    case Command::Kind::kDel:
      RKV_CHECK(command.key == wire::view_of(arms.del.key), "both read the same key");
      return;
    case Command::Kind::kTransaction: {
      const Result<kv::Transaction> same = wire::transaction_from_wire(arms.transaction);
      RKV_CHECK(same.ok() && same.value() == *command.transaction,
                "both read the same transaction");
      return;
    }
    case Command::Kind::kEpoch:
      RKV_CHECK(command.epoch == arms.epoch, "both read the same epoch");
      return;
    case Command::Kind::kMembers:
      RKV_CHECK(command.members->after == arms.members.after &&
                    command.members->members.size() == arms.members.members.members_len,
                "both read the same members");
      return;
    case Command::Kind::kLevel:
      RKV_CHECK(command.level == arms.level.features && command.position == arms.level.members,
                "both read the same level");
      return;
    case Command::Kind::kLimit:
      RKV_CHECK(command.size_limit == arms.limit, "both read the same limit");
      return;
    case Command::Kind::kCompact:
      RKV_CHECK(command.position == arms.revision, "both read the same revision");
      return;
    case Command::Kind::kGrant:
    case Command::Kind::kRenew:
    case Command::Kind::kRevoke:
    case Command::Kind::kExpire:
      RKV_CHECK(std::ranges::equal(command.lease->ids,
                                   std::span(arms.lease.ids.ids_val, arms.lease.ids.ids_len)) &&
                    command.lease->ttl_ms == arms.lease.ttl_ms &&
                    command.lease->renewed == arms.lease.renewed,
                "both read the same leases");
      return;
  }
}

void check_command(std::string_view bytes) {
  rpc::Decoded<kv_command_body> body(xdr_kv_command_body);
  const bool stock_ok = stock_takes(bytes, &body);
  const Status status = kv::validate_command(bytes);
  const Result<Command> command = kv::decode_command(bytes);
  RKV_CHECK(stock_ok || !status.ok(), "what is taken, rpcgen's routine takes too");
  RKV_CHECK(command.ok() == status.ok(), "what is valid can be decoded");
  if (!command.ok()) {
    const bool has_rules = stock_ok && (body->change.kind == KV_COMMAND_TXN ||
                                        body->change.kind == KV_COMMAND_MEMBERS ||
                                        body->change.kind >= KV_COMMAND_GRANT);
    RKV_CHECK(!stock_ok || has_rules, "rpcgen's routine takes the same puts and dels");
    RKV_CHECK(!status.reason().empty() && is_text(status.reason()), "a refusal has a reason");
    return;
  }
  RKV_CHECK(command.value().operation == wire::from_wire(body->operation),
            "both read the same operation");
  check_change(command.value(), body->change);
  RKV_CHECK(
      kv::encode_command(command.value()) == encoded(xdr_kv_command_body, *body, bytes.size()),
      "both encode a command alike");
}

void run_peer_messages(std::string_view input) {
  Taker taker(input);
  const std::uint8_t kind = taker.take_byte();
  const ExactCopy copy(taker.rest());
  switch (kind % 3) {
    case 0:
      return check_arguments(copy.view());
    case 1:
      return check_result(copy.view());
    default:
      return check_command(copy.view());
  }
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(peer_messages, rkv::fuzz::run_peer_messages)
