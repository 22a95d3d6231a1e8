#pragma once

#include <cstdint>

#include "base/ids.h"

namespace rkv::kv {

// Asks a store to remove from its files the values that were replaced or deleted up to a position.
// PURGE in kv.x has the rules.
struct Purge {
  enum class Scope : std::uint32_t { kHistory = 1, kState = 2, kAll = 3 };  // as kv_purge_scope

  Scope scope = Scope::kAll;
  Position position = 0;

  // The position for each kind of files; 0 if the scope lacks it.
  Position of_history() const { return scope == Scope::kState ? 0 : position; }
  Position of_state() const { return scope == Scope::kHistory ? 0 : position; }
};

}  // namespace rkv::kv
