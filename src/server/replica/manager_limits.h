#pragma once

#include <cstddef>
#include <cstdint>

#include "base/thresholds.h"
#include "base/time.h"
#include "server/replica/listings.h"
#include "server/replica/write_pacer.h"
#include "store/machine/session_table.h"

namespace rkv::replica {

struct Limits {
  std::size_t writes_waiting_max = 65536;  // of clients; further ones end as kBusy
  std::size_t reads_waiting_max = 65536;   // the same; includes pages of listings
  // A short write may make every replica read and write megabytes. If the writes under way here
  // cause this many bytes, further ones that cause more than cheap_write_bytes end as kBusy.
  std::size_t costly_writes_bytes_max = std::size_t{32} << 20;
  std::size_t cheap_write_bytes = std::size_t{4} << 10;
  WritePacer::Options pacer = {};
  // After this much kv::StateMachine::Costs::work, commands and reads wait for the next turn.
  std::size_t work_per_turn_max = thresholds().work_per_turn;
  // While this many commands or bytes wait to be applied, the protocol takes no further ones.
  std::size_t backlog_max = thresholds().backlog_commands;
  std::size_t backlog_bytes_max = thresholds().backlog_bytes;
  // The most pages of a lane that are being read or wait for their answer. A request of a few
  // bytes makes this replica read up to kEntriesMax keys, which takes a few milliseconds. More
  // pages at once would delay all other calls until the end of the turn, and fill the memory. Pages
  // that still wait for their state do not count.
  std::size_t pages_at_once = 4;
  // A read waits this long for the state to reach the position that it must see. Then it is
  // refused.
  Duration catch_up_max = seconds(2);
  // How long an epoch of operations (kv::SessionTable) lasts while this replica leads, or
  // coordinates under 2pc.
  Duration epoch_age_max = seconds(15 * 60);
  Listings::Limits listings = {};
  // Memory for the history of changes, if writes have a total order.
  std::size_t history_bytes_max = std::size_t{64} << 20;
  kv::SessionLimits sessions = {};  // the same at all replicas; other values are for tests
  // If writes are durable in a log, the state is saved in the background, one save at a time. A
  // save starts when this many applied writes or this many bytes of their commands or changes
  // are not saved, or when the first of them is this old.
  //
  // A later save takes less time for each write. For 100,000 writes a save takes 0.15 s of a
  // processor if they change 10,000 keys, and 0.3 s if they change 100,000. For 600,000 writes to
  // 10,000 keys it takes 0.6 s. (Five replicas of 2pc on two cores write a quarter more with a save
  // every 10 s than with one every 2 s.) The price is memory and a longer restart. Unsaved changes
  // are held up to three times during a save, and 200,000 writes are replayed in about a second.
  //
  // During a save more changes gather. At twice unsaved_bytes_max of them, applying pauses until
  // the next save has begun.
  std::uint64_t applied_unsaved_max = thresholds().unsaved_commands;
  std::size_t unsaved_bytes_max = thresholds().unsaved_bytes;
  Duration unsaved_age_max = seconds(10);
  // At least this much of the truncated log stays on disk for other replicas (old_log_budget.h).
  // 0: none of it does, however large the state is.
  std::uint64_t old_log_bytes_min = 0;
};

}  // namespace rkv::replica
