#include "sim/gateways/cluster_link.h"

#include <algorithm>
#include <map>
#include <type_traits>
#include <utility>

#include "base/env/timer.h"
#include "sim/gateways/replica_service.h"

namespace rkv::sim::gateways {
namespace {

constexpr Duration kCopyTimeout = seconds(2);
constexpr Duration kCopyPause = milliseconds(400);

template <typename Request, typename... Kinds>
constexpr bool kIsOneOf = (std::is_same_v<Request, Kinds> || ...);

class ClusterLink final : public etcd::ClusterClient {
 public:
  ClusterLink(World& world, Clusters& clusters, env::Timers& timers)
      : world_(world), clusters_(clusters), timers_(timers) {}

  void cancel(std::uint64_t tag) override {
    for (const auto& [number, each] : operations_) {
      if (each->tag == tag) each->cancel();
    }
  }
  std::size_t operations_under_way() const override { return operations_.size(); }
  void saw(Position position) override { seen_ = std::max(seen_, position); }
  void forget_seen() override { seen_ = 0; }

 private:
  struct AnyOperation {
    virtual ~AnyOperation() = default;
    virtual void cancel() = 0;
    std::uint64_t tag = 0;
  };
  template <typename Request>
  class Operation;

  void start(AnyCall&& any, const client::CallOptions& options) override;
  void choose_replica() { replica_ = world_.between(0, RkvCluster::kReplicas - 1); }

  World& world_;
  Clusters& clusters_;
  env::Timers& timers_;
  std::map<std::uint64_t, std::shared_ptr<AnyOperation>> operations_;
  int replica_ = world_.between(0, RkvCluster::kReplicas - 1);
  Position seen_ = 0;
};

template <typename Request>
class ClusterLink::Operation final : public AnyOperation,
                                     public std::enable_shared_from_this<Operation<Request>> {
 public:
  Operation(ClusterLink& link, std::uint64_t number, Pending<Request> call,
            const client::CallOptions& options)
      : link_(link),
        number_(number),
        call_(std::move(call)),
        consistency_(options.consistency),
        deadline_(world_.now() + (options.timeout == Duration() ? seconds(10) : options.timeout)) {
    if constexpr (kIsOneOf<Request, client::Watch>) {
      tag = call_.request.tag;
      waits_until_ = world_.now() + call_.request.wait;
      deadline_ = deadline_ + call_.request.wait;
      // Some polls fail early, as at a client with too many operations.
      if (world_.fault(world_.loss_share / 2)) deadline_ = world_.now() + world_.latency;
    }
  }

  void send() {
    if (world_.now() >= deadline_) return give_up();
    const Duration wait = std::max(waits_until_ - world_.now(), Duration());
    if constexpr (kIsOneOf<Request, client::Watch>) call_.request.wait = wait;
    // A lost message is noticed at once if its connection breaks.
    const bool is_lost = world_.fault(world_.loss_share);
    const Duration patience = is_lost && world_.chance(0.7) ? world_.latency : wait + kCopyTimeout;
    timer_.start(std::min(patience, deadline_ - world_.now()), [this] {
      may_have_run_ = true;
      send_again({});
    });
    if (!is_lost || world_.chance(0.5)) transmit(is_lost);
  }

  void cancel() override {
    world_.after(world_.latency, [at_replica = cancel_] { (*at_replica)(); });
    deadline_ = world_.now();
    send_again({});
  }

 private:
  using Answer = typename Request::Answer;
  static constexpr bool kIsOutcome = std::is_base_of_v<client::Outcome, Answer>;

  void send_again(Duration pause) {
    ++copies_;
    if (!is_gone_) link_.choose_replica();
    timer_.stop();
    timer_.start(pause, [this] { send(); });
  }

  void transmit(bool loses_answer) {
    int replica = (link_.replica_ + (is_gone_ ? copies_ : 0)) % RkvCluster::kReplicas;
    if constexpr (kIsOneOf<Request, client::ReadPage>) {
      const std::string& server = call_.request.query.server;
      if (copies_ == 0 && !server.empty()) replica = std::stoi(server);
    }
    if constexpr (kIsOneOf<Request, client::Compact>) {
      if (may_have_run_) link_.clusters_.repeated_compactions.insert(call_.request.revision);
    }
    const Position seen = consistency_ == client::Consistency::kSequential ? link_.seen_ : 0;
    const ReplicaService service{world_,          link_.clusters_.present(), replica,
                                 {number_, 1, 1}, {consistency_, seen, {}},  cancel_};
    const auto reply = [service, loses_answer, &timers = link_.timers_, copy = copies_,
                        weak = this->weak_from_this()](Answer answer) {
      if (loses_answer) return;
      if constexpr (kIsOutcome) answer.cluster = service.cluster.id;
      timers.after(service.world.delay(), [weak, copy, answer = std::move(answer)]() mutable {
        const auto self = weak.lock();
        if (self != nullptr && self->copies_ == copy) self->on_answer(std::move(answer));
      });
    };
    world_.after(world_.delay(), [service, request = call_.request, reply] {
      if (!service.cluster.is_gone) service.serve(request, reply);
    });
  }

  void on_answer(Answer answer) {
    StatusCode code = StatusCode::kOk;
    if constexpr (kIsOutcome) {
      code = answer.status.code();
    } else {
      code = answer.status().code();
    }
    if (code == StatusCode::kUnavailable) return send_again(kCopyPause);
    // Another replica may still have the history.
    if (code == StatusCode::kRevisionGone && !std::exchange(is_gone_, true)) return send_again({});
    if constexpr (kIsOneOf<Request, client::ReadPage>) answer.is_gone_elsewhere = is_gone_;
    end(std::move(answer));
  }

  void give_up() {
    bool is_write = kIsOneOf<Request, client::Put, client::Grant, client::Revoke>;
    if constexpr (kIsOneOf<Request, client::Transact>) {
      is_write = !kv::only_reads(call_.request.transaction);
      for (const kv::Step& step : call_.request.transaction.then) {
        if (may_have_run_ && step.kind == kv::Step::Kind::kPut)
          link_.clusters_.keys_in_doubt.insert(step.key);
      }
    }
    const Status status{is_write && may_have_run_ ? StatusCode::kUnknown : StatusCode::kUnavailable,
                        "no answer in time"};
    if constexpr (kIsOutcome) {
      Answer answer;
      answer.status = status;
      end(std::move(answer));
    } else {
      end(status);
    }
  }

  void end(Answer answer) {
    if constexpr (kIsOneOf<Request, client::Compact>) answer.may_have_run_before = may_have_run_;
    timer_.stop();
    const auto kept_alive = link_.operations_.extract(number_);
    call_.done(std::move(answer));
  }

  ClusterLink& link_;
  World& world_ = link_.world_;
  const std::uint64_t number_;  // also the client in its operation id
  Pending<Request> call_;
  const client::Consistency consistency_;
  TimePoint deadline_;
  TimePoint waits_until_;
  env::Timer timer_{link_.timers_};
  const std::shared_ptr<std::function<void()>> cancel_ =
      std::make_shared<std::function<void()>>([] {});
  int copies_ = 0;  // that have ended
  bool may_have_run_ = false;
  bool is_gone_ = false;  // a replica lacks its revision
};

void ClusterLink::start(AnyCall&& any, const client::CallOptions& options) {
  const std::uint64_t number = ++world_.findings.counts["calls to rkv"];
  const auto begin = [&]<typename Request>(Pending<Request>& pending) {
    const auto operation =
        std::make_shared<Operation<Request>>(*this, number, std::move(pending), options);
    operations_[number] = operation;
    operation->send();
  };
  std::visit(begin, any);
}

}  // namespace

std::unique_ptr<etcd::ClusterClient> make_cluster_link(World& world, Clusters& clusters,
                                                       env::Timers& timers) {
  return std::make_unique<ClusterLink>(world, clusters, timers);
}

}  // namespace rkv::sim::gateways
