#include "client/core/try_log.h"

#include <kv.h>

#include <algorithm>
#include <array>
#include <utility>

namespace rkv::client {
namespace {

struct TriedProcedure {
  std::uint32_t number;
  std::string_view name;
  bool is_for_state;
};

TriedProcedure tried_procedure(std::uint32_t number) {
  static constexpr auto kKnown = std::to_array<TriedProcedure>({
      {PUT, "PUT", true},
      {GET, "GET", true},
      {DEL, "DEL", true},
      {TXN, "TXN", true},
      {RANGE, "RANGE", true},
      {LEASE_GRANT, "LEASE_GRANT", true},
      {LEASE_REVOKE, "LEASE_REVOKE", true},
      {SESSION, "SESSION", false},
      {STATUS, "STATUS", false},
      {REPLICAS, "REPLICAS", false},
      {TIMES, "TIMES", false},
      {WHOAMI, "WHOAMI", false},
  });
  const auto* const found = std::ranges::find(kKnown, number, &TriedProcedure::number);
  return found == kKnown.end() ? TriedProcedure{number, "a call", false} : *found;
}

}  // namespace

std::string_view Try::name() const { return tried_procedure(procedure).name; }
bool Try::is_for_state() const { return tried_procedure(procedure).is_for_state; }
bool Try::asks_for_session() const { return procedure == SESSION; }

void TryLog::add(Try ended) { tries_.push_back(std::move(ended)); }

std::vector<Try> TryLog::end() {
  is_on_ = false;
  std::ranges::stable_sort(tries_, {}, &Try::opened_at);
  return std::exchange(tries_, {});
}

}  // namespace rkv::client
