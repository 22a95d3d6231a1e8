#pragma once

#include <cstddef>
#include <string>

#include "base/time.h"
#include "etcd/proto/call.h"

namespace rkv::etcd {

// A release 3.MINOR.PATCH of etcd.
struct EtcdVersion {
  unsigned minor = 0;
  unsigned patch = 0;

  std::string text() const { return "3." + std::to_string(minor) + "." + std::to_string(patch); }
  // The versions of a cluster and of its storage have no patch number.
  std::string cluster_text() const { return EtcdVersion{minor, 0}.text(); }
  bool has_fields_of_3_6() const { return minor >= 6; }
};

// The options of a gateway that its clients can notice.
struct ApiOptions {
  // Clients choose their calls by it. kubeadm 1.34 demands 3.5.24, and Go's client 3.7 may demand
  // 3.6.
  EtcdVersion version = {6, 14};
  Duration progress_interval = seconds(5);  // of a watch with progress_notify
  std::size_t request_bytes_max = kMessageSizeMax;
  std::size_t fragment_bytes_max = std::size_t{1536} << 10;  // unless it has only one event

  // The transports check kMessageSizeMax.
  bool is_too_large(const Message& request) const {
    return request_bytes_max < kMessageSizeMax && request.ByteSizeLong() > request_bytes_max;
  }
};

}  // namespace rkv::etcd
