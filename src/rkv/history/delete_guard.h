#pragma once

#include <cstdint>

#include "base/status.h"
#include "client/core/client.h"
#include "rkv/history/review.h"
#include "rkv/io/session.h"

namespace rkv::cli {

// For `del` on a terminal: asks before a delete that the history may not hold, and prints the undo
// afterwards. It does nothing for a script, without paxos, or if the caller may not read the keys.
class DeleteGuard {
 public:
  // All arguments must outlive the object.
  DeleteGuard(const Options& options, const Session& session, client::Client& client)
      : options_(options), session_(session), client_(client) {}

  // Looks at the history of these keys. It fails only if the cluster does not serve.
  Status look(const client::Range& keys);
  // After that, for a range. A failure means that the delete must not begin.
  Status ask_if_too_large(const client::Range& range);
  bool is_active() const { return next_ != 0; }
  // A bound of 0 is not known.
  void print_undo(Revisions revisions) const;

 private:
  const Options& options_;
  const Session& session_;
  client::Client& client_;
  Position next_ = 0;             // the first revision after look()
  std::uint64_t room_bytes_ = 0;  // of the history
  bool fits_ = true;
};

}  // namespace rkv::cli
