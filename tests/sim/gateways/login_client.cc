#include <map>

#include "sim/gateways/accounts.h"
#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Two users log in with their passwords, while a program at the same address guesses a third one.
class LoginClient final : public EtcdClient {
 public:
  using EtcdClient::EtcdClient;

  void behave_well(GatewayProcess& at) override { log_in("guest", at); }

 private:
  void act() override {
    GatewayProcess& at = site_.any_gateway();
    for (int i = world_.one_of({0, 1, 15}); i > 0; --i) guess(at);
    log_in(world_.one_of({"root", "app"}), at);
  }

  void send(const char* user, const std::string& password, GatewayProcess& at,
            const std::function<void(const Error&, const std::string& token)>& check) {
    pb::AuthenticateRequest request;
    request.set_name(user);
    request.set_password(password);
    const auto done = [check](const Error& error, const pb::AuthenticateResponse& response) {
      if (error == etcd::kTooManyLogins || !is_outage(error)) check(error, response.token());
    };
    ask<pb::AuthenticateResponse>("auth/authenticate", request, {.at = &at}, done);
  }

  void log_in(const char* user, GatewayProcess& at) {
    const auto check = [this, user, &at](const Error& error, const std::string& token) {
      world_.expect(token == at.token_of(user), "a right password is taken", "{}: {}", user,
                    error.text);
      world_.count("logins");
    };
    send(user, password_of(user, at.auth_version), at, check);
  }

  // docs/security.txt allows 10 guesses at once, and then one a second.
  void guess(GatewayProcess& at) {
    const auto check = [this, &at](const Error& error, const std::string& /*token*/) {
      if (error == etcd::kTooManyLogins) return;
      const int verdicts = ++verdicts_[at.number];
      world_.expect(error == etcd::kBadLogin, kErrorFitsModel, "a guess gets '{}'", error.text);
      world_.expect(seconds(verdicts - 10 * at.starts) <= world_.now() - TimePoint(),
                    "guessing is slow", "{} guesses are answered", verdicts);
    };
    send("guest", std::to_string(++guesses_), at, check);
  }

  int guesses_ = 0;
  std::map<int, int> verdicts_;  // by gateway
};

}  // namespace

std::unique_ptr<EtcdClient> make_login_client(Site& site) {
  return std::make_unique<LoginClient>(site);
}

}  // namespace rkv::sim::gateways
