#include "client/core/open_copies.h"

#include <kv.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"

namespace rkv::client {
namespace {

constexpr std::int64_t kLooksInPatience = 4;
constexpr Duration kLookStepMin = milliseconds(10);  // the looks within it share one pulse
constexpr std::size_t kCallOverheadBytes = 64;
constexpr Duration kProbeTimeout = seconds(10);

Duration look_step_of(const Operation::OpenCopy& copy) {
  return std::max(copy.patience / kLooksInPatience, kLookStepMin);
}

bool_t encode_no_arguments(XDR* /*xdr*/, char* /*none*/) { return TRUE; }

}  // namespace

OpenCopies::OpenCopies(env::Timers& timers, ServerPool& pool,
                       std::function<void(Operation&)> looked)
    : timers_(timers), pool_(pool), looked_(std::move(looked)) {}

std::shared_ptr<OpenCopies::Copy> OpenCopies::open(Operation& operation, ServerPool::Index server,
                                                   Duration patience) {
  const TimePoint now = timers_.now();
  const TimePoint due = std::max(now, operation.begun + operation.wait);
  auto copy = std::make_shared<Copy>(Copy{&operation, server, now, patience, due + patience});
  operation.copies.push_back(copy);
  if (operation.copies.size() == 1) plan_look(operation, due + look_step_of(*copy));
  return copy;
}

void OpenCopies::close(Copy& copy) {
  Operation& operation = *copy.operation;
  copy.is_open = false;
  if (operation.copies.size() == 1) looks_.erase(operation.look);
  std::erase_if(operation.copies, [&copy](const auto& each) { return each.get() == &copy; });
}

void OpenCopies::served(const Copy& copy) {
  if (copy.operation->wait != Duration()) return;
  pulse_of(copy.server).served[static_cast<std::size_t>(copy.operation->effect)] = {copy.opened_at,
                                                                                    timers_.now()};
}

OpenCopies::Pulse& OpenCopies::pulse_of(ServerPool::Index server) {
  if (server >= pulses_.size()) pulses_.resize(server + 1);
  return pulses_[server];
}

// The kernel of a hung server still takes short calls, so those are no sign of life.
const OpenCopies::Pulse& OpenCopies::take_pulse(ServerPool::Index server, TimePoint now) {
  Pulse& pulse = pulse_of(server);
  if (now < pulse.taken_at + kLookStepMin) return pulse;
  pulse.taken_at = now;
  rpc::CallChannel& channel = pool_.channel(server);
  const rpc::Flow flow = channel.flow();
  const rpc::Flow before = std::exchange(pulse.flow, flow);
  const bool receives = flow.received != before.received;
  const bool sends = flow.delivered != before.delivered &&
                     std::max(flow.undelivered, before.undelivered) > kShortCallSizeMax;
  if (receives || sends || flow.is_looking_up) pulse.heard_at = now;
  if (sends || (receives && flow.is_within_reply)) pulse.flowed_at = now;
  pool_.add_addresses(server);
  if (pulse.flowed_at == now || pool_.size() == 1 || std::exchange(pulse.is_probing, true))
    return pulse;
  channel.call_raw(KV_PROG, KV_V1, NULLPROC, nullptr, rpc::untyped(encode_no_arguments), nullptr,
                   now + kProbeTimeout,
                   [&pulse](const auto& /*outcome*/, auto /*none*/) { pulse.is_probing = false; });
  return pulse;
}

// If all calls at a server were copied, an overload would double. So a few of them try the next
// server. If one is quicker there, the server counts as failed, and the others follow.
bool OpenCopies::may_become_late(const Copy& copy, TimePoint now) {
  if (!copy.is_sent || !copy.operation->is_short() || !pool_.works(copy.server)) return true;
  Pulse& pulse = pulse_of(copy.server);
  if (now >= pulse.late_since + copy.patience) {
    pulse.late_since = now;
    pulse.late_bytes = 0;
  }
  if (pulse.late_bytes >= kShortCallSizeMax) return false;
  pulse.late_bytes += copy.operation->size + kCallOverheadBytes;
  return true;
}

// A single server is never left.
void OpenCopies::look_at(Copy& copy, TimePoint now) {
  const Pulse& pulse = take_pulse(copy.server, now);
  if (pool_.size() == 1) return;
  copy.first_look_at = std::min(copy.first_look_at, now);
  const Duration silence = now - std::max(copy.first_look_at, pulse.heard_at);
  copy.is_silent = silence >= look_step_of(copy) * (kLooksInPatience - 1);
  const Served& served = pulse.served[static_cast<std::size_t>(copy.operation->effect)];
  // A server that is cut off may still answer later reads from its own state.
  const bool is_proof =
      copy.operation->effect == Effect::kWrites || served.opened_at <= copy.opened_at;
  const TimePoint advanced_at = is_proof ? served.at : kLongAgo;
  copy.late_at = std::max(copy.late_at, std::max(advanced_at, pulse.flowed_at) + copy.patience);
  copy.is_late = now >= copy.late_at && (copy.is_late || may_become_late(copy, now));
}

void OpenCopies::plan_look(Operation& operation, TimePoint when) {
  operation.look = looks_.emplace_hint(looks_.end(), when, &operation);
  set_timer();
}

void OpenCopies::set_timer() {
  if (looks_.empty() || looks_.begin()->first >= timer_at_) return;
  timer_at_ = looks_.begin()->first;
  timer_.stop();
  timer_.start(std::max(timer_at_ - timers_.now(), Duration()), [this] { look_at_due(); });
}

void OpenCopies::look_at_due() {
  const TimePoint now = timers_.now();
  while (!looks_.empty() && looks_.begin()->first <= now) {
    Operation& operation = *looks_.begin()->second;
    const auto due = operation.look;
    plan_look(operation, now + look_step_of(*operation.copies.back()));
    looks_.erase(due);
    for (const auto& copy : operation.copies) look_at(*copy, now);
    looked_(operation);
  }
  timer_at_ = kNever;
  set_timer();
}

}  // namespace rkv::client
