#include "store/rocks/change_parts.h"

#include <utility>

namespace rkv::storage {

RocksChanges& ChangeParts::last() {
  if (parts_.empty()) parts_.emplace_back();
  return parts_.back().changes;
}

void ChangeParts::add(Part&& part) {
  if (part.keep_before != 0 || parts_.empty()) {
    parts_.push_back(std::move(part));
  } else {
    parts_.back().changes.append(std::move(part.changes));
  }
}

void ChangeParts::append(ChangeParts&& later) {
  for (Part& part : later.parts_) add(std::move(part));
  later.parts_.clear();
}

void ChangeParts::put_back(RocksChanges changes) {
  ChangeParts later = std::exchange(*this, ChangeParts());
  add({0, std::move(changes)});
  append(std::move(later));
}

ChangeParts::Part ChangeParts::take_first() {
  Part first = std::move(parts_.front());
  parts_.pop_front();
  return first;
}

void ChangeParts::join(absl::FunctionRef<bool(Position keep_before)> is_unwanted) {
  std::deque<Part> parts = std::exchange(parts_, {});
  for (Part& part : parts) {
    if (part.keep_before != 0 && is_unwanted(part.keep_before)) part.keep_before = 0;
    add(std::move(part));
  }
}

std::size_t ChangeParts::size() const {
  std::size_t size = 0;
  for (const Part& part : parts_) size += part.changes.size();
  return size;
}

}  // namespace rkv::storage
