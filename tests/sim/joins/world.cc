#include "sim/joins/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "sim/joins/machine.h"

namespace rkv::sim::joins {

void Names::set(const std::string& name, Address address, bool leads_there, TimePoint now) {
  Addresses addresses = at(name, now);
  addresses.erase(address);
  if (leads_there) addresses.insert(address);
  records_[name][now] = addresses;
}

Addresses Names::at(const std::string& name, TimePoint time) const {
  const auto past = records_.find(name);
  if (past == records_.end()) return {};
  const auto next = past->second.upper_bound(time);
  return next == past->second.begin() ? Addresses() : std::prev(next)->second;
}

Duration World::delay() {
  if (chance(weather.slowness)) return draw_between(random, milliseconds(300), seconds(4));
  return draw_exponential(random, milliseconds(chance(0.2) ? 100 : 2));
}

void World::send(const std::function<void()>& arrive) {
  constexpr Duration kLateMax = seconds(10);
  if (!chance(weather.loss)) tasks.after(delay(), arrive);
  if (!chance(weather.loss)) return;
  const Duration late = draw_between(random, Duration(), chance(0.5) ? kLateMax : seconds(2));
  last_arrival = std::max(last_arrival, now() + late);
  tasks.after(late, arrive);
}

Machine* World::running_at(Address address) const {
  const auto found = std::ranges::find_if(machines, [address](const Machine* each) {
    return each->is_running() && each->address() == address;
  });
  return found == machines.end() ? nullptr : *found;
}

Address World::take_address() {
  if (!reuses_addresses || free_addresses.empty()) return ++last_address;
  const Address address = free_addresses.front();
  free_addresses.erase(free_addresses.begin());
  return address;
}

void World::count(const std::string& topic, const std::string& reason) {
  std::string clause = reason.substr(0, std::min(reason.find(": "), reason.find(". ")));
  std::erase_if(clause, [](char c) { return c == ':' || (c >= '0' && c <= '9'); });
  count(topic + ": " + clause);
}

void World::expect(bool holds, const std::string& rule) {
  if (holds) return;
  scheduler.trace("VIOLATED: {}", rule);
  findings.violations.try_emplace(rule, fmt::format("at event {}", scheduler.events()));
}

}  // namespace rkv::sim::joins
