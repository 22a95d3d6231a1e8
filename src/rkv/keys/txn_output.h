#pragma once

#include <string>

#include "client/core/results.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The result of a successful transaction: the branch and each of its steps. As lines, as a line and
// a drawn table, or in JSON.
std::string txn_text(const client::Transaction& transaction, const client::TransactOutcome& outcome,
                     OutputFormat format);

}  // namespace rkv::cli
