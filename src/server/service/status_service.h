#pragma once

#include <absl/functional/function_ref.h>
#include <kv.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/env/log_device.h"
#include "base/metrics.h"
#include "base/time.h"
#include "model/cluster/lineage.h"
#include "replication/paxos/paxos.h"
#include "replication/protocol/protocol.h"
#include "replication/twopc/twopc.h"
#include "rpc/reply.h"
#include "server/peers/peers.h"
#include "server/service/client_call.h"
#include "store/cache/store.h"

namespace rkv::service {

// REPLICAS, STATUS and LINEAGE: information about a replica. For the loop's thread.
class StatusService {
 public:
  // Everything passed by reference must outlive the service, here and below.
  StatusService(const api::Requests& requests, const Metrics& metrics, net::EventLoop& loop);

  // STATUS also reports the other replicas.
  void show_peers(const peers::Peers& peers) { peers_ = &peers; }
  // STATUS also reports the state of the replication protocol, and of its log.
  void show_paxos(const paxos::Paxos& paxos, const env::LogDevice& log);
  void show_twopc(const twopc::TwoPc& twopc, const env::LogDevice& log);
  // Without this call, LINEAGE names no cluster.
  void show_lineage(std::function<Lineage()> lineage, std::function<bool()> is_shut_out) {
    lineage_ = std::move(lineage);
    is_shut_out_ = std::move(is_shut_out);
  }

  void replicas(const kv_replicas_args& args, rpc::Reply<kv_replicas_result> reply);
  void status(const kv_status_args& args, rpc::Reply<kv_status_result> reply);
  void lineage(const kv_lineage_args& args, rpc::Reply<kv_lineage_result> reply) const;
  // An encoded kv_status_result, as a caller over TCP without any right on keys would get it.
  std::string encoded_status() const;

 private:
  std::vector<kv_counter> counters(net::Transport transport) const;
  std::vector<env::PeerState> peer_states() const;
  kv_paxos_status paxos_status() const;
  kv_twopc_status twopc_status(const twopc::View& view, bool shows_keys,
                               std::vector<kv_txn_in_doubt>* parts) const;
  void make_status(net::Transport transport, bool shows_keys, const kv::StateHash* hash,
                   absl::FunctionRef<void(const kv_status_result& result)> use) const;
  void send_status(rpc::Reply<kv_status_result> reply, const kv::StateHash* hash) const;

  const api::Requests& requests_;
  const Cluster& cluster_;
  api::Backend& backend_;
  const Metrics& metrics_;
  net::EventLoop& loop_;
  const TimePoint started_;              // when this replica started
  const paxos::Paxos* paxos_ = nullptr;  // at most one of the two
  const twopc::TwoPc* twopc_ = nullptr;
  const env::LogDevice* log_ = nullptr;
  const peers::Peers* peers_ = nullptr;
  std::function<Lineage()> lineage_ = [] { return Lineage(); };
  std::function<bool()> is_shut_out_ = [] { return false; };
};

}  // namespace rkv::service
