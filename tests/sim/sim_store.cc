#include "sim/sim_store.h"

#include "base/check.h"
#include "sim/draw.h"

namespace rkv::sim {
namespace {

// No rows, a few, or all of them.
kv::CachedStore::Memory draw_memory(Random& random, bool may_evict) {
  const double which = draw_unit(random);
  if (!may_evict || which < 0.3) return {};
  return {which < 0.45 ? 0 : which < 0.85 ? draw_between(random, 300, 6000) : SIZE_MAX, true};
}

}  // namespace

SharedState StateImage::copy() const {
  const auto state = std::make_shared<kv::SavedState>(*state_);
  state->history = {};
  state->counts = {};
  return state;
}

const std::shared_ptr<kv::SavedState>& StateImage::power_on() {
  state_->history.cut_power(random_);
  state_->counts.cut_power(random_);
  const double which = draw_unit(random_);
  state_->history_bytes_max = which < 0.2   ? 0
                              : which < 0.6 ? draw_between(random_, 500, 50'000)
                                            : 10'000'000;
  return state_;
}

void StateImage::handle(EventKind kind, std::uint64_t argument) {
  RKV_CHECK(kind == EventKind::kStoreWritten || kind == EventKind::kStoreRead,
            "not an event of a store");
  if (store_ == nullptr || argument != process_) return;
  if (host_.put_off(*this, kind, argument)) return;
  if (kind == EventKind::kStoreWritten) return store_->end_write();
  std::vector<std::function<void()>>& tasks = store_->late_tasks_;
  std::swap(tasks[random_.below(tasks.size())], tasks.back());
  const std::function<void()> task = std::move(tasks.back());
  tasks.pop_back();
  task();
}

SimStore::SimStore(StateImage& image, bool may_evict, Watcher watcher, SavedWatcher saved_watcher)
    : MemoryStore{image.power_on(), draw_memory(image.random_, may_evict)},
      image_(image),
      watcher_(std::move(watcher)),
      saved_watcher_(std::move(saved_watcher)),
      slow_share_(draw_chance(image.random_, 0.5) ? 0.05 : 0) {
  RKV_CHECK(image_.store_ == nullptr, "a state is opened by one process at a time");
  image_.store_ = this;
  ++image_.process_;
}

SimStore::~SimStore() { image_.store_ = nullptr; }

// Some reads take so long that a change of their key is saved meanwhile.
void SimStore::later(std::function<void()> task) {
  if (failed_reads_ != nullptr) return void(++*failed_reads_);
  late_tasks_.push_back(std::move(task));
  const Duration mean =
      draw_chance(image_.random_, slow_share_) ? milliseconds(30) : microseconds(200);
  image_.scheduler_.after(draw_exponential(image_.random_, mean), image_, EventKind::kStoreRead,
                          image_.process_);
}

std::uint64_t SimStore::clock_s() const {
  return static_cast<std::uint64_t>(image_.scheduler_.now().ns / seconds(1).ns);
}

void SimStore::apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) {
  if (watcher_) watcher_(position, changes, others);
  MemoryStore::apply(position, std::move(changes), std::move(others));
}

void SimStore::write_frozen() {
  if (writing_ != 0) {
    again_ = true;
  } else if (frozen() > durable()) {
    begin_write();
  }
}

void SimStore::begin_write() {
  writing_ = frozen();
  write_files(writing_);
  constexpr Duration kWriteMin = milliseconds(1);
  constexpr Duration kWriteMean = milliseconds(5);
  image_.scheduler_.after(kWriteMin + draw_exponential(image_.random_, kWriteMean), image_,
                          EventKind::kStoreWritten, image_.process_);
}

void SimStore::end_write() {
  const Position written = std::exchange(writing_, 0);
  write_to_disk(written);
  if (saved_watcher_) saved_watcher_(written);
  if (std::exchange(again_, false) && frozen() > written) begin_write();
  finish_write(written);
}

}  // namespace rkv::sim
