#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "os/net/tls_context.h"
#include "store.h"

namespace rkv::bench {

// What a cluster with TLS needs.
struct Security {
  std::vector<std::string> options;               // of each rkvd
  std::shared_ptr<const net::TlsContext> client;  // null: clients do not use TLS
};

// A cluster of rkvd; its clients speak ONC RPC by themselves.
class RkvStore final : public Store {
 public:
  // `rkvd` is the program, `replication` one of its protocols, `folder` exists and is empty.
  RkvStore(const std::string& rkvd, const std::string& replication, const std::string& folder,
           std::size_t replicas, const Security& security = {});

  // The protocol.
  const char* name() const override { return replication_.c_str(); }
  std::unique_ptr<StoreConnection> connect(Flusher& flusher, std::size_t replica,
                                           OperationSink& sink) override;
  std::unique_ptr<WatchConnection> watch(Flusher& flusher, std::size_t replica,
                                         const std::vector<std::string>& keys,
                                         EventSink& sink) override;

  std::uint16_t port(std::size_t replica) const override { return ports_[replica]; }

 private:
  std::size_t find_leader() override;
  std::unique_ptr<net::ByteStream> open(std::size_t replica) const;

  const std::string replication_;
  const std::shared_ptr<const net::TlsContext> tls_;
  std::vector<std::uint16_t> ports_;  // for clients
};

}  // namespace rkv::bench
