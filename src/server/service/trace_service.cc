#include "server/service/trace_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "model/cluster/trace_step.h"
#include "server/service/client_call.h"

namespace rkv::service {
namespace {

static_assert(kTraceTimeMax.ms() == KV_TRACE_MS_MAX && kTracePageMax == KV_TRACE_STEPS_MAX);
static_assert(static_cast<int>(TraceStep::Kind::kApply) == KV_TRACE_APPLY);

constexpr Duration kSweepInterval = milliseconds(100);
constexpr Duration kUnreadTimeMax = seconds(60);  // a trace that has ended waits for its reader

// A recorder that observes a manager for as long as it exists.
class Recording {
 public:
  Recording(replica::Manager& manager, const trace::Start& start, const trace::Selection& selection,
            trace::Sink& sink)
      : manager_(manager), recorder_(start, selection, sink) {
    manager_.add_observer(recorder_);
    for (const std::string_view role : manager_.roles()) {
      if (manager_.is_stopped(role)) recorder_.on_role_switch(role, false);
    }
  }
  ~Recording() { manager_.remove_observer(recorder_); }
  Recording(const Recording&) = delete;
  Recording& operator=(const Recording&) = delete;

  trace::Recorder& recorder() { return recorder_; }

 private:
  replica::Manager& manager_;
  trace::Recorder recorder_;
};

u_quad_t in_microseconds(Duration time) { return static_cast<u_quad_t>(time.ns / 1000); }

void send_trace_page(const TracePage& page, rpc::Reply<kv_trace_result>& reply) {
  std::vector<kv_trace_step> steps;
  steps.reserve(page.steps.size());
  for (const TraceStep& it : page.steps) {
    steps.push_back(
        {in_microseconds(it.time), static_cast<u_int>(it.kind), static_cast<u_int>(it.category),
         it.peer.value, it.link, wire::string_to_wire(it.name), wire::string_to_wire(it.text),
         wire::string_to_wire(it.ballot), it.slot, wire::string_to_wire(it.transaction)});
  }
  kv_trace_result result{};
  result.status = KV_OK;
  result.kv_trace_result_u.ok = {page.is_first ? TRUE : FALSE,
                                 page.is_last ? TRUE : FALSE,
                                 page.is_busy ? TRUE : FALSE,
                                 in_microseconds(page.now),
                                 page.dropped,
                                 {static_cast<u_int>(steps.size()), steps.data()},
                                 {}};
  reply.send(result);
}

}  // namespace

// The trace of one connection, with its unread steps.
class TraceService::Trace final : public trace::Sink {
 public:
  Trace(replica::Manager& manager, const trace::Start& start, const kv_trace_args& args,
        const CallerProbe& owner)
      : owner_(owner), client_(args.client), duration_(milliseconds(args.duration_ms)) {
    recording_.emplace(manager, start, trace::Selection{client_, args.with_heartbeats != FALSE},
                       *this);
  }

  Duration now() const override { return net::EventLoop::read_clock() - began_at_; }
  bool reserve(TraceStep::Category category) override { return quota_.reserve(category); }
  void add(TraceStep step) override {
    if (step.text.size() > kReasonSizeMax) step.text.resize(kReasonSizeMax);
    steps_.push_back(std::move(step));
  }

  const CallerProbe& owner() const { return owner_; }
  bool is_abandoned() const { return owner_.has_left() || now() > duration_ + kUnreadTimeMax; }
  void end_if_due() {
    if (now() >= duration_) recording_.reset();
  }
  void name_reader(std::uint64_t client, const CallerProbe& reader) {
    if (recording_ && client == client_) recording_->recorder().follow_reads_of(reader);
  }

  TracePage next_page() {
    TracePage page;
    for (; !steps_.empty() && page.steps.size() < kTracePageMax; steps_.pop_front()) {
      quota_.release(steps_.front().category);
      page.steps.push_back(std::move(steps_.front()));
    }
    page.is_last = !recording_ && steps_.empty();
    page.is_busy = recording_ && recording_->recorder().is_busy();
    page.now = now();
    page.dropped = quota_.dropped();
    return page;
  }

 private:
  const CallerProbe owner_;
  const std::uint64_t client_;
  const Duration duration_;
  const TimePoint began_at_ = net::EventLoop::read_clock();
  StepQuota quota_{kTracePageMax};
  std::deque<TraceStep> steps_;
  std::optional<Recording> recording_;  // until its time is over
};

// Writes each step to the log.
class TraceService::LogTrace final : public trace::Sink {
 public:
  LogTrace(replica::Manager& manager, const trace::Start& start, Logger& logger)
      : self_(start.self), logger_(logger), recording_(manager, start, {}, *this) {}

  Duration now() const override { return net::EventLoop::read_clock() - TimePoint(); }
  bool reserve(TraceStep::Category /*category*/) override { return true; }
  void add(TraceStep step) override { logger_.write(LogLevel::kTrace, step_line(step, self_)); }

 private:
  const ReplicaId self_;
  Logger& logger_;
  Recording recording_;
};

TraceService::TraceService(api::Requests& requests, net::EventLoop& loop)
    : requests_(requests), loop_(loop) {}

TraceService::~TraceService() { loop_.cancel_timer(sweep_timer_); }

void TraceService::observe(replica::Manager& manager, const paxos::Paxos* paxos) {
  manager_ = &manager;
  paxos_ = paxos;
  if (requests_.logger().enabled(LogLevel::kTrace)) {
    log_trace_ = std::make_unique<LogTrace>(manager, start(), requests_.logger());
  }
}

trace::Start TraceService::start() const {
  const Cluster& cluster = requests_.cluster();
  trace::Start start{&trace::kForwardVocabulary, manager_->guarantees(), cluster.self,
                     manager_->role().leader};
  if (cluster.replication == Replication::kTwoPc) start.vocabulary = &trace::kTwoPcVocabulary;
  if (paxos_ != nullptr) {
    const paxos::Paxos::View view = paxos_->view();
    start.vocabulary = &trace::kPaxosVocabulary;
    start.chosen = view.chosen;
    start.promised = view.promised;
  }
  return start;
}

// Ends the traces whose time is over, and forgets those that nobody reads.
void TraceService::sweep() {
  std::erase_if(traces_, [](const auto& each) { return each->is_abandoned(); });
  for (const auto& each : traces_) each->end_if_due();
  loop_.cancel_timer(std::exchange(sweep_timer_, 0));
  if (traces_.empty()) return;
  sweep_timer_ = loop_.add_timer(loop_.now() + kSweepInterval, [this] { sweep(); });
}

Result<TracePage> TraceService::serve(const kv_trace_args& args,
                                      const rpc::Reply<kv_trace_result>& reply) {
  if (manager_ == nullptr) {
    return Status::invalid("there is no trace under replication redis: Redis replicates the data");
  }
  if (reply.transport() != net::Transport::kTcp) return Status::invalid("a trace needs TCP");
  sweep();
  if (args.names_reader != FALSE) {
    for (const auto& each : traces_) each->name_reader(args.client, reply.probe());
    return TracePage();
  }
  if (const auto own = std::ranges::find(traces_, reply.probe(), &Trace::owner);
      own != traces_.end()) {
    TracePage page = (*own)->next_page();
    if (page.is_last) traces_.erase(own);
    return page;
  }
  if (args.duration_ms == 0 || args.duration_ms > KV_TRACE_MS_MAX) {
    return Status::invalid(fmt::format("a trace lasts 1 to {} ms", KV_TRACE_MS_MAX));
  }
  if (traces_.size() == KV_TRACES_MAX) {
    return Status(StatusCode::kBusy, fmt::format("{} traces are running already", KV_TRACES_MAX));
  }
  requests_.audit().log_admin(caller_of(reply), "TRACE");
  traces_.push_back(std::make_unique<Trace>(*manager_, start(), args, reply.probe()));
  sweep();
  TracePage first;
  first.is_first = true;
  return first;
}

void TraceService::trace(const kv_trace_args& args, rpc::Reply<kv_trace_result> reply) {
  const Result<TracePage> page = serve(args, reply);
  if (page.ok()) return send_trace_page(page.value(), reply);
  send_failure(reply, &kv_trace_result::kv_trace_result_u, page.status(), requests_.cluster().self);
}

}  // namespace rkv::service
