#include "server/datadir/logged_writes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "model/kv/command.h"
#include "replication/paxos/paxos_records.h"
#include "replication/twopc/twopc_recovery.h"
#include "store/machine/state_machine.h"

namespace rkv::datadir {
namespace {

Position end_without_gap(const std::map<Position, SharedBytes>& commands, Position applied) {
  while (commands.contains(applied + 1)) ++applied;
  return applied;
}

}  // namespace

LoggedWrites writes_of_paxos(const RecoveredLog& log, Position applied) {
  std::map<Position, paxos::SlotRecord> last_records;
  for (const LogRecord& encoded : log.records) {
    if (encoded.slot <= applied) continue;
    std::optional<paxos::SlotRecord> record = paxos::decode_record(encoded);
    RKV_CHECK(record.has_value(), "the log holds records of this protocol");
    last_records[encoded.slot] = std::move(*record);
  }
  const paxos::HardState hard_state =
      paxos::decode_hard_state(log.hard_state).value_or(paxos::HardState());
  LoggedWrites writes;
  writes.promised = hard_state.promised;
  writes.decided = applied;
  for (const auto& [slot, record] : last_records) {
    const bool is_chosen =
        slot <= hard_state.chosen || record.type == paxos::SlotRecord::Type::kChosen;
    if (is_chosen && slot == writes.decided + 1) writes.decided = slot;
    const SharedBytes& command = record.value.command;
    const std::shared_ptr<const MemberList> list =
        command == nullptr ? nullptr : kv::members_in(*command);
    if (list != nullptr) writes.lists.push_back({slot, *list});
    writes.commands[slot] = list == nullptr ? command : nullptr;
  }
  writes.whole = end_without_gap(writes.commands, applied);
  return writes;
}

LoggedWrites writes_of_twopc(const RecoveredLog& log, Position applied) {
  const twopc::LogContents contents = twopc::read_log(log);
  LoggedWrites writes;
  Position last = applied;
  for (const twopc::LogContents::Commit& commit : contents.commits) {
    if (commit.position <= applied || commit.transaction == nullptr) continue;
    writes.commands[commit.position] = commit.transaction->command;
    last = std::max(last, commit.position);
  }
  writes.decided = end_without_gap(writes.commands, applied);
  for (const auto& [id, prepared] : contents.in_doubt) {
    // Its outcome may be among the lost records. Then it would overwrite later writes.
    if (prepared.number <= log.lost_up_to.value_or(0)) continue;
    writes.commands[++last] = prepared.transaction->command;
  }
  writes.whole = end_without_gap(writes.commands, applied);
  return writes;
}

// This store answers every read at once, so each command is applied when apply() returns.
void apply_logged(const LoggedWrites& writes, bool has_total_order, storage::RocksStore& store,
                  net::EventLoop& loop) {
  kv::StateMachine::Options options;
  if (!has_total_order) options.sessions = kv::StateMachine::Sessions::kRemember;
  std::unique_ptr<kv::StateMachine> machine;
  for (const auto& [position, encoded] : writes.commands) {
    const bool follows_gap = position != store.applied() + 1;
    if (follows_gap) store.skip_to(position - 1, {});
    if (follows_gap || machine == nullptr) {
      machine = std::make_unique<kv::StateMachine>(store, options);
    }
    if (encoded == nullptr) {
      machine->skip(position);
      continue;
    }
    Result<kv::Command> command = kv::decode_command(*encoded);
    RKV_CHECK(command.ok(), "commands are validated where they come in");
    machine->apply(position, std::move(command).value(), nullptr);
    if (machine->waiting() > 0) loop.run_until([&] { return machine->waiting() == 0; }, kNever);
  }
}

}  // namespace rkv::datadir
