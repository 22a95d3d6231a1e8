#pragma once

#include <span>
#include <string>
#include <string_view>

#include "os/net/address.h"
#include "os/net/byte_stream.h"
#include "os/net/endpoint.h"

namespace rkv::access {

// Who makes a request.
struct Caller {
  net::Address address;  // without a family if its connection is lost
  net::Transport transport = net::Transport::kTcp;
  const net::TlsPeer* tls = nullptr;  // null without TLS; valid during the call only
  bool is_outsider = false;           // its peer certificate names no member; api finds that out
  bool takes_large = false;           // it has called version 2 of KV_PROG
  std::string_view user = {};  // only at rkv-etcd: it has logged in, and nothing else of it counts

  // Whether it has shown the peer certificate of a replica.
  bool is_replica() const { return tls != nullptr && tls->has_other_root; }
  // Those of its client certificate.
  std::span<const std::string> names() const {
    return tls == nullptr || is_replica() ? std::span<const std::string>() : tls->names;
  }
  std::string_view common_name() const {
    return tls == nullptr || is_replica() ? std::string_view() : tls->common_name;
  }
};

}  // namespace rkv::access
