#include "client/status/notes_view.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>

#include "base/duration_text.h"

namespace rkv::client {
namespace {

constexpr std::uint64_t kEndOfYear9999S = 253'402'300'799;

}  // namespace

NotesView NotesView::of(const std::map<ReplicaId, Notes>& by_replica) {
  NotesView view;
  for (const auto& [id, notes] : by_replica) {
    if (notes.has_backup) {
      view.backup_age_s = std::min(notes.backup_age_s, view.backup_age_s.value_or(UINT64_MAX));
    }
    if (notes.restore.at_s > view.restored_at_s) {
      view.restored_at_s = std::min(notes.restore.at_s, kEndOfYear9999S);
      view.restored_from = notes.restore.source;
    }
    if (!notes.restore.warning.empty()) {
      view.warnings.push_back(fmt::format("replica {}: {}", id.value, notes.restore.warning));
    }
    for (const SeenGateway& each : notes.failing_gateways)
      view.failing_gateways.insert(each.address);
  }
  for (const std::string& address : view.failing_gateways) {
    view.warnings.push_back(
        fmt::format("most calls fail or are denied at the gateway {}: read its log", address));
  }
  return view;
}

std::string NotesView::text() const {
  std::string lines;
  if (backup_age_s) lines += fmt::format("last backup: {} ago\n", rough_age(*backup_age_s));
  if (restored_at_s != 0) {
    lines += fmt::format("restored at {:%F %T} UTC from {}\n",
                         fmt::gmtime(static_cast<std::time_t>(restored_at_s)), restored_from);
  }
  for (const std::string& warning : warnings) lines += fmt::format("warning: {}\n", warning);
  return lines;
}

Json NotesView::json() const {
  return {{"last_backup_age_s", backup_age_s ? Json(*backup_age_s) : Json()},
          {"restored_at_s", restored_at_s != 0 ? Json(restored_at_s) : Json()},
          {"restored_from", restored_at_s != 0 ? Json(restored_from) : Json()},
          {"failing_gateways", failing_gateways},
          {"warnings", warnings}};
}

}  // namespace rkv::client
