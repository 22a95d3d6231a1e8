#include "server/transfer/rpc_calls.h"

#include <utility>

namespace rkv::transfer {
namespace {

constexpr Duration kPartTime = seconds(60);  // with a limited rate, parts come late

}  // namespace

void RpcCalls::state_files(ReplicaId to, const env::StateWanted& wanted,
                           Done<env::StateFiles> done) {
  channel_ = peers_.open_channel(to);
  // For a replica that is no member, this fails in a later turn.
  if (channel_ == nullptr) return peers_.call(wire::kStateFiles, to, wanted, std::move(done));
  channel_->ask(wire::kStateFiles, wanted, net::EventLoop::read_clock() + kCopyTime,
                std::move(done));
}

void RpcCalls::state_part(const env::StatePartWanted& wanted, Done<env::StatePart> done) {
  channel_->ask(wire::kStatePart, wanted, net::EventLoop::read_clock() + kPartTime,
                std::move(done));
}

void RpcCalls::state_changes(ReplicaId to, const protocol::ChangesWanted& wanted,
                             Done<protocol::ChangesPart> done) {
  peers_.call(wire::kStateChanges, to, wanted, std::move(done));
}

void RpcCalls::change_list(ReplicaId to, const protocol::ListRequest& request,
                           Done<protocol::ListAnswer> done) {
  peers_.call(wire::kChangeList, to, request, std::move(done));
}

void RpcCalls::probe(const ReplicaAddress& address, std::function<void(bool answers)> done) {
  peers_.probe(address, std::move(done));
}

void serve_states(StateSender& sender, peers::PeerService& service, Metrics& metrics) {
  metrics.add_counter(
      "state_bytes_sent", "bytes of its state that this replica has sent to others",
      [&sender] { return sender.sent_bytes(); }, Metric::Shown::kOverTcp);
  service.add(wire::kStateFiles,
              [&sender](ReplicaId to, const env::StateWanted& wanted, auto done) {
                sender.files(to, wanted, std::move(done));
              });
  service.add(wire::kStatePart, [&sender](ReplicaId to, const env::StatePartWanted& wanted,
                                          auto done) { sender.part(to, wanted, std::move(done)); });
}

}  // namespace rkv::transfer
