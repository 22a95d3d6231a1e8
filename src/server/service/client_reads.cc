// GET.

#include <optional>
#include <utility>

#include "model/kv/entry.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {
namespace {

// The cases of GET's extensions: none; with options for reading, and revisions in the answer; with
// the lease too.
constexpr u_int kPlain = 0;
constexpr u_int kWithOptions = 1;
constexpr u_int kWithLease = 3;
constexpr u_int kAnswerWithLease = 2;

constexpr auto kGetArms = &kv_get_result::kv_get_result_u;

void send_entry(const kv::Entry& entry, Position position, u_int extension,
                rpc::Reply<kv_get_result>& reply) {
  kv_get_result result{};
  result.status = KV_OK;
  kv_get_ok& ok = result.kv_get_result_u.ok;
  ok.value = wire::value_to_wire(entry.value);
  ok.key_version = entry.version;
  ok.position = position;
  if (extension == kWithLease && entry.lease != 0) {
    ok.extension.revision = kAnswerWithLease;
    ok.extension.kv_get_ok_extension_u.leased = {{entry.created, entry.modified}, entry.lease};
  } else if (extension == kWithOptions || extension == kWithLease) {
    ok.extension.revision = kWithOptions;
    ok.extension.kv_get_ok_extension_u.revisions = {entry.created, entry.modified};
  }
  reply.send(result);
}

// A value can be large, and thousands of calls may have come before the client takes the first
// answer. So a value that finds no room in the output is read again when there is some.
void read_key(api::Requests& requests, api::Read request, u_int extension,
              rpc::Reply<kv_get_result> reply) {
  const api::Caller caller = caller_of(reply);
  api::Read copy = request;
  copy.options.caller = reply.probe();
  requests.read(
      caller, std::move(copy),
      [&requests, request = std::move(request), extension, reply = std::move(reply)](
          const Status& status, const kv::Entry* entry, Position position) mutable {
        const ReplicaId self = requests.cluster().self;
        if (!reply.has_room(entry == nullptr ? 0 : entry->value.size())) {
          std::move(reply).wait_for_room([&requests, again = std::move(request),
                                          extension](rpc::Reply<kv_get_result> later) mutable {
            read_key(requests, std::move(again), extension, std::move(later));
          });
        } else if (!status.ok()) {
          const Position seen = api::used_options(request.options).seen;
          send_failure(reply, kGetArms, status, self, position_after_loss(status, seen, position));
        } else if (entry == nullptr) {
          send_not_found(reply, kGetArms,
                         extension != kPlain ? std::optional(position) : std::nullopt, self);
        } else if (!takes_large(reply) && entry->value.size() > kValueSizeMax) {
          send_failure(reply, kGetArms, kv::fits_plain_answer(request.key, entry->value.size()),
                       self);
        } else {
          send_entry(*entry, position, extension, reply);
        }
      });
}

}  // namespace

void get(api::Requests& requests, const kv_get_args& args, rpc::Reply<kv_get_result> reply) {
  api::Read request;
  request.key = wire::view_of(args.key);
  if (args.extension.revision == kWithOptions) {
    request.options = wire::from_wire(args.extension.kv_get_extension_u.options);
  } else if (args.extension.revision == kWithLease) {
    request.options = wire::from_wire(args.extension.kv_get_extension_u.with_lease);
  }
  read_key(requests, std::move(request), args.extension.revision, std::move(reply));
}

}  // namespace rkv::service
