#include "rkv/syntax/moment.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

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

// The times at which a local clock shows these fields: one, except where the clocks change.
std::set<std::time_t> local_times_of(const std::tm& fields) {
  std::set<std::time_t> times;
  for (const int is_summer : {0, 1}) {
    std::tm tried = fields;
    tried.tm_isdst = is_summer;
    const std::time_t time = std::mktime(&tried);
    if (date_and_time_of(tried) == date_and_time_of(fields)) times.insert(time);
  }
  return times;
}

// `fields` gets the date, if there is one, and the time. Returns the zone, which may be empty.
std::optional<std::string> take_date_and_time(std::string text, std::tm& fields) {
  if (take_time_part(text, "%Y-%m-%d", fields) && text.starts_with('T')) text.erase(0, 1);
  fields.tm_sec = 0;
  if (!take_time_part(text, "%H:%M", fields)) return std::nullopt;
  if (take_time_part(text, ":%S", fields) && text.starts_with('.')) {
    text.erase(0, text.find_first_not_of(kDecimalDigits, 1));
  }
  text.erase(0, text.find_first_not_of(' '));
  return text == "UTC" ? "Z" : text;
}

Result<std::time_t> parse_time(const std::string& text, std::time_t now) {
  std::tm fields{};
  localtime_r(&now, &fields);
  std::optional<std::string> zone = take_date_and_time(text, fields);
  const bool is_local = zone == "";
  if (!zone || (!is_local && (!take_time_part(*zone, "%z", fields) || !zone->empty()))) {
    return no_moment();
  }
  const std::time_t offset_s = fields.tm_gmtoff;
  // Today may be another day in that zone.
  const std::time_t now_there = now + offset_s;
  gmtime_r(&now_there, &fields);
  take_date_and_time(text, fields);
  std::tm normal = fields;
  const std::time_t time = timegm(&normal) - offset_s;
  if (date_and_time_of(normal) != date_and_time_of(fields)) return no_moment();
  if (!is_local) return time;
  const std::set<std::time_t> times = local_times_of(fields);
  if (times.size() == 1) return *times.begin();
  return Status::invalid("followed by an offset such as +01:00, because the clocks changed then");
}

}  // namespace

Result<Moment> parse_moment(std::string_view text, std::time_t now) {
  using enum Moment::Kind;
  if (const auto revision = parse_number<std::uint64_t>(text, 1))
    return Moment{kRevision, *revision};
  if (const auto age = parse_duration(text, Duration())) {
    // The history has its times in seconds.
    if (*age > Duration() && *age < seconds(1)) return no_moment();
    return Moment{kAge, static_cast<std::uint64_t>(age->ms() / 1000)};
  }
  if (text.starts_with('@')) {
    const auto time_s = parse_number<std::uint64_t>(text.substr(1), 1, kLastTimeS);
    return time_s ? Result<Moment>(Moment{kTime, *time_s}) : no_moment();
  }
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
