#include "client/request_check.h"

#include <fmt/format.h>

#include "base/limits.h"
#include "kv/command.h"

namespace rkv::client {

Status check_key(std::string_view key) { return kv::validate_key(key); }
Status check_value(std::string_view value) { return kv::validate_value(value); }

Status check_range(const RangeQuery& query) {
  for (const std::string& bound : {query.range.first, query.range.end}) {
    if (bound.size() > kKeySizeMax) {
      return {StatusCode::kOverLimit, fmt::format("a bound of the range has {} bytes, the limit is "
                                                  "{}",
                                                  bound.size(), kKeySizeMax)};
    }
  }
  if (query.limit > kEntriesMax) {
    return {StatusCode::kOverLimit, fmt::format("a page of {} entries was asked for, the limit is "
                                                "{}",
                                                query.limit, kEntriesMax)};
  }
  if (query.size_max > kPageSizeMax) {
    return {StatusCode::kOverLimit, fmt::format("a page of {} bytes was asked for, the limit is {}",
                                                query.size_max, kPageSizeMax)};
  }
  if (query.token.size() > kTokenSizeMax) {
    return Status::invalid(fmt::format("the token has {} bytes, none has more than {}",
                                       query.token.size(), kTokenSizeMax));
  }
  return Status();
}

Status check_watch(const EventQuery& query) {
  if (query.range.is_one_key()) return check_key(query.range.first);
  RangeQuery bounds;
  bounds.range = query.range;
  return check_range(bounds);
}

Status check_transaction(const Transaction& transaction) {
  if (transaction.then.empty() && transaction.otherwise.empty()) {
    return Status::invalid("the transaction has no step, it needs at least one");
  }
  const Status status = kv::validate_transaction(transaction);
  return status.ok() ? kv::fits_command(transaction) : status;
}

}  // namespace rkv::client
