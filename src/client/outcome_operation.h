#pragma once

#include <cstddef>
#include <utility>

#include "base/unique_function.h"
#include "client/client_wire.h"
#include "client/operation.h"
#include "rpc/call_channel.h"

namespace rkv::client {

template <typename Args, typename Results>
using Routine = rpc::Procedure<Args, Results>;

// An operation whose callback gets an outcome of this type.
template <typename T>
class OutcomeOperation : public Operation {
 public:
  using Done = UniqueFunction<void(T)>;
  OutcomeOperation(Effect what, std::size_t bytes, const CallOptions& how, Done done)
      : Operation(what, bytes, how), done_(std::move(done)) {}

  void end(const Status& status, const Answerer& from) override {
    T outcome = take(status, from);
    done_(std::move(outcome));
  }

 protected:
  // Makes a call and converts its result with outcome_of().
  template <typename Args, typename Results>
  void send_call(rpc::CallChannel& channel, const Routine<Args, Results>& routine, const Args& args,
                 TimePoint until, CopyDone done) {
    channel.call<Args, Results>(routine, args, until,
                                [this, server = &channel.name(), done = std::move(done)](
                                    const rpc::CallOutcome& outcome, Results& result) {
                                  if (!outcome.answered()) {
                                    done(outcome, {});
                                    return;
                                  }
                                  answer_ = outcome_of(result, *server);
                                  check(answer_);
                                  done(outcome, {answer_.status, answer_.position});
                                });
  }

  // Turns an answer that does not match the request into a failure.
  virtual void check(T&) const {}
  // Fills in fields that follow from the request, with or without an answer.
  virtual void complete(T&) const {}
  const T& answer() const { return answer_; }

 private:
  T take(const Status& status, const Answerer& from) {
    T outcome;
    if (!from.server.empty()) outcome = std::move(answer_);
    outcome.status = status;
    outcome.server = from.server;
    outcome.replica = from.replica;
    complete(outcome);
    return outcome;
  }

  Done done_;
  T answer_;
};

}  // namespace rkv::client
