// The procedures that read and write keys.

#include <fmt/format.h>
#include <kv.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/xdr.h"
#include "client/core/description.h"
#include "model/kv/command.h"

namespace rkv::client {
namespace {

static_assert(KV_COMPARES_MAX == kComparesMax && KV_STEPS_MAX == kStepsMax);
static_assert(KV_ENTRIES_MAX == kEntriesMax && KV_PAGE_MAX == kPageSizeMax);
static_assert(KV_TOKEN_MAX == kTokenSizeMax && KV_DEL_RANGE_MAX == kDelRangeMax);
static_assert(static_cast<int>(RangeWhat::kCount) == KV_RANGE_COUNT);

// The cases of the extensions of the arguments.
constexpr u_int kPutWithSeen = 1;
constexpr u_int kDelWithMissingPosition = 1;
constexpr u_int kDelWithSeen = 2;
constexpr u_int kGetWithOptions = 1;
constexpr u_int kGetWithMissingPosition = 2;
constexpr u_int kGetWithLease = 3;
constexpr u_int kTransactWithLeases = 1;
constexpr u_int kRangeWithLeases = 1;
constexpr u_int kRangeAtRevision = 2;
constexpr u_int kRangeCountAll = 3;
constexpr u_int kRangeKept = 4;

// Lets an xdr::Writer write to any stream of libtirpc, also to that of xdr_sizeof().
struct StreamSink {
  XDR* stream;
  bool has_room = true;

  void put_uint32(std::uint32_t number) { has_room = has_room && xdr_u_int(stream, &number) != 0; }
  void put(std::string_view data) {
    const auto [size, bytes] = refer<kv_value>(data);
    has_room = has_room && xdr_opaque(stream, bytes, size) != 0;
  }
};

// kv_transact_args, for encoding only.
struct TransactArgs {
  kv_operation_id operation;
  const Transaction* transaction;
  kv_read_options options;
  kv_transact_extension extension;

  static bool_t xdr(XDR* stream, TransactArgs* args) {
    StreamSink sink{stream, xdr_kv_operation_id(stream, &args->operation) != 0};
    xdr::Writer writer(sink);
    writer(*args->transaction);
    return static_cast<bool_t>(sink.has_room && xdr_kv_read_options(stream, &args->options) != 0 &&
                               xdr_kv_transact_extension(stream, &args->extension) != 0);
  }
};

// kv_transact_ok
struct TransactOk {
  kv::StepsResult steps;
  Position position = 0;
  kv_transact_ok_extension extension{};

  static void fields(auto& io, auto& it) { io(it.steps, it.position); }
  static bool_t xdr(XDR* stream, TransactOk* ok) {
    if (stream->x_op != XDR_FREE && rpc::xdr_fields(stream, ok) == FALSE) return FALSE;
    return xdr_kv_transact_ok_extension(stream, &ok->extension);
  }
};

// kv_range_ok
struct RangeOk {
  std::vector<RangeEntry> entries;
  std::uint64_t count = 0;
  Position revision = 0;
  std::string next;
  kv_range_ok_extension extension{};

  static void fields(auto& io, auto& it) {
    io(xdr::list(it.entries, kEntriesMax), it.count, it.revision,
       xdr::bytes(it.next, kLargeBounds.token_size));
  }
  static bool_t xdr(XDR* stream, RangeOk* ok) {
    if (stream->x_op != XDR_FREE && rpc::xdr_fields(stream, ok) == FALSE) return FALSE;
    return xdr_kv_range_ok_extension(stream, &ok->extension);
  }
};

}  // namespace

template <>
struct Description<Put> {
  static constexpr auto kProcedure = procedure(PUT, xdr_kv_put_args, xdr_kv_put_result);
  static Status check(const Put& put, const Bounds& bounds) {
    Status status = kv::validate_key(put.key, bounds);
    return status.ok() ? kv::validate_value(put.value, bounds) : status;
  }
  static Traits traits(const Put& put, const CallOptions& /*options*/) {
    return {.effect = Effect::kWrites, .size = put.key.size() + put.value.size()};
  }
  static kv_put_args args(const Put& put, const Copy& copy) {
    return {wire_operation(copy.id),
            refer<kv_key>(put.key),
            refer<kv_value>(put.value),
            {copy.read.seen == 0 ? 0 : kPutWithSeen, {copy.read.seen}}};
  }
  static void read(const kv_put_ok& ok, WriteOutcome& outcome) {
    outcome.key_version = ok.key_version;
    outcome.position = ok.position;
  }
  static void record(const Put& put, const WriteOutcome& outcome, const CallOptions& /*options*/,
                     CallRecorder& recorder, const CallRecorder::Call& call) {
    recorder.put(call, put.key, put.value, outcome);
  }
};
template struct Call<Put>;

template <>
struct Description<Del> {
  static constexpr auto kProcedure = procedure(DEL, xdr_kv_del_args, xdr_kv_del_result);
  static Status check(const Del& del, const Bounds& bounds) {
    return kv::validate_key(del.key, bounds);
  }
  static Traits traits(const Del& del, const CallOptions& /*options*/) {
    return {.effect = Effect::kWrites, .size = del.key.size()};
  }
  static kv_del_args args(const Del& del, const Copy& copy) {
    return {wire_operation(copy.id),
            refer<kv_key>(del.key),
            {copy.read.seen == 0 ? kDelWithMissingPosition : kDelWithSeen, {copy.read.seen}}};
  }
  static void read(const kv_del_ok& ok, WriteOutcome& outcome) {
    outcome.key_version = ok.key_version;
    outcome.position = ok.position;
  }
  static void record(const Del& del, const WriteOutcome& outcome, const CallOptions& /*options*/,
                     CallRecorder& recorder, const CallRecorder::Call& call) {
    recorder.del(call, del.key, outcome);
  }
};
template struct Call<Del>;

template <>
struct Description<Get> {
  static constexpr auto kProcedure = procedure(GET, xdr_kv_get_args, xdr_kv_get_result);
  static Status check(const Get& get, const Bounds& bounds) {
    return kv::validate_key(get.key, bounds);
  }
  static Traits traits(const Get& get, const CallOptions& /*options*/) {
    return {.size = get.key.size(), .reads_keys = true};
  }
  static kv_get_args args(const Get& get, const Copy& copy) {
    kv_get_args args{refer<kv_key>(get.key), {kGetWithMissingPosition, {}}};
    const bool is_plain = copy.read.consistency == Consistency::kLinearizable &&
                          copy.read.seen == 0 && !copy.wants_revisions;
    if (copy.wants_leases) {
      args.extension = {kGetWithLease, {.with_lease = wire_read_options(copy.read)}};
    } else if (!is_plain) {
      args.extension = {kGetWithOptions, {.options = wire_read_options(copy.read)}};
    }
    return args;
  }
  static void read(const kv_get_ok& ok, ReadOutcome& outcome) {
    const auto& [revision, more] = ok.extension;
    const kv_revisions revisions = revision == 1   ? more.revisions
                                   : revision == 2 ? more.leased.revisions
                                                   : kv_revisions{};
    outcome.entry = {bytes_of(ok.value), ok.key_version, revisions.created, revisions.modified,
                     revision == 2 ? more.leased.lease : 0};
    outcome.position = ok.position;
  }
  static void record(const Get& get, const ReadOutcome& outcome, const CallOptions& options,
                     CallRecorder& recorder, const CallRecorder::Call& call) {
    recorder.get(call, get.key, options.consistency, outcome);
  }
};
template struct Call<Get>;

template <>
struct Description<Transact> {
  static constexpr auto kProcedure = procedure(TXN, TransactArgs::xdr, OwnResult<TransactOk>::xdr);
  static Status check(const Transact& request, const Bounds& bounds) {
    const Transaction& transaction = request.transaction;
    if (transaction.then.empty() && transaction.otherwise.empty()) {
      return Status::invalid("the transaction has no step, it needs at least one");
    }
    Status status = kv::validate_transaction(transaction, bounds);
    return status.ok() ? kv::fits_command(transaction, {}, bounds) : status;
  }
  static Traits traits(const Transact& request, const CallOptions& /*options*/) {
    return {.effect = kv::only_reads(request.transaction) ? Effect::kReads : Effect::kWrites,
            .size = kv::size_of_data(request.transaction),
            .reads_keys = true,
            .is_recorded = !kv::uses_leases(request.transaction)};
  }
  static TransactArgs args(const Transact& request, const Copy& copy) {
    const Transaction& transaction = request.transaction;
    const kv::ReadOptions of_write{Consistency::kLinearizable, copy.read.seen, {}};
    return {wire_operation(copy.id),
            &transaction,
            wire_read_options(kv::only_reads(transaction) ? copy.read : of_write),
            {copy.wants_leases || kv::uses_leases(transaction) ? kTransactWithLeases : 0, {}}};
  }
  static void read(TransactOk& ok, TransactOutcome& outcome) {
    outcome.position = ok.position;
    outcome.succeeded = ok.steps.succeeded;
    outcome.results = std::move(ok.steps.results);
    for (StepResult& each : outcome.results) {
      if (each.kind == Step::Kind::kGet && each.entry) each.version = each.entry->version;
    }
    if (ok.extension.revision != 1) return;
    kv::set_leases(items_of(ok.extension.kv_transact_ok_extension_u.leases), outcome.results);
  }
  static bool fits(const Transact& request, const TransactOutcome& outcome) {
    const Transaction& sent = request.transaction;
    return std::ranges::equal(outcome.results, outcome.succeeded ? sent.then : sent.otherwise, {},
                              &StepResult::kind, &Step::kind);
  }
  static void record(const Transact& request, const TransactOutcome& outcome,
                     const CallOptions& options, CallRecorder& recorder,
                     const CallRecorder::Call& call) {
    recorder.transact(call, request.transaction, options.consistency, outcome);
  }
};
template struct Call<Transact>;

template <>
struct Description<ReadPage> {
  static constexpr auto kProcedure = procedure(RANGE, xdr_kv_range_args, OwnResult<RangeOk>::xdr);
  static Status check(const ReadPage& request, const Bounds& bounds) {
    const RangeQuery& query = request.query;
    if (Status status = check_bounds(query.range, bounds); !status.ok()) return status;
    if (query.limit > kEntriesMax) {
      return {StatusCode::kOverLimit,
              fmt::format("a page of {} entries was asked for, the limit is {}", query.limit,
                          kEntriesMax)};
    }
    if (query.size_max > kPageSizeMax) {
      return {StatusCode::kOverLimit,
              fmt::format("a page of {} bytes was asked for, the limit is {}", query.size_max,
                          kPageSizeMax)};
    }
    if (query.token.size() <= bounds.token_size) return {};
    return Status::invalid(fmt::format("the token has {} bytes, none has more than {}",
                                       query.token.size(), bounds.token_size));
  }
  static Traits traits(const ReadPage& request, const CallOptions& /*options*/) {
    const RangeQuery& query = request.query;
    const bool is_past = query.revision != 0;
    const bool goes_on = !query.token.empty() && !is_past;
    return {.size = query.range.first.size() + query.range.end.size() + query.token.size(),
            .reads_history = is_past,
            .is_recorded = !is_past,
            .is_of_first_server = goes_on,
            .first_server = goes_on ? query.server : ""};
  }
  static kv_range_args args(const ReadPage& request, const Copy& copy) {
    const RangeQuery& query = request.query;
    const u_int of_present = copy.wants_leases ? kRangeWithLeases : 0;
    kv_range_extension extension{query.revision != 0 ? kRangeAtRevision : of_present,
                                 {.at = query.revision}};
    if (query.counts_all()) {
      extension = {kRangeCountAll, {.count_at = query.revision}};
    }
    if (query.revision != 0 && copy.reads_compacted) {
      extension = {kRangeKept, {.kept = {query.revision, query.counts_all() ? TRUE : FALSE}}};
    }
    return {refer<kv_bound>(query.range.first),
            refer<kv_bound>(query.range.end),
            query.reverse ? TRUE : FALSE,
            static_cast<kv_range_what>(query.what),
            query.limit,
            query.size_max,
            wire_read_options(copy.read),
            refer<kv_token>(query.token),
            query.one_page ? TRUE : FALSE,
            extension};
  }
  static void read(RangeOk& ok, PageOutcome& outcome) {
    outcome.entries = std::move(ok.entries);
    if (ok.extension.revision == 1) {
      const auto& [present, leases] = ok.extension.kv_range_ok_extension_u.more;
      outcome.present = present;
      for (u_int i = 0; i < leases.leases_len && i < outcome.entries.size(); ++i) {
        outcome.entries[i].entry.lease = leases.leases_val[i];
      }
    } else if (ok.extension.revision == 2) {
      outcome.present = ok.extension.kv_range_ok_extension_u.counted.position;
      outcome.bytes = ok.extension.kv_range_ok_extension_u.counted.bytes;
    }
    outcome.count = ok.count;
    outcome.position = ok.revision;
    outcome.next = std::move(ok.next);
  }
  static void record(const ReadPage& request, const PageOutcome& outcome,
                     const CallOptions& options, CallRecorder& recorder,
                     const CallRecorder::Call& call) {
    recorder.list(call, request.query, options.consistency, outcome);
  }
};
template struct Call<ReadPage>;

}  // namespace rkv::client
