#include "sim/gateways/gateway_process.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <utility>

#include "sim/gateways/accounts.h"
#include "sim/gateways/cluster_link.h"
#include "sim/gateways/exchange.h"

namespace rkv::sim::gateways {
namespace {

class TimedWorker final : public etcd::Worker {
 public:
  explicit TimedWorker(env::Timers& timers) : timers_(timers) {}

  void run(std::function<void()> task, std::function<void()> done) override {
    busy_until_ = std::max(busy_until_, timers_.now()) + milliseconds(20);
    timers_.after(busy_until_ - timers_.now(), [task = std::move(task), done = std::move(done)] {
      task();
      done();
    });
  }

 private:
  env::Timers& timers_;
  TimePoint busy_until_;
};

}  // namespace

GatewayProcess::GatewayProcess(World& world, Clusters& clusters, int ordinal)
    : number(ordinal), memory(world.memory_bytes), world_(world), clusters_(clusters) {
  if (world.has_users) auth_ = auth_config_of(auth_version);
  restart();
}

GatewayProcess::~GatewayProcess() { stop(); }

// The destructors run, as at a normal end. Calls to rkv that they begin are as if sent just before.
void GatewayProcess::stop() {
  while (!exchanges.empty()) exchanges.back()->detach(kConnectionLost);
  gateway_.reset();
  std::exchange(timers_, {}).clear();
}

void GatewayProcess::restart() {
  stop();
  ++starts;
  gateway_ = std::make_unique<etcd::Gateway>(etcd::Gateway::Parts{
      *this, memory, auth_, metrics_, {}, {}, [](const Status&) {}, world_.api});
  tick();
}

void GatewayProcess::reload() {
  if (!world_.has_users) return;
  after({}, [this] {
    auth_ = auth_config_of(++auth_version);
    reloaded_at = clusters_.now();
    gateway_->on_new_rules();
  });
}

env::Timers::Id GatewayProcess::after(Duration delay, std::function<void()> task) {
  timers_[++last_timer_] = std::move(task);
  world_.after(delay, [this, timer = last_timer_] {
    due_.push_back(timer);
    if (due_.size() == 1) run_due();
  });
  return last_timer_;
}

void GatewayProcess::run_due() {
  if (now() < paused_until_) return world_.after(paused_until_ - now(), [this] { run_due(); });
  for (; !due_.empty(); due_.pop_front()) {
    if (const auto timer = timers_.extract(due_.front())) timer.mapped()();
  }
}

void GatewayProcess::tick() {
  after(milliseconds(500), [this] { tick(); });
  for (const auto& each : std::vector(exchanges)) each->tick();
}

void GatewayProcess::expect_nothing_left() {
  const std::size_t used = memory.replies.used() + memory.refetches.used() +
                           memory.requests.used() + memory.connections.used() +
                           memory.watches.used();
  world_.expect(used == 0, "no memory is left", "gateway {} has reserved {}", number, used);
  const std::size_t polls = gateway_->upstream().calls_under_way(etcd::Channel::kWatches);
  world_.expect(polls == 0, "no poll is left", "gateway {} has {}", number, polls);
  for (const int spool : spools_) {
    world_.expect(fcntl(spool, F_GETFD) < 0, "no file is left", "a spool is open");
  }
}

std::string GatewayProcess::token_of(const std::string& user) const {
  return world_.has_users ? auth_.users().named(user)->token : "";
}

std::unique_ptr<etcd::ClusterClient> GatewayProcess::make_client(const client::ClientOptions&) {
  return make_cluster_link(world_, clusters_, *this);
}

std::unique_ptr<etcd::Worker> GatewayProcess::make_worker() {
  return std::make_unique<TimedWorker>(*this);
}

Result<int> GatewayProcess::open_spool(const std::string& /*directory*/) {
  const int spool = memfd_create("spool", MFD_CLOEXEC);
  RKV_CHECK(spool >= 0, "there is a descriptor for a spool");
  spools_.insert(spool);
  return spool;
}

bool GatewayProcess::is_password_of(const std::string& hash, const std::string& password) const {
  return hash == fake_hash_of(password);
}

}  // namespace rkv::sim::gateways
