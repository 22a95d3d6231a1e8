// The operations of watches and leases.

#include <kv.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "client/operations.h"
#include "client/outcome_operation.h"
#include "client/wire_format.h"

namespace rkv::client {
namespace {

constexpr Routine<kv_watch_args, kv_watch_result> kWatch = {KV_PROG, KV_V1, WATCH,
                                                            xdr_kv_watch_args, xdr_kv_watch_result};
constexpr Routine<kv_lease_grant_args, kv_number_result> kLeaseGrant = {
    KV_PROG, KV_V1, LEASE_GRANT, xdr_kv_lease_grant_args, xdr_kv_number_result};
constexpr Routine<kv_lease_renew_args, kv_lease_renew_result> kLeaseRenew = {
    KV_PROG, KV_V1, LEASE_RENEW, xdr_kv_lease_renew_args, xdr_kv_lease_renew_result};
constexpr Routine<kv_lease_revoke_args, kv_number_result> kLeaseRevoke = {
    KV_PROG, KV_V1, LEASE_REVOKE, xdr_kv_lease_revoke_args, xdr_kv_number_result};
constexpr Routine<kv_lease_read_args, kv_lease_read_result> kLeaseRead = {
    KV_PROG, KV_V1, LEASE_READ, xdr_kv_lease_read_args, xdr_kv_lease_read_result};
constexpr Routine<kv_compact_args, kv_number_result> kCompact = {
    KV_PROG, KV_V1, COMPACT, xdr_kv_compact_args, xdr_kv_number_result};

// An operation of a procedure that release 0.1.0 lacks.
template <typename Args, typename Results, typename T>
class FeatureOperation final : public OutcomeOperation<T> {
 public:
  struct Copy {
    OperationId id;
    ReadOptions read;
  };
  // The arguments may refer to what the function has captured.
  using MakeArgs = std::function<Args(const Copy& copy)>;
  // Whether a success fits the request.
  using Fits = std::function<bool(const T& outcome)>;

  FeatureOperation(const Routine<Args, Results>& routine, Effect what, const CallOptions& how,
                   MakeArgs make_args, UniqueFunction<void(T)> done, Fits fits = {})
      : OutcomeOperation<T>(what, 0, how, std::move(done)),
        routine_(routine),
        make_args_(std::move(make_args)),
        fits_(std::move(fits)) {
    this->needs_features = true;
  }

  void send(rpc::CallChannel& channel, const OperationId& id, Position seen, TimePoint until,
            Operation::CopyDone done) override {
    const Args args = make_args_({id, this->read_options(seen)});
    this->send_call(channel, routine_, args, until, std::move(done));
  }

 private:
  void check(T& outcome) const override {
    if (!outcome.status.ok() || !fits_ || fits_(outcome)) return;
    outcome.status = Status::internal("the answer does not fit the call (" + outcome.server + ")");
  }

  const Routine<Args, Results> routine_;
  const MakeArgs make_args_;
  const Fits fits_;
};

template <typename Args>
using NumberOperation = FeatureOperation<Args, kv_number_result, NumberOutcome>;

kv_watch_args watch_args(const EventQuery& query, Duration wait) {
  kv_watch_args args{};
  const bool is_one_key = query.range.is_one_key();
  refer(query.range.first, &args.first.kv_bound_val, &args.first.kv_bound_len);
  if (!is_one_key) refer(query.range.end, &args.end.kv_bound_val, &args.end.kv_bound_len);
  args.one_key = is_one_key ? TRUE : FALSE;
  args.from = query.from;
  args.skip = query.skip;
  args.wait_ms = static_cast<u_int>(std::max<std::int64_t>(wait.ms(), 0));
  args.size_max = static_cast<u_int>(std::min(query.size_max, kPageSizeMax));
  args.wants_previous = query.wants_previous ? TRUE : FALSE;
  args.no_puts = query.wants_puts ? FALSE : TRUE;
  args.no_dels = query.wants_dels ? FALSE : TRUE;
  return args;
}

}  // namespace

// A later copy waits only for the rest of the time.
std::unique_ptr<Operation> make_watch(EventQuery query, Duration wait, const CallOptions& options,
                                      AsyncClient::EventsDone done) {
  const auto fits = [from = query.from](const EventsOutcome& outcome) {
    return outcome.next >= std::max<Position>(from, 1);
  };
  auto operation =
      std::make_unique<FeatureOperation<kv_watch_args, kv_watch_result, EventsOutcome>>(
          kWatch, Effect::kReads, options,
          [query = std::move(query),
           end = net::EventLoop::read_clock() + wait](const auto& /*copy*/) {
            return watch_args(query, end - net::EventLoop::read_clock() + microseconds(999));
          },
          std::move(done), fits);
  operation->wait = wait;
  operation->reads_history = true;
  return operation;
}

std::unique_ptr<Operation> make_grant(Duration ttl, LeaseId id, const CallOptions& options,
                                      AsyncClient::NumberDone done) {
  return std::make_unique<NumberOperation<kv_lease_grant_args>>(
      kLeaseGrant, Effect::kWrites, options,
      [id, ttl_ms = static_cast<std::uint64_t>(ttl.ms())](const auto& copy) {
        return kv_lease_grant_args{wire_operation(copy.id), id, ttl_ms, {}};
      },
      std::move(done));
}

// It may be sent any number of times, as a read may.
std::unique_ptr<Operation> make_renew(std::vector<LeaseId> ids, const CallOptions& options,
                                      AsyncClient::RenewDone done) {
  const auto fits = [count = ids.size()](const RenewOutcome& outcome) {
    return outcome.ttls.size() == count;
  };
  return std::make_unique<
      FeatureOperation<kv_lease_renew_args, kv_lease_renew_result, RenewOutcome>>(
      kLeaseRenew, Effect::kReads, options,
      [ids = std::move(ids)](const auto& /*copy*/) mutable {
        return kv_lease_renew_args{{static_cast<u_int>(ids.size()), ids.data()}, {}};
      },
      std::move(done), fits);
}

std::unique_ptr<Operation> make_revoke(LeaseId id, const CallOptions& options,
                                       AsyncClient::NumberDone done) {
  return std::make_unique<NumberOperation<kv_lease_revoke_args>>(
      kLeaseRevoke, Effect::kWrites, options,
      [id](const auto& copy) {
        return kv_lease_revoke_args{wire_operation(copy.id), id, {}};
      },
      std::move(done));
}

std::unique_ptr<Operation> make_read_leases(LeaseQuery query, const CallOptions& options,
                                            AsyncClient::LeasesDone done) {
  const auto fits = [all = query.all](const LeasesOutcome& outcome) {
    const kv::LeasePage& page = outcome.page;
    return all ? !page.more || !page.leases.empty()
               : page.leases.size() == 1 && (!page.more || !page.keys.empty());
  };
  return std::make_unique<
      FeatureOperation<kv_lease_read_args, kv_lease_read_result, LeasesOutcome>>(
      kLeaseRead, Effect::kReads, options,
      [query = std::move(query)](const auto& copy) {
        kv_lease_read_args args{
            query.id, query.all ? TRUE : FALSE,     query.wants_keys ? TRUE : FALSE,
            {},       wire_read_options(copy.read), {}};
        refer(query.keys_after, &args.keys_after.kv_bound_val, &args.keys_after.kv_bound_len);
        return args;
      },
      std::move(done), fits);
}

// A second copy changes nothing.
std::unique_ptr<Operation> make_compact(Position revision, const CallOptions& options,
                                        AsyncClient::NumberDone done) {
  return std::make_unique<NumberOperation<kv_compact_args>>(
      kCompact, Effect::kReads, options,
      [revision](const auto& /*copy*/) {
        return kv_compact_args{revision, {}};
      },
      std::move(done));
}

}  // namespace rkv::client
