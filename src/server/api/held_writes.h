#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "base/status.h"
#include "model/kv/command.h"
#include "store/cache/store.h"

namespace rkv::api {

// The writes that cannot be checked yet. The guards of a transaction need the sizes of the values
// that it reads, and the cache may lack them. Later writes wait behind these, and so keep their
// order. For the loop's thread.
class HeldWrites {
 public:
  // While the held writes need this many keys from disk, further such writes are refused.
  static constexpr std::size_t kUnknownKeysMax = 1024;

  // `store` must outlive the object, and run no callback after its end.
  explicit HeldWrites(kv::Store& store) : store_(store) {}

  bool must_hold(const kv::Command& command) const;
  // `go` runs once: with kBusy, or with success while the store knows those sizes.
  using Go = std::move_only_function<void(const Status& status)>;
  void hold(const kv::Transaction* transaction, Go go);

 private:
  struct Held {
    std::vector<std::string> keys;  // whose values it reads
    std::size_t unknown = 0;        // of them, when it came
    Go go;
  };

  void release();
  void release_first();

  kv::Store& store_;
  std::deque<Held> held_;  // bounded by the calls that the server takes
  std::size_t unknown_keys_ = 0;
  bool is_waiting_ = false;    // for the keys of the first one
  bool is_releasing_ = false;  // release() is on the stack
};

}  // namespace rkv::api
