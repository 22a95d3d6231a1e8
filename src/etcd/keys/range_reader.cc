#include "etcd/keys/range_reader.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

constexpr std::size_t kPairCost = 160;  // bytes of a pair beside its key and value, roughly
constexpr int kRestartsMax = 10;        // of a read of the present whose revision is gone
constexpr int kLaggingPagesMax = 5;

client::Consistency consistency_of(const pb::RangeRequest& request) {
  using enum client::Consistency;
  return request.serializable() ? kSequential : kLinearizable;
}

// The field `kvs` of a RangeResponse. One message takes each entry in turn: a message for each
// would cost more than the encoding.
std::string encode_pairs(std::vector<client::RangeEntry>& entries) {
  using Stream = google::protobuf::io::CodedOutputStream;
  constexpr std::uint8_t kTag = pb::RangeResponse::kKvsFieldNumber << 3 | 2;  // 2: with a length
  // The tags and lengths of the pair, its key and its value, and four numbers with their tags.
  constexpr std::size_t kOverheadMax = 3 * (1 + 5) + 4 * (1 + 10);
  std::size_t size_max = 0;
  for (const auto& [key, entry] : entries)
    size_max += key.size() + entry.value.size() + kOverheadMax;
  if (size_max == 0) return {};
  const auto room = std::make_unique_for_overwrite<std::uint8_t[]>(size_max);
  std::uint8_t* end = room.get();
  pb::KeyValue pair;
  for (client::RangeEntry& each : entries) {
    fill_key_value(pair, std::move(each.key), std::move(each.entry));
    *end++ = kTag;
    end = Stream::WriteVarint64ToArray(pair.ByteSizeLong(), end);
    end = pair.SerializeWithCachedSizesToArray(end);
  }
  return {reinterpret_cast<const char*>(room.get()), static_cast<std::size_t>(end - room.get())};
}

void read_key(UnaryCallPointer call, pb::RangeRequest request, RangeDone done) {
  const UnaryCall& asking = *call;
  const client::Consistency consistency = consistency_of(request);
  std::string key = request.key();
  auto on_answer = [call = std::move(call), request = std::move(request),
                    done = std::move(done)](client::ReadOutcome read) mutable {
    const bool is_answer = read.status.ok() || read.status.code() == StatusCode::kNotFound;
    pb::RangeResponse reply;
    if (read.status.ok()) {
      fill_key_value(*reply.add_kvs(), std::move(*request.mutable_key()), std::move(read.entry));
      reply.set_count(1);
      finish_range(request, reply);
    } else if (!is_answer) {
      return done(call->upstream.error_for(read.status), reply);
    }
    call->upstream.view().fill(*reply.mutable_header(), read.position);
    done({}, reply);
  };
  asking.ask(Channel::kRanges, client::Get{std::move(key)}, std::move(on_answer), consistency);
}

// It collects entries until it has all that the reply needs, and then counts the rest. With
// `parts`, the pairs go there instead of into the reply.
//
// A list of the present reads its first page as it is now, and the others from the history. If a
// compaction takes that away, it begins again, and has the replica pin the state.
class RangeRead final : public ListQueue::List, public std::enable_shared_from_this<RangeRead> {
 public:
  RangeRead(RestCounts& counts, ListQueue& queue, UnaryCallPointer call, pb::RangeRequest request,
            RangeDone done, std::shared_ptr<ReplyParts> parts)
      : counts_(counts),
        queue_(queue),
        call_(std::move(call)),
        request_(std::move(request)),
        done_(std::move(done)),
        parts_(std::move(parts)) {}

  void stop_at_first_keys() { stops_at_first_keys_ = true; }

  void begin() {
    drop_pages();
    is_of_past() && !request_.serializable() ? ask_for_present() : read_page();
  }

 private:
  std::size_t bytes() const override { return held_; }
  bool is_wanted() const override { return call_->is_wanted(); }

  void drop_pages() override {
    reply_ = {};
    if (parts_ != nullptr) parts_->clear();
    call_->release_reply(std::exchange(held_, 0));
    size_ = 0;
    pairs_ = 0;
    query_ = {};
    query_.range = span_of(request_.key(), request_.range_end());
    query_.revision = static_cast<Position>(std::max<std::int64_t>(request_.revision(), 0));
    query_.one_page = !is_of_past() && !is_pinned();
    query_.reverse = request_.sort_order() == pb::RangeRequest::DESCEND &&
                     is_in_key_order(request_) && !request_.count_only();
    query_.what = request_.count_only()    ? client::RangeWhat::kCount
                  : needs_values(request_) ? client::RangeWhat::kEntries
                                           : client::RangeWhat::kKeys;
    if (query_.revision != 0 && missing() != INT64_MAX && !is_counting()) {
      known_count_ = counts_.of(generation_).take(query_.revision, query_.range);
    }
  }

  void end(const Error& error) override {
    queue_.leave(*this);
    done_(error, reply_);
  }

  const ClusterView& view() const { return call_->upstream.view(); }
  bool is_of_past() const { return request_.revision() > 0; }
  bool is_pinned() const { return restarts_ > 0; }
  bool is_counting() const { return query_.what == client::RangeWhat::kCount; }
  // The entries that are still needed, if the first ones are the answer.
  std::int64_t missing() const {
    if (request_.limit() <= 0 || !is_in_key_order(request_)) return INT64_MAX;
    return request_.limit() - pairs_;
  }

  // Any replica serves an old revision by itself, also one that lags. A linearizable read of no
  // keys makes it catch up first. So the header is current, and no compaction is overlooked.
  void ask_for_present() {
    client::RangeQuery nothing;
    nothing.range = {query_.range.first, query_.range.first};
    nothing.one_page = true;
    const auto on_answer = [this, self = shared_from_this()](const client::PageOutcome& page) {
      if (!page.status.ok()) return end(call_->upstream.error_for(page.status));
      if (present_ == 0) present_ = page.position;
      is_wanted() ? read_page() : end(kTooLate);
    };
    call_->ask(Channel::kRanges, client::ReadPage{std::move(nothing)}, on_answer);
  }

  void read_page() override {
    const bool is_limited =
        !is_counting() && missing() > 0 && missing() < std::int64_t{kEntriesMax};
    query_.limit = is_limited ? static_cast<std::uint32_t>(missing()) : 0;
    call_->ask(
        Channel::kRanges, client::ReadPage{query_},
        [self = shared_from_this()](client::PageOutcome page) { self->on_page(page); },
        consistency_of(request_));
  }

  void on_page(client::PageOutcome& page) {
    const bool is_first = !reply_.has_header();
    // A revision and the pages of one reply must be of one cluster.
    if (is_first && !is_of_past()) generation_ = view().generation();
    if (generation_ != view().generation())
      return fail({StatusCode::kRevisionGone, "a new cluster"});
    if (!page.status.ok()) return fail(page.status);
    if (is_compacted_) return end(kCompacted);
    if (is_first && page.present < present_) return on_lagging_page(page);
    if (is_first) {
      const bool may_lag = is_of_past() && request_.serializable();
      view().fill(*reply_.mutable_header(),
                  may_lag ? view().seen() : std::max(page.position, present_));
    }
    const std::string last = page.entries.empty() ? "" : page.entries.back().key;
    // The queue decides whether the memory of all lists allows another page.
    if (add(page) == kReplyTooLarge) return end(kReplyTooLarge);
    if (page.next.empty()) return finish();
    if (stops_at_first_keys_ && pairs_ > 0 && missing() > 0) {
      reply_.set_more(true);
      return end({});
    }
    if (!is_wanted()) return end(kTooLate);
    if (is_pinned()) {
      query_.go_on(std::move(page));
    } else {
      go_on_in_history(page, last);
      if (missing() <= 0 && !is_counting()) return count_rest();
    }
    go_on();
  }

  // Another replica has answered than the one that has caught up. It may be cut off for long, and
  // so keep a revision that the others have compacted.
  void on_lagging_page(const client::PageOutcome& page) {
    if (++lagging_pages_ < kLaggingPagesMax) return ask_for_present();
    end(page.is_gone_elsewhere ? kCompacted : kTimedOut);
  }

  // A Txn that holds earlier ranges cannot wait: the list with the turn might need their memory.
  void go_on() {
    if (call_->reply_bytes() == held_) return queue_.go_on(shared_from_this());
    const Error error = call_->reserve_reply(0);
    error.ok() ? read_page() : end(error);
  }

  void go_on_in_history(client::PageOutcome& page, const std::string& last_key) {
    if (!last_key.empty()) {
      query_.range = span_behind(query_.range, last_key, query_.reverse);
      query_.token.clear();
    } else if (query_.one_page) {
      reply_.set_count(0);  // a count has no key to go on from
    } else {
      query_.token = std::move(page.next);
    }
    query_.revision = page.position;
    query_.one_page = false;
  }

  void count_rest() {
    query_.what = client::RangeWhat::kCount;
    query_.reverse = false;  // see RangeQuery::counts_all()
    if (!known_count_) return go_on();
    reply_.set_count(*known_count_);
    finish();
  }

  Error add(client::PageOutcome& page) {
    reply_.set_count(reply_.count() + static_cast<std::int64_t>(page.count));
    // A pinned listing cannot change to a count, so its further pages have entries too.
    if (missing() <= 0) return {};
    pairs_ += std::ssize(page.entries);
    if (parts_ != nullptr) return add_part(page);
    for (client::RangeEntry& each : page.entries) {
      size_ += kPairCost + each.key.size() + each.entry.value.size();
      fill_key_value(*reply_.add_kvs(), std::move(each.key), std::move(each.entry));
    }
    // What cannot be in the reply is dropped as soon as that pays.
    if (!is_in_key_order(request_) && request_.limit() > 0 &&
        reply_.kvs_size() / 2 > request_.limit()) {
      choose_pairs(request_, reply_);
      size_ = 0;
      for (const pb::KeyValue& each : reply_.kvs()) {
        size_ += kPairCost + each.key().size() + each.value().size();
      }
    }
    return hold();
  }

  Error add_part(client::PageOutcome& page) {
    if (page.entries.empty()) return {};
    size_ += parts_->emplace_back(std::make_shared<EncodedFields>(encode_pairs(page.entries)))
                 ->bytes.size();
    return hold();
  }

  Error hold() {
    if (size_ <= held_) return {};
    const std::size_t growth = size_ - held_;
    held_ = size_;
    return call_->reserve_reply(growth, parts_ != nullptr);
  }

  void finish() {
    finish_range(request_, reply_);
    if (is_in_key_order(request_) && !request_.count_only()) {
      reply_.set_more(reply_.count() > pairs_);
      if (reply_.more() && !is_pinned()) {
        counts_.of(generation_).remember(query_.revision, query_.range, reply_.count() - pairs_);
      }
    }
    end({});
  }

  void fail(const Status& status) {
    if (status.code() == StatusCode::kRevisionGone && !is_of_past()) {
      // A replica pins only a few states for a caller, so these lists take turns.
      return ++restarts_ <= kRestartsMax ? queue_.restart(shared_from_this()) : end(kTimedOut);
    }
    const bool is_future = status.code() == StatusCode::kInvalid && is_of_past();
    end(is_future ? kFutureRevision : call_->upstream.error_for(status));
  }

  RestCounts& counts_;
  ListQueue& queue_;
  const UnaryCallPointer call_;
  const pb::RangeRequest request_;
  const bool is_compacted_ =  // when the call came
      is_of_past() && std::cmp_less(request_.revision(), view().compacted());
  RangeDone done_;
  const std::shared_ptr<ReplyParts> parts_;
  client::RangeQuery query_;  // its range begins behind the last pair
  pb::RangeResponse reply_;
  std::int64_t pairs_ = 0;                          // that were read
  std::optional<std::int64_t> known_count_;         // of the whole range
  std::size_t size_ = 0;                            // of the reply
  std::size_t held_ = 0;                            // the highest size so far
  std::uint64_t generation_ = view().generation();  // of the cluster that has its revision
  Position present_ = 0;                            // from ask_for_present()
  int restarts_ = 0;
  int lagging_pages_ = 0;
  bool stops_at_first_keys_ = false;
};

bool is_of_present_key(const pb::RangeRequest& request) {
  return request.range_end().empty() && request.revision() <= 0 &&
         request.key().size() <= kLargeBounds.key_size;
}

}  // namespace

void RangeReader::read(UnaryCallPointer call, pb::RangeRequest request, RangeDone done) {
  if (is_of_present_key(request))
    return read_key(std::move(call), std::move(request), std::move(done));
  std::make_shared<RangeRead>(rest_counts_, lists_, std::move(call), std::move(request),
                              std::move(done), nullptr)
      ->begin();
}

void RangeReader::read_beginning(UnaryCallPointer call, pb::RangeRequest request, RangeDone done) {
  const auto list = std::make_shared<RangeRead>(rest_counts_, lists_, std::move(call),
                                                std::move(request), std::move(done), nullptr);
  list->stop_at_first_keys();
  list->begin();
}

void RangeReader::answer(const UnaryCallPointer& call, pb::RangeRequest request) {
  const bool has_parts =
      !is_of_present_key(request) && is_in_key_order(request) && !call->transport().is_json;
  const auto parts = has_parts ? std::make_shared<ReplyParts>() : nullptr;
  auto answer = [call, parts](const Error& error, const pb::RangeResponse& reply) {
    if (!error.ok()) return call->fail(error);
    parts == nullptr ? call->answer(reply) : call->transport().answer(reply, *parts);
  };
  if (!has_parts) return read(call, std::move(request), std::move(answer));
  std::make_shared<RangeRead>(rest_counts_, lists_, call, std::move(request), std::move(answer),
                              parts)
      ->begin();
}

}  // namespace rkv::etcd
