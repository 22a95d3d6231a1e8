#include "zookeeper_store.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "bench/fail.h"
#include "bench/loopback.h"
#include "bench/workload.h"

namespace rkv::bench {
namespace {

constexpr const char* kJava = "/usr/bin/java";
constexpr const char* kLibrary = "/usr/share/java/zookeeper.jar";
constexpr const char* kClassPath = "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar";
constexpr const char* kHeap = "-Xmx2g";  // for a million keys, and some more

// The protocol of ZooKeeper's clients: messages of jute, each behind its length.
constexpr std::size_t kJuteWordSize = 4;
constexpr std::uint32_t kCreate = 1, kGetData = 4, kSetData = 5, kSync = 9;
constexpr std::uint32_t kEveryRight = 31, kAnyVersion = 0xffffffff;
constexpr std::uint32_t kNodeExists = static_cast<std::uint32_t>(-110);
constexpr std::uint32_t kSessionTimeoutMs = 40'000;
constexpr std::size_t kPasswordSize = 16;
constexpr std::size_t kJuteReplyHeadSize = 4 * kJuteWordSize;  // xid, zxid (two words), error

class ZookeeperConnection final : public StoreConnection, private SocketConnection {
 public:
  ZookeeperConnection(Flusher& flusher, std::uint16_t port, OperationSink& sink)
      : SocketConnection(flusher, connect_to(port)), sink_(sink) {
    begin_message();
    for (const std::uint32_t word : {0U, 0U, 0U, kSessionTimeoutMs, 0U, 0U}) add_word(word);
    add_bytes(std::string(kPasswordSize, '\0'));
    output().push_back('\0');  // no read-only server
    end_message();
  }

  bool connected() const override { return has_session_; }

  void put(std::size_t slot, std::string_view key, std::string_view value) override {
    begin_call(slot, kSetData, key);
    add_bytes(value);
    add_word(kAnyVersion);
    end_message();
  }

  void create(std::size_t slot, std::string_view key, std::string_view value) override {
    begin_call(slot, kCreate, key);
    add_bytes(value);
    add_word(1);  // one entry in the list of rights: everybody may do everything
    add_word(kEveryRight);
    add_bytes("world");
    add_bytes("anyone");
    add_word(0);  // a node that stays
    end_message();
  }

  void get(std::size_t slot, std::string_view key) override {
    begin_call(slot, kSync, key);
    end_message();
    begin_call(slot, kGetData, key);
    output().push_back('\0');  // no watch
    end_message();
  }

 private:
  void begin_message() {
    message_at_ = output().size();
    add_word(0);
  }
  void end_message() {
    const std::size_t size = output().size() - message_at_ - kJuteWordSize;
    write_word(output().data() + message_at_, static_cast<std::uint32_t>(size));
  }
  void add_word(std::uint32_t word) {
    std::array<char, kJuteWordSize> bytes{};
    write_word(bytes.data(), word);
    output().append(bytes.data(), bytes.size());
  }
  void add_bytes(std::string_view bytes) {
    add_word(static_cast<std::uint32_t>(bytes.size()));
    output() += bytes;
  }

  // The xid tells the slot, and whether this is the sync before a get.
  void begin_call(std::size_t slot, std::uint32_t type, std::string_view key) {
    if (types_.size() <= slot) types_.resize(slot + 1);
    types_[slot] = type;
    begin_message();
    add_word(static_cast<std::uint32_t>(slot) * 2 + (type == kSync ? 1 : 2));
    add_word(type);
    add_word(static_cast<std::uint32_t>(key.size()) + 1);
    output().push_back('/');
    output() += key;
  }

  std::size_t take(std::string_view input) override {
    std::size_t taken = 0;
    while (input.size() - taken >= kJuteWordSize) {
      const std::size_t size = read_word(input.data() + taken);
      if (input.size() - taken - kJuteWordSize < size) break;
      take_message(input.substr(taken + kJuteWordSize, size));
      taken += kJuteWordSize + size;
    }
    return taken;
  }

  void take_message(std::string_view message) {
    if (message.size() < kJuteReplyHeadSize) fail("a message of ZooKeeper is too short");
    if (!has_session_) {
      // The second word is the timeout that the server grants.
      if (read_word(message.data() + kJuteWordSize) == 0) fail("ZooKeeper refuses a session");
      has_session_ = true;
      return;
    }
    const std::uint32_t xid = read_word(message.data());
    if (xid % 2 == 1) return;
    const std::size_t slot = xid / 2 - 1;
    const std::uint32_t error = read_word(message.data() + kJuteReplyHeadSize - kJuteWordSize);
    const std::uint32_t type = types_[slot];
    const bool has_value =
        type != kGetData || (message.size() > kJuteReplyHeadSize + kJuteWordSize &&
                             read_word(message.data() + kJuteReplyHeadSize) > 0);
    const bool is_there = type == kCreate && error == kNodeExists;
    sink_.operation_ended(slot, (error == 0 && has_value) || is_there);
  }

  OperationSink& sink_;
  bool has_session_ = false;
  std::size_t message_at_ = 0;        // where the message begins that is being written
  std::vector<std::uint32_t> types_;  // by slot: of the call under way
};

// What a server says of itself; empty if it does not serve.
std::string ask_state(std::uint16_t port) {
  const int descriptor = try_connect_to(port);
  if (descriptor < 0) return {};
  constexpr std::string_view kQuestion = "srvr";
  std::string answer;
  if (send(descriptor, kQuestion.data(), kQuestion.size(), MSG_NOSIGNAL) ==
      static_cast<ssize_t>(kQuestion.size())) {
    std::array<char, 1024> bytes{};
    ssize_t count = 0;
    while ((count = recv(descriptor, bytes.data(), bytes.size(), 0)) > 0) {
      answer.append(bytes.data(), static_cast<std::size_t>(count));
    }
  }
  close(descriptor);
  return answer;
}

}  // namespace

bool ZookeeperStore::installed() {
  return ::access(kJava, X_OK) == 0 && ::access(kLibrary, R_OK) == 0;
}

ZookeeperStore::ZookeeperStore(const std::string& folder, std::size_t replicas) {
  const std::vector<std::uint16_t> ports = launch::free_ports(3 * replicas);
  ports_.assign(ports.begin(), ports.begin() + static_cast<std::ptrdiff_t>(replicas));
  std::string members;
  for (std::size_t i = 0; i < replicas; ++i) {
    members += fmt::format("server.{}=127.0.0.1:{}:{}\n", i + 1, ports[replicas + i],
                           ports[2 * replicas + i]);
  }
  for (std::size_t i = 0; i < replicas; ++i) {
    const std::string data = fmt::format("{}/{}", folder, i + 1);
    std::filesystem::create_directory(data);
    std::ofstream(data + "/myid") << i + 1 << '\n';
    std::ofstream(data + ".cfg") << fmt::format(
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={}\nclientPort={}\n"
        "clientPortAddress=127.0.0.1\nmaxClientCnxns=0\nadmin.enableServer=false\n"
        "4lw.commands.whitelist=srvr\n{}",
        data, ports_[i], members);
    start_server({kJava, "-Xms256m", kHeap, "-Dzookeeper.jmx.log4j.disable=true",
                  "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", kClassPath,
                  "org.apache.zookeeper.server.quorum.QuorumPeerMain", data + ".cfg"},
                 data + ".log");
  }
}

std::unique_ptr<StoreConnection> ZookeeperStore::connect(Flusher& flusher, std::size_t replica,
                                                         OperationSink& sink) {
  return std::make_unique<ZookeeperConnection>(flusher, ports_[replica], sink);
}

std::size_t ZookeeperStore::find_leader() {
  std::size_t leader = replicas();
  for (std::size_t i = 0; i < replicas(); ++i) {
    const std::string state = ask_state(ports_[i]);
    if (!state.contains("Mode: ")) return replicas();
    if (state.contains("Mode: leader")) leader = i;
  }
  return leader;
}

}  // namespace rkv::bench
