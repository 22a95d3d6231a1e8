#include "server/api/result_sizes.h"

#include <algorithm>

#include "base/limits.h"

namespace rkv::api {
namespace {

constexpr std::size_t kStepResultBytes = 20;   // without an entry
constexpr std::size_t kEntryResultBytes = 40;  // without its value
constexpr std::size_t kShortValueMax = 1024;   // such a value is not noted
constexpr Duration kNotedFor = seconds(2);

}  // namespace

std::size_t ResultSizes::expect(const kv::Command& command, StoredSize stored, TimePoint now) {
  if (command.transaction == nullptr) {
    note(command.key, command.value.size(), now);
    return 0;
  }
  const std::size_t then = expect(command.transaction->then, stored, now);
  const std::size_t otherwise = expect(command.transaction->otherwise, stored, now);
  return std::min(std::max(then, otherwise), bounds_of(command.is_large).command_size);
}

std::size_t ResultSizes::expect(const std::vector<kv::Step>& steps, StoredSize stored,
                                TimePoint now) {
  std::size_t bytes = 0;
  for (const kv::Step& step : steps) {
    const auto size = [&] { return std::max(stored(step.key), noted_size(step.key, now)); };
    bytes += kStepResultBytes + (step.wants_entry ? kEntryResultBytes + size() : 0);
    if (step.kind == kv::Step::Kind::kPut) note(step.key, step.value.size(), now);
    if (step.kind == kv::Step::Kind::kAppend) note(step.key, size() + step.value.size(), now);
  }
  return bytes;
}

std::size_t ResultSizes::noted_size(std::string_view key, TimePoint now) const {
  const std::size_t hash = hash_(key);
  const Noted& noted = noted_[hash % kNotedMax];
  return noted.hash == hash && now < noted.until ? noted.size : 0;
}

void ResultSizes::note(std::string_view key, std::size_t size, TimePoint now) {
  if (size <= kShortValueMax || size < noted_size(key, now)) return;
  const std::size_t hash = hash_(key);
  noted_[hash % kNotedMax] = {hash, std::min(size, kLargeBounds.value_size), now + kNotedFor};
}

}  // namespace rkv::api
