// library_coordination SERVERS: uses the watcher, the lease and the lock of librkv at a cluster
// without keys. Says what was not as it should be.

#include <librkv_coordination.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>

#include "library_expect.h"

namespace {

constexpr std::chrono::seconds kPatience{60};
constexpr std::chrono::seconds kShortTtl{3};

librkv::WriteOptions on(const librkv::Lease& lease) {
  librkv::WriteOptions options;
  options.lease = lease.id();
  return options;
}

void check_watcher(librkv::Client& client) {
  expect(client.put("w/old", "1"), Code::kOk, "a put");
  librkv::WatchOptions options;
  options.initial = options.wants_previous = true;
  librkv::Watcher watcher(client, librkv::Range::of_prefix("w/"), options);
  const librkv::WatchResult listed = watcher.next({});
  expect(listed.is_listing && listed.events.size() == 1, "it begins with the present key");
  const librkv::WatchResult nothing = watcher.next(std::chrono::milliseconds(50));
  expect(nothing.ok() && nothing.events.empty(), "a wait may end without events");
  librkv::Transaction both;
  both.then = {librkv::Step::del("w/old"), librkv::Step::put("w/new", "2")};
  const std::uint64_t revision = client.transact(both).revision;
  const librkv::WatchResult changed = watcher.next(kPatience);
  expect(changed.events.size() == 2 && changed.revision >= revision, "a transaction comes whole");
  if (changed.events.size() != 2) return;
  const librkv::Event& removal = changed.events[1];
  expect(!removal.entry && removal.previous.value_or(librkv::Entry()).value == "1",
         "a removal has the previous entry");
  librkv::ReadOptions before;
  before.revision = revision - 1;
  expect(client.get("w/old", before).entry.value == "1", "a read at a revision");
  expect(librkv::Watcher(client, "").next({}), Code::kInvalid, "a watch of the empty key");
}

void check_lease(librkv::Client& client) {
  expect(librkv::Lease(client, {}).grant(), Code::kInvalid, "a lease without time");
  {
    librkv::Lease lease(client, kPatience);
    expect(lease.has_ended() && lease.id() == 0, "there is no lease before the grant");
    expect(lease.grant(), Code::kOk, "a grant");
    expect(client.put("leased", "x", on(lease)), Code::kOk, "a put on a lease");
    expect(client.get("leased").entry.lease == lease.id(), "a get shows the lease");
    expect(lease.safe_for().count() > 0 && lease.safe_for() < kPatience, "it is safe for a time");
  }
  expect(client.get("leased"), Code::kNotFound, "a get after the end of the object");
}

// The child gets a lease and dies. Its key goes, while the older one of its parent is renewed.
void check_fork(librkv::Client& client) {
  std::optional<librkv::Lease> lease;
  expect(lease.emplace(client, kShortTtl).grant(), Code::kOk, "a grant");
  expect(client.put("f/parent", "x", on(*lease)), Code::kOk, "a put on a lease");
  librkv::Watcher watcher(client, librkv::Range::of_prefix("f/"));
  expect(watcher.next({}), Code::kOk, "the beginning of a watch");
  const pid_t child = fork();
  if (child == 0) {
    const bool has_none = lease->id() == 0 && lease->has_ended();
    const bool has_own = lease.emplace(client, 2 * kShortTtl).grant().ok();
    std::_Exit(has_none && has_own && client.put("f/child", "x", on(*lease)).ok() ? 0 : 1);
  }
  int status = -1;
  expect(waitpid(child, &status, 0) == child && status == 0, "the child has a lease of its own");
  std::string seen;
  for (int i = 0; i < 2 && seen.find('-') == std::string::npos; ++i) {
    for (const librkv::Event& event : watcher.next(kPatience).events) {
      seen += (event.entry ? "+" : "-") + event.key;
    }
  }
  expect(seen == "+f/child-f/child", "only the key of the child ends, but there was " + seen);
  expect(!lease->has_ended() && client.get("f/parent").ok(), "the parent keeps its lease");
}

void check_lock(librkv::Client& client) {
  librkv::Lock first(client, "lock");
  librkv::Lock second(client, "lock");
  expect(first.acquire({}), Code::kOk, "the first acquire");
  expect(second.acquire(std::chrono::milliseconds(50)), Code::kConditionFailed, "the second one");
  expect(first.safe_for().count() > 0 && second.safe_for().count() == 0, "one holds the lock");
  librkv::Transaction fenced;
  fenced.then = {librkv::Step::put("fenced", "x")};
  fenced.compares = {first.is_mine()};
  const std::uint64_t fence = first.fence();
  expect(client.transact(fenced).succeeded, "the holder may write");
  expect(first.release(), Code::kOk, "a release");
  expect(second.acquire(kPatience), Code::kOk, "an acquire after it");
  expect(second.fence() > fence, "the next holder has a higher fence");
  expect(!client.transact(fenced).succeeded, "an old holder may not write");
  fenced.compares = {first.is_mine()};
  expect(!client.transact(fenced).succeeded, "nor may one without the lock");
}

void check_value(librkv::Client& client) {
  librkv::LeaderWatcher leaders(client, "vote");
  librkv::LeaderResult leader = leaders.next(kPatience);
  expect(leader.ok() && leader.has_changed && !leader.value, "nobody leads at first");
  librkv::Lock lock(client, "vote");
  expect(lock.set_value("early"), Code::kConditionFailed, "a value without the lock");
  expect(lock.acquire({}), Code::kOk, "an acquire");
  leader = leaders.next(std::chrono::milliseconds(50));
  expect(leader.ok() && !leader.has_changed, "a holder without a value is not shown");
  for (const std::string value : {"one", "", "two"}) {
    expect(lock.set_value(value), Code::kOk, "a set_value()");
    leader = leaders.next(kPatience);
    expect(leader.has_changed && leader.value == value && leader.fence == lock.fence(),
           "the watcher shows '" + value + "'");
  }
  const std::string key = lock.is_mine().key;
  expect(client.get(key).ok() && client.get(key).entry.value.empty(), "the holder's key is empty");

  librkv::Lock inner(client, "vote/inner");
  expect(inner.acquire({}).ok() && inner.set_value("inner").ok(), "a lock below it has a value");
  leader = leaders.next({});
  expect(!leader.has_changed && leader.value == "two", "that is no value of the outer lock");
  expect(lock.release().ok() && lock.acquire({}).ok(), "the lock is taken again");
  leader = leaders.next(kPatience);
  expect(leader.has_changed && !leader.value, "the value has ended with the lock");

  // Somebody removes the holder's key and puts it again.
  expect(lock.set_value("three"), Code::kOk, "a set_value()");
  librkv::WriteOptions again;
  again.lease = client.get(lock.is_mine().key).entry.lease;
  expect(client.del(lock.is_mine().key).ok() && client.put(lock.is_mine().key, "", again).ok(),
         "the key is replaced");
  expect(!leaders.next({}).value, "a former holder is not shown");
  expect(lock.set_value("four"), Code::kConditionFailed, "a value of a former holder");
}

void check_names_with_value(librkv::Client& client) {
  for (const std::size_t size : {974U, 975U}) {
    const std::string name(size, 'n');
    const Code code = size == 974 ? Code::kOk : Code::kOverLimit;
    librkv::Lock lock(client, name);
    expect(lock.acquire({}), Code::kOk, "an acquire with a long name");
    expect(lock.set_value("v"), code, "a value with a long name");
    expect(librkv::LeaderWatcher(client, name).next({}), code, "a look with a long name");
  }
  expect(librkv::LeaderWatcher(client, "").next({}), Code::kInvalid, "a look without a name");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  librkv::Client client(argv[1]);
  check_watcher(client);
  check_lease(client);
  check_fork(client);
  check_lock(client);
  check_value(client);
  check_names_with_value(client);
  return failures == 0 ? 0 : 1;
}
