#include "system/lib/chaos/load.h"

#include <kv.h>

#include <algorithm>
#include <fstream>
#include <utility>

#include "client/core/client_id.h"
#include "client/core/procedures.h"

namespace rkv::chaos {
namespace {

using linearizability::Kind;
using linearizability::Outcome;

// Pause of a client after a refused operation.
constexpr Duration kPauseAfterRefusal = milliseconds(10);
// Time that a client avoids a server that failed.
constexpr Duration kAway = seconds(1);
// Interval of checks whether to stop.
constexpr Duration kLook = milliseconds(20);

TimePoint now() { return net::EventLoop::read_clock(); }

// The time in microseconds, as in recordings.
linearizability::Time time_of(TimePoint at) {
  return static_cast<linearizability::Time>(at.ns / 1000);
}

// The outcome of an operation, according to its status; see kv.x.
Outcome outcome_of(const Status& status, Kind kind) {
  switch (status.code()) {
    case StatusCode::kOk:
      return Outcome::kOk;
    case StatusCode::kNotFound:
      return Outcome::kNotFound;
    case StatusCode::kInvalid:
    case StatusCode::kUnavailable:
    case StatusCode::kDenied:
    case StatusCode::kOverLimit:
    case StatusCode::kBusy:
    case StatusCode::kRevisionGone:
      return Outcome::kRefused;
    case StatusCode::kUnknown:
    case StatusCode::kExpired:
    case StatusCode::kInternal:
    case StatusCode::kPartlyApplied:
      return kind == Kind::kGet ? Outcome::kRefused : Outcome::kUnknown;
  }
  RKV_CHECK(false, "status out of range");
}

}  // namespace

Load::Load(const Options& options, Workload& workload)
    : options_(options), workload_(workload), clients_(options.clients) {
  rpc::ChannelOptions channel_options;
  channel_options.connect_timeout = options.timeout;
  // Short, so that a restarted server is found soon.
  channel_options.backoff_max = milliseconds(100);
  channels_.reserve(options.servers.size());
  for (const client::Server& server : options.servers) {
    channels_.push_back(std::make_unique<rpc::Channel>(loop_, resolver_, logger_, server.host,
                                                       server.port, channel_options));
  }
  for (std::size_t i = 0; i < clients_.size(); ++i) {
    clients_[i].home = clients_[i].server = i % channels_.size();
    become_another(clients_[i]);
  }
}

Load::~Load() = default;

void Load::become_another(Client& client) {
  client.process = next_process_++;
  client.identity = {client::draw_client_id(), 0, 0};
}

void Load::leave_server(Client& client) const {
  if (options_.pinned) return;
  client.server = (client.server + 1) % channels_.size();
  client.home_again = now() + kAway;
}

Summary Load::run(const std::function<bool()>& stop) {
  std::vector<std::string> names;
  names.reserve(channels_.size());
  for (const auto& channel : channels_) names.push_back(channel->name());
  const TimePoint start = now();
  summary_ = std::make_unique<Summary>(std::move(names), start);
  const std::function<void()> look = [&] {
    stopping_ = stopping_ || stop() || now() >= start + options_.duration;
    if (!stopping_) loop_.add_timer(now() + kLook, look);
  };
  look();
  for (std::size_t i = 0; i < clients_.size(); ++i) begin(i);
  loop_.run_until([this] { return stopping_ && busy_ == 0; }, kNever);
  summary_->end(now());
  return *summary_;
}

void Load::begin(std::size_t index) {
  if (stopping_) return;
  Client& client = clients_[index];
  if (client.server != client.home && now() >= client.home_again) client.server = client.home;
  client.busy = true;
  ++busy_;
  client.operation = workload_.next();
  client.operation.process = client.process;
  client.invoked = now();
  client.operation.invoked = time_of(client.invoked);
  client.is_in_doubt = false;
  if (client.operation.kind != Kind::kGet) {
    ++client.identity.sequence;
    client.identity.first_outstanding = client.identity.sequence;
  }
  send(index);
}

void Load::send(std::size_t index) {
  const Client& client = clients_[index];
  const TimePoint deadline = client.invoked + options_.timeout;
  rpc::Channel& channel = *channels_[client.server];
  if (client.operation.kind == Kind::kGet) {
    return client::Call<client::Get>::send(
        channel, {client.operation.key}, {}, deadline,
        [this, index](const rpc::CallOutcome& /*outcome*/, client::ReadOutcome read) {
          if (read.status.ok()) {
            clients_[index].operation.version = read.entry.version;
            clients_[index].operation.value = std::move(read.entry.value);
          }
          attempt_ended(index, read.status);
        });
  }
  client::Call<client::Put>::send(
      channel, {client.operation.key, client.operation.argument}, {client.identity}, deadline,
      [this, index](const rpc::CallOutcome& /*outcome*/, const client::WriteOutcome& write) {
        if (write.status.ok()) clients_[index].operation.version = write.key_version;
        attempt_ended(index, write.status);
      });
}

void Load::begin_later(std::size_t index, Duration pause) {
  loop_.add_timer(now() + pause, [this, index] { begin(index); });
}

// A retry has the same operation id, so the write is applied at most once.
void Load::attempt_ended(std::size_t index, const Status& status) {
  Client& client = clients_[index];
  const StatusCode code = status.code();
  const bool may_succeed_later =
      code == StatusCode::kUnavailable || code == StatusCode::kBusy || code == StatusCode::kUnknown;
  const TimePoint retry_at = now() + kPauseAfterRefusal;
  if (options_.retry && may_succeed_later && retry_at < client.invoked + options_.timeout) {
    client.is_in_doubt |= code == StatusCode::kUnknown;
    leave_server(client);
    loop_.add_timer(retry_at, [this, index] { send(index); });
    return;
  }
  const bool is_refused = outcome_of(status, client.operation.kind) == Outcome::kRefused;
  ended(index, is_refused && client.is_in_doubt ? Status::unknown(status.reason()) : status);
}

void Load::ended(std::size_t index, const Status& status) {
  Client& client = clients_[index];
  linearizability::Operation& operation = client.operation;
  const TimePoint at = now();
  operation.outcome = outcome_of(status, operation.kind);
  if (operation.outcome != Outcome::kUnknown) {
    operation.returned = time_of(at);
  }
  workload_.ended(operation, channels_[client.server]->name());
  summary_->add(operation, client.server, status.reason(), client.invoked, at);
  client.busy = false;
  --busy_;
  if (operation.outcome == Outcome::kUnknown) become_another(client);
  const bool failed =
      operation.outcome == Outcome::kUnknown || operation.outcome == Outcome::kRefused;
  if (failed) leave_server(client);
  if (!failed && !std::exchange(is_ready_, true) && !options_.ready_file.empty()) {
    std::ofstream(options_.ready_file).close();
  }
  const Duration pause = failed ? std::max(options_.pause, kPauseAfterRefusal) : options_.pause;
  if (pause > Duration()) {
    begin_later(index, pause);
  } else {
    begin(index);
  }
}

}  // namespace rkv::chaos
