#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/core/operation.h"

namespace rkv::client {

// An operation that calls no server: the test says how each copy of it ends.
class FakeOperation final : public Operation {
 public:
  struct Copy {
    std::string server;
    OperationId id;
    std::shared_ptr<OpenCopy> open;
    CopyDone done;
  };

  // `endings`, if not null, gets the status with which the operation ends.
  explicit FakeOperation(Effect what, std::size_t bytes = 0, std::vector<Status>* endings = nullptr,
                         const CallOptions& how = {})
      : Operation({.effect = what, .size = bytes}, how), endings_(endings) {}

  void send(rpc::CallChannel& channel, std::shared_ptr<OpenCopy> copy, CopyDone done) override {
    sent_.push_back({channel.name(), copy->id, copy, std::move(done)});
  }
  void end(const Status& status, const Answerer&) override {
    if (endings_ != nullptr) endings_->push_back(status);
  }

  // The server answers the latest copy.
  void answer(const Status& status) { end_copy(rpc::CallOutcome::Kind::kAnswered, {status, 0}); }
  // There is no answer to the latest copy.
  void fail(rpc::CallOutcome::Kind kind) { end_copy(kind, {}); }

  const std::vector<Copy>& sent() const { return sent_; }

 private:
  void end_copy(rpc::CallOutcome::Kind kind, const Answer& answer) {
    rpc::CallOutcome outcome;
    outcome.kind = kind;
    if (!outcome.answered()) outcome.reason = "for the test";
    const Copy copy = sent_.back();
    copy.done(outcome, answer);
  }

  std::vector<Status>* const endings_;
  std::vector<Copy> sent_;
};

}  // namespace rkv::client
