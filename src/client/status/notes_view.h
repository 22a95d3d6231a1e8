#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/json.h"
#include "base/recent.h"

namespace rkv::client {

// The notes of all replicas together, as `rkv status` and the status page show them. Pure.
struct NotesView {
  std::optional<std::uint64_t> backup_age_s;  // of the newest backup that a replica knows
  std::uint64_t restored_at_s = 0;            // of the newest restore; 0: there was none
  std::string restored_from;
  std::set<std::string> failing_gateways;
  std::vector<std::string> warnings;  // sentences without their full stops

  static NotesView of(const std::map<ReplicaId, Notes>& by_replica);
  // Whole lines; empty if there is nothing to say.
  std::string text() const;
  // An object; rkvd(8) has its fields.
  Json json() const;
};

}  // namespace rkv::client
