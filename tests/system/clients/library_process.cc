// library_process SERVERS: uses librkv in a program that forks, and that runs out of descriptors
// and of memory. Says what was not as it should be.

#include <fcntl.h>
#include <librkv.h>
#include <librkv_coordination.h>
#include <malloc.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <list>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "library_expect.h"

namespace {

// After this many further allocations, the memory that is then in use becomes the limit.
std::atomic<std::int64_t> allocations_left{INT64_MAX};
std::atomic<std::int64_t> bytes_used{0};
std::atomic<std::int64_t> bytes_max{INT64_MAX};

std::int64_t size_of(void* block) { return static_cast<std::int64_t>(malloc_usable_size(block)); }

}  // namespace

void* operator new(std::size_t size) {
  if (allocations_left-- == 0) bytes_max = bytes_used.load();
  const bool fits = static_cast<std::int64_t>(size) <= bytes_max - bytes_used;
  void* block = fits ? std::malloc(size) : nullptr;
  if (block == nullptr) throw std::bad_alloc();
  bytes_used += size_of(block);
  return block;
}
void operator delete(void* block) noexcept {
  bytes_used -= size_of(block);
  std::free(block);
}
void operator delete(void* block, std::size_t /*size*/) noexcept { operator delete(block); }

namespace {

pid_t start_child(const std::function<bool()>& work) {
  const pid_t child = fork();
  if (child == 0) _exit(work() ? 0 : 1);
  return child;
}

bool ends_well(pid_t child) {
  int status = 0;
  return waitpid(child, &status, 0) == child && status == 0;
}

void check_fork(const std::string& servers, bool is_used_before) {
  const std::string key = is_used_before ? "used" : "unused";
  std::optional<librkv::Client> client(servers);
  if (is_used_before) expect(client->put(key, "0"), Code::kOk, "a put before fork()");
  const auto count = [&] {
    for (int i = 0; i < 20; ++i) {
      if (!client->incr(key).ok()) return false;
    }
    return true;
  };
  const std::vector<pid_t> children = {
      start_child(count),
      start_child([&] { return count() && ends_well(start_child(count)); }),
      start_child([&] { return client.reset(), true; }),
      // A daemon closes what it has inherited, and uses the numbers for other files.
      start_child([&] {
        const int other = open("/dev/null", O_RDONLY);
        for (int number = other + 1; number < 20; ++number) dup2(other, number);
        for (int number = 3; number < other; ++number) dup2(other, number);
        bool is_well = count();
        client.reset();
        for (int number = 3; number < 20; ++number) is_well &= fcntl(number, F_GETFD) == 0;
        return is_well;
      }),
  };
  expect(count(), "the parent goes on beside its children");
  for (const pid_t child : children) expect(ends_well(child), "a child uses the client");
  const librkv::ReadResult sum = client->get(key);
  expect(sum.entry.value == "100", "each incr of each process counts once: " + sum.entry.value);
}

void check_descriptors(const std::string& servers) {
  const rlimit limit{64, 64};
  setrlimit(RLIMIT_NOFILE, &limit);
  std::optional<librkv::Client> client;
  if (std::getenv("RKV_TLS_CA") != nullptr) client.emplace(servers);  // it reads its files now
  std::vector<int> taken;
  for (int file = 0; (file = open("/dev/null", O_RDONLY)) >= 0;) taken.push_back(file);
  if (!client) client.emplace(servers);
  librkv::WriteOptions brief;
  brief.timeout = std::chrono::milliseconds(50);
  for (int spare = 0; spare < 3; ++spare) {  // the client needs two, and one for a socket
    const librkv::WriteResult put = client->put("a", "b", brief);
    expect(put, Code::kUnavailable, "a put without descriptors");
    expect(put.reason.find("oo many open files") != std::string::npos, "it says so: " + put.reason);
    close(taken.back());
    taken.pop_back();
  }
  for (const int file : taken) close(file);
  expect(client->put("a", "b"), Code::kOk, "a put when there are descriptors again");
}

// A lease needs three descriptors. So the last grant finds none, one or two of them.
void check_leases(const std::string& servers, int taken_count) {
  constexpr std::chrono::seconds kTtl{8};
  librkv::Client client(servers);
  expect(client.put("a", "b"), Code::kOk, "a put");
  std::vector<int> taken(static_cast<std::size_t>(taken_count));
  for (int& file : taken) file = open("/dev/null", O_RDONLY);
  std::list<librkv::Lease> leases;
  librkv::Result granted;
  while (granted.ok()) granted = leases.emplace_back(client, kTtl).grant();
  leases.pop_back();
  expect(granted, Code::kUnavailable, "a grant without descriptors");
  expect(granted.reason.find("oo many open files") != std::string::npos,
         "it says so: " + granted.reason);
  if (leases.empty()) return expect(false, "some leases are granted");
  // The time for which the youngest lease is safe rises only by a renewal. A lease that is never
  // renewed makes this loop end with 0.
  auto before = leases.back().safe_for();
  for (auto now = before; now.count() > 0 && now <= before; now = leases.back().safe_for()) {
    before = now;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  for (const librkv::Lease& lease : leases) {
    expect(lease.safe_for().count() > 0, "each lease that was granted is renewed");
  }
  for (const int file : taken) close(file);
}

// Memory ends at each allocation of the call in turn.
void check_memory(const std::string& servers, const std::string& what,
                  const std::function<Code(librkv::Client&)>& call) {
  for (std::int64_t allocations = 0; failures == 0; ++allocations) {
    std::optional<librkv::Client> client(servers);
    allocations_left = allocations;
    const Code code = call(*client);
    const bool was_short = allocations_left < 0;
    allocations_left = INT64_MAX;
    // At the latest, memory ends before the client does. A limit that began within the destructor
    // would take away the reserve that the client has just freed for it.
    if (!was_short) bytes_max = bytes_used.load();
    if (allocations % 2 == 0 || !was_short) client.reset();
    bytes_max = INT64_MAX;
    expect(code == Code::kOk || (was_short && code == Code::kInternal), what + " has a code");
    if (client) expect(call(*client) == Code::kOk, what + " works when there is memory again");
    if (!was_short) return expect(allocations > 20, what + " uses this allocator");
  }
}

}  // namespace

int main(int argument_count, char** arguments) {
  if (argument_count != 2) return 2;
  const std::string servers = arguments[1];
  check_fork(servers, false);
  check_fork(servers, true);
  check_descriptors(servers);  // the limit stays, so a descriptor that leaks is noticed
  for (int taken = 0; taken < 3; ++taken) check_leases(servers, taken);
  check_memory(servers, "a put", [](auto& client) { return client.put("a", "b").code; });
  check_memory(servers, "a list", [](auto& client) { return client.list({}).code; });
  const std::vector<librkv::Step> writes = {librkv::Step::put("a", std::string(100'000, 'v')),
                                            librkv::Step::incr("n", 1), librkv::Step::put("a", "")};
  check_memory(servers, "a batch", [&](auto& client) { return client.batch(writes).code; });
  return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
