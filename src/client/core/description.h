#pragma once

#include <kv.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/limits.h"
#include "client/core/async_client.h"
#include "client/core/operation.h"
#include "client/core/outcome.h"
#include "client/core/procedures.h"
#include "client/core/wire_format.h"
#include "rpc/call_channel.h"
#include "rpc/xdr_stream.h"

namespace rkv::client {

// All that the client knows of one procedure. A source specializes this for a request of
// procedures.h, and then instantiates Call for it. The members, all static:
//
//   kProcedure             procedure(): its number, and the routines of its two types
//   args(request, copy)    the arguments of one copy; they may refer to the request
//   read(ok, outcome)      fills an Outcome from the arm of success. Or, if the answer is a Result,
//   read(ok, server)       returns that
//
// and only where they are needed:
//
//   check(request, bounds)                     why it may not be sent
//   traits(request, options)                   how it is sent; by default as a small read
//   fits(request, outcome)                     whether a success is an answer to this request
//   record(request, outcome, options, ...)     writes its line of the recording
template <typename Request>
struct Description;

template <typename Args, typename Results>
constexpr rpc::Procedure<Args, Results> procedure(std::uint32_t number,
                                                  rpc::XdrRoutine<Args> encode,
                                                  rpc::XdrRoutine<Results> decode) {
  return {KV_PROG, KV_V1, number, encode, decode};
}

// ---- the rest of this file derives Call from a description --------------------------------------

template <typename Answer>
concept IsOutcome = std::is_base_of_v<Outcome, Answer>;

template <typename Answer>
Answer failed_answer(Status status) {
  if constexpr (IsOutcome<Answer>) {
    Answer outcome;
    outcome.status = std::move(status);
    return outcome;
  } else {
    return status;
  }
}

template <typename Request>
Traits traits_of(const Request& request, const CallOptions& options) {
  if constexpr (requires { Description<Request>::traits(request, options); }) {
    return Description<Request>::traits(request, options);
  } else {
    return {};
  }
}

// Every result of kv.x is a status and a union with the arms `ok` and `failure`.
template <typename Request, typename Results>
typename Request::Answer answer_in(Results& results, const std::string& server) {
  auto& [wire_status, arms] = results;
  const int status = number_of(wire_status);
  if constexpr (IsOutcome<typename Request::Answer>) {
    typename Request::Answer outcome;
    outcome.server = server;
    if constexpr (requires { arms.partly; }) {
      if (status == KV_PARTLY_APPLIED) {
        take_partly(arms.partly, outcome);
        return outcome;
      }
    }
    if (status == KV_OK) {
      Description<Request>::read(arms.ok, outcome);
    } else {
      take_failure(status, arms.failure, outcome);
    }
    return outcome;
  } else {
    if (status != KV_OK) return failure_of_answer(status, arms.failure, server);
    return Description<Request>::read(arms.ok, server);
  }
}

// Sends one copy. `take` gets the outcome of the call, and the answer or null.
template <typename Request, typename Args, typename Results, typename Take>
void send_copy(rpc::CallChannel& channel, rpc::Procedure<Args, Results> described,
               const Request& request, const Copy& copy, TimePoint until, Take take) {
  if (copy.is_large) described.version = KV_V2;
  channel.call<Args, Results>(described, Description<Request>::args(request, copy), until,
                              [server = &channel.name(), take = std::move(take)](
                                  const rpc::CallOutcome& outcome, Results& results) {
                                if (!outcome.answered()) return take(outcome, nullptr);
                                typename Request::Answer answer =
                                    answer_in<Request>(results, *server);
                                take(outcome, &answer);
                              });
}

template <typename Request>
class DescribedOperation final : public Operation {
 public:
  DescribedOperation(Request request, Done<Request> done, const CallOptions& how)
      : Operation(traits_of(request, how), how),
        request_(std::move(request)),
        done_(std::move(done)) {
    procedure_number = Described::kProcedure.number;
  }

  void send(rpc::CallChannel& channel, std::shared_ptr<OpenCopy> copy, CopyDone done) override {
    const Copy arguments = arguments_of(*copy);
    send_copy(channel, Described::kProcedure, request_, arguments, deadline,
              [this, copy = std::move(copy), done = std::move(done)](
                  const rpc::CallOutcome& outcome, Kept* answer) {
                if (!copy->is_open) return;
                done(outcome, answer == nullptr ? Answer() : keep(std::move(*answer)));
              });
  }

  void end(const Status& status, const Answerer& from) override {
    if constexpr (IsOutcome<Kept>) {
      if (from.server.empty()) answer_ = Kept();
      answer_.status = status;
      answer_.server = from.server;
      answer_.replica = from.replica;
      answer_.cluster = from.cluster;
      if constexpr (std::is_same_v<Kept, PageOutcome>) answer_.is_gone_elsewhere = !gone.ok();
      if constexpr (std::is_same_v<Kept, NumberOutcome>) answer_.may_have_run_before = may_have_run;
      if constexpr (requires { answer_.reads_only; }) answer_.reads_only = effect == Effect::kReads;
    } else if (!status.ok()) {
      answer_ = status;
    }
    done_(std::move(answer_));
  }

  void record(CallRecorder& recorder, const CallRecorder::Call& call) const override {
    if constexpr (requires { Described::record(request_, answer_, options, recorder, call); }) {
      if (is_recorded) Described::record(request_, answer_, options, recorder, call);
    }
  }

 private:
  using Described = Description<Request>;
  using Kept = typename Request::Answer;

  static Kept no_answer() {
    if constexpr (IsOutcome<Kept>) {
      return {};
    } else {
      return Status::unavailable("no answer");
    }
  }

  Answer keep(Kept&& answer) {
    answer_ = std::move(answer);
    if constexpr (requires { Described::fits(request_, answer_); }) {
      if (answer_.status.ok() && !Described::fits(request_, answer_)) {
        answer_.status =
            Status::internal("the answer does not fit the call (" + answer_.server + ")");
      }
    }
    if constexpr (requires { answer_.succeeded; }) {
      return {answer_.status, answer_.position, answer_.status.ok() && !answer_.succeeded};
    } else if constexpr (IsOutcome<Kept>) {
      return {answer_.status, answer_.position};
    } else {
      return {answer_.status(), 0};
    }
  }

  const Request request_;
  Done<Request> done_;
  Kept answer_ = no_answer();  // the latest one
};

template <typename Request>
void Call<Request>::start(AsyncClient& client, Request request, Done<Request> done,
                          const CallOptions& options) {
  using Described = Description<Request>;
  Status refused;
  if constexpr (requires { Described::check(request, kPlainBounds); }) {
    refused = Described::check(request, bounds_of(client.options().is_large));
  }
  client.start(make(std::move(request), std::move(done), options), refused);
}

template <typename Request>
std::unique_ptr<Operation> Call<Request>::make(Request request, Done<Request> done,
                                               const CallOptions& options) {
  return std::unique_ptr<Operation>(
      new DescribedOperation<Request>(std::move(request), std::move(done), options));
}

template <typename Request>
void Call<Request>::send(rpc::CallChannel& channel, const Request& request, const Copy& copy,
                         TimePoint until, Ended ended) {
  send_copy(channel, Description<Request>::kProcedure, request, copy, until,
            [effect = traits_of(request, {}).effect, server = &channel.name(),
             ended = std::move(ended)](const rpc::CallOutcome& outcome, Answer* answer) {
              if (answer != nullptr) return ended(outcome, std::move(*answer));
              ended(outcome,
                    failed_answer<Answer>(lacks_call(outcome) ? older_server(*server)
                                                              : failure_of(outcome, effect)));
            });
}

template <typename Request>
std::optional<typename Request::Answer> Call<Request>::decode(std::string_view results,
                                                              const std::string& server) {
  constexpr auto kDecode = Description<Request>::kProcedure.decode;
  rpc::Decoded decoded(kDecode);
  if (!rpc::decode_all(results, kDecode, decoded.get())) return std::nullopt;
  return answer_in<Request>(*decoded, server);
}

}  // namespace rkv::client
