#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "replication/protocol/protocol.h"
#include "replication/twopc/twopc_options.h"
#include "replication/twopc/view.h"

namespace rkv::twopc {

// Replication by two-phase commit: a write happens at every replica or at none. The replica that a
// client asks coordinates the write, or the one that Options::coordinator names. All replicas vote.
// PROTOCOL.txt in this folder describes the guarantees of the protocol, and why they hold.
class TwoPc final : public protocol::Protocol {
 public:
  explicit TwoPc(const Options& options);
  ~TwoPc() override;

  // The log must be complete, because lost votes and decisions cannot always be learned from
  // others. The caller must refuse a damaged log.
  void recover(protocol::Recovery recovery, TimePoint now, protocol::Effects& effects) override;
  protocol::Guarantees guarantees() const override {
    return {.durable_log = true, .total_order = false, .atomic = true};
  }
  void step(protocol::Event event, TimePoint now, protocol::Effects& effects) override;
  void tick(TimePoint now, protocol::Effects& effects) override;
  TimePoint next_tick() const override;
  void flush(TimePoint now, protocol::Effects& effects) override;
  protocol::Role role() const override;

  void skip_to(Position applied) override;
  bool is_quiet(ReplicaId lost) const override;
  std::vector<protocol::InDoubt> in_doubt_of(ReplicaId coordinator) const override;
  bool has_committed(ReplicaId coordinator,
                     const protocol::TransactionNumber& transaction) const override;

  std::vector<std::string_view> roles() const override;
  void stop_role(std::string_view role, TimePoint now, protocol::Effects& effects) override;
  void start_role(std::string_view role, protocol::Recovery&& recovery, TimePoint now,
                  protocol::Effects& effects) override;

  View view() const;

 private:
  class Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace rkv::twopc
