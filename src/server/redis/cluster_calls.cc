#include "server/redis/cluster_calls.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "server/redis/codec.h"

namespace rkv::redis {
namespace {

// The pause before a call is repeated. A slot with few keys moves within some milliseconds.
constexpr Duration kPause = milliseconds(10);

// The error of a call. Scripts return those of single writes and transactions in their replies.
std::string_view error_of(const ClusterCalls::Call& call, const Reply& reply) {
  if (reply.is_error()) return reply.text();
  if (!call.script || call.script == Script::kPage) return {};
  const Reply inner = call.script == Script::kWrite ? reply[0] : reply[3];
  return inner.size() == 4 && inner[0].number() == 0 ? inner[3].text() : std::string_view();
}

// Whether nothing was done, and the same call may succeed soon.
bool is_passing(std::string_view error) {
  return error.starts_with("TRYAGAIN") || error.starts_with("CLUSTERDOWN") ||
         error.starts_with("LOADING") || error.starts_with("MASTERDOWN") ||
         error.starts_with("READONLY") || error.contains(kKeyIsElsewhere);
}

}  // namespace

ClusterCalls::ClusterCalls(net::EventLoop& loop, const Options& options, Shards& shards)
    : loop_(loop), options_(options), shards_(shards) {}

ClusterCalls::~ClusterCalls() { loop_.cancel_timer(timer_); }

void ClusterCalls::add(Call call) {
  call.until = loop_.now() + options_.answer_timeout;
  waiting_.push_back(std::move(call));
}

std::size_t ClusterCalls::waiting() const {
  std::size_t count = waiting_.size() + held_.size() + under_way_;
  for (const auto& [server, calls] : behind_wait_) count += calls.size();
  return count;
}

void ClusterCalls::turn() {
  Batches batches;
  for (Call& call : std::exchange(waiting_, {})) {
    Server* const server = call.asked ? shards_.server(*call.asked) : shards_.owner(call.slot);
    if (server == nullptr) {
      call.asked.reset();
      hold(std::move(call), Status::unavailable(shards_.why_no_owner()));
    } else if (call.is_write) {
      send_write(*server, std::move(call), batches);
    } else {
      send(*server, std::move(call), nullptr);
    }
  }
  for (auto& [server, batch] : batches) wait_for_copies(*server, std::move(batch));
}

void ClusterCalls::send_write(Server& server, Call call, Batches& batches) {
  if (const Status refusal = server.check_writes(); !refusal.ok()) {
    return call.done(refusal, Reply::kMissing);
  }
  if (const auto behind = behind_wait_.find(&server); behind != behind_wait_.end()) {
    return behind->second.push_back(std::move(call));
  }
  // If too few replicas are connected, there is nothing to wait for.
  if (options_.copies == 0 || server.replicas() < options_.copies) {
    return send(server, std::move(call), nullptr);
  }
  std::shared_ptr<Batch>& batch = batches[&server];
  if (batch == nullptr) batch = std::make_shared<Batch>();
  send(server, std::move(call), batch);
}

void ClusterCalls::send(Server& server, Call call, const std::shared_ptr<Batch>& batch) {
  Link& link = call.is_write ? server.writes() : server.reads();
  if (std::exchange(call.asked, std::nullopt)) {
    link.send({"ASKING"}, options_.answer_timeout, [](const Reply& /*reply*/) {});
  }
  ++under_way_;
  Arguments command;
  if (call.script) command = server.command_for(*call.script, call.by_text, tag_of(call.slot));
  command.insert(command.end(), call.arguments.begin(), call.arguments.end());
  link.send(command, options_.answer_timeout,
            [this, &server, batch, call = std::move(call)](const Reply& reply) mutable {
              --under_way_;
              take(server, std::move(call), reply, batch.get());
            });
}

void ClusterCalls::take(Server& server, Call call, const Reply& reply, Batch* batch) {
  if (reply.is_missing()) {
    const Status lost = Status::unknown("a server of the Redis Cluster has not answered");
    if (call.is_write) {
      call.done(lost, Reply::kMissing);
    } else {
      hold(std::move(call), Status::unavailable(lost.reason()));
    }
    return;
  }
  const std::string_view error = error_of(call, reply);
  if (!error.empty()) return take_error(server, std::move(call), error);
  call.done({}, reply);
  if (!call.copied) return;
  if (batch == nullptr) return call.copied(0);
  batch->push_back(std::move(call.copied));
}

void ClusterCalls::take_error(Server& server, Call call, std::string_view error) {
  const bool is_move = error.starts_with("MOVED ");
  const bool is_ask = error.starts_with("ASK ");
  if (is_move || is_ask) ++redirections_;
  if (is_move) shards_.refresh_from(server);
  if (is_ask && !call.script) call.asked = target_of(error, server.address());
  const bool is_forgotten = error.starts_with("NOSCRIPT") && !std::exchange(call.by_text, true);
  if ((call.asked || is_forgotten) && loop_.now() < call.until) {
    waiting_.push_back(std::move(call));
    loop_.request_turn();
  } else if (is_move || is_ask || is_passing(error)) {
    hold(std::move(call), status_of_error(error));
  } else {
    call.done(status_of_error(error), Reply::kMissing);
  }
}

void ClusterCalls::hold(Call call, const Status& status) {
  if (loop_.now() >= call.until) {
    call.done(status, Reply::kMissing);
    return;
  }
  held_.push_back(std::move(call));
  if (timer_ != 0) return;
  timer_ = loop_.add_timer(loop_.now() + kPause, [this] {
    timer_ = 0;
    std::move(held_.begin(), held_.end(), std::back_inserter(waiting_));
    held_.clear();
  });
}

// The commands of the batch come before this one on the connection, so all of them have ended.
void ClusterCalls::wait_for_copies(Server& server, std::shared_ptr<Batch> batch) {
  behind_wait_.try_emplace(&server);
  server.writes().send(
      {"WAIT", std::to_string(options_.copies), std::to_string(options_.copies_timeout.ms())},
      options_.answer_timeout + options_.copies_timeout,
      [this, &server, batch = std::move(batch)](const Reply& reply) {
        std::vector<Call> behind = std::move(behind_wait_.extract(&server).mapped());
        waiting_.insert(waiting_.begin(), std::make_move_iterator(behind.begin()),
                        std::make_move_iterator(behind.end()));
        for (auto& copied : *batch) copied(copies_in(reply));
        loop_.request_turn();
      });
}

}  // namespace rkv::redis
