#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace rkv::etcd {

// A transaction of rkv has no nested one, and no put that keeps the value or the lease of its key.
// A Txn with either runs in two stages. Probes read the keys that decide what it does. Then a plain
// call does that, on the condition that all these keys are unchanged. All of this is pure.

// For a call that has passed check_txn(), as all below.
bool needs_probes(const pb::TxnRequest& request);

// One attempt to make the plain call. As in etcd, all compares see the state before the call.
class TxnPath {
 public:
  // `request` must outlive the object.
  explicit TxnPath(const pb::TxnRequest& request) : request_(request), undecided_(&request) {}

  // The next read; nothing if the plain call is complete. Give its reply to on_probed().
  std::optional<pb::TxnRequest> next_probe();
  enum class Verdict {
    kGoOn,
    kChanged,     // a key of an earlier probe has changed, so the path is void
    kKeyMissing,  // in one state, the path holds, and a put keeps something of a missing key
  };
  [[nodiscard]] Verdict on_probed(const pb::TxnResponse& probed);

  // After the last probe, and once. The call fails its compares if a probed key has changed.
  pb::TxnRequest take_plain();
  // Gives the reply to the plain call, which has succeeded, the shape of the original call.
  void nest(pb::TxnResponse& reply) const;

 private:
  struct Place {
    const pb::TxnRequest* request = nullptr;
    bool succeeds = false;
    int step = 0;  // the next one of its branch
  };
  void enter(bool succeeds);
  void add_guards(pb::TxnRequest& txn) const;
  Verdict fill_kept(const pb::TxnResponse& probed);

  const pb::TxnRequest& request_;
  const pb::TxnRequest* undecided_;  // its compares come next; null: the steps of places_ do
  std::vector<Place> places_;        // from the outermost call to the present one
  std::vector<bool> choices_;        // of the calls on the path, in the order of their beginnings
  std::vector<std::string> probed_keys_;                      // of the last probe, in its order
  std::set<std::pair<std::string, std::int64_t>> revisions_;  // of all probed keys; 0: missing
  pb::TxnRequest plain_;
};

}  // namespace rkv::etcd
