#include "rkv/bulk/load_snapshot.h"

#include <fmt/format.h>

#include <string>

#include "model/kv/lease.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

Status check_revisions(const snapshot::Contents& contents, client::Client& client,
                       const client::CallOptions& call) {
  const Result<client::ReplicaStatus> server = client.call(client::AskStatus(), call);
  if (!server.ok() || server.value().applied >= contents.last_change) return server.status();
  return Status::invalid(fmt::format(
      "the snapshot is at revision {}, and the cluster at {}. Clients of etcd that are not "
      "restarted would miss changes in silence. 'rkv restore FILE' keeps the revisions; "
      "--new-revisions loads the keys all the same",
      contents.last_change, server.value().applied));
}

// A lease that exists is of an earlier load.
Status grant_leases(const snapshot::Contents& contents, client::Client& client,
                    const client::CallOptions& call) {
  for (const auto& [id, ttl_ms] : contents.lease_ttls_ms) {
    const Status granted = client.call(client::Grant{kv::Lease{ttl_ms}.ttl(), id}, call).status;
    if (!granted.ok() && !client.read_leases({id}, call).status.ok()) return granted;
  }
  return {};
}

}  // namespace

Status load_snapshot(const snapshot::Reader& reader, const Options& options, client::Client& client,
                     client::Loader& loader) {
  const snapshot::Contents& contents = reader.contents();
  const client::CallOptions call{.timeout = options.timeout};
  Status status = options.new_revisions ? Status() : check_revisions(contents, client, call);
  if (status.ok()) status = grant_leases(contents, client, call);
  if (!status.ok()) return status;
  for (const std::string& line : contents.warnings) write_error("load: " + line);
  return reader.visit([&loader](const snapshot::KeyRecord& record) {
    if (!loader.gave_up()) {
      loader.put(std::string(record.key), std::string(record.value), record.lease);
    }
    return Status();
  });
}

}  // namespace rkv::cli
