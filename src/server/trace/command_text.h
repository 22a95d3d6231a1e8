#pragma once

#include <string>
#include <string_view>

#include "model/kv/command.h"
#include "model/kv/scan.h"

namespace rkv::trace {

// Calls and their results in a few printable words: kind, keys and sizes, and never a value. A long
// key is cut, and a long transaction too.

// "put color (4 bytes)".
std::string command_text(const kv::Command& command);
// The same for an encoded command.
std::string command_text(std::string_view encoded);
std::string get_text(std::string_view key);
std::string transaction_text(const kv::Transaction& transaction);
std::string scan_text(const kv::Scan& scan);
std::string_view outcome_text(kv::Applied::Outcome outcome);

}  // namespace rkv::trace
