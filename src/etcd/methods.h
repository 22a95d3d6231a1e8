#pragma once

#include <string_view>

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace rkv::etcd {

using Message = google::protobuf::Message;

// A call of etcd's API.
struct Method {
  enum class Id {
    kRange,
    kPut,
    kDelete,
    kTxn,
    kCompact,
    kWatch,
    kGrant,
    kRevoke,
    kKeepAlive,
    kTimeLeft,
    kLeases,
    kMembers,
    kStatus,
    kAlarm,
    kAuthenticate,
    kVersion,
    kHealth,
  };

  Id id;
  std::string_view grpc_name;  // SERVICE/METHOD; empty: it is a GET of HTTP
  std::string_view http_name;  // behind /v3/ for a POST, or the whole path of a GET
  const Message& request;      // an empty one

  // Whether any number of messages go both ways.
  bool is_stream() const { return id == Id::kWatch || id == Id::kKeepAlive; }
};

// Null if there is no such method.
const Method* find_grpc_method(std::string_view path);
const Method* find_http_method(std::string_view path);

}  // namespace rkv::etcd
