#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "base/status.h"
#include "replication/protocol/message.h"
#include "server/members/list_changes.h"
#include "server/transfer/peer_calls.h"
#include "sim/gate.h"
#include "sim/host.h"
#include "sim/network.h"
#include "sim/tasks.h"

namespace rkv::sim {

// The peer procedures of changes of members and of transfers, as messages of the simulated network.
struct ListCallFields {
  std::variant<protocol::ListRequest, protocol::ChangesWanted, env::StateWanted,
               env::StatePartWanted>
      wanted;
};
struct ListReplyFields {
  Status status;
  std::variant<protocol::ListAnswer, protocol::ChangesPart, env::StateFiles, env::StatePart> answer;
};
constexpr int kListCallTag = kMeetingTag + 1;
using ListCall = protocol::MessageOf<kListCallTag, ListCallFields>;
using ListReply = protocol::MessageOf<kListCallTag + 1, ListReplyFields>;

// Makes these calls for one process.
class ListCalls final : public transfer::PeerCalls {
 public:
  using AnswersAt = std::function<bool(const ReplicaAddress& address)>;
  // Everything passed by reference must outlive the object.
  ListCalls(const Gate& gate, Network::Transport& transport, Tasks& tasks, AnswersAt answers_at)
      : gate_(gate), transport_(transport), tasks_(tasks), answers_at_(std::move(answers_at)) {}

  std::vector<env::PeerState> states() const override { return gate_.states(); }
  void state_files(ReplicaId to, const env::StateWanted& wanted,
                   Done<env::StateFiles> done) override;
  void state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) override;
  void state_changes(ReplicaId to, const protocol::ChangesWanted& wanted,
                     Done<protocol::ChangesPart> done) override;
  void change_list(ReplicaId to, const protocol::ListRequest& request,
                   Done<protocol::ListAnswer> done) override;
  void probe(const ReplicaAddress& address, std::function<void(bool answers)> done) override;

 private:
  template <typename Answer>
  void call(ReplicaId to, ListCallFields fields, Done<Answer> done);

  const Gate& gate_;
  Network::Transport& transport_;
  Tasks& tasks_;
  const AnswersAt answers_at_;
  ReplicaId source_;  // of the present transfer
  // Callbacks hold this weakly: none runs after the process has ended.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// Answers such a call.
void serve_list_call(members::ListChanges& changes, ReplicaId from, const ListCallFields& call,
                     Endpoint::Answer answer);

}  // namespace rkv::sim
