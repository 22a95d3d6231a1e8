#include "store/cache/row.h"

#include <algorithm>
#include <bit>
#include <new>

namespace rkv::kv {
namespace {

// Allocators hand out memory in steps: of 16 bytes, and from 128 on four between two powers of two.
// So an entry may vary within one.
std::size_t memory_of(std::size_t size) {
  const std::size_t step = std::max<std::size_t>(16, std::bit_floor(size - 1) / 4);
  return (size + step - 1) / step * step;
}

std::size_t size_of_number(std::uint64_t number) {
  return (static_cast<std::size_t>(std::bit_width(number | 1U)) + 6) / 7;
}

char* write_number(std::uint64_t number, char* to) {
  for (; number >= 0x80; number >>= 7U) *to++ = static_cast<char>(number | 0x80U);
  *to++ = static_cast<char>(number);
  return to;
}

std::uint64_t marked_size_of(const EntryInRange& entry) {
  return entry.value_size() * 2 + (entry.lease != 0 ? 1 : 0);
}

std::size_t bytes_of(const EntryInRange& entry) {
  return 1 + size_of_number(entry.key.size()) + entry.key.size() +
         size_of_number(marked_size_of(entry)) + size_of_number(entry.version) +
         size_of_number(entry.created) + size_of_number(entry.modified) +
         (entry.lease != 0 ? size_of_number(entry.lease) : 0) + entry.value.size();
}

void write_entry(const EntryInRange& entry, char* to) {
  for (const std::uint64_t number :
       {marked_size_of(entry), entry.version, entry.created, entry.modified}) {
    to = write_number(number, to);
  }
  if (entry.lease != 0) to = write_number(entry.lease, to);
  std::copy(entry.value.begin(), entry.value.end(), to);
}

}  // namespace

void Row::Deleter::operator()(Row* row) const {
  row->~Row();
  ::operator delete(row);
}

Row::Ptr Row::make(const EntryInRange& entry) {
  Ptr row(new (::operator new(memory_of(bytes_of(entry)))) Row);
  *row->bytes() = flags_of(entry);
  char* const key = write_number(entry.key.size(), row->bytes() + 1);
  write_entry(entry, std::copy(entry.key.begin(), entry.key.end(), key));
  return row;
}

bool Row::assign(const EntryInRange& entry) {
  const EntryInRange present = view();
  if (memory_of(bytes_of(entry)) != memory_of(bytes_of(present))) return false;
  *bytes() = flags_of(entry);
  write_entry(entry, bytes() + (present.key.end() - bytes()));
  return true;
}

EntryInRange Row::view() const {
  EntryInRange entry;
  entry.key = key();
  const char* at = entry.key.data() + entry.key.size();
  const std::uint64_t size = read_number(at);
  entry.version = read_number(at);
  entry.created = read_number(at);
  entry.modified = read_number(at);
  if (size % 2 != 0) entry.lease = read_number(at);
  if ((*bytes() & kIsHead) != 0) {
    entry.missing_bytes = size / 2;
  } else {
    entry.value = {at, size / 2};
  }
  return entry;
}

}  // namespace rkv::kv
