#include "etcd/txn_path.h"

#include <algorithm>

#include "etcd/txn_plan.h"

namespace rkv::etcd {
namespace {

bool keeps_anything(const pb::Step& step) {
  return step.request_put().ignore_value() || step.request_put().ignore_lease();
}

const Steps& branch_of(const pb::TxnCall& call, bool succeeds) {
  return succeeds ? call.success() : call.failure();
}

void add_read(const std::string& key, bool needs_value, Steps& steps) {
  pb::RangeCall& read = *steps.Add()->mutable_request_range();
  read.set_key(key);
  read.set_keys_only(!needs_value);
}

// The rest of the choices on a path, and of the replies to its steps.
struct FlatReplies {
  std::vector<bool>::const_iterator choice;
  google::protobuf::RepeatedPtrField<pb::StepReply>::iterator reply;
};

void nest_replies(const pb::TxnCall& call, FlatReplies& flat, pb::TxnReply& reply) {
  reply.set_succeeded(*flat.choice++);
  for (const pb::Step& step : branch_of(call, reply.succeeded())) {
    pb::StepReply& step_reply = *reply.add_responses();
    if (step.has_request_txn()) {
      *step_reply.mutable_response_txn()->mutable_header() = reply.header();
      nest_replies(step.request_txn(), flat, *step_reply.mutable_response_txn());
    } else {
      step_reply.Swap(&*flat.reply++);
    }
  }
}

}  // namespace

bool needs_probes(const pb::TxnCall& call) {
  const auto is_beyond_rkv = [](const pb::Step& step) {
    return step.has_request_txn() || keeps_anything(step);
  };
  return std::ranges::any_of(call.success(), is_beyond_rkv) ||
         std::ranges::any_of(call.failure(), is_beyond_rkv);
}

std::optional<pb::TxnCall> TxnPath::next_probe() {
  pb::TxnCall probe;
  probed_keys_.clear();
  while (undecided_ != nullptr || !places_.empty()) {
    if (undecided_ != nullptr && undecided_->compare().empty()) enter(true);
    if (undecided_ != nullptr) {
      *probe.mutable_compare() = undecided_->compare();
      for (const pb::Condition& each : probe.compare()) probed_keys_.push_back(each.key());
      for (const std::string& key : probed_keys_) add_read(key, false, *probe.mutable_success());
      *probe.mutable_failure() = probe.success();
      return probe;
    }
    Place& place = places_.back();
    const Steps& steps = branch_of(*place.call, place.succeeds);
    if (place.step == steps.size()) {
      places_.pop_back();
    } else if (const pb::Step& step = steps[place.step++]; step.has_request_txn()) {
      undecided_ = &step.request_txn();
    } else {
      *plain_.add_success() = step;
    }
  }
  for (const pb::Step& step : plain_.success()) {
    if (!keeps_anything(step)) continue;
    probed_keys_.push_back(step.request_put().key());
    add_read(probed_keys_.back(), step.request_put().ignore_value(), *probe.mutable_success());
  }
  if (probed_keys_.empty()) return std::nullopt;
  return probe;
}

void TxnPath::enter(bool succeeds) {
  places_.push_back({std::exchange(undecided_, nullptr), succeeds});
  choices_.push_back(succeeds);
}

// If two probes find a key at different revisions, both become conditions, and one of them fails.
Error TxnPath::take(const pb::TxnReply& probed) {
  auto reply = probed.responses().begin();
  for (std::string& key : probed_keys_) {
    const pb::RangeReply& read = (reply++)->response_range();
    revisions_.emplace(std::move(key), read.kvs().empty() ? 0 : read.kvs(0).mod_revision());
  }
  if (undecided_ == nullptr) return fill_kept(probed);
  enter(probed.succeeded());
  return {};
}

Error TxnPath::fill_kept(const pb::TxnReply& probed) {
  auto reply = probed.responses().begin();
  for (pb::Step& step : *plain_.mutable_success()) {
    if (!keeps_anything(step)) continue;
    const pb::RangeReply& read = (reply++)->response_range();
    if (read.kvs().empty()) return kNoSuchKey;
    pb::PutCall& put = *step.mutable_request_put();
    if (put.ignore_value()) put.set_value(read.kvs(0).value());
    if (put.ignore_lease()) put.set_lease(read.kvs(0).lease());
    put.clear_ignore_value();
    put.clear_ignore_lease();
  }
  return {};
}

pb::TxnCall TxnPath::take_plain() {
  for (const auto& [key, revision] : revisions_) {
    pb::Condition& unchanged = *plain_.add_compare();
    unchanged.set_key(key);
    unchanged.set_target(pb::Condition::MOD);
    unchanged.set_mod_revision(revision);
  }
  return std::move(plain_);
}

void TxnPath::nest(pb::TxnReply& reply) const {
  google::protobuf::RepeatedPtrField<pb::StepReply> replies;
  replies.Swap(reply.mutable_responses());
  FlatReplies flat{choices_.begin(), replies.begin()};
  nest_replies(call_, flat, reply);
}

}  // namespace rkv::etcd
