#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "formats/etcd_snapshot/bolt_file.h"
#include "formats/etcd_snapshot/format.h"

namespace rkv::snapshot {

// What a snapshot has for rkv.
struct Contents {
  static constexpr std::size_t kMisfitsShownMax = 20;

  Position revision = 1;     // etcd's
  Position last_change = 0;  // the highest revision of a record
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;  // of the keys and values
  std::map<kv::LeaseId, std::uint64_t> lease_ttls_ms;
  std::vector<std::string> warnings;  // what is lost or in doubt, a line each
  // Keys and leases over rkv's limits: how many, and a line for each of the first ones.
  std::uint64_t misfit_count = 0;
  std::vector<std::string> misfits;

  // Counts a key, and notes it if it does not fit.
  void add(std::string_view key, std::size_t value_size);
  void add_misfit(std::string line);
  // kInvalid, with those lines, if there are any.
  Status check_fit() const;
};

// Whether the path names a regular file that begins as a snapshot does.
bool is_snapshot_file(const std::string& path);

// Reads the present keys and the leases of etcd's snapshot, or of a member's file `db`. It blocks.
// Its memory is 24 bytes for each record while it opens, and a bit for each afterwards.
class Reader {
 public:
  // Reads and checks the whole file. Any bytes may come: damage is kInvalid, with its place.
  static Result<Reader> open(Result<Source> source);

  const Contents& contents() const { return contents_; }
  // The SHA-256 that stands for the file.
  const std::string& digest() const { return file_.digest(); }
  // Whether rkv-etcd has written the file. etcd always writes a bucket of its members.
  bool is_of_gateway() const { return !file_.has_bucket("members"); }
  // Visits each key once, in the order of the revisions, up to the first failure. A key whose lease
  // has no record comes without a lease.
  Status visit(absl::FunctionRef<Status(const KeyRecord& record)> visitor) const;

 private:
  explicit Reader(BoltFile file) : file_(std::move(file)) {}
  Status read_leases();
  Status read_marks();
  Status read_alarms();
  Status find_present_records();
  Status visit_as_stored(absl::FunctionRef<Status(KeyRecord record)> visitor) const;
  Status count_keys();

  BoltFile file_;
  Contents contents_;
  std::vector<bool> is_present_;  // by record: it is the last one of its key, and no delete
};

}  // namespace rkv::snapshot
