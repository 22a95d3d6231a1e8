#include "replication/twopc/twopc_records.h"

#include <memory>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/xdr.h"

namespace rkv::twopc {
namespace {

bool carries_transaction(Record::Type type) {
  return type == Record::Type::kPrepared || type == Record::Type::kDecided;
}

// The fields of a transaction in a record, except the id, which is in the head.
void transaction_fields(auto& io, auto& it) {
  io(it.timestamp, it.origin, it.operation, xdr::list(it.keys, kTxnKeysMax, kKeySizeMax),
     xdr::bytes(it.command, kCommandSizeMax));
}
struct Body {
  const Txn& transaction;
  static void fields(auto& io, auto& it) { transaction_fields(io, it.transaction); }
};

TxnPtr decode_transaction(const TxnId& id, std::string_view bytes) {
  auto transaction = std::make_shared<Txn>();
  transaction->id = id;
  xdr::Reader reader(bytes);
  transaction_fields(reader, *transaction);
  if (!reader.finish().ok() || transaction->keys.empty()) return nullptr;
  return transaction;
}

}  // namespace

LogRecord encode_record(const Record& record) {
  LogRecord encoded;
  encoded.type = static_cast<std::uint32_t>(record.type);
  encoded.slot = record.number;
  encoded.head = xdr::encode(record.id, record.position);
  if (carries_transaction(record.type)) {
    encoded.body = std::make_shared<const std::string>(xdr::encode(Body{*record.transaction}));
  }
  return encoded;
}

std::optional<Record> decode_record(const LogRecord& record) {
  Record decoded;
  const auto last = static_cast<std::uint32_t>(Record::Type::kFinished);
  if (record.type == 0 || record.type > last) return std::nullopt;
  decoded.type = static_cast<Record::Type>(record.type);
  decoded.number = record.slot;
  if (!xdr::decode(record.head, decoded.id, decoded.position).ok()) return std::nullopt;
  if (carries_transaction(decoded.type)) {
    if (record.body == nullptr) return std::nullopt;
    decoded.transaction = decode_transaction(decoded.id, *record.body);
    if (decoded.transaction == nullptr) return std::nullopt;
  }
  return decoded;
}

std::string encode_hard_state(const HardState& hard_state) { return xdr::encode(hard_state); }

std::optional<HardState> decode_hard_state(std::string_view bytes) {
  HardState hard_state;
  if (!xdr::decode(bytes, hard_state).ok()) return std::nullopt;
  return hard_state;
}

}  // namespace rkv::twopc
