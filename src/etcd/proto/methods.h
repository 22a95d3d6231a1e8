#pragma once

#include <string_view>

#include "etcd/proto/errors.h"
#include "model/access/access_rules.h"

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace rkv::etcd {

using Message = google::protobuf::Message;

// A call of etcd's API.
struct Method {
  enum class Id {
    kRange,
    kRangeStream,
    kPut,
    kDelete,
    kTxn,
    kCompact,
    kWatch,
    kGrant,
    kRevoke,
    kKeepAlive,
    kTimeToLive,
    kLeases,
    kLock,
    kUnlock,
    kCampaign,
    kProclaim,
    kLeader,
    kObserve,
    kResign,
    kMembers,
    kStatus,
    kAlarm,
    kDefragment,
    kSnapshot,
    kMoveLeader,
    kAuthenticate,
    kAuthStatus,
    kUserList,
    kRoleList,
    kCheckServing,
    kWatchServing,
    kVersion,
    kHealth,
    kLive,
    kReady,
    kMetrics,
  };

  Id id;
  // SERVICE/METHOD, behind its package unless that is etcd's own; empty: it is a GET of HTTP.
  std::string_view grpc_name;
  std::string_view http_name;  // behind /v3/ for a POST, or the whole path of a GET
  const Message& request;      // an empty one
  access::Needs::Standing standing =
      access::Needs::Standing::kOwnLine;  // of a request without keys

  std::string_view name() const { return grpc_name.empty() ? http_name : grpc_name; }
  bool has_many_replies() const {
    return id == Id::kWatch || id == Id::kKeepAlive || id == Id::kObserve || id == Id::kSnapshot ||
           id == Id::kWatchServing || id == Id::kRangeStream;
  }
  bool is_probe() const { return id == Id::kHealth || id == Id::kLive || id == Id::kReady; }
  // Whether a Stream serves it.
  bool is_stream() const { return has_many_replies() || id == Id::kLock || id == Id::kCampaign; }
};

// Null if there is no such method.
const Method* find_grpc_method(std::string_view path);
const Method* find_http_method(std::string_view path);

// A group of calls that the gateway does not have. The error names what to use instead.
struct LeftOut {
  std::string_view name;
  Error error;
};
// For a path of gRPC or HTTP without a method.
const LeftOut& left_out_at(std::string_view path);

}  // namespace rkv::etcd
