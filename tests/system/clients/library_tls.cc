// library_tls FOLLOWER LEADER CA CERT KEY: calls a cluster that requires TLS, with the files of a
// client that may write below app/, and says what was not as it should be.

#include <librkv.h>
#include <librkv_coordination.h>

#include <chrono>
#include <cstdlib>
#include <string>

#include "library_expect.h"

namespace {

void check_refusals(const std::string& server, const librkv::TlsFiles& files) {
  expect(librkv::Client(server, {}, {}).get("app/k"), Code::kDenied, "a call without TLS");
  expect(librkv::Client(server, {}, {files.ca, files.cert, files.ca}).get("app/k"), Code::kInvalid,
         "a call with a file that is no key");
  expect(librkv::Client(server, {}, {files.ca, {}, {}}).get("app/k"), Code::kDenied,
         "a call without a certificate");
}

void check_environment(const std::string& server, const librkv::TlsFiles& files) {
  setenv("RKV_TLS_CA", files.ca.c_str(), 1);
  setenv("RKV_TLS_CERT", files.cert.c_str(), 1);
  setenv("RKV_TLS_KEY", files.key.c_str(), 1);
  expect(librkv::Client(server).get("app/k"), Code::kOk,
         "a call with the files of the environment");
  expect(librkv::Client(server, {}, {}).get("app/k"), Code::kDenied,
         "a call with empty files, whatever the environment says");
}

void check_way_to_leader(librkv::Client& client, const std::string& leader) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  std::string server;
  while (server != leader && std::chrono::steady_clock::now() < deadline) {
    server = client.put("app/k", "v").server;
  }
  expect(server == leader, "puts go to the leader, " + leader + ", and not to " + server);
}

// The renewals have a connection of their own, which needs the files of the client too.
void check_renewals(librkv::Client& client) {
  constexpr std::chrono::seconds kTtl{4};
  librkv::Lease lease(client, kTtl);
  expect(lease.grant(), Code::kOk, "a grant");
  librkv::WriteOptions on_lease;
  on_lease.lease = lease.id();
  expect(client.put("app/leased", "v", on_lease), Code::kOk, "a put on the lease");
  librkv::Lock lock(client, "app/lock", kTtl);
  expect(lock.acquire({}), Code::kOk, "an acquire");
  expect(lock.set_value("mine"), Code::kOk, "a value, with the rights for the lock");
  expect(librkv::LeaderWatcher(client, "app/lock").next({}).value == "mine", "it is shown");

  librkv::Watcher watcher(client, librkv::Range::of_prefix("app/"));
  expect(watcher.next({}), Code::kOk, "the beginning of a watch");
  const librkv::WatchResult changes = watcher.next(2 * kTtl);
  expect(changes.ok() && changes.events.empty(), "no key ends within twice the time to live");
  expect(!lease.has_ended() && client.get("app/leased").ok(), "the lease is renewed");
  expect(lock.safe_for().count() > 0, "the lock is renewed");
  expect(lock.release(), Code::kOk, "a release");

  librkv::Lock exact(client, "app");
  expect(exact.acquire({}).ok() && exact.set_value("mine").ok(), "the rights on NAME/ are enough");
  expect(librkv::LeaderWatcher(client, "app").next({}).value == "mine", "also to read the value");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6) return 2;
  const librkv::TlsFiles files{argv[3], argv[4], argv[5]};
  librkv::Client client(argv[1], {}, files);
  expect(client.put("app/k", "v"), Code::kOk, "a put with the right");
  expect(client.put("other", "v"), Code::kDenied, "a put without the right");
  check_way_to_leader(client, argv[2]);
  check_renewals(client);
  check_refusals(argv[1], files);
  check_environment(argv[1], files);
  return failures == 0 ? 0 : 1;
}
