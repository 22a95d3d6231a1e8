#include "kv/records.h"

#include <algorithm>

namespace rkv::kv {
namespace {

bool has_old_value(const Record::Content& content) {
  return content.before != nullptr && content.keeps_old_value && content.before->missing_bytes == 0;
}

template <typename Object>
char* copy_object(const Object& object, char* to) {
  std::memcpy(to, &object, sizeof object);
  return to + sizeof object;
}

char* copy_bytes(std::string_view bytes, char* to) { return std::ranges::copy(bytes, to).out; }

}  // namespace

std::size_t Record::size_of(const Content& content) {
  return sizeof(Head) + content.key.size() +
         (content.entry == nullptr ? 0 : sizeof(Numbers) + content.entry->value.size()) +
         (content.before == nullptr ? 0 : sizeof(Numbers)) +
         (has_old_value(content) ? content.before->value.size() : 0);
}

void Record::write(const Content& content, char* to) {
  const auto& [position, key, entry, before, keeps_old_value] = content;
  const std::string_view old_value = has_old_value(content) ? before->value : std::string_view();
  const bool lacks_old_value = before != nullptr && old_value.size() != before->value_size();
  const int flags = (entry != nullptr ? kHasEntry : 0) | (before != nullptr ? kHasBefore : 0) |
                    (lacks_old_value ? kLacksOldValue : 0);
  const Head head{position, static_cast<std::uint32_t>(entry == nullptr ? 0 : entry->value.size()),
                  static_cast<std::uint32_t>(old_value.size()),
                  static_cast<std::uint16_t>(key.size()), static_cast<std::uint16_t>(flags)};
  to = copy_bytes(key, copy_object(head, to));
  if (entry != nullptr) {
    to = copy_object(Numbers{entry->version, entry->created, entry->modified, entry->lease}, to);
    to = copy_bytes(entry->value, to);
  }
  if (before == nullptr) return;
  to = copy_object(Numbers{before->version, before->created, before->modified, before->lease}, to);
  copy_bytes(old_value, to);
}

EntryInRange Record::side_at(std::size_t offset, std::size_t value_size) const {
  const char* const at = bytes_ + sizeof head_ + head_.key_size + offset;
  Numbers numbers{};
  std::memcpy(&numbers, at, sizeof numbers);
  return {key(),
          {at + sizeof numbers, value_size},
          numbers.version,
          numbers.created,
          numbers.modified,
          numbers.lease};
}

std::optional<EntryInRange> Record::entry() const {
  if (!is_put()) return std::nullopt;
  return side_at(0, head_.value_size);
}

std::optional<EntryInRange> Record::before() const {
  if ((head_.flags & kHasBefore) == 0) return std::nullopt;
  EntryInRange entry = side_at(side_size(kHasEntry, head_.value_size), head_.old_value_size);
  if ((head_.flags & kLacksOldValue) != 0) entry.missing_bytes = 1;
  return entry;
}

}  // namespace rkv::kv
