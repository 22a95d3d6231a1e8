#include "server/redis/writes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/redis/codec.h"
#include "server/redis/scripts.h"

namespace rkv::redis {
namespace {

replica::WriteResult failure(Status status) {
  replica::WriteResult result;
  result.status = std::move(status);
  return result;
}

}  // namespace

void Writes::add(const kv::Command& command, Position seen, Done done) {
  ++begun_;
  Write write;
  write.done = std::move(done);
  write.is_transaction = command.kind == kv::Command::Kind::kTransaction;
  if (waiting_.size() >= options_.writes_waiting_max) {
    end(write, failure({StatusCode::kBusy, "too many writes are waiting for Redis"}));
    return;
  }
  if (Status status = check_id(command.operation); !status.ok()) {
    end(write, failure(std::move(status)));
    return;
  }
  append_write(command, seen, &write.arguments);
  for (const std::string& each : write.arguments) write.size += each.size();
  waiting_.push_back(std::move(write));
}

void Writes::turn() {
  if (!has_work()) return;
  Server* const primary = servers_.primary();
  const Status refusal =
      primary == nullptr ? Status::unavailable(servers_.problem()) : primary->check_writes();
  if (!refusal.ok()) {
    const replica::WriteResult result = failure(refusal);
    for (Write& write : std::exchange(waiting_, {})) end(write, result);
  }
  if (primary == nullptr) wants_epoch_ = false;
  if (primary != nullptr && (refusal.ok() || (wants_epoch_ && waiting_.empty()))) {
    send(*primary, std::exchange(by_text_, false));
  }
}

void Writes::send(Server& primary, bool by_text) {
  wants_epoch_ = false;
  ++batches_;
  batch_ = std::make_unique<Batch>();
  Arguments command = primary.command_for(Script::kWrite, by_text);
  command.push_back(std::to_string(position_));
  std::size_t size = 0;
  while (!waiting_.empty() && batch_->writes.size() < kBatchMax) {
    Write& next = waiting_.front();
    size += next.size;
    if (size > kBatchBytesMax && !batch_->writes.empty()) break;
    command.insert(command.end(), next.arguments.begin(), next.arguments.end());
    batch_->writes.push_back(std::move(next));
    waiting_.pop_front();
  }
  // If too few replicas are connected, there is nothing to wait for.
  const bool wants_copies = options_.copies > 0 && !batch_->writes.empty();
  const bool waits = wants_copies && primary.replicas() >= options_.copies;
  Link& link = primary.writes();
  link.send(command, options_.answer_timeout,
            [this, wants_copies, waits, &primary](const Reply& reply) {
              take_results(primary, reply);
              if (waits) return;
              if (wants_copies) take_copies(0);
              finish();
            });
  if (!waits) return;
  const std::int64_t timeout_ms = options_.copies_timeout.ms();
  link.send({"WAIT", std::to_string(options_.copies), std::to_string(timeout_ms)},
            options_.answer_timeout + options_.copies_timeout, [this](const Reply& reply) {
              take_copies(copies_in(reply));
              finish();
            });
}

void Writes::take_results(Server& primary, const Reply& reply) {
  Batch& batch = *batch_;
  if (reply.is_error() && reply.text().starts_with("NOSCRIPT")) {
    batch.is_forgotten = true;
    return;
  }
  for (std::size_t i = 0; i < batch.writes.size(); ++i) {
    if (reply.is_missing()) {
      batch.results.push_back(
          failure(Status::unknown(primary.name() + ", the Redis primary, has not answered")));
    } else if (reply.is_error()) {
      batch.results.push_back(failure(status_of_error(reply.text())));
    } else {
      batch.results.push_back(write_result_of(reply[i], batch.writes[i].is_transaction));
      position_ = std::max(position_, batch.results.back().applied.position);
    }
  }
  const bool has_refused = std::ranges::any_of(batch.results, [](const auto& each) {
    return each.status.code() == StatusCode::kUnavailable;
  });
  if (has_refused) primary.look_again();
}

// A write is partly applied unless enough replicas have it.
void Writes::take_copies(std::int64_t count) {
  if (count >= options_.copies) copied_ = position_;
  for (replica::WriteResult& result : batch_->results) {
    if (add_copies(count, options_.copies, &result)) ++partly_;
  }
}

// Callbacks may add writes.
void Writes::finish() {
  const std::unique_ptr<Batch> batch = std::move(batch_);
  if (batch->is_forgotten) {
    by_text_ = true;
    waiting_.insert(waiting_.begin(), std::make_move_iterator(batch->writes.begin()),
                    std::make_move_iterator(batch->writes.end()));
    return;
  }
  for (std::size_t i = 0; i < batch->writes.size(); ++i) end(batch->writes[i], batch->results[i]);
}

void Writes::end(Write& write, const replica::WriteResult& result) {
  if (!result.status.ok()) ++failed_;
  write.done(result);
}

}  // namespace rkv::redis
