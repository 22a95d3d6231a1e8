// Runs the product's client against simulated replicas. Each seed has one of these trials:
//
//     overload     clients offer ten times what the links of the replicas carry
//     burst        they offer at once what these links carry in half of the replicas' timeout
//     slow link    a put and a get take several seconds on the link of their client
//     slow writes  each write takes up to a quarter of a lease's TTL
//     bad server   the client's first server hangs or is cut off, and the next one may refuse
//
// In all of them a put happens once at most, and never if its client was told so.

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <vector>

#include "client/recipes/renewal_times.h"
#include "model/cluster/clock_error.h"
#include "programs.h"
#include "sim/patience/client_host.h"

namespace rkv::sim::patience {
namespace {

constexpr std::uint64_t kMbit = 125'000;  // bytes in a second
constexpr std::size_t kKib = 1024;

// What some puts and gets have achieved.
struct Tally {
  std::uint64_t open = 0;
  std::uint64_t bytes = 0;  // of the values of those that have worked
  std::uint64_t failures = 0;
  std::uint64_t in_doubt = 0;  // of those
  std::string last_failure;
  Duration longest;

  void take(const Status& status, std::size_t size, Duration time) {
    --open;
    longest = std::max(longest, time);
    bytes += status.ok() ? size : 0;
    failures += status.ok() ? 0 : 1;
    in_doubt += status.code() == StatusCode::kUnknown ? 1 : 0;
    if (!status.ok()) last_failure = status.to_string();
  }
};

class Run {
 public:
  Run(std::uint64_t seed, bool wants_transcript) : world_(seed, wants_transcript) {}

  Findings run() {
    const double which = draw_unit(world_.random);
    if (which < 0.3) {
      overload();
    } else if (which < 0.45) {
      burst();
    } else if (which < 0.6) {
      slow_link();
    } else if (which < 0.75 && world_.has_leader()) {
      slow_writes();
    } else {
      bad_server();
    }
    const Violation& violation = world_.violation;
    world_.expect(!violation.found(), violation.invariant(), violation.what());
    world_.findings.trace_hash = world_.scheduler.trace_hash();
    return world_.findings;
  }

 private:
  void overload() {
    count("overloads");
    const Terrain terrain = draw_narrow();
    world_.start(terrain);
    const bool is_long = world_.chance(0.8);
    const std::size_t size = kKib * (is_long ? between(17, 120) : between(12, 15));
    const std::vector<client::AsyncClient*> heavy = add_heavy_clients();
    client::AsyncClient& plain = add_client(any_replica());
    hold_lease(seconds(10));
    const std::uint64_t wire_before = world_.wire.bytes;
    const std::uint64_t leaders_before = world_.counters.leaders;
    constexpr Duration kLoadTime = seconds(8);
    for (const TimePoint end = world_.now() + kLoadTime; world_.now() < end;) {
      put(*heavy[between(0, heavy.size() - 1)], size, heavy_);
      if (is_long && plain_.open == 0) put(plain, 1, plain_);
      world_.pass(terrain.transfer_time(size) / 10);
    }
    world_.await("the load", [this] { return heavy_.open + plain_.open == 0; });
    const Duration carried = terrain.transfer_time(heavy_.bytes);
    const Duration lasted = kLoadTime + heavy_.longest;
    world_.expect(
        carried * 2 >= lasted, "half of a full link is acknowledged",
        fmt::format("{} of {} ms, in values of {} bytes", carried.ms(), lasted.ms(), size));
    const std::uint64_t offered = heavy_.bytes + heavy_.failures * size;
    world_.expect(link_.bytes <= 3 * offered, "refused writes are seldom sent again",
                  fmt::format("clients sent {} bytes for {}", link_.bytes, offered));
    expect_within(plain_, seconds(4), "short writes pass long ones");
    world_.pass(seconds(5));
    const std::uint64_t wire = world_.wire.bytes - wire_before;
    world_.expect(wire <= 2 * world_.size * heavy_.bytes, "a full link carries useful bytes",
                  fmt::format("{} for {} acknowledged ones", wire, heavy_.bytes));
    for (client::AsyncClient* const each : heavy) put(*each, 1, later_);
    expect_within(later_, terrain.time_for(4, 4, 0) + milliseconds(200),
                  "all is quiet after a load");
    world_.expect(world_.counters.leaders <= leaders_before + 1,
                  "a load causes one election at most", "there were more");
    count("refused puts", heavy_.failures - heavy_.in_doubt);
    count("puts in doubt", heavy_.in_doubt);
  }

  void burst() {
    constexpr Duration kLinkTime = milliseconds(2500);
    count("bursts");
    const Terrain terrain = draw_narrow();
    world_.start(terrain);
    const std::size_t size = kKib * between(2, 150);
    client::AsyncClient& client = add_client(any_replica());
    for (std::size_t sum = size; terrain.transfer_time(sum) <= kLinkTime; sum += size)
      put(client, size, heavy_);
    // From a follower, the bytes cross two links, at worst one after the other.
    expect_within(heavy_, kLinkTime * 2 + terrain.time_for(3, 2, 0), "a burst is taken");
    expect_sent_once(heavy_.bytes);
  }

  void slow_link() {
    count("slow links");
    world_.start(Terrain::draw_fast(world_.random));
    link_.round_trip = between(Duration(), milliseconds(300));
    link_.bytes_per_second = between(kMbit / 4, kMbit);
    const std::size_t size = link_.bytes_per_second * between(3, 8);
    client::AsyncClient& client = add_client(any_replica(), {.retry_until_deadline = false});
    const std::string key = put(client, size, plain_);
    expect_within(plain_, seconds(10), "a slow link carries a long call");
    get(client, key, plain_);
    expect_within(plain_, seconds(10), "a slow link carries a long call");
    expect_sent_once(2 * size);
  }

  // A write may wait for the sync before its own.
  void slow_writes() {
    count("slow disks");
    Terrain terrain = Terrain::draw_fast(world_.random);
    terrain.sync_max = between(milliseconds(150), milliseconds(1500));
    terrain.syncs.fill(terrain.sync_max);
    world_.start(terrain);
    const Duration ttl = milliseconds(terrain.time_for(2, 2, 0).ms() * 4);
    hold_lease(ttl);
    put(add_client(any_replica()), 1, later_);
    world_.pass(terrain.sync_max / 10);
    // No byte moves meanwhile, so only the probes show that its server lives.
    put(add_client(any_replica()), 400 * kKib, plain_);
    world_.pass(ttl * 3);
    expect_within(plain_, ttl / 2, "a late answer counts");
    expect_sent_once(400 * kKib);  // much more than the renewals and probes
  }

  void bad_server() {
    count("bad servers");
    world_.start(Terrain::draw_fast(world_.random));
    const std::size_t first = any_replica();
    client::AsyncClient& client = add_client(first, {.retry_until_deadline = world_.chance(0.5)});
    put(client, 1, later_);
    expect_within(later_, seconds(1), "a healthy cluster serves");
    constexpr std::array kCodes = {StatusCode::kDenied, StatusCode::kExpired,
                                   StatusCode::kOverLimit, StatusCode::kUnavailable};
    const bool refuses = world_.chance(0.5);
    for (std::size_t i = 1; refuses && i < world_.size; ++i)
      world_.refusals[(first + i) % world_.size] = kCodes.at(between(0, kCodes.size() - 1));
    const Duration time = between(seconds(1), seconds(12));
    const bool hangs = world_.chance(0.6);
    hangs ? world_.replicas[first].pause(time) : cut_off(first, time);
    put(client, 1, plain_);
    if (hangs) put(client, 50 * kKib, plain_);
    get(client, "first", plain_);
    if (world_.has_leader() && !refuses)
      expect_within(plain_, milliseconds(2500), "a bad server costs two seconds");
    world_.pass(time + seconds(2));
    count("refusals beside a copy", refuses ? 1 : 0);
  }

  // ---- Parts of the trials ----

  std::uint64_t between(std::uint64_t least, std::uint64_t most) {
    return draw_between(world_.random, least, most);
  }
  Duration between(Duration least, Duration most) {
    return draw_between(world_.random, least, most);
  }
  std::size_t any_replica() { return between(0, world_.size - 1); }
  void count(const std::string& what, std::uint64_t more = 1) {
    if (more > 0) world_.findings.counts[what] += more;
  }

  Terrain draw_narrow() {
    Terrain terrain = Terrain::draw_fast(world_.random);
    terrain.bytes_per_second = between(4 * kMbit, 6 * kMbit);
    terrain.queue_max = between(Duration(), milliseconds(300));
    terrain.round_trip_max = between(Duration(), milliseconds(150));
    for (auto& row : terrain.round_trips) row.fill(terrain.round_trip_max);
    return terrain;
  }

  void cut_off(std::size_t replica, Duration time) {
    LinkMatrix blocked{};
    for (std::size_t i = 0; i < world_.size; ++i) blocked[replica][i] = blocked[i][replica] = true;
    world_.network.set_blocked(blocked);
    world_.tasks.after(time, [this] { world_.network.set_blocked({}); });
  }

  client::AsyncClient& add_client(std::size_t first, const client::ClientOptions& options = {}) {
    return *clients_.emplace_back(make_client(world_, link_, first, options));
  }

  std::vector<client::AsyncClient*> add_heavy_clients() {
    std::vector<client::AsyncClient*> heavy(between(1, 4));
    const Duration timeout = between(seconds(5), seconds(10));
    for (client::AsyncClient*& each : heavy) each = &add_client(any_replica(), {timeout});
    return heavy;
  }

  // Each put has a key of its own, which it returns.
  std::string put(client::AsyncClient& client, std::size_t size, Tally& tally) {
    std::string key = std::to_string(++puts_);
    ++tally.open;
    client.call(client::Put{key, std::string(size, '\0')},
                [this, key, size, &tally, began = world_.now()](const client::WriteOutcome& it) {
                  tally.take(it.status, size, world_.now() - began);
                  const bool is_refused = !it.status.ok() && certainty_of(it.status.code()) ==
                                                                 Certainty::kNothingHappened;
                  auto& ids = world_.ids[key];
                  if (!is_refused && !ids.empty()) ids.erase(std::prev(ids.end()));
                  for (const auto& [sequence, id] : ids) world_.invariants->refused(id);
                });
    return key;
  }

  void get(client::AsyncClient& client, const std::string& key, Tally& tally) {
    ++tally.open;
    client.call(client::Get{key}, [this, &tally, began = world_.now()](const auto& it) {
      tally.take(it.status, it.entry.value.size(), world_.now() - began);
    });
  }

  void expect_within(const Tally& tally, Duration bound, std::string_view rule) {
    world_.await(rule, [&tally] { return tally.open == 0; });
    world_.expect(tally.failures == 0 && tally.longest <= bound, rule,
                  fmt::format("a call took {} ms, and {} failed {}", tally.longest.ms(),
                              tally.failures, tally.last_failure));
  }

  void expect_sent_once(std::uint64_t bytes) {
    world_.expect(link_.bytes <= bytes * 3 / 2, "a server that lives gets no rival",
                  fmt::format("the client's link carried {} bytes for {}", link_.bytes, bytes));
  }

  void hold_lease(Duration ttl) {
    if (!world_.has_leader()) return;
    kv::Command level{kv::Command::Kind::kLevel, {}, {}, {}};
    level.level = kLevelOfLeases;
    world_.write(level);
    const TimePoint sent = world_.now();
    world_.write(kv::Command::of_lease(kv::Command::Kind::kGrant,
                                       {{kLease}, static_cast<std::uint64_t>(ttl.ms())}));
    renew(add_client(any_replica()), ttl, sent);
  }

  // `rkv lock` ends its job when 0.15 of the TTL is left.
  void renew(client::AsyncClient& holder, Duration ttl, TimePoint renewed) {
    const Duration wait = client::next_renewal(renewed, ttl) - world_.now();
    world_.tasks.after(std::max(wait, Duration()), [=, this, &holder] {
      const auto take = [=, this, &holder, sent = world_.now()](const client::RenewOutcome& it) {
        const Duration age = world_.now() - renewed;
        const bool lives =
            it.status.ok() && it.ttls.front() == ttl && age < by_slow_clock(ttl) - ttl * 15 / 100;
        world_.expect(
            lives, "a renewed lease lives",
            fmt::format("after {} of {} ms: {}", age.ms(), ttl.ms(), it.status.to_string()));
        count("renewals");
        if (lives) renew(holder, ttl, sent);
      };
      holder.call(client::Renew{{kLease}}, take, client::renewal_options(ttl));
    });
  }

  static constexpr kv::LeaseId kLease = 1;

  World world_;
  ClientLink link_;
  Tally heavy_;
  Tally plain_;
  Tally later_;
  std::uint64_t puts_ = 0;
  std::vector<std::unique_ptr<client::AsyncClient>> clients_;  // last: their end runs callbacks
};

}  // namespace
}  // namespace rkv::sim::patience

int rkv::tests::run_client_simulator(int argc, char** argv) {
  return sim::run_seeds(argc, argv, "client-sim", [](std::uint64_t seed, bool wants_transcript) {
    return sim::patience::Run(seed, wants_transcript).run();
  });
}
