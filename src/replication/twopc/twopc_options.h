#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/time.h"

namespace rkv::twopc {

struct Options {
  // Whether a command frees space on the disk. Such a command is still accepted when the disk is
  // too full for others. Empty: no command does.
  std::function<bool(std::string_view command)> frees_space;
  ReplicaId self;
  std::vector<ReplicaId> replicas;  // all members of the cluster, with this one
  // All writes go through this replica, whichever replica a client asked. Empty: the replica that
  // was asked coordinates. The same at every replica.
  ReplicaId coordinator;

  // Whether a replica that starts as the only member commits all transactions in doubt: their
  // coordinators are lost. If false, a SetMembers follows, which has the outcomes.
  bool commits_in_doubt = true;

  std::uint64_t hash_seed = 0;  // see KeyHash; random if others choose the keys

  // A write that is older than this and not decided ends as "not available".
  Duration request_timeout = seconds(5);
  // A write is aborted if a member has not voted for it, nor for any other, within this time. Long
  // commands that are on their way to the member add to it.
  Duration vote_timeout = seconds(2);
  // A write that conflicted with an older one is tried again after retry_min. The delay doubles
  // with each conflict, up to retry_max. Quicker retries of a hot key would fill the processors.
  Duration retry_min = milliseconds(1);
  Duration retry_max = milliseconds(64);
  // A participant that has voted and hears no outcome asks for it at this interval.
  Duration doubt_after = milliseconds(300);
  // A message that could not be delivered is resent after this time.
  Duration resend_after = milliseconds(100);

  // The most that may be open at once. With more, writes or votes are refused.
  std::size_t waiting_max = 65536;           // of this replica's clients
  std::size_t waiting_bytes_max = 64 << 20;  // bytes of their commands
  std::size_t voting_max = 4096;             // of those, sent to the others and not decided
  std::size_t prepared_max = 65536;  // of other replicas, with locks here or waiting for them
  std::size_t prepared_bytes_max = 64 << 20;  // bytes of their commands
  std::size_t reads_per_key_max = 65536;      // reads that wait for one key
  std::size_t unfinished_max = 1 << 18;       // commits not acknowledged by all
  // The limits of one message; a single transaction always fits.
  std::size_t message_transactions_max = kBatchCommandsMax;
  std::size_t message_bytes_max = 2 << 20;
  std::size_t messages_in_flight_max = 8;  // to one replica, of each kind
};

}  // namespace rkv::twopc
