#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "model/kv/command.h"
#include "model/kv/entry.h"
#include "model/kv/scan.h"
#include "model/kv/transaction.h"
#include "os/net/address.h"
#include "server/redis/link.h"
#include "server/redis/reply.h"
#include "server/replica/write_queue.h"

namespace rkv::redis {

// Converts between the domain and the arguments and replies of the scripts (scripts.h).

// The replies to this many of the latest writes of a client are kept.
inline constexpr std::uint64_t kRepliesMax = 1024;

// kExpired if the id says that its client no longer waits for this write.
Status check_id(const OperationId& id);

// Appends the arguments of a write for Script::kWrite, their number first.
void append_write(const kv::Command& command, Position seen, Arguments* arguments);
// Appends a transaction: the number of compares, and for each key, relation, target, operand; then
// for each branch the number of steps, and for each step kind, key, value, amount, wants_entry.
void append_transaction(const kv::Transaction& transaction, Arguments* arguments);
// Appends the arguments of Script::kPage.
void append_scan(const kv::Scan& scan, Arguments* arguments);

// The result of one write. `is_transaction`: its reply has the results of steps.
replica::WriteResult write_result_of(const Reply& reply, bool is_transaction);

// The entry in the data of a key; nothing if there is no such key, or if rkv has not written it.
std::optional<kv::Entry> entry_of(std::string_view data);

// The page in a reply of Script::kPage. Fails, and names the key, if a listed key has no entry.
Result<kv::ScanPage> page_of(const kv::Scan& scan, const Reply& reply);

// The state of a server, which each read returns in the first three parts of its reply.
struct State {
  explicit State(const Reply& reply);
  State(Position last, std::string_view lost_ranges) : position(last), lost(lost_ranges) {}
  // Whether the store has lost writes that a client with this `seen` knows. `seen` may also be
  // above the position; then a replica lags behind, and a primary has lost them.
  bool has_lost(Position seen) const;

  Position position = 0;
  std::string_view lost;  // the value of kLostKey; refers to the reply
};

// The failure of a call whose client has seen lost writes.
Status lost_writes();

// The failure of a read that finds data which rkv has not written.
Status not_written_by_rkv(std::string_view key);

// The number of replicas that a reply to WAIT confirms. An error confirms none.
std::int64_t copies_in(const Reply& reply);

// Makes a successful write a partly applied one, and returns true, if fewer replicas than wanted
// have confirmed it.
bool add_copies(std::int64_t copies, std::uint32_t wanted, replica::WriteResult* result);

// The server that a redirection names: "ASK 3999 10.0.0.1:6381". An IPv6 address has no brackets
// there. Without a host it is that of the server which has answered. Nothing if it has no port.
std::optional<net::HostPort> target_of(std::string_view redirection, const net::HostPort& from);

// A script fails with these words if it uses a key that a moving slot does not have at this server.
inline constexpr std::string_view kKeyIsElsewhere = "non local key";

// An error of Redis that ended a call before anything was changed.
Status status_of_error(std::string_view error);

}  // namespace rkv::redis
