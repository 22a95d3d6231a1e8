#include "deferring_store.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::contract {

void DeferringStore::finish(std::size_t index) {
  RKV_CHECK(index < pending_.size(), "there is something to finish");
  const auto chosen = pending_.begin() + static_cast<std::ptrdiff_t>(index);
  std::move_only_function<void()> task = std::move(*chosen);
  pending_.erase(chosen);
  task();
}

kv::Found DeferringStore::find(std::string_view key) const {
  return std::ranges::count(loaded_, key) > 0 ? MemoryStore::find(key) : kv::Found();
}

void DeferringStore::load(Wanted wanted, std::move_only_function<void()> done) {
  pending_.emplace_back([this, keys = std::move(wanted.keys), done = std::move(done)]() mutable {
    loaded_ = std::move(keys);
    done();
    loaded_.clear();
  });
}

void DeferringStore::scan(const kv::Scan& scan, ScanDone done) {
  MemoryStore::scan(scan, [this, done = std::move(done)](kv::ScanPage&& read) mutable {
    pending_.emplace_back(
        [page = std::move(read), done = std::move(done)]() mutable { done(std::move(page)); });
  });
}

void DeferringStore::write_frozen() {
  if (std::exchange(asked_, frozen()) == frozen()) return;
  pending_.emplace_back([this, position = asked_] { finish_write(position); });
}

void DeferringStore::hash(HashDone done, CallerProbe /*caller*/) {
  kv::StateHash now;
  MemoryStore::hash([&now](const kv::StateHash& hash) { now = hash; });
  pending_.emplace_back([now, done = std::move(done)] { done(now); });
}

}  // namespace rkv::contract
