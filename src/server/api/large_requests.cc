// The requests that need kFeatureLarge: writes over kPlainBounds, and the limit of size.

#include <algorithm>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/requests.h"
#include "store/machine/evaluation.h"
#include "store/machine/lease_evaluation.h"
#include "store/machine/size_limit.h"

namespace rkv::api {
namespace {

// Whether these steps would probably make a value or a result that is over kPlainBounds.
bool outgrow_plain_bounds(const std::vector<kv::Step>& steps, const kv::Store& store) {
  std::map<std::string_view, std::size_t> written;
  std::size_t results = 0;
  for (const kv::Step& step : steps) {
    const auto found = written.find(step.key);
    const bool needs_size = step.wants_entry || step.kind == kv::Step::Kind::kAppend;
    const std::size_t size = !needs_size              ? 0
                             : found != written.end() ? found->second
                                                      : store.value_size(step.key);
    results += kv::kStepResultOverhead + (step.wants_entry ? size : 0);
    if (step.kind == kv::Step::Kind::kAppend) {
      if (size + step.value.size() > kValueSizeMax) return true;
      written[step.key] = size + step.value.size();
    } else if (step.kind != kv::Step::Kind::kGet && steps.size() > 1) {
      written[step.key] = step.value.size();
    }
  }
  return results > kStepsResultSizeMax;
}

}  // namespace

bool Requests::must_raise_level(const Caller& caller, kv::Command& command) const {
  if (!caller.takes_large || gate_ == nullptr || kv::is_lease_command(command)) return false;
  command.is_large = gate_->is_raised(kFeatureLarge);
  if (command.is_large) return false;
  if (!kv::validate_bounds(command, kPlainBounds).ok()) return true;
  const kv::Transaction* const transaction = command.transaction.get();
  return transaction != nullptr &&
         (outgrow_plain_bounds(transaction->then, manager_->store()) ||
          outgrow_plain_bounds(transaction->otherwise, manager_->store()));
}

// A command that only may outgrow kPlainBounds goes on without the level, as it did in 0.2.0.
void Requests::submit_at_level(const Caller& caller, kv::Command command, DebugLinePtr debug_line,
                               Submitted done) {
  gate_->pass(
      kFeatureLarge, true,
      [this, kept = KeptCaller(caller), command = std::move(command),
       debug_line = std::move(debug_line), done = std::move(done)](const Status& passed) mutable {
        command.is_large = passed.ok();
        const Status plain = kv::validate_bounds(command, kPlainBounds);
        if (passed.ok() || plain.ok()) {
          return propose(kept.get(), command, 0, std::move(debug_line), std::move(done));
        }
        const Status refusal(
            passed.cause() == Cause::kOlderRelease ? StatusCode::kOverLimit : passed.code(),
            plain.reason() + " for now: " + passed.reason());
        end_debug_line(debug_line, refusal);
        done(refusal, {});
      });
}

void Requests::limit(const Caller& caller, const Limit& request, LimitDone done) {
  if (!request.bytes) return read_size(std::move(done));
  kv::Command command;
  command.kind = kv::Command::Kind::kLimit;
  command.operation = request.operation;
  command.size_limit = *request.bytes;
  Status valid = check_coordination("a limit of size");
  if (valid.ok()) valid = rules_.check(command);
  if (!valid.ok()) return done(valid);
  gate_->pass(kFeatureLarge, true,
              [this, kept = KeptCaller(caller), command,
               done = std::move(done)](const Status& passed) mutable {
                if (passed.cause() == Cause::kOlderRelease) {
                  return done(Status::invalid(passed.reason()));
                }
                if (!passed.ok()) return done(passed);
                propose(kept.get(), command, 0, nullptr,
                        [bytes = command.size_limit, done = std::move(done)](
                            const Status& status, const replica::WriteResult& write) mutable {
                          if (!status.ok()) return done(status);
                          done(DataSize{write.applied.version, bytes, write.applied.position});
                        });
              });
}

void Requests::read_size(LimitDone done) {
  const kv::Store* const store = backend_.store();
  if (store == nullptr) {
    return done(needs("paxos, 2pc or forward", "the size of the data", "ask Redis", cluster_));
  }
  auto answer = [store, done = std::move(done)](const Status& current) mutable {
    if (!current.ok()) return done(current);
    done(DataSize{kv::size_of_data(*store), store->coordination().marks().size_limit,
                  store->applied()});
  };
  if (manager_ == nullptr) return answer(Status());
  manager_->when_readable({}, std::move(answer));
}

}  // namespace rkv::api
