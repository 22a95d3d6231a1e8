#include "server/redis/reads.h"

#include <map>
#include <memory>
#include <utility>

#include "base/status.h"

namespace rkv::redis {
namespace {

using kv::Consistency;

// The attempts of one read, if servers fail.
constexpr int kAttemptsMax = 3;

}  // namespace

void Reads::get(const std::string& key, const kv::ReadOptions& options, Done done) {
  Read read;
  read.options = options;
  read.done = std::move(done);
  read.arguments.push_back(std::string(kDataPrefix) + key);
  add(std::move(read));
}

void Reads::run(Script script, Arguments arguments, const kv::ReadOptions& options, Done done) {
  Read read;
  read.options = options;
  read.done = std::move(done);
  read.is_script = true;
  read.script = script;
  read.arguments = std::move(arguments);
  add(std::move(read));
}

void Reads::add(Read read) {
  ++begun_;
  if (waiting() >= options_.reads_waiting_max) {
    read.done({StatusCode::kBusy, "too many reads are waiting for Redis"}, 0, Reply::kMissing);
    return;
  }
  read.needs_primary =
      read.options.consistency == Consistency::kLinearizable || read.options.max_staleness.ns > 0;
  waiting_.push_back(std::move(read));
}

Server* Reads::choose(const Read& read) {
  if (read.needs_primary) return servers_.primary();
  Server* const replica = servers_.next_replica();
  return replica != nullptr ? replica : servers_.primary();
}

void Reads::turn() {
  std::map<Server*, Batch> batches;
  for (Read& read : std::exchange(waiting_, {})) {
    Server* const server = choose(read);
    if (server == nullptr) {
      read.done(Status::unavailable(servers_.problem()), 0, Reply::kMissing);
      continue;
    }
    ++under_way_;
    if (read.is_script) {
      send_script(*server, std::move(read));
      continue;
    }
    Batch& batch = batches[server];
    batch.push_back(std::move(read));
    if (batch.size() == kKeysMax) send_keys(*server, std::exchange(batch, {}));
  }
  for (auto& [server, batch] : batches) {
    if (!batch.empty()) send_keys(*server, std::move(batch));
  }
}

void Reads::send_keys(Server& server, Batch batch) {
  Arguments command = {"MGET", std::string(kPositionKey), std::string(kEpochKey),
                       std::string(kLostKey)};
  const std::size_t first = command.size() - 1;
  for (const Read& read : batch) command.push_back(read.arguments.front());
  const bool is_primary = &server == servers_.primary();
  server.reads().send(
      command, options_.answer_timeout,
      [this, &server, is_primary, first, batch = std::move(batch)](const Reply& reply) mutable {
        std::size_t at = first;
        for (Read& read : batch) {
          take(server, is_primary, std::move(read), reply, reply[at++]);
        }
      });
}

void Reads::send_script(Server& server, Read read) {
  Arguments command = server.command_for(read.script, read.by_text);
  command.insert(command.end(), read.arguments.begin(), read.arguments.end());
  const bool is_primary = &server == servers_.primary();
  server.reads().send(
      command, options_.answer_timeout,
      [this, &server, is_primary, read = std::move(read)](const Reply& reply) mutable {
        take(server, is_primary, std::move(read), reply, reply);
      });
}

void Reads::take(const Server& server, bool is_primary, Read read, const Reply& reply,
                 const Reply& data) {
  --under_way_;
  if (reply.is_missing()) {
    try_again(std::move(read), Status::unavailable(server.name() + ", a Redis server, has not "
                                                                   "answered"));
    return;
  }
  if (reply.is_error()) {
    read.by_text = reply.text().starts_with("NOSCRIPT");
    read.needs_primary |= !read.by_text;
    try_again(std::move(read), status_of_error(reply.text()));
    return;
  }
  const State state(reply);
  const Position seen = read.options.consistency == Consistency::kEventual ? 0 : read.options.seen;
  const bool is_behind = seen > state.position;
  if (seen != 0 && (state.has_lost(seen) || (is_behind && is_primary))) {
    read.done(lost_writes(), state.position, Reply::kMissing);
    return;
  }
  if (is_behind) {
    read.needs_primary = true;
    waiting_.push_back(std::move(read));
    wanted_();
    return;
  }
  if (!is_primary) ++at_replicas_;
  read.done({}, state.position, data);
}

void Reads::try_again(Read read, const Status& status) {
  if (++read.attempts >= kAttemptsMax) {
    read.done(status, 0, Reply::kMissing);
    return;
  }
  waiting_.push_back(std::move(read));
  wanted_();
}

}  // namespace rkv::redis
