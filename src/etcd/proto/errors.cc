#include "etcd/proto/errors.h"

namespace rkv::etcd {

Error error_of(const Status& status) {
  switch (status.code()) {
    case StatusCode::kOk:
      return {};
    case StatusCode::kNotFound:
      return kNoSuchLease;
    case StatusCode::kRevisionGone:
      return kCompacted;
    case StatusCode::kOverLimit:
      return status.cause() == Cause::kStoreFull ? kNoSpace : kTooLarge;
    case StatusCode::kUnavailable:
    case StatusCode::kBusy:
      if (status.cause() == Cause::kDiskFull) return kNoSpace;
      return status.code() == StatusCode::kBusy ? kTooManyRequests : kNoLeader;
    case StatusCode::kDenied:
      return kNoPermission;
    case StatusCode::kInvalid:
      return {Code::kInternal, "rkv has refused the call; the log of rkv-etcd says why"};
    default:
      return kTimedOut;
  }
}

int http_status_of(Code code) {
  switch (code) {
    case Code::kOk:
      return 200;
    case Code::kInvalidArgument:
    case Code::kFailedPrecondition:
    case Code::kOutOfRange:
      return 400;
    case Code::kUnauthenticated:
      return 401;
    case Code::kPermissionDenied:
      return 403;
    case Code::kNotFound:
      return 404;
    case Code::kResourceExhausted:
      return 429;
    case Code::kUnknown:
    case Code::kInternal:
      return 500;
    case Code::kUnimplemented:
      return 501;
    case Code::kUnavailable:
      return 503;
    case Code::kDeadlineExceeded:
      return 504;
  }
  RKV_CHECK(false, "code out of range");
}

}  // namespace rkv::etcd
