#include "sim/patience/client_host.h"

#include <kv.h>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/core/environment.h"
#include "rpc/call_outcome.h"
#include "server/wire/wire.h"
#include "sim/sim_timers.h"

namespace rkv::sim::patience {
namespace {

constexpr std::size_t kCallHeaderBytes = 64;
constexpr std::uint32_t kNone = 0;  // KV_OK, and the end of an extension

// Gets the encoded results; nothing for PROC_UNAVAIL.
using Reply = std::function<void(std::optional<std::string> results)>;
// A call as its replica runs it.
using Work = std::function<void(replica::Manager& manager, const Reply& reply)>;

std::string failure_of(const Status& status) {
  return xdr::encode(static_cast<std::uint32_t>(wire::to_wire(status.code())),
                     xdr::bytes(status.reason(), status.reason().size()), kNone, kNone);
}

Work put_of(World& world, std::size_t server, const kv_put_args& args) {
  const OperationId id{args.operation.client, args.operation.sequence,
                       args.operation.first_outstanding};
  const std::string key(args.key.kv_key_val, args.key.kv_key_len);
  world.ids[key][id.sequence] = id;
  return
      [&world, server, id, key, size = args.value.kv_value_len](auto& manager, const Reply& reply) {
        if (world.refusals.contains(server))
          return reply(failure_of({world.refusals[server], "no"}));
        kv::Command& put = world.puts[size];
        put.operation = id;
        put.key = key;
        put.value.resize(size);
        manager.write(put, [reply](const replica::WriteResult& it) {
          if (!it.status.ok()) return reply(failure_of(it.status));
          if (it.applied.outcome != kv::Applied::Outcome::kApplied)
            return reply(failure_of({StatusCode::kExpired, "expired"}));
          reply(xdr::encode(kNone, it.applied.version, it.applied.position, kNone));
        });
      };
}

Work get_of(const kv_get_args& args) {
  return [key = std::string(args.key.kv_key_val, args.key.kv_key_len)](auto& manager,
                                                                       const Reply& reply) {
    manager.read(key, [reply](const Status& status, const kv::Entry* entry, Position position) {
      if (!status.ok()) return reply(failure_of(status));
      if (entry == nullptr) return reply(failure_of({StatusCode::kNotFound, "no such key"}));
      reply(xdr::encode(kNone, xdr::bytes(entry->value, entry->value.size()), entry->version,
                        position, kNone));
    });
  };
}

Work renewal_of(const kv_lease_renew_args& args) {
  const auto renew = kv::Command::of_lease(kv::Command::Kind::kRenew, {{args.ids.ids_val[0]}});
  return [renew](auto& manager, const Reply& reply) {
    manager.write(renew, [reply](const replica::WriteResult& it) {
      if (!it.status.ok()) return reply(failure_of(it.status));
      reply(xdr::encode(kNone) + *it.applied.result + xdr::encode(it.applied.position, kNone));
    });
  };
}

Work work_of(World& world, std::size_t server, std::uint32_t procedure, const void* args) {
  if (procedure == PUT) return put_of(world, server, *static_cast<const kv_put_args*>(args));
  if (procedure == GET) return get_of(*static_cast<const kv_get_args*>(args));
  if (procedure == LEASE_RENEW) return renewal_of(*static_cast<const kv_lease_renew_args*>(args));
  const std::uint32_t replication = world.has_leader() ? KV_REPLICATION_PAXOS : KV_REPLICATION_2PC;
  return [procedure, replication](auto& manager, const Reply& reply) {
    if (procedure == NULLPROC) return reply("");
    if (procedure != SESSION) return reply(std::nullopt);
    reply(xdr::encode(kNone, kv::first_sequence_of(manager.epoch()), replication, kNone));
  };
}

// The bytes of one channel in one direction of its link.
class Stream {
 public:
  Stream(ClientLink& link, TimePoint& busy_until) : link_(link), busy_until_(busy_until) {}

  // Returns the time until the last byte arrives.
  Duration send(std::uint64_t bytes, TimePoint now) {
    const std::uint64_t rate = link_.bytes_per_second;
    const Duration time{rate == 0 ? 0 : static_cast<std::int64_t>(bytes * 1'000'000'000 / rate)};
    const TimePoint first = std::max(busy_until_, now) + link_.round_trip / 2;
    busy_until_ = std::max(busy_until_, now) + time;
    link_.bytes += bytes;
    sent_ += bytes;
    while (!records_.empty() && records_.front().last <= now) records_.pop_front();
    records_.push_back({bytes, first, first + time});
    return first + time - now;
  }
  std::uint64_t on_the_way(TimePoint now) const {
    std::uint64_t bytes = 0;
    for (const Record& each : records_) {
      if (now <= each.first) {
        bytes += each.bytes;
      } else if (now < each.last) {
        bytes += static_cast<std::uint64_t>((each.last - now).ms()) * link_.bytes_per_second / 1000;
      }
    }
    return bytes;
  }
  std::uint64_t arrived(TimePoint now) const { return sent_ - on_the_way(now); }
  bool is_within_record(TimePoint now) const {
    return std::ranges::any_of(records_,
                               [now](auto& it) { return it.first < now && now < it.last; });
  }

 private:
  struct Record {
    std::uint64_t bytes = 0;
    TimePoint first;  // the arrivals of its bytes
    TimePoint last;
  };

  ClientLink& link_;
  TimePoint& busy_until_;
  std::deque<Record> records_;
  std::uint64_t sent_ = 0;
};

// A connection that never breaks, and whose kernel takes every call at once.
class SimChannel final : public rpc::CallChannel {
 public:
  SimChannel(World& world, ClientLink& link, const client::Server& server)
      : world_(world),
        name_(server.name()),
        server_(server.port - 1U),
        up_(link, link.up_busy_until),
        down_(link, link.down_busy_until) {}
  ~SimChannel() override {
    while (!calls_.empty()) end(calls_.begin()->first, no_answer(), {});
  }

  void call_raw(std::uint32_t /*program*/, std::uint32_t /*version*/, std::uint32_t procedure,
                AUTH* /*auth*/, xdrproc_t encode, const void* args, TimePoint deadline,
                RawDone done) override {
    const std::uint32_t xid = ++last_xid_;
    calls_[xid] = std::move(done);
    world_.tasks.after(std::max(deadline - world_.now(), Duration()),
                       [this, xid] { end(xid, no_answer(), {}); });
    const std::size_t bytes = kCallHeaderBytes + xdr_sizeof(encode, const_cast<void*>(args));
    world_.at_replica[server_].after(
        up_.send(bytes, world_.now()),
        [this, xid, work = work_of(world_, server_, procedure, args)] {
          work(world_.replicas[server_].manager(),
               [this, xid](std::optional<std::string> results) { reply(xid, std::move(results)); });
        });
  }
  std::optional<rpc::CallOutcome> withdraw(std::uint32_t xid) override {
    return calls_.erase(xid) == 0 ? std::nullopt : std::optional(no_answer());
  }
  rpc::Flow flow() const override {
    const TimePoint now = world_.now();
    return {down_.arrived(now), up_.arrived(now), up_.on_the_way(now), down_.is_within_record(now)};
  }
  std::size_t calls_outstanding() const override { return calls_.size(); }
  std::uint32_t last_xid() const override { return last_xid_; }
  std::size_t servers_of_name() const override { return 1; }
  const std::string& name() const override { return name_; }

 private:
  rpc::CallOutcome no_answer() const {
    return rpc::unknown(name_, "no answer", rpc::make_rpc_err(RPC_TIMEDOUT));
  }
  void reply(std::uint32_t xid, std::optional<std::string> results) {
    using enum rpc::CallOutcome::Kind;
    const Duration time =
        down_.send(kCallHeaderBytes + (results ? results->size() : 0), world_.now());
    world_.tasks.after(time, [this, xid, results = std::move(results)] {
      if (results) return end(xid, {kAnswered, {}}, *results);
      end(xid, {kRefused, "no such procedure", rpc::make_rpc_err(RPC_PROCUNAVAIL)}, {});
    });
  }
  void end(std::uint32_t xid, const rpc::CallOutcome& outcome, std::string_view results) {
    if (const auto call = calls_.extract(xid)) call.mapped()(outcome, results);
  }

  World& world_;
  const std::string name_;
  const std::size_t server_;
  Stream up_;
  Stream down_;
  std::map<std::uint32_t, RawDone> calls_;
  std::uint32_t last_xid_ = 0;
};

class ClientHost final : public client::Environment {
 public:
  ClientHost(World& world, ClientLink& link) : world_(world), link_(link) {}

  env::Timers& timers() override { return timers_; }
  std::unique_ptr<rpc::CallChannel> open_channel(const client::Target& /*target*/,
                                                 const client::Server& server,
                                                 const client::ConnectOptions& /*how*/) override {
    return std::make_unique<SimChannel>(world_, link_, server);
  }
  void look_ahead(const std::string& /*host*/) override {}
  std::uint64_t draw_id() override { return world_.random.next() >> 1U | 1U; }

 private:
  World& world_;
  ClientLink& link_;
  SimTimers timers_{world_.tasks, [this] { return world_.now(); }, [] {}};
};

}  // namespace

std::unique_ptr<client::AsyncClient> make_client(World& world, ClientLink& link, std::size_t first,
                                                 const client::ClientOptions& options) {
  std::vector<client::Server> servers;
  servers.reserve(world.size);
  for (std::size_t i = 0; i < world.size; ++i)
    servers.push_back({"replica", static_cast<std::uint16_t>((first + i) % world.size + 1)});
  return std::make_unique<client::AsyncClient>(
      std::make_unique<ClientHost>(world, link),
      client::Target(std::move(servers), net::Transport::kTcp, nullptr), options);
}

}  // namespace rkv::sim::patience
