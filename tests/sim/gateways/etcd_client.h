#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "sim/gateways/exchange.h"

namespace rkv::sim::gateways {

// The servers of a run.
struct Site {
  World& world;
  Clusters clusters{world};
  std::deque<GatewayProcess> gateways = {};

  GatewayProcess& any_gateway() {
    return gateways[world.between(0, static_cast<int>(gateways.size()) - 1)];
  }
};

// A program that uses one of etcd's services, and checks its answers. The run calls the public
// functions in their order, with time between them.
class EtcdClient {
 public:
  // How the client makes a call.
  struct Manner {
    const char* user = "app";
    GatewayProcess* at = nullptr;  // null: at any gateway
  };

  explicit EtcdClient(Site& site) : site_(site), world_(site.world), clusters_(site.clusters) {}
  virtual ~EtcdClient() = default;
  EtcdClient(const EtcdClient&) = delete;
  EtcdClient& operator=(const EtcdClient&) = delete;

  // Runs act() with pauses of up to this length, until the world is calm.
  void act_every(Duration pause_max);
  // The faults have been over for long.
  virtual void ask_last() {}
  // Checks that it has been served, and gives up its streams.
  virtual void leave() {}
  virtual void expect_nothing_left() {}
  // Makes a call that must succeed.
  virtual void behave_well(GatewayProcess& /*at*/) {}
  void expect_all_answered() const;

 protected:
  static constexpr Duration kForEver = seconds(3600);
  static constexpr const char* kServed = "a client that behaves well is served";
  static constexpr const char* kStreamGoesOn = "a passing failure ends no stream";
  static constexpr const char* kFitsModel = "an answer fits the model";
  static constexpr const char* kErrorFitsModel = "an error fits the model";

  virtual void act() = 0;

  template <typename Response>
  ExchangePointer open(const char* path, const Manner& manner,
                       std::function<void(const Response&)> on_reply,
                       const std::function<void(const Error&)>& on_closed) {
    const auto decode = [on_reply = std::move(on_reply)](const std::string& bytes) {
      Response response;
      RKV_CHECK(response.ParseFromString(bytes), "a response decodes");
      on_reply(response);
    };
    return open_exchange(path, manner, decode, on_closed);
  }
  // A call with one response.
  template <typename Response>
  ExchangePointer ask(const char* path, const etcd::Message& request, const Manner& manner,
                      std::function<void(const Error&, const Response&)> done) {
    const auto kept = std::make_shared<Response>();
    const ExchangePointer exchange = open<Response>(
        path, manner, [kept](const Response& response) { *kept = response; },
        [kept, done = std::move(done)](const Error& error) { done(error, *kept); });
    exchange->write(request);
    misbehave(exchange);
    return exchange;
  }
  // Until the world is calm, the call may get a deadline, be given up, or not be read.
  void misbehave(const ExchangePointer& exchange);
  void give_up_after(Duration delay, const ExchangePointer& exchange);

  // Whether the error leaves open what has happened.
  static bool is_unknown(const Error& error);
  // Whether a fault explains the error.
  static bool is_outage(const Error& error) {
    return is_unknown(error) || error == etcd::kNoLeader;
  }
  // Checks the end of a stream that many users share.
  void expect_final_end(const Exchange& stream, const Error& error);
  // A revision that may be compacted, or in the future.
  std::int64_t some_revision();

  Site& site_;
  World& world_;
  Clusters& clusters_;

 private:
  ExchangePointer open_exchange(const char* path, const Manner& manner,
                                std::function<void(const std::string&)> on_reply,
                                std::function<void(const Error&)> on_closed);

  int open_calls_ = 0;
};

// The clients' keys are "k/a" and the following ones, and their leases 1 to kSharedLeases.
constexpr int kSharedKeys = 10;
constexpr int kSharedLeases = 3;
inline std::string shared_key(int index) { return {'k', '/', static_cast<char>('a' + index)}; }

std::unique_ptr<EtcdClient> make_key_client(Site& site);
std::unique_ptr<EtcdClient> make_watch_client(Site& site, const char* user);
std::unique_ptr<EtcdClient> make_lease_client(Site& site);
std::unique_ptr<EtcdClient> make_lock_client(Site& site, bool is_election);
std::unique_ptr<EtcdClient> make_observer_client(Site& site);
std::unique_ptr<EtcdClient> make_backup_client(Site& site);
std::unique_ptr<EtcdClient> make_login_client(Site& site);
constexpr const char* kElectionName = "lock/election";

}  // namespace rkv::sim::gateways
