#include "rkv_store.h"

#include <kv.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

#include "bench/fail.h"
#include "bench/loopback.h"
#include "bench/workload.h"
#include "client/core/procedures.h"
#include "client/status/status_query.h"
#include "os/net/tls_stream.h"

namespace rkv::bench {
namespace {

constexpr const char* kHost = "127.0.0.1";
constexpr Duration kStatusTimeout = seconds(1);
constexpr int kHandshakeStepMs = 10'000;
constexpr u_int kPollMs = 5000;  // as in the client library

std::uint64_t draw_client_id() {
  std::random_device device;
  return (std::uint64_t{device()} << 32 | device()) >> 1;  // the top bit is not for clients
}

// ONC RPC (RFC 5531): each message is a record of one fragment.
constexpr std::size_t kMarkSize = 4;
constexpr std::uint32_t kLastFragment = 0x80000000;
constexpr std::size_t kWordSize = 4;
constexpr std::size_t kReplyHeadSize = 6 * kWordSize;  // accepted, without a verifier
constexpr std::uint32_t kSessionXid = 0;

// Calls of KV_PROG over one connection.
class RpcConnection : private SocketConnection {
 protected:
  RpcConnection(Flusher& flusher, std::unique_ptr<net::ByteStream> stream)
      : SocketConnection(flusher, std::move(stream)) {}

  template <typename Args>
  void send_call(std::uint32_t xid, std::uint32_t procedure, bool_t (*encode)(XDR*, Args*),
                 Args* args) {
    const std::array<std::uint32_t, 10> head = {
        xid, CALL, RPC_MSG_VERSION, KV_PROG, KV_V1, procedure, 0, 0, 0, 0};
    const std::size_t args_size = xdr_sizeof(reinterpret_cast<xdrproc_t>(encode), args);
    const std::size_t size = head.size() * kWordSize + args_size;
    std::string& out = output();
    const std::size_t begin = out.size();
    out.resize(begin + kMarkSize + size);
    char* at = out.data() + begin;
    write_word(at, kLastFragment | static_cast<std::uint32_t>(size));
    at += kMarkSize;
    for (const std::uint32_t word : head) {
      write_word(at, word);
      at += kWordSize;
    }
    XDR xdr;
    xdrmem_create(&xdr, at, static_cast<u_int>(args_size), XDR_ENCODE);
    if (encode(&xdr, args) == FALSE) fail("a call of rkv cannot be encoded");
  }

 private:
  // `result` has at least its first word, the status.
  virtual void take_result(std::uint32_t xid, std::string_view result) = 0;

  std::size_t take(std::string_view input) override {
    std::size_t taken = 0;
    while (input.size() - taken >= kMarkSize) {
      const std::size_t size = read_word(input.data() + taken) & ~kLastFragment;
      if (input.size() - taken - kMarkSize < size) break;
      take_reply(input.substr(taken + kMarkSize, size));
      taken += kMarkSize + size;
    }
    return taken;
  }

  void take_reply(std::string_view reply) {
    constexpr std::size_t kAcceptStatusAt = 5 * kWordSize;
    if (reply.size() < kReplyHeadSize + kWordSize ||
        read_word(reply.data() + kAcceptStatusAt) != SUCCESS) {
      fail("rkvd refuses a call");
    }
    take_result(read_word(reply.data()), reply.substr(kReplyHeadSize));
  }
};

class RkvConnection final : public StoreConnection, private RpcConnection {
 public:
  RkvConnection(Flusher& flusher, std::unique_ptr<net::ByteStream> stream, OperationSink& sink)
      : RpcConnection(flusher, std::move(stream)), sink_(sink) {
    ask_session();
  }

  bool connected() const override { return has_session_; }

  void put(std::size_t slot, std::string_view key, std::string_view value) override {
    kv_put_args args{};
    // Each slot is a client that has one write under way.
    args.operation.client = first_client_ + slot;
    args.operation.sequence = args.operation.first_outstanding = next_sequence_++;
    args.key = {static_cast<u_int>(key.size()), const_cast<char*>(key.data())};
    args.value = {static_cast<u_int>(value.size()), const_cast<char*>(value.data())};
    call(slot, PUT, xdr_kv_put_args, &args);
  }

  void get(std::size_t slot, std::string_view key) override {
    kv_get_args args{};
    args.key = {static_cast<u_int>(key.size()), const_cast<char*>(key.data())};
    call(slot, GET, xdr_kv_get_args, &args);
  }

 private:
  // The number from which a client counts its writes.
  void ask_session() {
    kv_session_args args{};
    send_call(kSessionXid, SESSION, xdr_kv_session_args, &args);
  }

  template <typename Args>
  void call(std::size_t slot, std::uint32_t procedure, bool_t (*encode)(XDR*, Args*), Args* args) {
    if (is_get_.size() <= slot) is_get_.resize(slot + 1);
    is_get_[slot] = procedure == GET;
    send_call(static_cast<std::uint32_t>(slot) + 1, procedure, encode, args);
  }

  void take_result(std::uint32_t xid, std::string_view result) override {
    const std::uint32_t status = read_word(result.data());
    if (xid == kSessionXid) return take_session(status, result);
    const std::size_t slot = xid - 1;
    // The cluster has begun a new epoch: all clients count from a new number.
    if (status == KV_EXPIRED) ask_session();
    const bool has_value = !is_get_[slot] || (result.size() > 2 * kWordSize &&
                                              read_word(result.data() + kWordSize) > 0);
    sink_.operation_ended(slot, status == KV_OK && has_value);
  }

  void take_session(std::uint32_t status, std::string_view result) {
    if (status != KV_OK || result.size() < 3 * kWordSize) fail("rkvd opens no session");
    next_sequence_ = std::uint64_t{read_word(result.data() + kWordSize)} << 32 |
                     read_word(result.data() + 2 * kWordSize);
    first_client_ = draw_client_id();
    has_session_ = true;
  }

  OperationSink& sink_;
  std::uint64_t first_client_ = 0;
  std::uint64_t next_sequence_ = 0;
  bool has_session_ = false;
  std::vector<bool> is_get_;  // by slot: the procedure of the call under way
};

// Each watcher is a long poll, which is made again when it is answered. Its xid is its index.
class RkvWatchConnection final : public WatchConnection, private RpcConnection {
 public:
  RkvWatchConnection(Flusher& flusher, std::unique_ptr<net::ByteStream> stream,
                     const std::vector<std::string>& keys, EventSink& sink)
      : RpcConnection(flusher, std::move(stream)), sink_(sink) {
    for (const std::string& key : keys) watchers_.push_back({key, 0});
    ask_for_present(kFirstRevisionXid);
  }

  bool is_watching() const override { return is_watching_; }

 private:
  static constexpr std::uint32_t kFirstRevisionXid = 0xffffffff;
  // This call follows the first polls. So the replica has them all when it answers.
  static constexpr std::uint32_t kAfterPollsXid = 0xfffffffe;

  struct Watcher {
    std::string key;
    std::uint64_t from = 0;
  };

  void ask_for_present(std::uint32_t xid) {
    kv_watch_args args{};
    send_call(xid, WATCH, xdr_kv_watch_args, &args);
  }

  void poll(std::uint32_t xid) {
    Watcher& watcher = watchers_.at(xid);
    kv_watch_args args{};
    args.first = {static_cast<u_int>(watcher.key.size()), watcher.key.data()};
    args.one_key = TRUE;
    args.from = watcher.from;
    args.wait_ms = kPollMs;
    send_call(xid, WATCH, xdr_kv_watch_args, &args);
  }

  void take_result(std::uint32_t xid, std::string_view bytes) override {
    const client::EventsOutcome outcome = decode(bytes);
    if (outcome.status.code() == StatusCode::kUnavailable) {
      return xid < kAfterPollsXid ? poll(xid) : ask_for_present(xid);
    }
    if (!outcome.status.ok()) fail(("a watch fails: " + outcome.status.reason()).c_str());
    if (xid == kFirstRevisionXid) {
      for (std::uint32_t i = 0; i < watchers_.size(); ++i) {
        watchers_[i].from = outcome.next;
        poll(i);
      }
      ask_for_present(kAfterPollsXid);
    } else if (xid == kAfterPollsXid) {
      is_watching_ = true;
    } else {
      if (!outcome.events.empty()) sink_.events_came();
      watchers_.at(xid).from = outcome.next;
      poll(xid);
    }
  }

  static client::EventsOutcome decode(std::string_view bytes) {
    auto outcome = client::Call<client::Watch>::decode(bytes, kHost);
    if (!outcome) fail("an answer of rkvd cannot be decoded");
    return std::move(*outcome);
  }

  EventSink& sink_;
  std::vector<Watcher> watchers_;
  bool is_watching_ = false;
};

}  // namespace

RkvStore::RkvStore(const std::string& rkvd, const std::string& replication,
                   const std::string& folder, std::size_t replicas, const Security& security)
    : replication_(replication), tls_(security.client) {
  std::vector<std::string> options = {"--replication", replication, "--log-level", "error"};
  options.insert(options.end(), security.options.begin(), security.options.end());
  for (launch::Member& member : launch::start_cluster({rkvd, folder, replicas, options})) {
    ports_.push_back(member.port);
    add_server(std::move(member.process));
  }
}

// With TLS it begins with the ClientHello, and waits for the end of the handshake.
std::unique_ptr<net::ByteStream> RkvStore::open(std::size_t replica) const {
  std::unique_ptr<net::ByteStream> plain = stream_of(connect_to(ports_[replica]));
  if (!tls_) return plain;
  auto stream = std::make_unique<net::TlsStream>(tls_, std::move(plain), kHost, "sunrpc");
  while (true) {
    const Result<bool> is_done = stream->handshake();
    if (!is_done.ok()) fail(("a handshake fails: " + is_done.status().reason()).c_str());
    if (is_done.value()) return stream;
    pollfd wanted{stream->descriptor(), POLLIN, 0};
    if (stream->buffered_output() > 0) wanted.events |= POLLOUT;
    if (poll(&wanted, 1, kHandshakeStepMs) == 0) fail("a handshake does not end");
  }
}

std::unique_ptr<StoreConnection> RkvStore::connect(Flusher& flusher, std::size_t replica,
                                                   OperationSink& sink) {
  return std::make_unique<RkvConnection>(flusher, open(replica), sink);
}

std::unique_ptr<WatchConnection> RkvStore::watch(Flusher& flusher, std::size_t replica,
                                                 const std::vector<std::string>& keys,
                                                 EventSink& sink) {
  return std::make_unique<RkvWatchConnection>(flusher, open(replica), keys, sink);
}

// All replicas are up and follow the same one. Where all are alike (2pc, forward) the first one
// stands for a leader.
std::size_t RkvStore::find_leader() {
  std::vector<client::Server> servers;
  servers.reserve(ports_.size());
  for (const std::uint16_t port : ports_) servers.push_back({kHost, port});
  const client::Target target(std::move(servers), net::Transport::kTcp, tls_);
  const auto statuses = client::ask_each(target, client::AskStatus{}, kStatusTimeout);
  for (const auto& status : statuses) {
    if (!status.ok()) return replicas();
    const auto& peers = status.value().peers;
    if (!std::all_of(peers.begin(), peers.end(), [](const auto& peer) { return peer.up; }) ||
        status.value().leader != statuses[0].value().leader) {
      return replicas();
    }
  }
  if (replication_ != "paxos") return 0;
  const std::uint32_t leader = statuses[0].value().leader.value;
  return leader == 0 ? replicas() : leader - 1;
}

}  // namespace rkv::bench
