#pragma once

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "replication/protocol/protocol.h"
#include "server/replica/manager.h"
#include "sim/unread_log.h"

namespace rkv::replica {

constexpr ReplicaId kSelf{1};  // the replica under test

// A protocol that keeps a log: does what the test says, in its next turn, and keeps what it is
// asked.
class ScriptedProtocol final : public protocol::Protocol {
 public:
  explicit ScriptedProtocol(bool has_total_order) : has_total_order_(has_total_order) {}

  void recover(protocol::Recovery, TimePoint, protocol::Effects&) override {}
  protocol::Guarantees guarantees() const override {
    return {.durable_log = true, .total_order = has_total_order_, .atomic = true};
  }
  void step(protocol::Event event, TimePoint, protocol::Effects&) override {
    if (auto* propose = std::get_if<protocol::Propose>(&event)) {
      proposed.push_back(std::move(*propose));
    }
    if (const auto* read = std::get_if<protocol::Read>(&event)) reads.push_back(read->read);
  }
  void tick(TimePoint, protocol::Effects&) override {}
  TimePoint next_tick() const override { return kNever; }
  void flush(TimePoint, protocol::Effects& effects) override {
    for (protocol::Effect& effect : std::exchange(next, {})) effects.push_back(std::move(effect));
  }
  protocol::Role role() const override {
    return {.name = "replica", .leader = leader, .problem = {}, .in_touch_until = in_touch_until};
  }
  std::vector<protocol::InDoubt> in_doubt_of(ReplicaId /*coordinator*/) const override {
    return in_doubt;
  }

  protocol::Effects next;
  std::vector<protocol::Propose> proposed;
  std::vector<protocol::ReadId> reads;  // that it was asked about
  std::vector<protocol::InDoubt> in_doubt;
  ReplicaId leader;
  TimePoint in_touch_until = kNever;

 private:
  const bool has_total_order_;
};

class SilentTransport final : public Manager::Transport {
 public:
  void send(ReplicaId, protocol::MessagePtr, Done) override {
    CPPUNIT_FAIL("there is nobody to send anything to");
  }
};

}  // namespace rkv::replica
