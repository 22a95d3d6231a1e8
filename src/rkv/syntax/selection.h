#pragma once

#include <optional>
#include <string>

#include "base/json.h"
#include "base/status.h"
#include "client/core/range_query.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The range of --prefix, --from and --to; nothing if none of them is given. kInvalid with a reason
// for the user if they exclude one another, or if no key can be in the range, as with an empty
// --to. An empty --from means the first key.
Result<std::optional<client::Range>> range_of(const Options& options);

// The same for keys that are to be removed; --all is allowed too. An empty bound is refused,
// because it is usually an unset variable of a script.
Result<std::optional<client::Range>> range_to_remove(const Options& options);

// The range in words: "the prefix 'a/'", "from 'a' to 'b'", "all keys".
std::string describe_range(const Options& options);

// Adds prefix, from and to as they were given.
void add_range(Json& object, const Options& options);

}  // namespace rkv::cli
