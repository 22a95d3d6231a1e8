#include "formats/etcd_snapshot/reader.h"
#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Saves snapshots. Some of its jobs hang.
class BackupClient final : public EtcdClient {
 public:
  using EtcdClient::EtcdClient;

  void behave_well(GatewayProcess& at) override { save({"root", &at}); }

 private:
  void act() override {
    const ExchangePointer job = save({"root"});
    misbehave(job);
    if (world_.chance(0.1)) job->stop_reading(kForEver);
  }

  ExchangePointer save(const Manner& manner) {
    const auto file = std::make_shared<std::string>();
    const auto on_closed = [this, file, begun = clusters_.now(),
                            begun_at = world_.now()](const Error& error) {
      // A linearizable read takes this long to fail. Then the snapshot may be old.
      const bool may_be_old = world_.now() - begun_at >= seconds(3);
      if (error.ok() && may_be_old && !clusters_.present().has_majority())
        world_.count("snapshots without a majority");
      if (error.ok()) return check(*file, {begun.cluster, may_be_old ? 0 : begun.revision});
      world_.expect(is_outage(error) || error == etcd::kSnapshotUnderWay,
                    "a snapshot outlasts a compaction", "{}", error.text);
    };
    const ExchangePointer job = open<pb::SnapshotResponse>(
        "maintenance/snapshot", manner, [file](const auto& part) { *file += part.blob(); },
        on_closed);
    job->write(pb::Empty());
    return job;
  }

  void check(const std::string& file, const Clusters::Moment& begun) {
    const auto reader = snapshot::Reader::open(snapshot::Source::of_bytes(file));
    Keys keys;
    const auto add = [&keys](const snapshot::KeyRecord& it) {
      keys[std::string(it.key)] = {std::string(it.value), it.version, it.created, it.modified,
                                   it.lease};
      return Status();
    };
    const Status status = reader.ok() ? reader.value().visit(add) : reader.status();
    const auto has_them = [&keys](const Revisions& all, std::int64_t at) {
      return *all[at].keys == keys;
    };
    world_.expect(status.ok() && clusters_.any_since(begun, has_them),
                  "a snapshot is the state of one revision", "{}", status.to_string());
    world_.count("snapshots");
  }
};

}  // namespace

std::unique_ptr<EtcdClient> make_backup_client(Site& site) {
  return std::make_unique<BackupClient>(site);
}

}  // namespace rkv::sim::gateways
