// The reader of etcd's snapshots. It fails only with a line that says why. What it accepts has each
// key once, with numbers that a store takes.
//
// Input: changes of a small file of a member, which has no digest. Each has three bytes: the number
// of a page, an offset within the used part of that page, and the new byte there.

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "formats/etcd_snapshot/reader.h"
#include "fuzz.h"
#include "unit/formats/etcd_snapshot/sample.h"

namespace rkv::fuzz {
namespace {

// With a branch, a page with overflow, and leases.
std::string file_of_member() {
  const std::string file = snapshot::sample_of({{"a", {"1", 1, 2, 2, 7}},
                                                {"b", {"2", 2, 2, 3}},
                                                {"c", {std::string(5000, 'v'), 1, 4, 4}},
                                                {"d", {"4", 1, 5, 5, 8}}},
                                               {{7, 60}}, 6);
  return file.substr(0, file.size() - snapshot::kDigestSize);
}

void run_etcd_snapshot(std::string_view input) {
  constexpr std::size_t kPage = 4096;
  static const std::string kWhole = file_of_member();
  std::string file = kWhole;
  for (Taker changes(input); !changes.rest().empty();) {
    const std::size_t page = changes.take_byte() % (file.size() / kPage);
    const std::size_t offset = changes.take_byte();
    file[page * kPage + offset] = static_cast<char>(changes.take_byte());
  }
  const Result<snapshot::Reader> reader = snapshot::Reader::open(snapshot::Source::of_bytes(file));
  if (!reader.ok()) {
    const std::string reason = reader.status().reason();
    RKV_CHECK(!reason.empty() && !reason.contains('\n'), "a reason is one line");
    return;
  }
  const snapshot::Contents& contents = reader.value().contents();
  std::set<std::string> keys;
  const Status visited = reader.value().visit([&](const snapshot::KeyRecord& record) {
    RKV_CHECK(keys.emplace(record.key).second, "each key comes once");
    RKV_CHECK(record.version > 0 && record.created <= record.modified &&
                  record.modified <= contents.revision,
              "a store takes these numbers");
    RKV_CHECK(record.lease == 0 || contents.lease_ttls_ms.contains(record.lease), "it has a lease");
    return Status();
  });
  RKV_CHECK(visited.ok() && keys.size() == contents.keys, "the keys are those that were counted");
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(etcd_snapshot, rkv::fuzz::run_etcd_snapshot)
