#pragma once

#include <cstdint>
#include <string_view>
#include <variant>

#include "base/caller_probe.h"
#include "base/env/transport.h"
#include "base/log_record.h"
#include "base/status.h"
#include "model/kv/command.h"
#include "model/kv/scan.h"
#include "replication/protocol/protocol.h"

namespace rkv::replica {

// Sees what a manager does, at the moment when it happens: an effect that waits for a sync is seen
// after it. An observer changes nothing, and must not call the manager. It may see the end of
// something that began before it was added. For the manager's thread.
class Observer {
 public:
  virtual ~Observer() = default;

  // A call of a client: a write, or a read of a key, of a transaction's keys, or of a page.
  using Call =
      std::variant<const kv::Command*, std::string_view, const kv::Transaction*, const kv::Scan*>;
  // `caller` is that of a read. The reply does not come if that caller leaves.
  virtual void on_call(std::uint64_t number, const Call& call, const CallerProbe& caller) = 0;
  // `applied` counts if the status is ok. For a read of a key or a page it has only the outcome.
  virtual void on_reply(std::uint64_t number, const Status& status, const kv::Applied& applied) = 0;

  virtual void on_send(const protocol::Send& send, env::MessageId id) = 0;
  virtual void on_request(const protocol::Request& request, env::MessageId id) = 0;
  virtual void on_respond(const protocol::Respond& respond) = 0;
  // The protocol is about to step through the event.
  virtual void on_event(const protocol::Event& event) = 0;
  // The protocol has decided the effects of a turn, and none of them has run yet.
  virtual void on_role(const protocol::Role& role) = 0;
  virtual void on_role_switch(std::string_view role, bool is_running) = 0;
  // A role starts again, and finds this hard state in the log.
  virtual void on_recover(std::string_view hard_state) = 0;
  virtual void on_finish(const protocol::Finish& finish) = 0;

  virtual void on_persist(const LogBatch& batch, protocol::SyncPoint sync) = 0;
  virtual void on_durable(protocol::SyncPoint sync) = 0;
  // The state machine gets a command. It may have to read keys from disk before it has applied it.
  virtual void on_apply(const protocol::Apply& apply) = 0;
  // All commands up to this position are applied. The same position may come again.
  virtual void on_applied(Position position) = 0;
};

}  // namespace rkv::replica
