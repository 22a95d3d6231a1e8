// LEASE_GRANT, LEASE_RENEW, LEASE_REVOKE, LEASE_READ and COMPACT.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/xdr.h"
#include "model/kv/command.h"
#include "model/kv/lease.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {
namespace {

static_assert(kv::kLeasesMax == KV_LEASES_MAX && kv::kLeaseKeysMax == KV_LEASE_KEYS_MAX);
static_assert(kv::kRenewMax == KV_RENEW_MAX);

using CommandKind = kv::Command::Kind;

constexpr auto kLeaseReadArms = &kv_lease_read_result::kv_lease_read_result_u;

void write_for_number(api::Requests& requests, kv::Command command,
                      rpc::Reply<kv_number_result> reply) {
  const api::Caller caller = caller_of(reply);
  requests.coordination().coordinate(
      caller, std::move(command),
      [self = requests.cluster().self, reply = std::move(reply)](
          const Status& status, const kv::Applied& applied) mutable {
        if (!status.ok()) {
          return send_failure(reply, &kv_number_result::kv_number_result_u, status, self);
        }
        kv_number_result result{};
        result.status = KV_OK;
        result.kv_number_result_u.ok = {applied.version, applied.position, {}};
        reply.send(result);
      });
}

void send_leases(const kv::LeasePage& page, Position position,
                 rpc::Reply<kv_lease_read_result>& reply) {
  std::vector<kv_lease> leases;
  leases.reserve(page.leases.size());
  for (const kv::LeaseState& each : page.leases) {
    leases.push_back({each.id, static_cast<std::uint64_t>(each.ttl.ms()),
                      static_cast<std::uint64_t>(each.left.ms()), static_cast<u_int>(each.keys)});
  }
  std::vector<kv_key> keys;
  keys.reserve(page.keys.size());
  for (const std::string& key : page.keys) keys.push_back(wire::key_to_wire(key));
  kv_lease_read_result result{};
  result.status = KV_OK;
  result.kv_lease_read_result_u.ok = {{static_cast<u_int>(leases.size()), leases.data()},
                                      {static_cast<u_int>(keys.size()), keys.data()},
                                      page.more ? TRUE : FALSE,
                                      position,
                                      {}};
  reply.send(result);
}

// A page that finds no room in the output is read again when there is some.
void read_lease_page(api::Requests& requests, const api::ReadLeases& query,
                     rpc::Reply<kv_lease_read_result> reply) {
  const api::Caller caller = caller_of(reply);
  requests.coordination().read_leases(
      caller, query,
      [&requests, query, reply = std::move(reply)](const Status& status, const kv::LeasePage& page,
                                                   Position position) mutable {
        if (!status.ok())
          return send_failure(reply, kLeaseReadArms, status, requests.cluster().self);
        std::size_t size = page.leases.size() * sizeof(kv_lease);
        for (const std::string& key : page.keys) {
          size += key.size();
          if (takes_large(reply) || key.size() <= kKeySizeMax) continue;
          return send_failure(reply, kLeaseReadArms, kv::fits_plain_answer(key),
                              requests.cluster().self);
        }
        if (reply.has_room(size)) return send_leases(page, position, reply);
        std::move(reply).wait_for_room([&requests, query](rpc::Reply<kv_lease_read_result> later) {
          read_lease_page(requests, query, std::move(later));
        });
      });
}

}  // namespace

void grant_lease(api::Requests& requests, const kv_lease_grant_args& args,
                 rpc::Reply<kv_number_result> reply) {
  write_for_number(requests,
                   kv::Command::of_lease(CommandKind::kGrant, {{args.id}, args.ttl_ms},
                                         wire::from_wire(args.operation)),
                   std::move(reply));
}

void revoke_lease(api::Requests& requests, const kv_lease_revoke_args& args,
                  rpc::Reply<kv_number_result> reply) {
  write_for_number(
      requests,
      kv::Command::of_lease(CommandKind::kRevoke, {{args.id}}, wire::from_wire(args.operation)),
      std::move(reply));
}

void compact(api::Requests& requests, const kv_compact_args& args,
             rpc::Reply<kv_number_result> reply) {
  kv::Command command;
  command.kind = CommandKind::kCompact;
  command.position = args.revision;
  write_for_number(requests, std::move(command), std::move(reply));
}

// Its answer is no longer than its call, so it fits a datagram if that does.
void renew_leases(api::Requests& requests, const kv_lease_renew_args& args,
                  rpc::Reply<kv_lease_renew_result> reply) {
  const api::Caller caller = caller_of(reply);
  kv::LeaseOrder order{{args.ids.ids_val, args.ids.ids_val + args.ids.ids_len}};
  requests.coordination().coordinate(
      caller, kv::Command::of_lease(CommandKind::kRenew, std::move(order)),
      [self = requests.cluster().self, count = args.ids.ids_len, reply = std::move(reply)](
          const Status& status, const kv::Applied& applied) mutable {
        kv::Renewed renewed;
        // kNotFound: the cluster has never had a lease.
        if (status.code() == StatusCode::kNotFound) {
          renewed.ttls_ms.resize(count);
        } else if (status.ok()) {
          RKV_CHECK(xdr::decode(*applied.result, renewed).ok(), "a renewal has its result");
        } else {
          return send_failure(reply, &kv_lease_renew_result::kv_lease_renew_result_u, status, self);
        }
        kv_lease_renew_result result{};
        result.status = KV_OK;
        result.kv_lease_renew_result_u.ok = {{count, renewed.ttls_ms.data()}, applied.position, {}};
        reply.send(result);
      });
}

void read_leases(api::Requests& requests, const kv_lease_read_args& args,
                 rpc::Reply<kv_lease_read_result> reply) {
  kv::LeaseQuery query{args.id, args.all != FALSE, args.wants_keys != FALSE,
                       std::string(wire::view_of(args.keys_after)), args.extension.revision != 0};
  if (args.extension.revision == 2) {
    const auto& [count, ids] = args.extension.kv_lease_read_extension_u.ids;
    query.ids.assign(ids, ids + count);
  }
  read_lease_page(requests, {std::move(query), wire::from_wire(args.options)}, std::move(reply));
}

}  // namespace rkv::service
