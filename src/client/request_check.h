#pragma once

#include <string_view>

#include "base/status.h"
#include "client/range_query.h"
#include "client/results.h"

namespace rkv::client {

// Check whether a key, a value, a query for a page or a transaction may be sent. kInvalid for an
// empty key. kOverLimit, with the limit and the size, for one that is too long: it would not decode
// at the server.
Status check_key(std::string_view key);
Status check_value(std::string_view value);
Status check_watch(const EventQuery& query);
Status check_range(const RangeQuery& query);
// kInvalid if it has no step, else the result of kv::validate_transaction() and kv::fits_command().
Status check_transaction(const Transaction& transaction);

}  // namespace rkv::client
