#pragma once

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
    TimePoint until;
  };

  // `endings`, if not null, gets the status with which the operation ends.
  explicit FakeOperation(Effect what, std::size_t bytes = 0, std::vector<Status>* endings = nullptr,
                         const CallOptions& how = {})
      : Operation({.effect = what, .size = bytes}, how), endings_(endings) {}

  void send(rpc::CallChannel& channel, const OperationId& id, Position, TimePoint until,
            CopyDone done) override {
    copies_.push_back({channel.name(), id, until});
    done_ = std::move(done);
  }
  void end(const Status& status, const Answerer&) override {
    if (endings_ != nullptr) endings_->push_back(status);
  }

  // The server answers the latest copy.
  void answer(const Status& status) { end_copy(rpc::CallOutcome::Kind::kAnswered, {status, 0}); }
  // There is no answer to the latest copy.
  void fail(rpc::CallOutcome::Kind kind) { end_copy(kind, {}); }

  const std::vector<Copy>& copies() const { return copies_; }

 private:
  void end_copy(rpc::CallOutcome::Kind kind, const Answer& answer) {
    rpc::CallOutcome outcome;
    outcome.kind = kind;
    if (!outcome.answered()) outcome.reason = "for the test";
    const CopyDone done = std::exchange(done_, {});
    done(outcome, answer);
  }

  std::vector<Status>* const endings_;
  std::vector<Copy> copies_;
  CopyDone done_;
};

}  // namespace rkv::client
