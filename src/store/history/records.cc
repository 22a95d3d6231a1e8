#include "store/history/records.h"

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

char* copy_bytes(std::string_view bytes, char* to) { return to + bytes.copy(to, bytes.size()); }

}  // namespace

std::size_t Record::size_of(const Content& content) {
  return sizeof(Head) + content.key.size() +
         (content.entry == nullptr ? 0 : sizeof(Numbers) + content.entry->value.size()) +
         (content.before == nullptr ? 0 : sizeof(Numbers)) +
         (has_old_value(content) ? content.before->value.size() : 0);
}

void Record::write(const Content& content, char* to) {
  const auto& [position, key, entry, before, keeps_old_value, step] = content;
  const std::string_view old_value = has_old_value(content) ? before->value : std::string_view();
  const bool lacks_old_value = before != nullptr && old_value.size() != before->value_size();
  const int flags = (entry != nullptr ? kHasEntry : 0) | (before != nullptr ? kHasBefore : 0) |
                    (lacks_old_value ? kLacksOldValue : 0);
  const Head head{position,
                  static_cast<std::uint32_t>(entry == nullptr ? 0 : entry->value.size()),
                  static_cast<std::uint32_t>(before == nullptr ? 0 : before->value_size()),
                  static_cast<std::uint16_t>(key.size()),
                  static_cast<std::uint8_t>(flags),
                  step};
  to = copy_bytes(key, copy_object(head, to));
  if (entry != nullptr) {
    to = copy_object(Numbers{entry->version, entry->created, entry->modified, entry->lease}, to);
    to = copy_bytes(entry->value, to);
  }
  if (before == nullptr) return;
  to = copy_object(Numbers{before->version, before->created, before->modified, before->lease}, to);
  copy_bytes(old_value, to);
}

std::optional<EntryInRange> Record::side(Side side) const {
  if (!has(side)) return std::nullopt;
  const char* const at = bytes_ + offset_of(side);
  Numbers numbers{};
  std::memcpy(&numbers, at, sizeof numbers);
  EntryInRange entry{key(), {}, numbers.version, numbers.created, numbers.modified, numbers.lease};
  if (lacks_value(side)) {
    entry.missing_bytes = std::max<std::size_t>(value_size(side), 1);  // 0.3.0 noted no size
  } else if (is_apart()) {
    entry.missing_bytes = value_size(side);
  } else {
    entry.value = {at + sizeof numbers, value_size(side)};
  }
  return entry;
}

std::optional<ValuePlace> Record::place_of(Side side) const {
  if (!is_apart() || !has(side) || lacks_value(side) || value_size(side) == 0) return std::nullopt;
  ValuePlace place;
  std::memcpy(&place, bytes_ + offset_of(side) + sizeof(Numbers), sizeof place);
  return place;
}

void Record::append_apart(const ValuePlace& of_new, const std::optional<ValuePlace>& of_old,
                          std::string& to) const {
  Head head = head_;
  head.flags = static_cast<std::uint8_t>((head_.flags & (kHasEntry | kHasBefore)) | kIsApart |
                                         (has(Side::kOld) && !of_old ? kLacksOldValue : 0));
  const std::size_t start = to.size();
  to.resize(start + sizeof head + head.key_size + 2 * (sizeof(Numbers) + sizeof(ValuePlace)));
  char* end = copy_bytes(key(), copy_object(head, &to[start]));
  for (const Side each : {Side::kNew, Side::kOld}) {
    if (!has(each)) continue;
    end = copy_bytes({bytes_ + offset_of(each), sizeof(Numbers)}, end);
    if (const auto place = each == Side::kNew ? of_new : of_old) end = copy_object(*place, end);
  }
  to.resize(static_cast<std::size_t>(end - to.data()));
}

}  // namespace rkv::kv
