#include "rkv/syntax/moment.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <tuple>

#include "base/bytes.h"
#include "base/duration_text.h"
#include "base/parse_number.h"

namespace rkv::cli {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::uint64_t kLastTimeS = 253'402'000'000;  // in the year 9999

Status no_moment() {
  return Status::invalid(
      "a revision from 1, an age such as 10m, or a time such as 14:05 or '2026-03-01 14:05'");
}

// If the text begins with this format of strptime(3), moves that part into `fields`.
bool take_time_part(std::string& text, const char* format, std::tm& fields) {
  std::tm read = fields;
  const char* const rest = strptime(text.c_str(), format, &read);
  if (rest == nullptr) return false;
  text.erase(0, static_cast<std::size_t>(rest - text.c_str()));
  fields = read;
  return true;
}

auto date_and_time_of(const std::tm& it) {
  return std::tuple(it.tm_year, it.tm_mon, it.tm_mday, it.tm_hour, it.tm_min, it.tm_sec);
}

bool is_utc(std::string_view zone) {
  return zone == "UTC" || zone == "GMT" || zone == "Etc/UTC" || zone == "Etc/GMT";
}

// The C library takes a zone that it cannot find for UTC. TZ names a file, or is a rule such as
// CET-1 or <+03>-3: see tzset(3).
Status check_local_zone() {
  const char* const variable = std::getenv("TZ");
  std::string_view zone = variable == nullptr ? "" : variable;
  if (zone.starts_with(':')) zone.remove_prefix(1);
  const std::string_view name = zone.substr(0, zone.find_first_of("+-0123456789"));
  const bool is_rule =
      zone.starts_with('<') || (name.size() >= 3 && name != zone && !name.contains('/'));
  const char* const given = std::getenv("TZDIR");
  const std::filesystem::path folder =
      given != nullptr && *given != '\0' ? given : "/usr/share/zoneinfo";
  std::error_code error;
  if (zone.empty() || is_utc(zone) || is_rule || is_regular_file(folder / zone, error)) return {};
  return Status::invalid("a time with an offset such as +01:00, because this host lacks the zone " +
                         printable(zone) + " that TZ names");
}

// `zone`: empty, or a name of the local zone, such as CEST. A clock shows these fields once, except
// where the clocks change.
Result<std::time_t> local_time_of(const std::tm& fields, const std::string& zone) {
  if (Status status = check_local_zone(); !status.ok()) return status;
  std::set<std::time_t> times;
  for (const int is_summer : {0, 1}) {
    std::tm tried = fields;
    tried.tm_isdst = is_summer;
    const std::time_t time = std::mktime(&tried);
    if (date_and_time_of(tried) != date_and_time_of(fields)) continue;
    if (zone.empty() || zone == tried.tm_zone) times.insert(time);
  }
  if (times.size() == 1) return *times.begin();
  if (zone.empty()) {
    return Status::invalid("followed by an offset such as +01:00, because the clocks changed then");
  }
  return Status::invalid(
      "a time such as 14:05. Only UTC, an offset such as +01:00, or the name of the local zone at "
      "that time may follow it");
}

// `fields` has today, and gets the day with which the text begins. False if there is none.
bool take_day(std::string& text, std::tm& fields) {
  if (take_time_part(text, "yesterday", fields)) {
    --fields.tm_mday;
    const auto offset_s = fields.tm_gmtoff;
    timegm(&fields);
    fields.tm_gmtoff = offset_s;
    return true;
  }
  return take_time_part(text, "today", fields) || take_time_part(text, "%Y-%m-%d", fields) ||
         take_time_part(text, "%a %Y-%m-%d", fields);
}

// `fields` gets the day, if there is one, and the time. Returns the zone, which may be empty.
std::optional<std::string> take_date_and_time(std::string text, std::tm& fields) {
  const bool has_day = take_day(text, fields);
  fields.tm_hour = fields.tm_min = fields.tm_sec = 0;
  if (take_time_part(text, has_day && text.starts_with('T') ? "T%H:%M" : "%H:%M", fields)) {
    if (take_time_part(text, ":%S", fields) && text.starts_with('.')) {
      text.erase(0, text.find_first_not_of(kDecimalDigits, 1));
    }
  } else if (!has_day || !(text.empty() || text.starts_with(' '))) {
    return std::nullopt;
  }
  // "09:00-10:00" is more likely an hour than a time in Hawaii.
  if (!has_day && text.starts_with('-') && text.contains(':')) return std::nullopt;
  text.erase(0, text.find_first_not_of(' '));
  return is_utc(text) ? "Z" : text;
}

Result<std::time_t> parse_time(const std::string& text, std::time_t now) {
  std::tm fields{};
  localtime_r(&now, &fields);
  std::optional<std::string> zone = take_date_and_time(text, fields);
  if (!zone) return no_moment();
  const bool is_local = !take_time_part(*zone, "%z", fields);
  if (!is_local && !zone->empty()) return no_moment();
  const std::time_t offset_s = fields.tm_gmtoff;
  // Today may be another day in that zone.
  const std::time_t now_there = now + offset_s;
  gmtime_r(&now_there, &fields);
  take_date_and_time(text, fields);
  std::tm normal = fields;
  const std::time_t time = timegm(&normal) - offset_s;
  if (date_and_time_of(normal) != date_and_time_of(fields)) return no_moment();
  return is_local ? local_time_of(fields, *zone) : time;
}

}  // namespace

Result<Moment> parse_moment(std::string_view text, std::time_t now) {
  using enum Moment::Kind;
  if (const auto revision = parse_number<std::uint64_t>(text, 1))
    return Moment{kRevision, *revision};
  constexpr std::string_view kAgo = " ago";
  const std::size_t age_size = text.size() - (text.ends_with(kAgo) ? kAgo.size() : 0);
  if (const auto age = parse_duration(text.substr(0, age_size), Duration())) {
    // The history has its times in seconds.
    if (*age > Duration() && *age < seconds(1)) return no_moment();
    return Moment{kAge, static_cast<std::uint64_t>(age->ms() / 1000)};
  }
  if (text.starts_with('@')) {
    const auto time_s = parse_number<std::uint64_t>(text.substr(1), 1, kLastTimeS);
    return time_s ? Result<Moment>(Moment{kTime, *time_s}) : no_moment();
  }
  if (text.starts_with('~')) text.remove_prefix(1);  // as rkv log prints an upper bound
  const Result<std::time_t> time = parse_time(std::string(text), now);
  if (!time.ok()) return time.status();
  if (time.value() <= 0) return no_moment();
  return Moment{kTime, static_cast<std::uint64_t>(time.value())};
}

std::string time_text(std::uint64_t since_1970_s) {
  const auto time = static_cast<std::time_t>(std::min(since_1970_s, kLastTimeS));
  std::tm fields{};
  localtime_r(&time, &fields);
  std::string text(sizeof "2026-03-01T14:05:30+0100", '\0');
  text.resize(std::strftime(text.data(), text.size(), "%FT%T%z", &fields));
  return text.insert(text.size() - 2, ":");
}

}  // namespace rkv::cli
