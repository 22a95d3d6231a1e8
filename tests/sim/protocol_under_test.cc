#include "sim/protocol_under_test.h"

#include "base/random.h"
#include "model/kv/command.h"
#include "replication/forward/forward.h"
#include "replication/paxos/paxos.h"
#include "replication/twopc/twopc.h"
#include "sim/draw.h"

namespace rkv::sim {
namespace {

// Limits are drawn again at each start, small enough for runs to reach them.
std::unique_ptr<protocol::Protocol> make_paxos(const ProtocolUnderTest::Start& start) {
  Random random(start.seed);
  paxos::Options options;
  options.frees_space = kv::frees_space;
  options.self = start.self;
  options.replicas = start.replicas;
  options.members = start.members;
  options.members_in = kv::members_in;
  options.seed = random.next();
  if (start.kept_slots != 0) options.kept_slots = start.kept_slots;
  if (start.has_defaults) return std::make_unique<paxos::Paxos>(options);
  options.window_slots_max = draw_between(random, 4, 200);
  options.message_values_max = draw_between(random, 1, 64);
  options.fetched_values_max = draw_between(random, 1, 128);
  options.messages_in_flight_max = draw_between(random, 1, 8);
  options.news_delay = milliseconds(static_cast<std::int64_t>(draw_between(random, 0, 10)));
  if (draw_chance(random, 0.5)) options.always_kept_bytes = draw_between(random, 0, 2000);
  options.census_interval =
      milliseconds(static_cast<std::int64_t>(draw_between(random, 100, 2000)));
  if (draw_chance(random, 0.3)) options.short_value_bytes = draw_between(random, 50, 200);
  return std::make_unique<paxos::Paxos>(options);
}

View view_paxos(const protocol::Protocol& protocol) {
  const paxos::Paxos::View view = static_cast<const paxos::Paxos&>(protocol).view();
  return {view.leading,     view.applied,     view.truncated, view.lease_until, 0,
          view.needs_state, view.ballot.round};
}

// The same for two-phase commit, with timeouts short enough and long enough that runs reach each of
// them.
twopc::Options draw_two_pc(const ProtocolUnderTest::Start& start) {
  Random random(start.seed);
  twopc::Options options;
  options.frees_space = kv::frees_space;
  options.self = start.self;
  options.replicas = start.replicas;
  if (start.has_defaults) return options;
  options.request_timeout = draw_between(random, milliseconds(500), seconds(5));
  options.vote_timeout = draw_between(random, kVoteTimeoutMin, seconds(2));
  options.retry_max = draw_between(random, milliseconds(1), milliseconds(50));
  options.doubt_after = draw_between(random, milliseconds(5), milliseconds(500));
  options.resend_after = draw_between(random, milliseconds(5), milliseconds(500));
  options.voting_max = draw_between(random, 1, 32);
  options.message_transactions_max = draw_between(random, 1, 32);
  options.messages_in_flight_max = draw_between(random, 1, 8);
  return options;
}

std::unique_ptr<protocol::Protocol> make_two_pc(const ProtocolUnderTest::Start& start) {
  return std::make_unique<twopc::TwoPc>(draw_two_pc(start));
}

std::unique_ptr<protocol::Protocol> make_two_pc_coordinator(const ProtocolUnderTest::Start& start) {
  twopc::Options options = draw_two_pc(start);
  options.coordinator = start.replicas.front();
  return std::make_unique<twopc::TwoPc>(options);
}

View view_two_pc(const protocol::Protocol& protocol) {
  const twopc::View it = static_cast<const twopc::TwoPc&>(protocol).view();
  View view;
  view.open = it.waiting + it.voting + it.unacknowledged + it.prepared + it.in_doubt_count;
  return view;
}

std::unique_ptr<protocol::Protocol> make_forward(const ProtocolUnderTest::Start& start) {
  forward::Forward::Options options;
  options.self = start.self;
  for (const ReplicaId replica : start.replicas) {
    if (replica != start.self) options.peers.push_back(replica);
  }
  return std::make_unique<forward::Forward>(options);
}

}  // namespace

std::optional<ProtocolUnderTest> find_protocol(std::string_view name) {
  if (name == "paxos") {
    return ProtocolUnderTest{"paxos", Replication::kPaxos, make_paxos, view_paxos};
  }
  if (name == "2pc") {
    return ProtocolUnderTest{"2pc", Replication::kTwoPc, make_two_pc, view_two_pc};
  }
  if (name == "2pc-coordinator") {
    return ProtocolUnderTest{"2pc-coordinator", Replication::kTwoPc, make_two_pc_coordinator,
                             view_two_pc};
  }
  if (name == "forward") {
    return ProtocolUnderTest{"forward", Replication::kForward, make_forward, nullptr};
  }
  return std::nullopt;
}

void prepare_schedule(const ProtocolUnderTest& protocol, ScheduleOptions& schedule) {
  schedule.has_log = protocol.replication != Replication::kForward;
  schedule.has_transactions = protocol.replication != Replication::kForward;
  schedule.has_total_order = protocol.replication == Replication::kPaxos;
  schedule.has_members = protocol.replication == Replication::kPaxos;
  // The one coordinator cannot leave, and it drives no changes alone.
  schedule.changes_every = protocol.name == "2pc" || protocol.name == "forward" ? 2 : 0;
  // Under two-phase commit a replica with a damaged log stays down, because the others do not know
  // enough to repair it.
  schedule.rot = protocol.replication == Replication::kPaxos;
}

}  // namespace rkv::sim
