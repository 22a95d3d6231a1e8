#include "redis_store.h"

#include <fmt/core.h>
#include <hiredis/hiredis.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <filesystem>
#include <string_view>

#include "bench/fail.h"
#include "bench/loopback.h"

namespace rkv::bench {
namespace {

constexpr const char* kProgram = "/usr/bin/redis-server";
constexpr std::size_t kPrimary = 0;
constexpr timeval kQuestionTimeout = {1, 0};

struct FreeReply {
  void operator()(void* reply) const { freeReplyObject(reply); }
};
using Reply = std::unique_ptr<redisReply, FreeReply>;

struct FreeReader {
  void operator()(redisReader* reader) const { redisReaderFree(reader); }
};

class RedisConnection final : public StoreConnection, private SocketConnection {
 public:
  // `acknowledging`: the replicas that must have a write.
  RedisConnection(Flusher& flusher, std::uint16_t port, std::size_t acknowledging,
                  OperationSink& sink)
      : SocketConnection(flusher, connect_to(port)),
        sink_(sink),
        acknowledging_(acknowledging),
        wait_(std::to_string(acknowledging)) {}

  bool connected() const override { return true; }

  void put(std::size_t slot, std::string_view key, std::string_view value) override {
    send_command<3>({"SET", key, value});
    send_command<3>({"WAIT", wait_, "0"});
    expected_.push_back({slot, Expected::kSet});
    expected_.push_back({slot, Expected::kWait});
  }

  void get(std::size_t slot, std::string_view key) override {
    send_command<2>({"GET", key});
    expected_.push_back({slot, Expected::kGet});
  }

 private:
  struct Expected {
    std::size_t slot = 0;
    enum Kind : std::uint8_t { kSet, kWait, kGet } kind = kSet;
  };

  template <std::size_t count>
  void send_command(const std::array<std::string_view, count>& words) {
    std::array<const char*, count> texts{};
    std::array<std::size_t, count> sizes{};
    for (std::size_t i = 0; i < count; ++i) {
      texts[i] = words[i].data();
      sizes[i] = words[i].size();
    }
    char* command = nullptr;
    const int size = redisFormatCommandArgv(&command, count, texts.data(), sizes.data());
    if (size < 0) fail("no memory for a command of Redis");
    output().append(command, static_cast<std::size_t>(size));
    redisFreeCommand(command);
  }

  std::size_t take(std::string_view input) override {
    if (redisReaderFeed(reader_.get(), input.data(), input.size()) != REDIS_OK) {
      fail("Redis sends what is no reply");
    }
    while (true) {
      void* next = nullptr;
      if (redisReaderGetReply(reader_.get(), &next) != REDIS_OK) {
        fail("Redis sends what is no reply");
      }
      if (next == nullptr) return input.size();
      take_reply(Reply(static_cast<redisReply*>(next)));
    }
  }

  void take_reply(const Reply& reply) {
    if (expected_.empty()) fail("a reply of Redis to no command");
    const Expected expected = expected_.front();
    expected_.pop_front();
    switch (expected.kind) {
      case Expected::kSet:
        is_set_ = reply->type == REDIS_REPLY_STATUS;
        return;
      case Expected::kWait:
        sink_.operation_ended(expected.slot,
                              is_set_ && reply->type == REDIS_REPLY_INTEGER &&
                                  static_cast<std::size_t>(reply->integer) >= acknowledging_);
        return;
      case Expected::kGet:
        sink_.operation_ended(expected.slot, reply->type == REDIS_REPLY_STRING && reply->len > 0);
        return;
    }
  }

  OperationSink& sink_;
  const std::size_t acknowledging_;
  const std::string wait_;
  std::deque<Expected> expected_;  // replies come in the order of the commands
  bool is_set_ = false;            // the last SET was done
  std::unique_ptr<redisReader, FreeReader> reader_{redisReaderCreate()};
};

// The number of replicas that follow the primary and have all its data.
std::size_t count_online(std::uint16_t port) {
  redisContext* const context = redisConnectWithTimeout("127.0.0.1", port, kQuestionTimeout);
  std::size_t online = 0;
  if (context != nullptr && context->err == 0) {
    redisSetTimeout(context, kQuestionTimeout);
    const Reply reply(static_cast<redisReply*>(redisCommand(context, "INFO replication")));
    const std::string_view text =
        reply == nullptr ? std::string_view() : std::string_view(reply->str, reply->len);
    constexpr std::string_view kOnline = "state=online";
    for (std::size_t at = 0; (at = text.find(kOnline, at)) != text.npos; at += kOnline.size()) {
      ++online;
    }
  }
  if (context != nullptr) redisFree(context);
  return online;
}

}  // namespace

bool RedisStore::installed() { return ::access(kProgram, X_OK) == 0; }

RedisStore::RedisStore(const std::string& folder, std::size_t replicas)
    : ports_(launch::free_ports(replicas)) {
  for (std::size_t i = 0; i < replicas; ++i) {
    const std::string data = fmt::format("{}/{}", folder, i + 1);
    std::filesystem::create_directory(data);
    std::vector<std::string> command = {kProgram,
                                        "--port",
                                        std::to_string(ports_[i]),
                                        "--bind",
                                        "127.0.0.1",
                                        "--dir",
                                        data,
                                        "--save",
                                        "",
                                        "--appendonly",
                                        "yes",
                                        "--appendfsync",
                                        "always",
                                        "--maxclients",
                                        "10000",
                                        "--repl-diskless-sync-delay",
                                        "0",
                                        "--loglevel",
                                        "warning"};
    if (i != kPrimary) {
      command.insert(command.end(), {"--replicaof", "127.0.0.1", std::to_string(ports_[kPrimary])});
    }
    start_server(command, data + ".log");
  }
}

std::unique_ptr<StoreConnection> RedisStore::connect(Flusher& flusher, std::size_t /*replica*/,
                                                     OperationSink& sink) {
  return std::make_unique<RedisConnection>(flusher, ports_[kPrimary], replicas() / 2, sink);
}

std::size_t RedisStore::find_leader() {
  return count_online(ports_[kPrimary]) + 1 == replicas() ? kPrimary : replicas();
}

}  // namespace rkv::bench
