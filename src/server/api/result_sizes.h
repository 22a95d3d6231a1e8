#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/key_hash.h"
#include "base/time.h"
#include "model/kv/command.h"

namespace rkv::api {

// Tells how long the result of a write will probably be. A result may return a value that an
// earlier write is still about to store. So the sizes of the long values that this replica has
// proposed lately count too. For one thread.
class ResultSizes {
 public:
  using StoredSize = absl::FunctionRef<std::size_t(std::string_view key)>;

  // `seed` must be secret: see KeyHash.
  explicit ResultSizes(std::uint64_t seed) : hash_{seed} {}

  // In bytes; 0 for a command that is no transaction. Notes the values that the command writes.
  std::size_t expect(const kv::Command& command, StoredSize stored, TimePoint now);

 private:
  static constexpr std::size_t kNotedMax = 4096;
  struct Noted {
    std::size_t hash = 0;  // of the key
    std::size_t size = 0;
    TimePoint until = kLongAgo;
  };
  std::size_t expect(const std::vector<kv::Step>& steps, StoredSize stored, TimePoint now);
  std::size_t noted_size(std::string_view key, TimePoint now) const;
  void note(std::string_view key, std::size_t size, TimePoint now);

  const KeyHash hash_;
  std::vector<Noted> noted_{kNotedMax};  // a key takes the place of another one
};

}  // namespace rkv::api
