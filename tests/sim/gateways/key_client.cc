#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Uses the service KV, with many calls at once. It treats a Range, Put or DeleteRange as a Txn with
// that step alone.
class KeyClient final : public EtcdClient {
 public:
  explicit KeyClient(Site& site) : EtcdClient(site) {
    clusters_.on_revision = [this] { explain_revision(); };
  }

  void behave_well(GatewayProcess& at) override {
    pb::TxnRequest txn;
    txn.add_success()->mutable_request_put()->set_key(shared_key(0));
    send(txn, {.at = &at});
    if (world_.memory_bytes >= kRoomForLists) list_all(at);
  }

 private:
  static constexpr std::size_t kRoomForLists = 20'000;  // each list fits alone

  struct KeyCall {
    pb::TxnRequest txn;
    bool is_range = false;
    bool has_got_keys = false;  // of a stream
    Clusters::Moment begun;
    TimePoint begun_at;
    std::int64_t compacted = 0;             // when it began
    std::optional<std::size_t> written_in;  // the cluster in which it has changed keys for sure
    std::weak_ptr<Exchange> exchange;
    TimePoint forgotten_at = kNever;  // by the gateway

    // A compaction during the call need not make it fail.
    std::int64_t compacted_in(const RkvCluster& cluster) const {
      return cluster.number == begun.cluster ? compacted : 0;
    }
  };
  using KeyCallPointer = std::shared_ptr<KeyCall>;

  void act() override {
    if (world_.chance(compaction_share_)) return compact();
    if (world_.chance(0.02)) {
      GatewayProcess& at = site_.any_gateway();
      for (int i = world_.between(1, 24); i > 0; --i) list_all(at);
    }
    for (int i = world_.one_of({1, 1, 1, 4}); i > 0; --i) {
      pb::TxnRequest txn;
      next_key_ = world_.chance(0.5) ? 0 : some_key();
      world_.chance(0.4) ? draw(txn, 0) : draw(*txn.add_success(), 0);
      send(txn, {world_.one_of({"root", "app"})});
    }
  }

  // ---- Requests ----

  int some_key() { return world_.between(0, kSharedKeys - 1); }

  void draw(pb::TxnRequest& txn, int depth) {
    for (int i = world_.between(0, 2); i > 0; --i) draw(*txn.add_compare());
    for (int i = world_.between(0, 3); i > 0; --i) draw(*txn.add_success(), depth);
    for (int i = world_.between(0, 2); i > 0; --i) draw(*txn.add_failure(), depth);
    shuffle(*txn.mutable_success());
    shuffle(*txn.mutable_failure());
  }

  void shuffle(google::protobuf::RepeatedPtrField<pb::RequestOp>& steps) {
    for (int i = 1; i < steps.size(); ++i) steps.SwapElements(i, world_.between(0, i));
  }

  void draw(pb::Compare& compare) {
    compare.set_key(shared_key(world_.chance(0.7) ? next_key_ : some_key()));
    compare.set_result(static_cast<pb::Compare::CompareResult>(world_.between(0, 3)));
    compare.set_target(static_cast<pb::Compare::CompareTarget>(world_.between(0, 4)));
    if (world_.chance(0.6)) return;  // it compares with 0
    if (compare.target() == pb::Compare::VERSION) compare.set_version(world_.between(1, 4));
    if (compare.target() == pb::Compare::CREATE) compare.set_create_revision(some_revision());
    if (compare.target() == pb::Compare::MOD) compare.set_mod_revision(some_revision());
    if (compare.target() == pb::Compare::VALUE) compare.set_value("3");
    if (compare.target() == pb::Compare::LEASE) compare.set_lease(1);
  }

  // The writes of a call draw keys in their order, so that none comes twice.
  void draw(pb::RequestOp& op, int depth) {
    if (depth < 2 && world_.chance(0.08)) return draw(*op.mutable_request_txn(), depth + 1);
    if (next_key_ >= kSharedKeys || world_.chance(0.3)) return draw(*op.mutable_request_range());
    if (world_.chance(0.75)) return draw(*op.mutable_request_put());
    pb::DeleteRangeRequest& del = *op.mutable_request_delete_range();
    del.set_key(shared_key(next_key_++));
    if (world_.chance(0.2)) del.set_range_end(shared_key(next_key_ += some_key()));
    del.set_prev_kv(world_.chance(0.3));
  }

  void draw(pb::PutRequest& put) {
    put.set_key(shared_key(next_key_++));
    put.set_prev_kv(world_.chance(0.2));
    put.set_ignore_value(world_.chance(0.1));
    put.set_ignore_lease(world_.chance(0.1));
    const std::string padding(has_long_values_ ? 600 : world_.one_of({0, 50, 600}), '.');
    if (!put.ignore_value()) put.set_value(std::to_string(++values_) + padding);
    if (!put.ignore_lease() && world_.chance(0.2)) put.set_lease(world_.between(1, kSharedLeases));
  }

  void draw(pb::RangeRequest& range) {
    const int first = some_key();
    range.set_key(shared_key(first));
    if (world_.chance(0.6)) range.set_range_end(shared_key(first + some_key()));
    if (world_.chance(0.3)) range.set_revision(some_revision());
    if (world_.chance(0.3)) range.set_limit(world_.between(1, 4));
    if (world_.chance(0.1)) range.set_min_mod_revision(some_revision());
    range.set_sort_order(static_cast<pb::RangeRequest::SortOrder>(world_.between(0, 2)));
    if (world_.chance(0.2)) {
      range.set_sort_target(static_cast<pb::RangeRequest::SortTarget>(world_.between(1, 4)));
    }
    range.set_serializable(world_.chance(0.2));
    range.set_keys_only(world_.chance(0.1));
    range.set_count_only(world_.chance(0.1));
  }

  void list_all(GatewayProcess& at) {
    pb::TxnRequest txn;
    pb::RangeRequest& range = *txn.add_success()->mutable_request_range();
    range.set_key("k/");
    range.set_range_end("k0");
    range.set_limit(world_.one_of({0, 0, 2}));
    send(txn, {.at = &at});
  }

  // Asks for the next page, as Kubernetes does.
  void list_rest(pb::TxnRequest txn, const pb::RangeResponse& page, GatewayProcess& at) {
    pb::RangeRequest& range = *txn.mutable_success(0)->mutable_request_range();
    range.set_key(page.kvs().rbegin()->key() + '\0');
    if (range.revision() == 0) range.set_revision(page.header().revision());
    send(txn, {.at = &at});
  }

  // ---- Calls ----

  void send(const pb::TxnRequest& txn, const Manner& manner) {
    const auto call = std::make_shared<KeyCall>();
    call->txn = txn;
    call->begun = clusters_.now();
    call->begun_at = world_.now();
    call->compacted = clusters_.present().revisions.back().compacted;
    const bool is_single =
        txn.compare().empty() && txn.failure().empty() && txn.success_size() == 1;
    const pb::RequestOp& op = is_single ? txn.success(0) : pb::RequestOp::default_instance();
    call->is_range = op.has_request_range();
    if (call->is_range && world_.chance(stream_share_)) return send_streamed(call, manner);
    if (call->is_range) {
      return send_alone(call, "kv/range", op.request_range(), manner,
                        &pb::ResponseOp::mutable_response_range);
    }
    writers_.push_back(call);
    if (op.has_request_put()) {
      send_alone(call, "kv/put", op.request_put(), manner, &pb::ResponseOp::mutable_response_put);
    } else if (op.has_request_delete_range()) {
      send_alone(call, "kv/deleterange", op.request_delete_range(), manner,
                 &pb::ResponseOp::mutable_response_delete_range);
    } else {
      call->exchange = ask<pb::TxnResponse>("kv/txn", txn, manner,
                                            std::bind_front(&KeyClient::on_end, this, call));
    }
  }

  template <typename Response>
  void send_alone(const KeyCallPointer& call, const char* path, const etcd::Message& request,
                  const Manner& manner, Response* (pb::ResponseOp::*place)()) {
    const auto done = [this, call, place](const Error& error, const Response& response) {
      pb::TxnResponse whole;
      *whole.mutable_header() = response.header();
      whole.set_succeeded(true);
      *(whole.add_responses()->*place)() = response;
      on_end(call, error, whole);
    };
    call->exchange = ask<Response>(path, request, manner, done);
  }

  // The messages together must be the answer of Range.
  void send_streamed(const KeyCallPointer& call, const Manner& manner) {
    pb::RangeRequest& range = *call->txn.mutable_success(0)->mutable_request_range();
    range.clear_sort_order();
    range.clear_sort_target();
    range.clear_min_mod_revision();
    const auto whole = std::make_shared<pb::TxnResponse>();
    whole->set_succeeded(true);
    whole->add_responses();
    const auto on_message = [this, call, whole](const pb::RangeStreamResponse& message) {
      const pb::RangeResponse& part = message.range_response();
      const bool is_good = part.has_header()
                               ? !part.more() || !part.kvs().empty()
                               : !part.more() && part.count() == 0 && !part.kvs().empty();
      world_.expect(is_good && !whole->has_header(), "Kubernetes takes each message of a list",
                    "{}", part.ShortDebugString());
      if (std::exchange(call->has_got_keys, true)) world_.count("streamed pages");
      if (part.has_header()) *whole->mutable_header() = part.header();
      whole->mutable_responses(0)->mutable_response_range()->MergeFrom(part);
    };
    const ExchangePointer stream = open<pb::RangeStreamResponse>(
        "/etcdserverpb.KV/RangeStream", manner, on_message,
        [this, call, whole](const Error& error) { on_end(call, error, *whole); });
    call->exchange = stream;
    stream->write(range);
    misbehave(stream);
  }

  // ---- Checks ----

  static bool is_serializable(const pb::TxnRequest& txn) {
    const auto is_one = [](const pb::RequestOp& op) { return op.request_range().serializable(); };
    return txn.success_size() + txn.failure_size() > 0 &&
           std::ranges::all_of(txn.success(), is_one) && std::ranges::all_of(txn.failure(), is_one);
  }

  void on_end(const KeyCallPointer& call, const Error& error, const pb::TxnResponse& response) {
    const bool has_lost_pages = world_.loss_share + world_.late_share > 0 ||
                                clusters_.now().cluster > 0 ||
                                world_.now() - call->begun_at > seconds(10);
    world_.expect(!call->is_range || error != etcd::kTimedOut || has_lost_pages,
                  "a list outlasts a compaction", "{}", error.text);
    if (is_unknown(error)) return;
    std::erase(writers_, call);
    if (!error.ok()) return check_error(*call, error);
    check_response(*call, response);
    if (call->is_range && response.responses(0).response_range().more() && !world_.is_calm) {
      list_rest(call->txn, response.responses(0).response_range(), call->exchange.lock()->process);
    }
  }

  // The header says where the call stands in the order of all calls.
  void check_response(const KeyCall& call, const pb::TxnResponse& response) {
    const bool may_lag = is_serializable(call.txn);
    const pb::ResponseHeader& header = response.header();
    const RkvCluster* const cluster =
        clusters_.check_header(header, {call.begun.cluster, may_lag ? 0 : call.begun.revision});
    if (cluster == nullptr) return;
    const auto fits = [&](bool as_write) {
      const ModelResult model =
          run_model(cluster->revisions, {call.txn, header.revision() - (as_write ? 1 : 0),
                                         may_lag ? 0 : call.compacted_in(*cluster), header});
      return model.errors.empty() && (as_write || !model.writes) &&
             are_equal(model.response, response) &&
             model.keys == *cluster->revisions[header.revision()].keys;
    };
    world_.count("answers checked");
    if (fits(false) || (header.revision() > 0 && fits(true))) return;
    world_.expect(false, kFitsModel, "{} gets {}", call.txn.ShortDebugString(),
                  response.ShortDebugString());
  }

  void check_error(const KeyCall& call, const Error& error) {
    world_.expect(call.written_in != clusters_.now().cluster, "a refused call writes nothing", "{}",
                  error.text);
    if (error == etcd::kNoLeader) return;
    if (error == etcd::kTooManyRequests || error == etcd::kReplyTooLarge) {
      const bool has_waited = world_.now() - call.begun_at >= seconds(10);
      world_.expect(!call.is_range || world_.memory_bytes < kRoomForLists || has_waited,
                    "a list waits for memory", "{}", error.text);
      return;
    }
    // The revision may be of a former cluster.
    if (error == etcd::kCompacted && clusters_.now().cluster > 0) return;
    const Clusters::Moment oldest{call.begun.cluster,
                                  is_serializable(call.txn) ? 0 : call.begun.revision};
    if (error == etcd::kCompacted && call.has_got_keys &&
        clusters_.present().revisions.back().compacted >= oldest.revision) {
      return world_.count("streams compacted");
    }
    const auto gives_it = [&](const Revisions& revisions, std::int64_t at) {
      const ModelResult model = run_model(revisions, {call.txn, at, revisions[at].compacted});
      return std::ranges::count(model.errors, error) > 0;
    };
    world_.count("errors checked");
    if (clusters_.any_since(call.is_range ? call.begun : oldest, gives_it)) return;
    world_.expect(false, kErrorFitsModel, "{} for {}", error.text, call.txn.ShortDebugString());
  }

  // Each change of the keys is the end of a lease, or the whole effect of a call in its order.
  void explain_revision() {
    const RkvCluster& cluster = clusters_.present();
    const Revision& last = cluster.revisions.back();
    const std::int64_t before = cluster.present() - 1;
    if (last.events.empty() || !last.events[0].kv().key().starts_with("k/") ||
        last.lease_ttls_s != cluster.revisions[before].lease_ttls_s) {
      return;
    }
    std::vector<KeyCallPointer> causes;
    std::erase_if(writers_, [&](const KeyCallPointer& call) {
      if (call->exchange.expired()) call->forgotten_at = std::min(call->forgotten_at, world_.now());
      return world_.now() - call->forgotten_at > World::kDelayMax;
    });
    for (const KeyCallPointer& call : writers_) {
      if (call->written_in == cluster.number) continue;
      const ModelResult model =
          run_model(cluster.revisions, {call->txn, before, call->compacted_in(cluster)});
      const bool has_same_order = std::ranges::equal(
          model.changed, last.events, {}, {}, [](const pb::Event& it) { return it.kv().key(); });
      if (model.errors.empty() && model.keys == *last.keys && has_same_order)
        causes.push_back(call);
    }
    // A call that was prepared for one cluster may arrive at the next one.
    if (std::ranges::any_of(writers_,
                            [&](const auto& it) { return it->begun.cluster != cluster.number; }))
      return;
    if (!std::ranges::is_sorted(last.events, {}, [](const pb::Event& it) { return it.kv().key(); }))
      world_.count("steps against the order of keys");
    if (causes.size() == 1) causes[0]->written_in = cluster.number;
    world_.expect(!causes.empty(), "each write is one that etcd would make", "revision {}",
                  before + 1);
  }

  void compact() {
    pb::CompactionRequest request;
    request.set_revision(some_revision());
    const auto done = [this, revision = request.revision(), begun = clusters_.now()](
                          const Error& error, const pb::HeaderResponse& response) {
      if (!is_outage(error)) check_compaction(revision, begun, error, response.header());
    };
    request.set_physical(world_.chance(0.1));
    if (request.physical()) clusters_.physical_compactions.insert(request.revision());
    ++compactions_[request.revision()];
    ask<pb::HeaderResponse>("kv/compaction", request, {"root"}, done);
  }

  void check_compaction(std::int64_t revision, const Clusters::Moment& begun, const Error& error,
                        const pb::ResponseHeader& header) {
    if (!error.ok()) {
      const auto gives_it = [&](const Revisions& revisions, std::int64_t at) {
        if (error != etcd::kCompacted) return error == etcd::kFutureRevision && revision > at;
        return revisions[at].compacted >= revision + (compactions_[revision] > 1 ? 0 : 1);
      };
      world_.expect(clusters_.any_since(begun, gives_it), "a Compact that has worked succeeds",
                    "{}: {}", revision, error.text);
    } else if (const RkvCluster* const cluster = clusters_.check_header(header, begun)) {
      const bool is_first = cluster->revisions.at(header.revision() - 1).compacted < revision;
      world_.count(is_first ? "compactions" : "compactions repeated");
      world_.expect(cluster->revisions[header.revision()].compacted >= revision &&
                        (is_first || clusters_.repeated_compactions.contains(revision)),
                    kFitsModel, "a Compact of {} succeeds", revision);
    }
  }

  const double stream_share_ = world_.one_of({0.0, 0.3, 0.8});
  const bool has_long_values_ = world_.chance(0.3);
  const double compaction_share_ = world_.one_of({0.0, 0.03, 0.15, 0.5});
  std::vector<KeyCallPointer> writers_;      // that may still change keys
  std::map<std::int64_t, int> compactions_;  // the number of calls for each revision
  int next_key_ = 0;
  std::uint64_t values_ = 0;
};

}  // namespace

std::unique_ptr<EtcdClient> make_key_client(Site& site) {
  return std::make_unique<KeyClient>(site);
}

}  // namespace rkv::sim::gateways
