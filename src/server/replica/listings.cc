#include "server/replica/listings.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace rkv::replica {
namespace {

// Orders the holds of a map by the time at which they end.
constexpr auto kEndsSooner = [](const auto& a, const auto& b) {
  return a.second.until < b.second.until;
};

constexpr std::uint64_t bit_of(Listings::Number count) { return std::uint64_t{1} << count; }

}  // namespace

// One pin for each position, however many listings begin there.
Listings::Number Listings::began(Position at, TimePoint now, Number of) {
  if (holders_of(at) > 0) store_.unpin(at);
  const Hold hold = hold_of(at, of);
  const auto [open, is_new] = open_.try_emplace(hold);
  const Number count = open->second.begun < kNumberedMax ? ++open->second.begun : 0;
  open->second.going_on |= bit_of(count);
  open->second.until = now + limits_.idle_max;
  if (is_new) make_room_for(hold);
  return hold.second | count;
}

bool Listings::went_on(Position at, TimePoint now, Number of) {
  if (holders_of(at) == 0) return false;
  const Hold hold = hold_of(at, of);
  const auto [open, is_new] = open_.try_emplace(hold, Open{bit_of(0), 0, {}});
  open->second.until = now + limits_.idle_max;
  if (is_new) make_room_for(hold);
  return true;
}

void Listings::ended(Position at, Number number, TimePoint now) {
  const auto found = open_.find(hold_of(at, number));
  const Number count = number & kNumberedMax;
  if (found == open_.end() || count == 0 || count > found->second.begun) return;
  Open& open = found->second;
  open.going_on &= ~bit_of(count);
  if (open.going_on == 0) open.until = now + limits_.repeat_max;
}

std::size_t Listings::holders_of(Position at) const {
  return static_cast<std::size_t>(
      std::distance(open_.lower_bound({at, 0}), open_.upper_bound({at, ~Number{0}})));
}

void Listings::make_room_for(const Hold& added) {
  if (open_.size() <= std::min(limits_.positions_max, limits_.holds_max)) return;
  std::map<Number, std::size_t> held;  // by caller
  for (const auto& [hold, open] : open_) ++held[hold.second];
  const bool has_too_many = held[added.second] > limits_.positions_max;
  if (!has_too_many && open_.size() <= limits_.holds_max) return;
  // The lowest one ends.
  const auto rank = [&](const OpenAt::value_type& each) {
    const bool is_foreign = each.first.second != added.second;
    const bool is_needed = each.second.going_on != 0;
    const std::size_t fewer = open_.size() - held[each.first.second];
    return std::tuple(has_too_many && is_foreign, is_needed, fewer, is_foreign, each.first == added,
                      each.second.until);
  };
  end(std::ranges::min_element(open_, {}, rank));
}

void Listings::tick(TimePoint now) {
  for (auto open = open_.begin(); open != open_.end();) {
    open = open->second.until <= now ? end(open) : std::next(open);
  }
}

TimePoint Listings::next_tick() const {
  const auto first = std::ranges::min_element(open_, kEndsSooner);
  return first == open_.end() ? kNever : first->second.until;
}

Listings::OpenAt::iterator Listings::end(OpenAt::iterator open) {
  if (holders_of(open->first.first) == 1) store_.unpin(open->first.first);
  return open_.erase(open);
}

}  // namespace rkv::replica
