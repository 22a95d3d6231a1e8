#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/redis/options.h"

namespace rkv::redis {

// What rkvd concludes from the text of INFO. Pure functions.

// The value in a line "name:value"; empty if there is none.
std::string_view field_of(std::string_view info, std::string_view name);
// The same as a number; 0 if it is none.
std::uint64_t number_of(std::string_view info, std::string_view name);

// Why a server cannot be used with these options, from its section "server"; empty if it can.
std::string why_unfit(std::string_view info, const Options& options);

// What the memory of a primary means for writes.
struct Memory {
  std::string problem;          // for the operator; mostly empty
  bool refuses_writes = false;  // rkvd must not send any
};
// From the section "memory".
Memory memory_of(std::string_view info, const Options& options);

// Why rkvd must not write to a primary that keeps its data in memory alone, from the section
// "persistence"; mostly empty. `has_had_copy`: rkvd has seen it with a replica, or as one.
std::string why_not_durable(std::string_view info, const Options& options, bool has_had_copy);

}  // namespace rkv::redis
