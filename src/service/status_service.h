#pragma once

#include <kv.h>

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "env/log_device.h"
#include "kv/store.h"
#include "paxos/paxos.h"
#include "peers/peers.h"
#include "protocol/protocol.h"
#include "rpc/reply.h"
#include "rpc/server.h"
#include "service/client_call.h"
#include "twopc/twopc.h"

namespace rkv::service {

// REPLICAS and STATUS: information about a replica. For the loop's thread.
class StatusService {
 public:
  // Everything passed by reference must outlive the service.
  // `peers` is null if the replica has none.
  StatusService(const ClientContext& context, const peers::Peers* peers, const rpc::Server& server);

  // See ClientService for these three.
  void set_remedy(std::function<std::string()> remedy) { remedy_ = std::move(remedy); }
  void add_counter(std::string name, std::function<std::uint64_t()> read, bool is_for_tcp);
  void show_paxos(const paxos::Paxos& paxos, const env::LogDevice& log);
  void show_twopc(const twopc::TwoPc& twopc, const env::LogDevice& log);

  void replicas(rpc::Reply<kv_replicas_result> reply);
  void status(const kv_status_args& args, rpc::Reply<kv_status_result> reply);

 private:
  std::string problem_of(const protocol::Role& role) const;
  struct Counter {
    std::string name;
    std::uint64_t value;
  };
  std::vector<Counter> counters(net::Transport transport) const;
  kv_paxos_status paxos_status() const;
  kv_twopc_status twopc_status(const twopc::View& view, std::vector<kv_txn_in_doubt>* parts) const;
  void send_status(rpc::Reply<kv_status_result> reply, const kv::StateHash* hash) const;

  const ClientContext context_;
  const peers::Peers* const peers_;
  const rpc::Server& server_;
  const TimePoint started_;              // when this replica started
  const paxos::Paxos* paxos_ = nullptr;  // at most one of the two
  const twopc::TwoPc* twopc_ = nullptr;
  const env::LogDevice* log_ = nullptr;
  struct AddedCounter {
    std::string name;
    std::function<std::uint64_t()> read;
    bool is_for_tcp = false;  // only
  };
  std::vector<AddedCounter> added_counters_;
  std::function<std::string()> remedy_;
};

}  // namespace rkv::service
