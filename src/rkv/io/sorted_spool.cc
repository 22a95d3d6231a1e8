#include "rkv/io/sorted_spool.h"

#include <utility>

namespace rkv::cli {

Status SortedSpool::add(std::string key, std::string value) {
  constexpr std::size_t kOfNode = 128;
  bytes_ += kOfNode + key.size() + value.size();
  in_memory_.emplace(std::move(key), std::move(value));
  if (bytes_ <= run_bytes_) return {};
  bytes_ = 0;
  const std::uint64_t start = spool_.end();
  for (const auto& each : std::exchange(in_memory_, {})) {
    Status status = spool_.write(each.first);
    if (status.ok()) status = spool_.write(each.second);
    if (!status.ok()) return status;
  }
  return queue({start, spool_.end()});
}

Status SortedSpool::queue(Run run) {
  if (run.offset == run.end) return {};
  Result<std::string> key = spool_.read(run.offset);
  if (!key.ok()) return key.status();
  runs_.emplace(std::move(key).value(), run);
  return {};
}

bool SortedSpool::is_next_in_memory() const {
  return !in_memory_.empty() && (runs_.empty() || in_memory_.begin()->first < runs_.begin()->first);
}

const std::string* SortedSpool::next_key() const {
  if (is_next_in_memory()) return &in_memory_.begin()->first;
  return runs_.empty() ? nullptr : &runs_.begin()->first;
}

Result<std::string> SortedSpool::take() {
  if (is_next_in_memory()) return std::move(in_memory_.extract(in_memory_.begin()).mapped());
  Run run = runs_.extract(runs_.begin()).mapped();
  Result<std::string> value = spool_.read(run.offset);
  if (Status status = value.ok() ? queue(run) : Status(); !status.ok()) return status;
  return value;
}

}  // namespace rkv::cli
