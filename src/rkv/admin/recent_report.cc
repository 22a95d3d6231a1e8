#include "rkv/admin/recent_report.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ctime>
#include <map>
#include <nlohmann/json.hpp>

#include "client/core/procedures.h"
#include "client/status/clock_notes.h"
#include "client/status/status_query.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

template <typename Request, typename Content>
std::map<ReplicaId, Content> ask_those_up(const std::vector<client::StatusRow>& rows,
                                          const client::Target& target, Duration timeout) {
  std::vector<client::Server> servers;
  std::vector<ReplicaId> ids;
  for (const client::StatusRow& row : rows) {
    const Result<std::vector<client::Server>> parsed = client::parse_servers(row.address);
    if (!row.status.ok() || !parsed.ok()) continue;
    servers.push_back(parsed.value().front());
    ids.push_back(row.replica.id);
  }
  if (servers.empty()) return {};
  const auto answers = client::ask_each(target.with_servers(servers), Request(), timeout);
  std::map<ReplicaId, Content> by_replica;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (answers[i].ok()) by_replica[ids[i]] = answers[i].value();
  }
  return by_replica;
}

}  // namespace

client::RecentView ask_recent(const std::vector<client::StatusRow>& rows,
                              const client::Target& target, Duration timeout) {
  return client::RecentView::of(ask_those_up<client::AskRecent, Recent>(rows, target, timeout));
}

client::NotesView ask_notes(const std::vector<client::StatusRow>& rows,
                            const client::Target& target, Duration timeout) {
  auto view = client::NotesView::of(ask_those_up<client::ShareNotes, Notes>(rows, target, timeout));
  client::add_clock_warning(rows, view.warnings);
  return view;
}

Json with_notes(Json status, const std::vector<client::StatusRow>& rows,
                const client::NotesView& notes) {
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i].status.ok()) status[i].update(notes.json());
  }
  return status;
}

std::string describe_gateways(const client::RecentView& view) {
  std::vector<std::string> all;
  all.reserve(view.gateways.size());
  for (const SeenGateway& each : view.gateways) {
    all.push_back(each.address +
                  (each.is_silent() ? fmt::format(" (silent for {} s)", each.age_ms / 1000) : ""));
  }
  if (all.empty()) return {};
  const std::string warning = view.gateway_warning();
  return fmt::format("gateways: {}\n{}{}", fmt::join(all, ", "), warning,
                     warning.empty() ? "" : "\n");
}

std::string describe_events(const client::RecentView& view, OutputFormat format) {
  if (format == OutputFormat::kJson) {
    return to_text(Json{{"gateways", view.gateways_json()}, {"events", view.events_json()}});
  }
  const std::time_t now = std::time(nullptr);
  std::vector<std::vector<std::string>> table = {{"time (UTC)", "replicas", "event"}};
  for (const auto& [happening, replicas] : view.events) {
    const std::time_t at = now - static_cast<std::time_t>(happening.age_ms / 1000 % INT32_MAX);
    table.push_back({fmt::format("{:%F %T}", fmt::gmtime(at)),
                     fmt::format("{}", fmt::join(replicas, ",")), happening.text});
  }
  return render_table(table, format);
}

}  // namespace rkv::cli
