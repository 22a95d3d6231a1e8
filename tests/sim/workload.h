#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/random.h"
#include "model/kv/command.h"
#include "model/kv/scan.h"
#include "model/kv/transaction.h"
#include "server/replica/manager.h"
#include "sim/linearizability/operation.h"
#include "sim/schedule.h"

namespace rkv::sim {

// A request of a client.
struct Request {
  enum class What { kWrite, kGet, kGetMany, kList };

  What what = What::kGet;
  std::size_t group = 0;  // group of its keys
  kv::Command command;  // for a write: the command without its id; for a get: the key; for several
                        // keys: the transaction
  kv::Scan scan;        // for a listing: its next page
  kv::ReadOptions options;
  Duration staleness_checked;  // with max_staleness; checked by true time, which no replica knows
  bool is_recorded = true;     // whether recordings can represent it
  bool is_bank = false;        // it reads all accounts
};

// Turns the steps of a schedule into requests of clients. Keys are divided into groups, and a
// request uses the keys of one group, so that the search through the recording of a group stays
// small:
// - single keys, with text in them, and counters;
// - accounts, between which amounts are moved: their sum is always zero;
// - a few keys for transactions of any kind;
// - more keys, whose ranges are removed and whose revisions are compared: not in the recording.
class Workload {
 public:
  struct Options {
    bool has_total_order = true;
    // Whether transactions may be refused because of the values that they find. (Then their results
    // are not counted.)
    bool has_refusals = true;
    // A group is not used any more when it has this many operations whose outcome is unknown.
    int unknown_max = 10;
    int unknown_together_max = 4;  // the same for groups with transactions
    std::size_t value_size = 0;    // smallest size, for plain puts
  };

  explicit Workload(const Options& options) : options_(options) {}

  // `name` must be different for each write.
  Request make(const Step& step, const std::string& name);
  // The outcome of an operation of this group is unknown.
  void unknown(std::size_t group);
  // A client has seen this entry of a key.
  void saw(const std::string& key, std::uint64_t version, std::string_view value);

 private:
  static constexpr std::size_t kSingles = 5;
  static constexpr std::size_t kCounters = 2;
  static constexpr std::size_t kBank = kSingles + kCounters;
  static constexpr std::size_t kMixed = kBank + 1;
  static constexpr std::size_t kBulk = kMixed + 1;
  static constexpr std::size_t kGroups = kBulk + 1;
  struct Group {
    int generation = 0;
    int unknown = 0;
  };
  struct Seen {
    std::uint64_t version = 0;
    std::string value;
  };

  std::string key_of(std::size_t group, std::size_t index) const;
  kv::Compare make_compare(const std::string& key, Random& random) const;
  kv::Step make_step(const std::string& key, const std::string& name, Random& random) const;
  void make_transfer(kv::Transaction& transaction, Random& random) const;
  void make_mixed(kv::Transaction& transaction, const std::string& name, Random& random) const;
  void make_bulk(kv::Transaction& transaction, const std::string& name, Random& random) const;
  void make_single(StepKind kind, kv::Transaction& transaction, const std::string& key,
                   const std::string& name, Random& random) const;
  void make_many(Request& request, Random& random) const;
  void make_listing(Request& request, Random& random) const;
  void draw_consistency(Request& request, StepKind kind, Random& random) const;

  const Options options_;
  std::array<Group, kGroups> groups_;
  std::map<std::string, Seen> seen_;
};

// ---- Conversions for recordings ----

linearizability::Transaction to_recording(const kv::Transaction& transaction);
linearizability::TransactionResult to_recording(const kv::StepsResult& result);

}  // namespace rkv::sim
