#include "kind.h"

#include <fmt/format.h>

#include "replication/paxos/paxos.h"
#include "replication/twopc/twopc.h"

namespace rkv::scenario {
namespace {

class PaxosKind final : public Kind {
 public:
  std::unique_ptr<protocol::Protocol> make(ReplicaId self,
                                           const std::vector<ReplicaId>& all) const override {
    paxos::Options options;
    options.self = self;
    options.replicas = all;
    options.lease = milliseconds(80);
    options.heartbeat = milliseconds(40);
    options.news_delay = {};  // a transcript shows each report where its cause is
    options.unreachable_max = milliseconds(100);
    options.election_min = options.election_max = milliseconds(80 + 20 * self.value);
    return std::make_unique<paxos::Paxos>(options);
  }
  const trace::Vocabulary& vocabulary() const override { return trace::kPaxosVocabulary; }
  std::string state(const protocol::Protocol& replica, Position applied) const override {
    const paxos::Paxos::View view = static_cast<const paxos::Paxos&>(replica).view();
    return fmt::format("{}, promised {}, applied {}, known chosen {}", replica.role().name,
                       view.promised.round == 0 ? "none" : trace::name_of(view.promised), applied,
                       view.chosen);
  }
  bool has_keys() const override { return false; }
};

class TwoPcKind final : public Kind {
 public:
  explicit TwoPcKind(ReplicaId coordinator) : coordinator_(coordinator) {}

  std::unique_ptr<protocol::Protocol> make(ReplicaId self,
                                           const std::vector<ReplicaId>& all) const override {
    twopc::Options options;
    options.self = self;
    options.replicas = all;
    options.coordinator = coordinator_;
    options.vote_timeout = milliseconds(200);
    options.request_timeout = milliseconds(1000);
    options.doubt_after = milliseconds(100);
    options.resend_after = milliseconds(50);
    options.retry_min = options.retry_max = milliseconds(10);
    return std::make_unique<twopc::TwoPc>(options);
  }
  const trace::Vocabulary& vocabulary() const override { return trace::kTwoPcVocabulary; }
  std::string state(const protocol::Protocol& replica, Position applied) const override {
    const twopc::View view = static_cast<const twopc::TwoPc&>(replica).view();
    std::string text = fmt::format(
        "{}, applied {}, waiting {}, voting {}, unfinished {}, prepared {}", replica.role().name,
        applied, view.waiting, view.voting, view.unacknowledged, view.prepared);
    for (const twopc::View::InDoubt& each : view.in_doubt) {
      text += fmt::format(", in doubt {} on {}", trace::name_of(each.id), each.key);
    }
    return text;
  }
  bool has_keys() const override { return true; }

 private:
  const ReplicaId coordinator_;
};

}  // namespace

std::unique_ptr<Kind> paxos_kind() { return std::make_unique<PaxosKind>(); }

std::unique_ptr<Kind> twopc_kind(ReplicaId coordinator) {
  return std::make_unique<TwoPcKind>(coordinator);
}

}  // namespace rkv::scenario
