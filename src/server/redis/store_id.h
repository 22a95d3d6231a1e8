#pragma once

#include <functional>

#include "base/ids.h"
#include "os/net/event_loop.h"
#include "server/redis/link.h"

namespace rkv::redis {

// Finds the id of the store in Redis. The first rkvd draws it. Tries until it succeeds. For the
// loop's thread.
class StoreId {
 public:
  // Sends a command about kStoreKey. `done` gets a missing reply if Redis cannot be asked.
  using Ask = std::function<void(const Arguments& command, Link::Done done)>;
  // Is called once, with the id of the store.
  using Identified = std::function<void(const ClusterId& store)>;

  // `own_id` is the id of a new store. The loop must outlive the object.
  StoreId(net::EventLoop& loop, const ClusterId& own_id, Ask ask, Identified identified);
  ~StoreId();
  StoreId(const StoreId&) = delete;
  StoreId& operator=(const StoreId&) = delete;

  // Asks now, unless the id is known or an answer is awaited.
  void find();

 private:
  void read();
  void end(const Reply& reply);

  net::EventLoop& loop_;
  const ClusterId own_id_;
  const Ask ask_;
  Identified identified_;  // empty when it has been called
  bool is_asking_ = false;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::redis
