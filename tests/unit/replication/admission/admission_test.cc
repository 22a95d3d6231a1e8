#include "replication/admission/admission.h"

#include <cppunit/extensions/HelperMacros.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace rkv::admission {
namespace {

constexpr ReplicaId kA{1};
constexpr ReplicaId kB{2};
constexpr ReplicaId kC{3};
constexpr Duration kPatience = Admission::kPatience;

DiskId disk(std::uint8_t number) {
  DiskId disk;
  disk.bytes.fill(number);
  return disk;
}

// Replicas whose data directories are records, and who meet when a test says so. The stories are
// those that the model of these rules has found to go wrong without them.
class AdmissionTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AdmissionTest);
  CPPUNIT_TEST(a_new_cluster_serves_when_all_have_met);
  CPPUNIT_TEST(who_knows_that_the_cluster_is_founded_tells_the_others);
  CPPUNIT_TEST(a_founded_cluster_goes_on_without_one);
  CPPUNIT_TEST(a_new_disk_is_refused_by_all);
  CPPUNIT_TEST(a_disk_that_is_lost_while_the_cluster_is_founded_is_noticed);
  CPPUNIT_TEST(an_old_copy_never_serves_again);
  CPPUNIT_TEST(an_old_copy_is_noticed_when_the_one_that_knows_it_is_back);
  CPPUNIT_TEST(an_old_copy_is_noticed_though_an_answer_was_lost);
  CPPUNIT_TEST(of_two_processes_the_second_one_waits);
  CPPUNIT_TEST(a_healthy_restart_serves_after_a_moment);
  CPPUNIT_TEST(a_start_waits_for_a_second_a_lease_or_a_connected_peer);
  CPPUNIT_TEST(a_new_member_does_not_renew_the_wait);
  CPPUNIT_TEST(directories_without_disk_ids_work_together);
  CPPUNIT_TEST(an_upgraded_cluster_refuses_a_new_disk);
  CPPUNIT_TEST(different_replicas_files_keep_an_upgraded_replica_from_serving);
  CPPUNIT_TEST(a_replicas_file_with_missing_lines_never_completes_an_upgraded_replica);
  CPPUNIT_TEST(a_list_that_seems_complete_does_not_end_the_comparison_of_files);
  CPPUNIT_TEST(a_record_is_read_as_it_was_written);
  CPPUNIT_TEST(a_long_past_is_cut);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    now_ = TimePoint{1'000'000'000};
    next_start_ = 1;
    next_disk_ = 1;
    disks_.clear();
    running_.clear();
  }

  void a_new_cluster_serves_when_all_have_met() {
    make(kA);
    make(kB);
    meet_all();
    CPPUNIT_ASSERT(!serves(kA) && !serves(kB));
    CPPUNIT_ASSERT_EQUAL(std::string("the cluster is new: it serves when all its replicas have met "
                                     "once; not reached yet: replica 3"),
                         running_.at(kA)->problem());
    make(kC);
    meet_all();
    CPPUNIT_ASSERT(serves(kA) && serves(kB) && serves(kC));
    CPPUNIT_ASSERT(work_together(kA, kB) && work_together(kB, kC) && work_together(kA, kC));
  }

  // A and B have served, and C has only written down the disks when A stops for good.
  void who_knows_that_the_cluster_is_founded_tells_the_others() {
    make_all();
    for (int i = 0; i < 2; ++i) {
      meet(kA, kB);
      meet(kA, kC);
      meet(kB, kC);
    }
    meet(kA, kB);
    meet(kA, kB);
    CPPUNIT_ASSERT(serves(kB));
    stop(kA);
    meet(kB, kC);
    meet(kC, kB);
    meet(kB, kC);
    CPPUNIT_ASSERT(serves(kC) && work_together(kB, kC));
  }

  void a_founded_cluster_goes_on_without_one() {
    found();
    stop(kA);
    restart(kB);
    meet_all();
    CPPUNIT_ASSERT(!serves(kB));  // A may remember something
    pass(kPatience);
    meet_all();
    CPPUNIT_ASSERT(serves(kB) && work_together(kB, kC));
  }

  void a_new_disk_is_refused_by_all() {
    found();
    stop(kC);
    make(kC);
    pass(kPatience);
    meet_all();
    CPPUNIT_ASSERT(!serves(kC) && !work_together(kA, kC) && work_together(kA, kB));
    const std::string reason = running_.at(kC)->problem();
    CPPUNIT_ASSERT_MESSAGE(reason, reason.starts_with("replica 3 has a new disk"));
    CPPUNIT_ASSERT_EQUAL(reason, running_.at(kA)->why_down(kC));
    // A refused replica waits for nothing, also while another one is silent.
    stop(kC);
    stop(kB);
    make(kC);
    meet(kA, kC);
    pass(kPatience);
    CPPUNIT_ASSERT(!serves(kC));
    CPPUNIT_ASSERT(running_.at(kC)->next_tick() > now_);
  }

  void a_disk_that_is_lost_while_the_cluster_is_founded_is_noticed() {
    make_all();
    meet(kA, kB);
    meet(kA, kC);  // A has all disks, and writes them down
    stop(kC);
    make(kC);
    meet_all();
    meet_all();
    CPPUNIT_ASSERT(!serves(kA) && !serves(kB) && !serves(kC));
    const std::string reason = running_.at(kC)->problem();
    CPPUNIT_ASSERT_MESSAGE(reason, reason.contains("create them again"));
  }

  void an_old_copy_never_serves_again() {
    found();
    const Record copy = disks_.at(kC);
    batches_[kC] = 10;
    pass(seconds(2));
    meet_all();
    meet_all();
    stop(kC);
    disks_[kC] = copy;
    batches_[kC] = 5;
    restart(kC);
    meet_all();
    CPPUNIT_ASSERT(!serves(kC) && !work_together(kA, kC));
    restart(kC);
    pass(kPatience);
    CPPUNIT_ASSERT(!serves(kC));
    const std::string reason = running_.at(kC)->problem();
    CPPUNIT_ASSERT_MESSAGE(reason, reason.contains("old copy"));
  }

  void an_old_copy_is_noticed_when_the_one_that_knows_it_is_back() {
    found();
    const Record copy = disks_.at(kC);
    restart(kC);
    meet(kA, kC);
    meet(kA, kC);
    pass(kPatience);
    meet(kA, kC);
    stop(kA);
    stop(kC);
    disks_[kC] = copy;
    restart(kC);
    pass(kPatience);
    meet_all();
    CPPUNIT_ASSERT(serves(kC));  // only A knew of the later start
    restart(kA);
    meet_all();
    CPPUNIT_ASSERT(!serves(kC));
  }

  // The peer must not replace its memory of the later start before the copy has heard of it.
  void an_old_copy_is_noticed_though_an_answer_was_lost() {
    found();
    const Record copy = disks_.at(kC);
    batches_[kC] = 10;
    pass(seconds(2));
    meet_all();
    stop(kB);
    stop(kC);
    disks_[kC] = copy;
    batches_[kC] = 5;
    restart(kC);
    pass(kPatience);
    for (int i = 0; i < 3; ++i) {
      running_.at(kA)->met(kC, running_.at(kC)->meeting_for(kA, 0, batches_[kC]), now_);
      save();
    }
    CPPUNIT_ASSERT(!running_.at(kA)->takes(kC, disks_.at(kC).starts.back().id));
    meet(kC, kA);
    CPPUNIT_ASSERT(!serves(kC));
  }

  void of_two_processes_the_second_one_waits() {
    found();
    // Another process with a copy that is as new: its start is not known to anybody.
    Record copy = disks_.at(kC);
    copy.begin(next_start_++, batches_[kC]);
    Admission second({kC, {kA, kB, kC}, {}}, copy, now_);
    Admission& first = *running_.at(kA);
    const StartId start = copy.starts.back().id;
    first.met(kC, second.meeting_for(kA, 0, 0), now_);
    const Meeting answer = first.meeting_for(kC, start, 0);
    CPPUNIT_ASSERT(answer.has_other_start && !answer.accepts);
    second.answered(kA, answer, now_);
    second.has_asked_for(kPatience, {}, now_ + kPatience);
    CPPUNIT_ASSERT(second.problem().contains("another process"));
    CPPUNIT_ASSERT(!first.takes(kC, start));
    // The first one has ended.
    first.lost(kC, "gone", now_);
    first.met(kC, second.meeting_for(kA, 0, 0), now_);
    CPPUNIT_ASSERT(!first.meeting_for(kC, start, 0).has_other_start);
  }

  void a_healthy_restart_serves_after_a_moment() {
    found();
    for (const ReplicaId id : {kA, kB, kC, kC}) {
      ++batches_[id];
      restart(id);
      meet_all();
      meet_all();
      CPPUNIT_ASSERT_MESSAGE(running_.at(id)->problem(), serves(id));
      CPPUNIT_ASSERT(work_together(kA, kB) && work_together(kB, kC) && work_together(kA, kC));
    }
  }

  void directories_without_disk_ids_work_together() {
    upgrade(kA);
    upgrade(kB);
    upgrade(kC);
    meet_all();
    meet_all();
    CPPUNIT_ASSERT(work_together(kA, kB) && work_together(kA, kC) && work_together(kB, kC));
  }

  void a_start_waits_for_a_second_a_lease_or_a_connected_peer() {
    found();
    const auto expect_wait = [this](Duration time, const std::set<ReplicaId>& connected) {
      restart(kA);
      meet(kA, kB);
      running_.at(kA)->has_asked_for(time - milliseconds(1), connected, now_);
      CPPUNIT_ASSERT(!serves(kA));
      running_.at(kA)->has_asked_for(time, connected, now_);
      CPPUNIT_ASSERT(serves(kA));
    };
    expect_wait(seconds(1), {kB});
    expect_wait(seconds(5), {kB, kC});
    disks_.at(kA).lease = seconds(7);
    expect_wait(seconds(7), {kC});
  }

  void a_new_member_does_not_renew_the_wait() {
    found();
    restart(kA);
    meet_all();
    Admission::Disks disks = disks_.at(kA).disks;
    disks[ReplicaId{4}] = disk(4);
    MembersAt members{7, {}};
    for (const auto& [id, its_disk] : disks)
      members.list.members.push_back({{id, "host"}, its_disk, true, {}});
    running_.at(kA)->set_members(members, disks, std::nullopt, now_);
    CPPUNIT_ASSERT(serves(kA));
  }

  void an_upgraded_cluster_refuses_a_new_disk() {
    upgrade(kA);
    make(kC);
    pass(kPatience);
    meet_all();
    CPPUNIT_ASSERT(serves(kA) && !serves(kC) && !running_.at(kA)->why_down(kC).empty());
  }

  void different_replicas_files_keep_an_upgraded_replica_from_serving() {
    upgrade(kA);
    pass(kPatience);
    CPPUNIT_ASSERT(serves(kA));
    Meeting other;
    other.disk = disk(99);
    other.is_upgraded = true;
    other.self.start = 5;
    other.replicas = {kA, kB};
    running_.at(kA)->answered(kB, other, now_);
    CPPUNIT_ASSERT_EQUAL(std::string("the replicas files differ: that of this replica has replicas "
                                     "1, 2, 3, that of replica 2 has replicas 1, 2"),
                         running_.at(kA)->problem());
  }

  // With the disks of A and B, the list of A would be complete for its own file.
  void a_replicas_file_with_missing_lines_never_completes_an_upgraded_replica() {
    upgrade(kA);
    upgrade(kB);
    running_[kA].emplace(Admission::Options{kA, {kA, kB}, {}}, disks_.at(kA), now_);
    pass(kPatience);
    for (int round = 0; round < 3; ++round) {
      meet(kA, kB);
      CPPUNIT_ASSERT(!serves(kA));
    }
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, disks_.at(kA).disks.size());
  }

  // A has learned the disk of B. Then it gets a file without C, whose disk B knows.
  void a_list_that_seems_complete_does_not_end_the_comparison_of_files() {
    upgrade(kA);
    upgrade(kB);
    pass(kPatience);
    for (int round = 0; round < 3; ++round) {
      meet(kA, kB);
      meet(kB, kA);
    }
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, disks_.at(kA).disks.size());
    upgrade(kC);
    pass(kPatience);
    for (int round = 0; round < 3; ++round) {
      meet(kB, kC);
      meet(kC, kB);
    }
    CPPUNIT_ASSERT_EQUAL(std::size_t{3}, disks_.at(kB).disks.size());
    running_[kA].emplace(Admission::Options{kA, {kA, kB}, {}}, disks_.at(kA), now_);
    pass(kPatience);
    for (int round = 0; round < 3; ++round) {
      meet(kA, kB);
      CPPUNIT_ASSERT(!serves(kA));
    }
  }

  void a_record_is_read_as_it_was_written() {
    found();
    Record record = disks_.at(kB);
    record.refused = "why";
    record.lease = milliseconds(7);
    const Result<Record> read = Record::decode(record.encode());
    CPPUNIT_ASSERT(read.ok() && read.value() == record);
    const std::string bytes = record.encode();
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      CPPUNIT_ASSERT(!Record::decode(std::string_view(bytes).substr(0, size)).ok());
    }
  }

  void a_long_past_is_cut() {
    Record record;
    for (std::uint64_t i = 1; i <= Record::kStartsMax + 5; ++i) record.begin(i, 10 * i);
    CPPUNIT_ASSERT_EQUAL(Record::kStartsMax, record.starts.size());
    CPPUNIT_ASSERT(record.has_been_at({2, 30}));
    CPPUNIT_ASSERT(!record.has_been_at({Record::kStartsMax + 9, 20'000}));
    CPPUNIT_ASSERT(record.has_been_at({Record::kStartsMax + 5, 1'000'000}));
    CPPUNIT_ASSERT(!record.has_been_at({Record::kStartsMax + 4, 1'000'000}));
  }

 private:
  void make(ReplicaId id) {
    Record record;
    record.disk = disk(next_disk_++);
    disks_[id] = record;
    batches_[id] = 1;
    restart(id);
  }
  void make_all() {
    for (const ReplicaId id : {kA, kB, kC}) make(id);
  }
  void found() {
    make_all();
    meet_all();
    meet_all();
    CPPUNIT_ASSERT(serves(kA) && serves(kB) && serves(kC));
  }
  // A directory of the older release, opened by this one.
  void upgrade(ReplicaId id) {
    Record record;
    record.disk = disk(next_disk_++);
    record.is_upgraded = true;
    record.is_founded = true;
    record.disks = {{id, record.disk}};
    disks_[id] = record;
    restart(id);
  }
  void stop(ReplicaId id) {
    running_.erase(id);
    for (auto& [other, admission] : running_) admission->lost(id, "gone", now_);
  }
  void restart(ReplicaId id) {
    stop(id);
    Record& record = disks_.at(id);
    record.begin(next_start_++, batches_[id]);
    running_[id].emplace(Admission::Options{id, {kA, kB, kC}, {}}, record, now_);
  }
  void pass(Duration time) {
    now_ = now_ + time;
    for (auto& [id, admission] : running_) admission->has_asked_for(time, {}, now_);
    save();
  }
  void save() {
    for (auto& [id, admission] : running_) {
      while (const std::optional<Record> record = admission->take_record(now_)) {
        disks_[id] = *record;
        admission->saved(now_);
      }
    }
  }
  // The first one calls the second one.
  void meet(ReplicaId one, ReplicaId other) {
    Admission& caller = *running_.at(one);
    Admission& called = *running_.at(other);
    const Meeting call = caller.meeting_for(other, 0, batches_[one]);
    called.met(one, call, now_);
    caller.answered(other, called.meeting_for(one, call.self.start, batches_[other]), now_);
    save();
  }
  // Until nobody has anything new to tell.
  void meet_all() {
    for (int round = 0; round < 6; ++round) {
      for (const auto& [one, caller] : running_) {
        for (const auto& [other, called] : running_) {
          if (one != other) meet(one, other);
        }
      }
    }
  }
  bool serves(ReplicaId id) const { return running_.at(id)->problem().empty(); }
  bool work_together(ReplicaId one, ReplicaId other) const {
    return running_.at(one)->why_down(other).empty() && running_.at(other)->why_down(one).empty() &&
           running_.at(one)->takes(other, disks_.at(other).starts.back().id);
  }

  TimePoint now_;
  StartId next_start_ = 1;
  std::uint8_t next_disk_ = 1;
  std::map<ReplicaId, Record> disks_;  // as they are on disk
  std::map<ReplicaId, std::uint64_t> batches_;
  std::map<ReplicaId, std::optional<Admission>> running_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(AdmissionTest);

}  // namespace
}  // namespace rkv::admission
