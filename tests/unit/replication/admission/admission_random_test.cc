#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "replication/admission/admission.h"

namespace rkv::admission {
namespace {

// A machine's data directory: its record, and the writes that its log has.
struct Directory {
  Record record;
  std::set<int> writes;
  std::uint64_t batches = 1;
};

struct Machine {
  Directory directory;
  std::optional<Directory> copy;
  std::optional<Admission> process;
  TimePoint started_at;
  bool is_lost = false;  // its disk, or the end of it, was lost once
};

// Clusters whose machines meet, stop, start, lose their disks and get old copies back at random.
// Paxos is reduced to a write that a majority takes. No majority that works together may lack one.
class AdmissionRandomTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AdmissionRandomTest);
  CPPUNIT_TEST(no_majority_lacks_an_acknowledged_write);
  CPPUNIT_TEST_SUITE_END();

 public:
  void no_majority_lacks_an_acknowledged_write() {
    std::size_t writes = 0;
    std::size_t lost = 0;
    for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
      run(seed);
      writes += static_cast<std::size_t>(written_);
      for (const auto& [id, machine] : machines_) lost += machine.is_lost ? 1 : 0;
    }
    // It has tested something.
    CPPUNIT_ASSERT_MESSAGE(std::to_string(writes) + " writes, " + std::to_string(lost) + " lost",
                           writes > 1500 && lost > 300);
  }

 private:
  void run(std::uint64_t seed) {
    random_ = Random(seed);
    now_ = TimePoint{1'000'000'000};
    written_ = 0;
    machines_.clear();
    ids_.clear();
    for (std::uint32_t id = 1; id <= (seed % 2 == 0 ? 3U : 5U); ++id) ids_.push_back(ReplicaId{id});
    for (const ReplicaId id : ids_) make(id);
    for (int step = 0; step < 250; ++step) {
      act();
      check(seed, step);
    }
  }

  void act() {
    const ReplicaId id = ids_[random_.below(ids_.size())];
    Machine& machine = machines_[id];
    switch (random_.below(16)) {
      case 0:
        machine.process.reset();
        for (auto& [other, each] : machines_) {
          if (each.process && other != id) each.process->lost(id, "gone", now_);
        }
        return;
      case 1:
      case 2:
        return start(id);
      case 3:
        return pass(milliseconds(static_cast<std::int64_t>(random_.below(2000))));
      case 4:
      case 5:
        return write(id);
      case 6:
        machine.copy = machine.directory;
        return;
      case 7:
        if (may_lose(machine) && (written_ > 0 || random_.below(10) == 0)) make(id);
        return;
      case 8:
        // What nobody was told is not noticed.
        if (machine.copy && may_lose(machine) && all_know(id)) {
          machine.is_lost = true;
          machine.directory = *machine.copy;
          start(id);
        }
        return;
      default:
        // The founding of a cluster is to be met in the middle, too.
        if (written_ == 0) {
          meet(id, ids_[random_.below(ids_.size())]);
        } else {
          meet_all();
        }
    }
  }

  // Paxos bears the loss of less than half of the disks, over all its time.
  bool may_lose(const Machine& machine) const {
    const auto lost = std::count_if(machines_.begin(), machines_.end(),
                                    [](const auto& each) { return each.second.is_lost; });
    return machine.is_lost || 2 * (lost + 1) < static_cast<std::ptrdiff_t>(ids_.size());
  }
  bool all_know(ReplicaId id) const {
    const Directory& own = machines_.at(id).directory;
    return std::all_of(machines_.begin(), machines_.end(), [&](const auto& each) {
      const auto known = each.second.directory.record.peers.find(id);
      return each.first == id ||
             (known != each.second.directory.record.peers.end() &&
              known->second == Progress{own.record.starts.back().id, own.batches});
    });
  }

  void make(ReplicaId id) {
    Machine& machine = machines_[id];
    machine.is_lost = !machine.directory.record.starts.empty();
    machine.copy.reset();
    machine.directory = Directory();
    machine.directory.record.disk.bytes.fill(static_cast<std::uint8_t>(random_.next()));
    start(id);
  }
  void start(ReplicaId id) {
    Machine& machine = machines_.at(id);
    for (auto& [other, each] : machines_) {
      if (each.process && other != id) each.process->lost(id, "gone", now_);
    }
    machine.directory.record.begin(random_.next() | 1, machine.directory.batches);
    machine.started_at = now_;
    machine.process.emplace(Admission::Options{id, ids_, {}}, machine.directory.record, now_);
    save();
  }
  void pass(Duration time) {
    now_ = now_ + time;
    for (auto& [id, machine] : machines_) {
      if (!machine.process) continue;
      machine.process->has_asked_for(now_ - machine.started_at, {}, now_);
      machine.process->tick(now_);
    }
    save();
  }
  void save() {
    for (auto& [id, machine] : machines_) {
      if (!machine.process) continue;
      while (const std::optional<Record> record = machine.process->take_record(now_)) {
        machine.directory.record = *record;
        machine.process->saved(now_);
      }
    }
  }
  // Some of them, as a connection may be missing.
  void meet_all() {
    for (const ReplicaId one : ids_) {
      for (const ReplicaId other : ids_) {
        if (random_.below(4) != 0) meet(one, other);
      }
    }
  }
  void meet(ReplicaId one, ReplicaId other) {
    Machine& caller = machines_.at(one);
    Machine& called = machines_.at(other);
    if (one == other || !caller.process || !called.process) return;
    const Meeting call = caller.process->meeting_for(other, 0, caller.directory.batches);
    called.process->met(one, call, now_);
    const Meeting answer =
        called.process->meeting_for(one, call.self.start, called.directory.batches);
    const bool is_lost = random_.below(8) == 0;
    if (!is_lost) caller.process->answered(other, answer, now_);
    save();
  }

  bool work_together(ReplicaId one, ReplicaId other) const {
    const Machine& a = machines_.at(one);
    const Machine& b = machines_.at(other);
    if (!a.process || !b.process || !a.process->problem().empty()) return false;
    return one == other || (a.process->takes(other, b.directory.record.starts.back().id) &&
                            b.process->takes(one, a.directory.record.starts.back().id));
  }
  std::vector<ReplicaId> partners(ReplicaId id) const {
    std::vector<ReplicaId> all;
    for (const ReplicaId other : ids_) {
      if (work_together(id, other)) all.push_back(other);
    }
    return all;
  }
  std::size_t majority() const { return ids_.size() / 2 + 1; }

  // Exactly a majority takes it; within a second those that are connected hear how far each is.
  void write(ReplicaId leader) {
    std::vector<ReplicaId> takers = partners(leader);
    if (takers.size() < majority()) return;
    while (takers.size() > majority()) {
      const std::size_t dropped = random_.below(takers.size());
      if (takers[dropped] != leader) {
        takers.erase(takers.begin() + static_cast<std::ptrdiff_t>(dropped));
      }
    }
    ++written_;
    for (const ReplicaId taker : takers) {
      machines_.at(taker).directory.writes.insert(written_);
      ++machines_.at(taker).directory.batches;
    }
    pass(seconds(1));
    for (int round = 0; round < 3; ++round) meet_all();
    pass(seconds(1));
  }

  void check(std::uint64_t seed, int step) const {
    for (const ReplicaId leader : ids_) {
      const std::vector<ReplicaId> group = partners(leader);
      for (int write = 1; write <= written_; ++write) {
        const auto lacking = std::count_if(group.begin(), group.end(), [&](ReplicaId id) {
          return !machines_.at(id).directory.writes.contains(write);
        });
        CPPUNIT_ASSERT_MESSAGE("seed " + std::to_string(seed) + ", step " + std::to_string(step) +
                                   ": a majority around replica " + std::to_string(leader.value) +
                                   " lacks write " + std::to_string(write),
                               lacking < static_cast<std::ptrdiff_t>(majority()));
      }
    }
  }

  Random random_{1};
  TimePoint now_;
  int written_ = 0;
  std::vector<ReplicaId> ids_;
  std::map<ReplicaId, Machine> machines_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(AdmissionRandomTest);

}  // namespace
}  // namespace rkv::admission
