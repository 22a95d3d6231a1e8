#include "etcd/posix_environment.h"

#include <crypt.h>
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <variant>

#include "client/core/async_client.h"
#include "etcd/auth/users.h"
#include "os/posix/first_revision.h"
#include "os/posix/system.h"
#include "os/posix/task_thread.h"

namespace rkv::etcd {
namespace {

class RpcClient final : public ClusterClient {
 public:
  RpcClient(net::EventLoop& loop, const client::Target& target,
            const client::ClientOptions& options)
      : client_(loop, target, options) {}
  ~RpcClient() override { close(); }
  RpcClient(const RpcClient&) = delete;
  RpcClient& operator=(const RpcClient&) = delete;

  void cancel(std::uint64_t tag) override { client_.cancel(tag); }
  std::size_t operations_under_way() const override { return client_.operations_under_way(); }
  void saw(Position position) override { client_.saw(position); }
  void forget_seen() override { client_.forget_seen(); }

 private:
  void start(AnyCall&& any, const client::CallOptions& options) override {
    std::visit([&](auto& it) { client_.call(std::move(it.request), std::move(it.done), options); },
               any);
  }

  client::AsyncClient client_;
};

// The callbacks stay on the loop's thread, so that only this thread destroys what they hold.
class ThreadWorker final : public Worker {
 public:
  explicit ThreadWorker(net::EventLoop& loop) : loop_(loop) {}

  void run(std::function<void()> task, std::function<void()> done) override {
    callbacks_->push_back(std::move(done));
    thread_.run([this, task = std::move(task), weak = std::weak_ptr(callbacks_)] {
      task();
      loop_.post([weak] {
        if (const auto callbacks = weak.lock()) run_first(*callbacks);
      });
    });
  }

 private:
  using Callbacks = std::deque<std::function<void()>>;

  static void run_first(Callbacks& callbacks) {
    const std::function<void()> first = std::move(callbacks.front());
    callbacks.pop_front();
    first();
  }

  net::EventLoop& loop_;
  const std::shared_ptr<Callbacks> callbacks_ = std::make_shared<Callbacks>();
  posix::TaskThread thread_;
};

}  // namespace

std::unique_ptr<ClusterClient> PosixEnvironment::make_client(const client::ClientOptions& options) {
  return std::make_unique<RpcClient>(loop_, target_, options);
}

std::unique_ptr<Worker> PosixEnvironment::make_worker() {
  return std::make_unique<ThreadWorker>(loop_);
}

Result<int> PosixEnvironment::open_spool(const std::string& directory) {
  std::string path = directory + "/rkv-etcd-snapshot.XXXXXX";
  const int spool = mkostemp(path.data(), O_CLOEXEC);
  if (spool < 0) return Status::unavailable(std::strerror(errno));
  unlink(path.c_str());
  return spool;
}

Position PosixEnvironment::revision_by_clock() { return posix::revision_by_clock(); }

std::string PosixEnvironment::random_secret() {
  constexpr std::size_t kSecretSize = 32;
  std::string secret(kSecretSize, '\0');
  posix::fill_random(secret.data(), secret.size());
  return secret;
}

bool PosixEnvironment::is_password_of(const std::string& hash, const std::string& password) const {
  const auto memory = std::make_unique<crypt_data>();
  const char* const made = crypt_r(password.c_str(), hash.c_str(), memory.get());
  return made != nullptr && is_same_secret(made, hash);
}

}  // namespace rkv::etcd
