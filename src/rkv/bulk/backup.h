#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/status.h"
#include "client/core/client.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Writes all keys to a new private file, packed with zstd, and shows the progress. Reads at
// eventual consistency unless under paxos. Of the options it uses only the timeout. Returns the
// number of keys. It fails if the file exists, or if `after_page` does. A
// failure leaves no file. The cluster does not count this as its last backup.
Result<std::uint64_t> save_all_keys(client::Client& client, const Options& options,
                                    const std::string& path,
                                    const std::function<Status()>& after_page);

}  // namespace rkv::cli
