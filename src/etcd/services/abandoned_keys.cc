#include "etcd/services/abandoned_keys.h"

#include <memory>
#include <utility>

#include "etcd/keys/txn_run.h"
#include "etcd/services/lock_queue.h"

namespace rkv::etcd {
namespace {

std::size_t bytes_of(const AbandonedKeys::Key& key) {
  return sizeof key + key.lock.size() + key.key.size();
}

}  // namespace

void AbandonedKeys::add(Key key) {
  if (bytes_ + bytes_of(key) > kBytesMax) {
    return upstream_.warn("too many waiters of locks have left: a key stays until its lease ends");
  }
  bytes_ += bytes_of(key);
  waiting_.push_back(std::move(key));
  pause_.start({}, [this] { go_on(); });
}

void AbandonedKeys::go_on() {
  while (!waiting_.empty() && under_way_ < kRemovalsAtOnce) {
    const Key key = std::move(waiting_.front());
    waiting_.pop_front();
    ++under_way_;
    key.is_created ? remove(key, {}) : find_holder(key);
  }
}

void AbandonedKeys::find_holder(const Key& key) {
  pb::RangeRequest range = queue_of(key.lock, pb::RangeRequest::ASCEND, 1);
  range.set_keys_only(true);
  const auto on_read = [this, key](const Error& error, const pb::RangeResponse& first) {
    if (!error.ok() || first.kvs().empty()) return end_attempt(key, error);
    const pb::KeyValue& holder = first.kvs(0);
    if (holder.key() == key.key) return end_attempt(key, {});
    pb::TxnRequest txn;
    require_created(txn, holder.key(), holder.create_revision());
    remove(key, std::move(txn));
  };
  ranges_.read(std::make_shared<UnaryCall>(upstream_, memory_), std::move(range), on_read);
}

void AbandonedKeys::remove(const Key& key, pb::TxnRequest txn) {
  if (key.generation != upstream_.view().generation()) return end_attempt(key, {});
  if (key.put_at != 0) require_modified(txn, key.key, key.put_at);
  then_delete(txn, key.key);
  else_read(txn, key.key);
  const auto on_done = [this, key](const Error& error, const pb::TxnResponse& done) {
    if (!error.ok() || done.succeeded()) return end_attempt(key, error);
    end_attempt(key, {}, key.put_at == 0 || found_in(done).mod_revision() == key.put_at);
  };
  run_txn(ranges_, std::make_shared<UnaryCall>(upstream_, memory_), std::move(txn),
          LongDelete::kRefuse, on_done);
}

void AbandonedKeys::end_attempt(const Key& key, const Error& error, bool has_new_holder) {
  --under_way_;
  const bool is_passing =
      error.code == Code::kUnavailable || error == kTooManyRequests || error == kNoSpace;
  if (is_passing || has_new_holder) {
    waiting_.push_back(key);
  } else {
    bytes_ -= bytes_of(key);
  }
  pause_.start(is_passing ? kRetryPause : Duration(), [this] { go_on(); });
}

}  // namespace rkv::etcd
