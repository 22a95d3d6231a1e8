#pragma once

#include <string_view>

#include "base/status.h"

namespace rkv::etcd {

// The status codes of gRPC that are used here.
enum class Code {
  kOk = 0,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kOutOfRange = 11,
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,
  kUnauthenticated = 16,
};

// How a call ends. The text is printable ASCII without %, \ and quotes, so that neither gRPC nor
// JSON has to escape it. It is a constant, except in the errors of JsonParser and of a snapshot.
// Call::end() copies it.
struct [[nodiscard]] Error {
  Code code = Code::kOk;
  std::string_view text;

  bool ok() const { return code == Code::kOk; }
  bool operator==(const Error&) const = default;
};

// Clients compare the whole texts of these.
constexpr Error kCompacted{Code::kOutOfRange,
                           "etcdserver: mvcc: required revision has been compacted"};
constexpr Error kFutureRevision{Code::kOutOfRange,
                                "etcdserver: mvcc: required revision is a future revision"};
constexpr Error kTtlTooLarge{Code::kOutOfRange, "etcdserver: too large lease TTL"};
constexpr Error kNoSuchLease{Code::kNotFound, "etcdserver: requested lease not found"};
constexpr Error kLeaseExists{Code::kFailedPrecondition, "etcdserver: lease already exists"};
constexpr Error kNoKey{Code::kInvalidArgument, "etcdserver: key is not provided"};
constexpr Error kNoSuchKey{Code::kInvalidArgument, "etcdserver: key not found"};
constexpr Error kValueGiven{Code::kInvalidArgument, "etcdserver: value is provided"};
constexpr Error kLeaseGiven{Code::kInvalidArgument, "etcdserver: lease is provided"};
constexpr Error kBadSort{Code::kInvalidArgument, "etcdserver: invalid sort option"};
constexpr Error kDuplicateKey{Code::kInvalidArgument,
                              "etcdserver: duplicate key given in txn request"};
constexpr Error kTooManySteps{Code::kInvalidArgument,
                              "etcdserver: too many operations in txn request"};
constexpr Error kTooLarge{Code::kInvalidArgument, "etcdserver: request is too large"};
constexpr Error kNoAuthentication{Code::kFailedPrecondition,
                                  "etcdserver: authentication is not enabled"};
constexpr Error kBadLogin{Code::kInvalidArgument,
                          "etcdserver: authentication failed, invalid user ID or password"};
constexpr Error kNoUserName{Code::kInvalidArgument, "etcdserver: user name is empty"};
constexpr Error kBadToken{Code::kUnauthenticated, "etcdserver: invalid auth token"};
constexpr Error kNoPermission{Code::kPermissionDenied, "etcdserver: permission denied"};
constexpr Error kNoLeader{Code::kUnavailable, "etcdserver: no leader"};
constexpr Error kNotLeader{Code::kFailedPrecondition, "etcdserver: not leader"};
constexpr Error kBadTransferee{Code::kFailedPrecondition, "etcdserver: bad leader transferee"};
constexpr Error kTimedOut{Code::kUnavailable, "etcdserver: request timed out"};  // outcome unknown
constexpr Error kStopping{Code::kUnavailable, "etcdserver: server stopped"};
constexpr Error kTooManyRequests{Code::kResourceExhausted, "etcdserver: too many requests"};
constexpr Error kNoSpace{Code::kResourceExhausted, "etcdserver: mvcc: database space exceeded"};
constexpr Error kStreamWithSort{Code::kUnimplemented,
                                "RangeStream does not support custom sort orders"};
constexpr Error kStreamWithFilter{Code::kUnimplemented,
                                  "RangeStream does not support revision filters"};
// With kResourceExhausted, the watches of Go's client would end.
constexpr Error kTooManyLogins = kTimedOut;
constexpr Error kSessionOver{Code::kUnknown, "mutex: session is expired"};
constexpr Error kNotElected{Code::kUnknown, "election: not leader"};
constexpr Error kNobodyElected{Code::kUnknown, "election: no leader"};

// These are our own.
constexpr Error kNoLeaderKey{Code::kUnknown, "the field leader must be provided"};
// With this code, clients open a new stream.
constexpr Error kNotReady{Code::kUnavailable, "rkv-etcd has not reached its cluster yet"};
constexpr Error kVoidToken{Code::kUnavailable, "the token of this stream is not valid any more"};
constexpr Error kNewCluster{Code::kUnavailable, "another cluster of rkv answers now"};
constexpr Error kUntrusted{Code::kPermissionDenied,
                           "rkv-etcd refuses this call from this address: see its options --trust "
                           "and --access"};
constexpr Error kForeignOrigin{Code::kPermissionDenied,
                               "rkv-etcd refuses web pages that --allow-origin does not list"};
constexpr Error kForeignHost{Code::kPermissionDenied,
                             "rkv-etcd refuses this Host: call it by its address, or list the name "
                             "in --allow-host"};
constexpr Error kTooDeep{Code::kInvalidArgument,
                         "the Txn is nested too deeply for a reply in JSON"};
constexpr Error kUnprintable{Code::kInternal, "the reply has no form in JSON"};
constexpr Error kNoAlarms{Code::kUnimplemented, "rkv has no alarms: use rkv limit to stop puts"};
constexpr Error kSnapshotUnderWay{Code::kResourceExhausted,
                                  "this gateway is making another snapshot"};
constexpr Error kBadSpool{Code::kResourceExhausted,
                          "rkv-etcd cannot write to its --spool-dir; its log says why"};
constexpr Error kNoSuchMethod{Code::kUnimplemented, "rkv-etcd does not have this method"};
constexpr Error kRangeCompare{Code::kUnimplemented, "rkv-etcd compares single keys only"};
constexpr Error kCompressed{Code::kUnimplemented, "rkv-etcd takes no compressed messages"};
constexpr Error kBadCompare{Code::kInvalidArgument, "a compare has an unknown result or target"};
constexpr Error kBadMessage{Code::kInvalidArgument, "the request is no message of this method"};
constexpr Error kBadHttp{Code::kInvalidArgument, "the request is not HTTP/1.1"};
constexpr Error kTwoObjects{Code::kInvalidArgument, "text follows the object of the request"};
constexpr Error kBadEncoding{Code::kUnimplemented, "the only Transfer-Encoding here is chunked"};
constexpr Error kNotGrpc{Code::kInvalidArgument,
                         "HTTP/2 is only for POST with application/grpc here: use HTTP/1.1"};
constexpr Error kTooLate{Code::kDeadlineExceeded, "the deadline of the call has passed"};
constexpr Error kReplyTooLarge{Code::kResourceExhausted,
                               "the reply is too large for rkv-etcd --memory-mb: give a limit"};

// For a failure of rkv's client. Only kTimedOut leaves open whether a write has happened.
Error error_of(const Status& status);
int http_status_of(Code code);

}  // namespace rkv::etcd
