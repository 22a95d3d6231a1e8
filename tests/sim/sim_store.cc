#include "sim/sim_store.h"

#include <optional>
#include "base/check.h"
#include "sim/draw.h"

namespace rkv::sim {

void StateImage::handle(EventKind kind, std::uint64_t argument) {
  RKV_CHECK(kind == EventKind::kStoreWritten || kind == EventKind::kStoreRead,
            "not an event of a store");
  if (store_ == nullptr || argument != process_) return;
  if (host_.put_off(*this, kind, argument)) return;
  if (kind == EventKind::kStoreWritten) return store_->finish_write();
  const std::function<void()> answer = std::move(store_->late_answers_.front());
  store_->late_answers_.pop_front();
  answer();
}

SimStore::SimStore(StateImage& image, Watcher watcher, SavedWatcher saved_watcher)
    : image_(image),
      watcher_(std::move(watcher)),
      saved_watcher_(std::move(saved_watcher)),
      state_(*image.state_),
      late_share_(draw_chance(image.random_, 0.3) ? 0.3 * draw_unit(image.random_) : 0),
      durable_(image.position()) {
  RKV_CHECK(image_.store_ == nullptr, "a state is opened by one process at a time");
  image_.store_ = this;
  ++image_.process_;
}

SimStore::~SimStore() { image_.store_ = nullptr; }

void SimStore::get_head(std::string_view key, GetDone done) {
  if (late_share_ == 0 || !draw_chance(image_.random_, late_share_))
    return get(key, std::move(done));
  get(key, [&](const kv::Entry* entry) {
    late_answers_.emplace_back(
        [done, head = entry == nullptr ? std::nullopt : std::optional(*entry)] {
          done(head ? &*head : nullptr);
        });
  });
  image_.scheduler_.after(draw_exponential(image_.random_, microseconds(500)), image_,
                          EventKind::kStoreRead, image_.process_);
}

void SimStore::apply(Position position, std::vector<kv::Change> changes, kv::OtherChanges others) {
  if (watcher_) watcher_(position, changes, others);
  unwritten_.push_back({position, changes, others});
  state_.apply(position, std::move(changes), std::move(others));
}

void SimStore::write_frozen() {
  if (writing_ != 0) {
    again_ = true;
  } else if (frozen_ > durable_) {
    begin_write();
  }
}

void SimStore::begin_write() {
  writing_ = frozen_;
  constexpr Duration kWriteMin = milliseconds(1);
  constexpr Duration kWriteMean = milliseconds(5);
  image_.scheduler_.after(kWriteMin + draw_exponential(image_.random_, kWriteMean), image_,
                          EventKind::kStoreWritten, image_.process_);
}

void SimStore::finish_write() {
  while (!unwritten_.empty() && unwritten_.front().position <= writing_) {
    Unwritten& first = unwritten_.front();
    image_.state_->apply(first.position, std::move(first.changes), std::move(first.others));
    unwritten_.pop_front();
  }
  durable_ = std::exchange(writing_, 0);
  if (saved_watcher_) saved_watcher_(durable_);
  if (std::exchange(again_, false) && frozen_ > durable_) begin_write();
  if (listener_) listener_(durable_);
}

}  // namespace rkv::sim
