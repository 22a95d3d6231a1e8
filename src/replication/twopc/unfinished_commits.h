#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/sequence_map.h"
#include "replication/twopc/twopc_context.h"

namespace rkv::twopc {

// The commits of a coordinator that some participant may not have on disk. Their records stay in
// the log. A commit is finished when its decision is durable and every member has acknowledged it.
class UnfinishedCommits {
 public:
  // Members as bits, by their places in the context.
  using Members = std::uint32_t;
  struct Commit {
    std::uint64_t record = 0;  // its number
    bool is_durable = false;
    Members missing = 0;  // have not acknowledged it
  };

  explicit UnfinishedCommits(Context& context) : context_(context) {}

  void add(const TxnId& id, const Commit& commit);
  // Null if the commit is finished, or never was.
  const Commit* find(const TxnId& id) { return get(id); }
  std::size_t size() const;
  // The oldest commit; nothing if all are finished.
  std::optional<TxnMark> first();

  // The decision is durable. Returns false if the commit is not here, because of a stop().
  bool decided(const TxnId& id);
  void acknowledged(const TxnId& id, Members from);
  // The member at place i is now at places[i]. It has left if there is no such place.
  void move_members(const std::vector<std::size_t>& places);

  // Forgets all commits. Their records stay in the log until end_stop().
  void stop();
  void end_stop();

  // Calls visit(id, commit) for each, the lowest first.
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const auto& [incarnation, commits] : commits_) {
      commits.for_each([&, incarnation = incarnation](std::uint64_t number, const Commit& commit) {
        visit(TxnId{context_.options.self, incarnation, number}, commit);
      });
    }
  }

 private:
  Commit* get(const TxnId& id);
  void finish_if_complete(const TxnId& id, const Commit& commit);

  Context& context_;
  std::map<Incarnation, SequenceMap<Commit>> commits_;  // by transaction id
  std::vector<std::uint64_t> records_of_stopped_;
};

}  // namespace rkv::twopc
