#include "etcd/keys/txn_path.h"

#include <algorithm>

#include "etcd/keys/txn_plan.h"

namespace rkv::etcd {
namespace {

bool keeps_anything(const pb::RequestOp& step) {
  return step.request_put().ignore_value() || step.request_put().ignore_lease();
}

const Steps& branch_of(const pb::TxnRequest& request, bool succeeds) {
  return succeeds ? request.success() : request.failure();
}

void add_read(const std::string& key, bool needs_value, Steps& steps) {
  pb::RangeRequest& read = *steps.Add()->mutable_request_range();
  read.set_key(key);
  read.set_keys_only(!needs_value);
}

// The rest of the choices on a path, and of the replies to its steps.
struct FlatReplies {
  std::vector<bool>::const_iterator choice;
  google::protobuf::RepeatedPtrField<pb::ResponseOp>::iterator reply;
};

void nest_replies(const pb::TxnRequest& request, FlatReplies& flat, pb::TxnResponse& reply) {
  reply.set_succeeded(*flat.choice++);
  for (const pb::RequestOp& step : branch_of(request, reply.succeeded())) {
    pb::ResponseOp& step_reply = *reply.add_responses();
    if (step.has_request_txn()) {
      *step_reply.mutable_response_txn()->mutable_header() = reply.header();
      nest_replies(step.request_txn(), flat, *step_reply.mutable_response_txn());
    } else {
      step_reply.Swap(&*flat.reply++);
    }
  }
}

}  // namespace

bool needs_probes(const pb::TxnRequest& request) {
  const auto is_beyond_rkv = [](const pb::RequestOp& step) {
    return step.has_request_txn() || keeps_anything(step);
  };
  return std::ranges::any_of(request.success(), is_beyond_rkv) ||
         std::ranges::any_of(request.failure(), is_beyond_rkv);
}

std::optional<pb::TxnRequest> TxnPath::next_probe() {
  pb::TxnRequest probe;
  probed_keys_.clear();
  while (undecided_ != nullptr || !places_.empty()) {
    if (undecided_ != nullptr && undecided_->compare().empty()) enter(true);
    if (undecided_ != nullptr) {
      *probe.mutable_compare() = undecided_->compare();
      for (const pb::Compare& each : probe.compare()) probed_keys_.push_back(each.key());
      for (const std::string& key : probed_keys_) add_read(key, false, *probe.mutable_success());
      *probe.mutable_failure() = probe.success();
      return probe;
    }
    Place& place = places_.back();
    const Steps& steps = branch_of(*place.request, place.succeeds);
    if (place.step == steps.size()) {
      places_.pop_back();
    } else if (const pb::RequestOp& step = steps[place.step++]; step.has_request_txn()) {
      undecided_ = &step.request_txn();
    } else {
      *plain_.add_success() = step;
    }
  }
  for (const pb::RequestOp& step : plain_.success()) {
    if (!keeps_anything(step)) continue;
    probed_keys_.push_back(step.request_put().key());
    add_read(probed_keys_.back(), step.request_put().ignore_value(), *probe.mutable_success());
  }
  if (probed_keys_.empty()) return std::nullopt;
  add_guards(probe);
  return probe;
}

void TxnPath::enter(bool succeeds) {
  places_.push_back({std::exchange(undecided_, nullptr), succeeds});
  choices_.push_back(succeeds);
}

// If two probes find a key at different revisions, both become conditions, and one of them fails.
TxnPath::Verdict TxnPath::on_probed(const pb::TxnResponse& probed) {
  if (undecided_ == nullptr && !probed.succeeded()) return Verdict::kChanged;
  auto reply = probed.responses().begin();
  for (std::string& key : probed_keys_) {
    const pb::RangeResponse& read = (reply++)->response_range();
    revisions_.emplace(std::move(key), read.kvs().empty() ? 0 : read.kvs(0).mod_revision());
  }
  if (undecided_ == nullptr) return fill_kept(probed);
  enter(probed.succeeded());
  return Verdict::kGoOn;
}

TxnPath::Verdict TxnPath::fill_kept(const pb::TxnResponse& probed) {
  auto reply = probed.responses().begin();
  for (pb::RequestOp& step : *plain_.mutable_success()) {
    if (!keeps_anything(step)) continue;
    const pb::RangeResponse& read = (reply++)->response_range();
    if (read.kvs().empty()) return Verdict::kKeyMissing;
    pb::PutRequest& put = *step.mutable_request_put();
    if (put.ignore_value()) put.set_value(read.kvs(0).value());
    if (put.ignore_lease()) put.set_lease(read.kvs(0).lease());
    put.clear_ignore_value();
    put.clear_ignore_lease();
  }
  return Verdict::kGoOn;
}

void TxnPath::add_guards(pb::TxnRequest& txn) const {
  for (const auto& [key, revision] : revisions_) {
    pb::Compare& unchanged = *txn.add_compare();
    unchanged.set_key(key);
    unchanged.set_target(pb::Compare::MOD);
    unchanged.set_mod_revision(revision);
  }
}

pb::TxnRequest TxnPath::take_plain() {
  add_guards(plain_);
  return std::move(plain_);
}

void TxnPath::nest(pb::TxnResponse& reply) const {
  google::protobuf::RepeatedPtrField<pb::ResponseOp> replies;
  replies.Swap(reply.mutable_responses());
  FlatReplies flat{choices_.begin(), replies.begin()};
  nest_replies(request_, flat, reply);
}

}  // namespace rkv::etcd
