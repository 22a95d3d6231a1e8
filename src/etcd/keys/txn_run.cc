#include "etcd/keys/txn_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "etcd/keys/txn_path.h"
#include "etcd/keys/txn_plan.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {
namespace {

constexpr int kAttemptsMax = 100;  // of one call, while others change its keys

// Logs which limit a call has met: etcd's texts cannot say that.
Error refuse(const UnaryCallPointer& call, const Error& error, const std::string& limit) {
  call->upstream.warn("a Txn is refused: " + limit);
  return error;
}

// One call that needs no probes. It counts the keys of its range deletes, checks the right to read
// its ranges and their revisions, runs the transaction, and reads the ranges.
class TxnRun : public std::enable_shared_from_this<TxnRun> {
 public:
  TxnRun(RangeReader& ranges, UnaryCallPointer call, pb::TxnRequest request, LongDelete long_delete,
         TxnDone done)
      : ranges_(ranges),
        call_(std::move(call)),
        request_(std::move(request)),
        long_delete_(long_delete),
        done_(std::move(done)) {}

  void allow_lag() { consistency_ = client::Consistency::kSequential; }

  // Goes on with the step of this index, in both branches together.
  void count_from(int index) {
    for (; long_delete_ == LongDelete::kRefuse && index < step_count(); ++index) {
      const pb::RequestOp& step = step_at(index);
      if (!is_range_delete(step)) continue;
      if (!call_->is_wanted()) return fail(kTooLate);
      pb::RangeRequest range;
      range.set_key(step.request_delete_range().key());
      range.set_range_end(step.request_delete_range().range_end());
      range.set_count_only(true);
      return ranges_.read(call_, std::move(range),
                          [self = shared_from_this(), index](const Error& error, auto& counted) {
                            if (!error.ok()) return self->fail(error);
                            self->on_count(index, counted.count());
                          });
    }
    has_writes(request_.success()) || has_writes(request_.failure()) ? check_from(0)
                                                                     : check_revisions_from(0);
  }

 private:
  int step_count() const { return request_.success_size() + request_.failure_size(); }
  const pb::RequestOp& step_at(int index) const {
    const int successes = request_.success_size();
    return index < successes ? request_.success(index) : request_.failure(index - successes);
  }

  void on_count(int index, std::int64_t keys) {
    std::int64_t& of_branch = index < request_.success_size() ? success_keys_ : failure_keys_;
    of_branch += keys;
    if (of_branch <= std::int64_t{kDelRangeMax}) return count_from(index + 1);
    fail(
        refuse(call_, kTooLarge, fmt::format("its range deletes have over {} keys", kDelRangeMax)));
  }

  // The ranges are read after the write, when a denial would come too late. So one key of each is
  // read before. The count of a range delete has done that already.
  void check_from(int index) {
    for (; index < step_count(); ++index) {
      const pb::RequestOp& step = step_at(index);
      const pb::DeleteRangeRequest& del = step.request_delete_range();
      client::RangeQuery query;
      if (!has_native_step(step)) {
        query.range = span_of(step.request_range().key(), step.request_range().range_end());
      } else if (long_delete_ == LongDelete::kRepeat && is_range_delete(step) && del.prev_kv()) {
        query.range = span_of(del.key(), del.range_end());
      } else {
        continue;
      }
      if (!call_->is_wanted()) return fail(kTooLate);
      query.what = client::RangeWhat::kKeys;
      query.limit = 1;
      query.one_page = true;
      const auto go_on = [self = shared_from_this(), index](const client::PageOutcome& page) {
        if (!page.status.ok()) return self->fail(self->call_->upstream.error_for(page.status));
        self->check_from(index + 1);
      };
      return call_->ask(Channel::kRanges, client::ReadPage{std::move(query)}, go_on,
                        client::Consistency::kEventual);
    }
    check_revisions_from(0);
  }

  // etcd refuses a call if its branch reads at a revision that is compacted or in the future.
  void check_revisions_from(int index) {
    for (; index < step_count(); ++index) {
      const pb::RangeRequest& asked = step_at(index).request_range();
      if (asked.revision() <= 0 || revision_errors_.contains(asked.revision())) continue;
      if (!call_->is_wanted()) return fail(kTooLate);
      pb::RangeRequest range;
      range.set_key(asked.key());
      range.set_revision(asked.revision());
      range.set_serializable(consistency_ == client::Consistency::kSequential);
      range.set_count_only(true);
      const auto go_on = [self = shared_from_this(), index, &asked](
                             const Error& error, const pb::RangeResponse& /*reply*/) {
        if (!error.ok() && error != kCompacted && error != kFutureRevision)
          return self->fail(error);
        self->revision_errors_[asked.revision()] = error;
        self->check_revisions_from(index + 1);
      };
      return ranges_.read(call_, std::move(range), go_on);
    }
    transact();
  }

  // Null if all revisions of the branch can be read.
  const pb::RangeRequest* refused_read_of(const Steps& steps) const {
    for (const pb::RequestOp& step : steps) {
      const pb::RangeRequest& range = step.request_range();
      if (range.revision() > 0 && !revision_errors_.at(range.revision()).ok()) return &range;
    }
    return nullptr;
  }

  // A branch that is refused only reads a key. The transaction still decides whether it runs.
  void disarm(const Steps& steps, std::vector<kv::Step>& native) const {
    if (const pb::RangeRequest* const refused = refused_read_of(steps)) {
      native = {{kv::Step::Kind::kGet, refused->key().substr(0, kKeySizeMax), {}}};
    }
  }

  // For a call that has written nothing, and whose checks are out of date.
  void begin_again() {
    if (++attempts_ == kAttemptsMax) return fail(kTooManyRequests);
    reply_ = {};
    call_->release_reply(call_->reply_bytes());
    revision_errors_.clear();
    check_revisions_from(0);
  }

  const Steps& branch() const {
    return reply_.succeeded() ? request_.success() : request_.failure();
  }
  void fail(const Error& error) { done_(has_written_ ? kTimedOut : error, reply_); }

  void transact() {
    if (!call_->is_wanted()) return fail(kTooLate);
    kv::Transaction native = native_of(request_);
    disarm(request_.success(), native.then);
    disarm(request_.failure(), native.otherwise);
    if (native.compares.size() > kLargeBounds.compares || native.then.size() > kLargeBounds.steps) {
      return fail(refuse(call_, kTooManySteps,
                         fmt::format("the path through its nested calls has over {} steps, or "
                                     "compares over {} keys",
                                     kLargeBounds.steps, kLargeBounds.compares)));
    }
    const Channel channel = channel_for(kv::size_of_data(native));
    call_->ask(
        channel, client::Transact{std::move(native)},
        [self = shared_from_this()](client::TransactOutcome done) {
          self->on_outcome(std::move(done));
        },
        consistency_);
  }

  void on_outcome(client::TransactOutcome outcome) {
    if (!outcome.status.ok()) return fail(call_->upstream.error_for(outcome.status));
    if (!revision_errors_.empty() && call_->has_met_new_cluster()) return fail(kTimedOut);
    call_->upstream.view().fill(*reply_.mutable_header(), outcome.position);
    reply_.set_succeeded(outcome.succeeded);
    if (const pb::RangeRequest* const refused = refused_read_of(branch())) {
      const Error error = revision_errors_.at(refused->revision());
      const bool is_reached = refused->revision() <= reply_.header().revision();
      return error == kFutureRevision && is_reached ? begin_again() : fail(error);
    }
    has_written_ = has_writes(branch());
    auto result = outcome.results.begin();
    has_more_ = false;
    uncounted_bytes_ = 0;
    for (const pb::RequestOp& step : branch()) {
      pb::ResponseOp& step_reply = *reply_.add_responses();
      if (!has_native_step(step)) continue;
      if (result == outcome.results.end()) return fail(kTimedOut);
      has_more_ |= result->more;
      if (result->entry) uncounted_bytes_ += result->entry->value.size();
      fill_step(step, std::move(*result++), step_reply);
    }
    // The range has grown since it was counted, and only a part of it is removed.
    if (has_more_ && long_delete_ == LongDelete::kRefuse) return fail(kTimedOut);
    read_from(0);
  }

  void read_from(int index) {
    for (; index < branch().size(); ++index) {
      std::optional<LateRead> read = late_read_of(branch(), index, reply_.header().revision());
      if (!read) continue;
      if (!call_->is_wanted()) return fail(kTooLate);
      if (const Error error = hold_reply(); !error.ok()) return fail(error);
      if (has_more_) read->request.set_limit(kDelRangeMax);
      pb::RangeRequest range = read->request;
      range.set_serializable(true);  // the transaction has its header already
      return ranges_.read(call_, std::move(range),
                          [self = shared_from_this(), index, asked = std::move(*read)](
                              const Error& error, pb::RangeResponse& reply) {
                            if (error == kCompacted && !self->has_written_)
                              return self->begin_again();
                            if (!error.ok()) return self->fail(error);
                            self->on_range(index, asked, reply);
                            self->read_from(index + 1);
                          });
    }
    finish();
  }

  // The reply so far waits during a late read.
  Error hold_reply() { return call_->reserve_reply(std::exchange(uncounted_bytes_, 0)); }

  void on_range(int index, const LateRead& read, pb::RangeResponse& range) {
    const pb::RequestOp& step = branch()[index];
    pb::ResponseOp& reply = *reply_.mutable_responses(index);
    if (read.lacks_earlier_steps) {
      const std::size_t counted = range.SpaceUsedLong();
      redo_steps(branch(), index, reply_.header().revision(), read.request, range);
      finish_range(step.request_range(), range);
      uncounted_bytes_ += std::max(range.SpaceUsedLong(), counted) - counted;
    }
    if (step.has_request_range()) {
      reply.mutable_response_range()->Swap(&range);
    } else {
      reply.mutable_response_delete_range()->mutable_prev_kvs()->Swap(range.mutable_kvs());
    }
  }

  void finish() {
    if (has_more_ || removed_.deleted() != 0) {
      pb::DeleteRangeResponse& last = *reply_.mutable_responses(0)->mutable_response_delete_range();
      removed_.set_deleted(removed_.deleted() + last.deleted());
      for (pb::KeyValue& pair : *last.mutable_prev_kvs()) removed_.add_prev_kvs()->Swap(&pair);
      if (has_more_) {
        reply_.Clear();
        return transact();
      }
      last.Swap(&removed_);
    }
    for (pb::ResponseOp& each : *reply_.mutable_responses()) {
      *(each.has_response_range() ? each.mutable_response_range()->mutable_header()
        : each.has_response_put() ? each.mutable_response_put()->mutable_header()
                                  : each.mutable_response_delete_range()->mutable_header()) =
          reply_.header();
    }
    done_({}, reply_);
  }

  RangeReader& ranges_;
  const UnaryCallPointer call_;
  const pb::TxnRequest request_;
  const LongDelete long_delete_;
  client::Consistency consistency_ = client::Consistency::kLinearizable;
  TxnDone done_;
  pb::TxnResponse reply_;
  pb::DeleteRangeResponse removed_;  // by the earlier parts of a long delete
  std::size_t uncounted_bytes_ = 0;  // of the reply; RangeReader counts what it reads
  std::int64_t success_keys_ = 0;    // in the range deletes of each branch
  std::int64_t failure_keys_ = 0;
  std::map<std::int64_t, Error> revision_errors_;  // for each revision that a step reads at
  int attempts_ = 0;
  bool has_more_ = false;  // the range delete has left keys
  bool has_written_ = false;
};

// One call that needs probes.
class ProbedRun : public std::enable_shared_from_this<ProbedRun> {
 public:
  ProbedRun(RangeReader& ranges, UnaryCallPointer call, pb::TxnRequest request, TxnDone done)
      : ranges_(ranges),
        call_(std::move(call)),
        request_(std::move(request)),
        done_(std::move(done)) {}

  void begin() {
    path_.emplace(request_);
    go_on();
  }

 private:
  void go_on() {
    std::optional<pb::TxnRequest> probe = path_->next_probe();
    if (!probe) {
      return run(path_->take_plain(),
                 [self = shared_from_this()](const Error& error, pb::TxnResponse& reply) {
                   self->on_outcome(error, reply);
                 });
    }
    run(std::move(*probe),
        [self = shared_from_this()](const Error& error, pb::TxnResponse& probed) {
          if (!error.ok()) return self->done_(error, probed);
          if (self->call_->has_met_new_cluster()) return self->done_(kTimedOut, probed);
          const TxnPath::Verdict verdict = self->path_->on_probed(probed);
          if (verdict == TxnPath::Verdict::kKeyMissing) return self->done_(kNoSuchKey, probed);
          verdict == TxnPath::Verdict::kChanged ? self->begin_again(probed) : self->go_on();
        });
  }

  void begin_again(pb::TxnResponse& reply) {
    ++attempts_ < kAttemptsMax ? begin() : done_(kTooManyRequests, reply);
  }

  // A plain call has the values that were kept, so it may be far longer than the request.
  void run(pb::TxnRequest plain, TxnDone done) {
    const Error error = call_->reserve_request(request_.SpaceUsedLong() + plain.SpaceUsedLong());
    if (error.ok()) {
      return std::make_shared<TxnRun>(ranges_, call_, std::move(plain), LongDelete::kRefuse,
                                      std::move(done))
          ->count_from(0);
    }
    pb::TxnResponse none;
    done_(error, none);
  }

  void on_outcome(const Error& error, pb::TxnResponse& reply) {
    if (call_->has_met_new_cluster()) return done_(kTimedOut, reply);
    if (error.ok() && !reply.succeeded()) return begin_again(reply);
    if (error.ok()) path_->nest(reply);
    done_(error, reply);
  }

  RangeReader& ranges_;
  const UnaryCallPointer call_;
  const pb::TxnRequest request_;
  TxnDone done_;
  std::optional<TxnPath> path_;
  int attempts_ = 0;
};

}  // namespace

void run_txn(RangeReader& ranges, const UnaryCallPointer& call, pb::TxnRequest request,
             LongDelete long_delete, TxnDone done) {
  if (const Error error = check_txn(request); !error.ok()) {
    pb::TxnResponse none;
    if (error != kTooManySteps) return done(error, none);
    return done(
        refuse(call, error,
               fmt::format("it has over {} compares or steps in a branch, or over {} steps in all",
                           kLargeBounds.steps, kNestedStepsMax)),
        none);
  }
  if (needs_probes(request)) {
    return std::make_shared<ProbedRun>(ranges, call, std::move(request), std::move(done))->begin();
  }
  const bool may_lag = is_serializable(request);
  const auto run =
      std::make_shared<TxnRun>(ranges, call, std::move(request), long_delete, std::move(done));
  if (may_lag) run->allow_lag();
  run->count_from(0);
}

}  // namespace rkv::etcd
