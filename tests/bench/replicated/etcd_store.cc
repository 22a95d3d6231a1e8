#include "etcd_store.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdlib>
#include <sstream>

#include "bench/fail.h"
#include "bench/loopback.h"
#include "etcd_connection.h"
#include "etcd_fields.h"

namespace rkv::bench {
namespace {

constexpr Duration kEtcdStatusTimeout = seconds(1);
// More than a long run fills; the default of 2 GiB stops writes when it is reached.
constexpr const char* kBackendBytes = "8589934592";

class EtcdStoreConnection final : public StoreConnection, private EtcdConnection::Sink {
 public:
  EtcdStoreConnection(Flusher& flusher, std::uint16_t port, OperationSink& sink)
      : sink_(sink), connection_(flusher, connect_to(port), *this) {}

  bool connected() const override { return connection_.connected(); }

  void put(std::size_t slot, std::string_view key, std::string_view value) override {
    write_put(message_, key, value);
    call(slot, {Method::kPut, nullptr});
  }

  void get(std::size_t slot, std::string_view key) override { get_revision(slot, key, nullptr); }

  void get_revision(std::size_t slot, std::string_view key, std::uint64_t* revision) override {
    write_range(message_, key);
    call(slot, {Method::kRange, revision});
  }

  void update(std::size_t slot, std::string_view key, std::string_view value,
              std::uint64_t* revision) override {
    message_.clear();
    part_.clear();
    append_protobuf(part_, kCompareTarget, kTargetMod);
    append_protobuf(part_, kCompareKey, key);
    append_protobuf(part_, kCompareModRevision, *revision);
    append_protobuf(message_, kTxnRequestCompare, part_);
    write_put(part_, key, value);
    append_step(kTxnRequestSuccess, kRequestOpPut);
    write_range(part_, key);
    append_step(kTxnRequestFailure, kRequestOpRange);
    call(slot, {Method::kTxn, revision});
  }

 private:
  using Method = EtcdConnection::Method;

  struct Operation {
    Method method = Method::kPut;
    std::uint64_t* revision = nullptr;  // null: nobody wants it
  };

  static void write_put(std::string& request, std::string_view key, std::string_view value) {
    request.clear();
    append_protobuf(request, kPutRequestKey, key);
    append_protobuf(request, kPutRequestValue, value);
  }

  static void write_range(std::string& request, std::string_view key) {
    request.clear();
    append_protobuf(request, kRangeRequestKey, key);
  }

  // Adds the request in part_ to a branch of the transaction in message_.
  void append_step(unsigned branch, unsigned kind) {
    step_.clear();
    append_protobuf(step_, kind, part_);
    append_protobuf(message_, branch, step_);
  }

  void call(std::size_t slot, const Operation& operation) {
    if (under_way_.size() <= slot) under_way_.resize(slot + 1);
    under_way_[slot] = operation;
    connection_.call(slot, operation.method, message_);
  }

  void call_ended(std::size_t slot, std::optional<std::string_view> response) override {
    const auto [method, revision] = under_way_[slot];
    bool is_done = response.has_value();
    if (response && method == Method::kRange) is_done = take_range(*response, revision);
    if (response && method == Method::kTxn) is_done = take_txn(*response, revision);
    sink_.operation_ended(slot, is_done);
  }

  // Whether it has a value.
  static bool take_range(std::string_view response, std::uint64_t* revision) {
    const std::string_view pair = protobuf_part(response, kRangeResponseKvs);
    if (revision != nullptr) *revision = protobuf_number(pair, kKeyValueModRevision);
    return !protobuf_part(pair, kKeyValueValue).empty();
  }

  // Whether it has put.
  static bool take_txn(std::string_view response, std::uint64_t* revision) {
    if (protobuf_number(response, kTxnResponseSucceeded) == 0) {
      take_range(protobuf_part(protobuf_part(response, kTxnResponseResponses), kResponseOpRange),
                 revision);
      return false;
    }
    *revision = protobuf_number(protobuf_part(response, kResponseHeader), kHeaderRevision);
    return true;
  }

  OperationSink& sink_;
  std::string message_;
  std::string step_;  // these two are parts of it, and keep their memory
  std::string part_;
  std::vector<Operation> under_way_;  // by slot
  EtcdConnection connection_;
};

// All watchers share one stream, as in etcd's own client library.
class EtcdWatchConnection final : public WatchConnection, private EtcdConnection::Sink {
 public:
  EtcdWatchConnection(Flusher& flusher, std::uint16_t port, const std::vector<std::string>& keys,
                      EventSink& sink)
      : sink_(sink), to_create_(keys.size()), connection_(flusher, connect_to(port), *this) {
    std::vector<std::string> requests;
    for (const std::string& key : keys) {
      std::string create;
      append_protobuf(create, kWatchCreateRequestKey, key);
      append_protobuf(requests.emplace_back(), kWatchRequestCreateRequest, create);
    }
    connection_.open_stream(0, EtcdConnection::Method::kWatch, requests);
  }

  bool is_watching() const override { return to_create_ == 0; }

 private:
  void response_came(std::string_view response) override {
    if (protobuf_number(response, kWatchResponseCanceled) != 0) fail("etcd cancels a watcher");
    if (protobuf_number(response, kWatchResponseCreated) != 0) --to_create_;
    if (protobuf_bytes(response, kWatchResponseEvents)) sink_.events_came();
  }

  void call_ended(std::size_t, std::optional<std::string_view>) override {
    fail("etcd ends a stream of watchers");
  }

  EventSink& sink_;
  std::size_t to_create_;
  EtcdConnection connection_;
};

// Whether a member says of itself that it leads.
class LeaderQuestion final : private EtcdConnection::Sink {
 public:
  bool ask(int descriptor) {
    EtcdConnection connection(flusher_, descriptor, *this);
    connection.call(0, EtcdConnection::Method::kStatus, {});
    loop_.run_until([this] { return is_answered_; },
                    net::EventLoop::read_clock() + kEtcdStatusTimeout);
    return leads_;
  }
  const std::string& version() const { return version_; }

 private:
  void call_ended(std::size_t, std::optional<std::string_view> response) override {
    is_answered_ = true;
    if (!response) return;
    version_ = protobuf_part(*response, kStatusResponseVersion);
    const auto header = protobuf_bytes(*response, kResponseHeader);
    leads_ = header && protobuf_number(*header, kHeaderMemberId) ==
                           protobuf_number(*response, kStatusResponseLeader);
  }

  net::EventLoop loop_;
  Flusher flusher_{loop_};
  bool is_answered_ = false;
  bool leads_ = false;
  std::string version_;
};

std::string address(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
std::string url(std::uint16_t port) { return "http://" + address(port); }

}  // namespace

bool EtcdStore::installed() {
  const char* const path = std::getenv("PATH");
  std::istringstream folders(path == nullptr ? "" : path);
  std::string folder;
  while (std::getline(folders, folder, ':')) {
    if (::access((folder + "/etcd").c_str(), X_OK) == 0) return true;
  }
  return false;
}

EtcdStore::EtcdStore(const std::string& folder, std::size_t replicas) {
  const std::vector<std::uint16_t> ports = launch::free_ports(2 * replicas);
  ports_.assign(ports.begin(), ports.begin() + static_cast<std::ptrdiff_t>(replicas));
  std::string members;
  for (std::size_t i = 0; i < replicas; ++i) {
    members += (i > 0 ? ",m" : "m") + std::to_string(i) + "=" + url(ports[replicas + i]);
  }
  for (std::size_t i = 0; i < replicas; ++i) {
    const std::string name = "m" + std::to_string(i);
    const std::string data = fmt::format("{}/{}", folder, name);
    const std::string client_url = url(ports[i]);
    const std::string peer_url = url(ports[replicas + i]);
    start_server({"etcd",        "--name",
                  name,          "--data-dir",
                  data,          "--listen-client-urls",
                  client_url,    "--advertise-client-urls",
                  client_url,    "--listen-peer-urls",
                  peer_url,      "--initial-advertise-peer-urls",
                  peer_url,      "--initial-cluster",
                  members,       "--initial-cluster-state",
                  "new",         "--quota-backend-bytes",
                  kBackendBytes, "--logger",
                  "zap",         "--log-level",
                  "error"},
                 data + ".log");
  }
}

// Each gateway prefers the replica of its own index.
GatewayStore::GatewayStore(const std::string& rkvd, const std::string& gateway,
                           const std::string& folder, std::size_t replicas,
                           const std::vector<std::string>& rkvd_options)
    : cluster_(rkvd, "paxos", folder, replicas, {rkvd_options, nullptr}) {
  cluster_.leader();  // the gateways find a cluster that serves
  ports_ = launch::free_ports(replicas);
  for (std::size_t i = 0; i < replicas; ++i) {
    std::string servers = address(cluster_.port(i));
    for (std::size_t next = 1; next < replicas; ++next) {
      servers += "," + address(cluster_.port((i + next) % replicas));
    }
    start_server({gateway, "-s", servers, "--listen", address(ports_[i]), "--log-level", "error"},
                 fmt::format("{}/gateway-{}.log", folder, i + 1));
  }
}

std::unique_ptr<StoreConnection> EtcdApiStore::connect(Flusher& flusher, std::size_t replica,
                                                       OperationSink& sink) {
  return std::make_unique<EtcdStoreConnection>(flusher, ports_[replica], sink);
}

std::unique_ptr<WatchConnection> EtcdApiStore::watch(Flusher& flusher, std::size_t replica,
                                                     const std::vector<std::string>& keys,
                                                     EventSink& sink) {
  return std::make_unique<EtcdWatchConnection>(flusher, ports_[replica], keys, sink);
}

std::size_t EtcdApiStore::find_leader() {
  std::size_t leader = replicas();
  for (std::size_t i = 0; i < replicas(); ++i) {
    const int descriptor = try_connect_to(ports_[i]);
    if (descriptor < 0) return replicas();
    LeaderQuestion question;
    if (question.ask(descriptor)) leader = i;
    version_ = question.version();
  }
  return leader;
}

}  // namespace rkv::bench
