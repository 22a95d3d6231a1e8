#include "replication/paxos/paxos_records.h"

#include "base/xdr.h"

namespace rkv::paxos {

std::string encode_hard_state(const HardState& hard_state) { return xdr::encode(hard_state); }

std::optional<HardState> decode_hard_state(std::string_view bytes) {
  HardState hard_state;
  if (!xdr::decode(bytes, hard_state).ok()) return std::nullopt;
  return hard_state;
}

LogRecord encode_record(const SlotRecord& record) {
  const Value& value = record.value;
  LogRecord encoded;
  encoded.type = static_cast<std::uint32_t>(record.type);
  encoded.slot = record.slot;
  encoded.head = xdr::encode(record.ballot, value.origin, value.incarnation, value.proposal);
  encoded.body = value.command;
  return encoded;
}

std::optional<SlotRecord> decode_record(const LogRecord& record) {
  SlotRecord decoded;
  if (record.type != static_cast<std::uint32_t>(SlotRecord::Type::kAccepted) &&
      record.type != static_cast<std::uint32_t>(SlotRecord::Type::kChosen)) {
    return std::nullopt;
  }
  decoded.type = static_cast<SlotRecord::Type>(record.type);
  decoded.slot = record.slot;
  Value& value = decoded.value;
  const Status status =
      xdr::decode(record.head, decoded.ballot, value.origin, value.incarnation, value.proposal);
  if (!status.ok()) return std::nullopt;
  value.command = record.body;
  return decoded;
}

}  // namespace rkv::paxos
