#include "redis/server.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "redis/scripts.h"

namespace rkv::redis {
namespace {

// How often a server is asked for its role, and how long after a failure it is tried again.
constexpr Duration kLookInterval = milliseconds(200);
constexpr Duration kRetryInterval = milliseconds(200);
constexpr int kMajorVersionMin = 7;

// The value in a line "name:value" of INFO; empty if there is none.
std::string_view field_of(std::string_view info, std::string_view name) {
  std::size_t at = 0;
  while (at < info.size()) {
    std::string_view line = info.substr(at, info.find('\n', at) - at);
    at += line.size() + 1;
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.starts_with(name) && line.substr(name.size()).starts_with(':')) {
      return line.substr(name.size() + 1);
    }
  }
  return {};
}

template <typename Number>
Number number_in(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

std::string reason_of(std::string_view error) {
  if (error.starts_with("ERR ")) error.remove_prefix(4);
  return std::string(error.substr(0, error.find('\n')));
}

Server::Server(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
               net::HostPort address, std::function<void()> changed)
    : loop_(loop),
      resolver_(resolver),
      options_(options),
      address_(std::move(address)),
      name_(net::join_host_port(address_.host, address_.port)),
      changed_(std::move(changed)) {
  connect();
}

Server::~Server() { loop_.cancel_timer(timer_); }

void Server::set_timer(Duration after, std::function<void()> task) {
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(loop_.now() + after, [this, task = std::move(task)] {
    timer_ = 0;
    task();
  });
}

void Server::connect() {
  is_failing_ = false;
  resolver_.resolve(
      address_.host, address_.port,
      [this, alive = std::weak_ptr<bool>(alive_)](const Result<std::vector<net::Address>>& found) {
        if (alive.expired()) return;
        if (found.ok()) {
          connected_to(found.value().front());
        } else {
          fail(found.status().reason());
        }
      });
}

void Server::connected_to(const net::Address& address) {
  const auto end = [this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) ended();
  };
  writes_ = std::make_unique<Link>(loop_, address, end);
  reads_ = std::make_unique<Link>(loop_, address, end);
  if (!writes_->has_ended()) greet(*writes_);
  if (!reads_->has_ended()) greet(*reads_);
  if (!reads_->has_ended()) ask_version();
}

void Server::greet(Link& link) {
  if (options_.password.empty()) return;
  Arguments command = {"AUTH"};
  if (!options_.user.empty()) command.push_back(options_.user);
  command.push_back(options_.password);
  link.send(command, options_.answer_timeout, [this](const Reply& reply) {
    if (reply.is_error()) fail("it refuses the password: " + reason_of(reply.text()));
  });
}

void Server::ask_version() {
  reads_->send({"INFO", "server"}, options_.answer_timeout, [this](const Reply& reply) {
    if (reply.is_missing() || is_failing_) return;
    if (reply.is_error()) {
      fail(reason_of(reply.text()));
      return;
    }
    const std::string_view version = field_of(reply.text(), "redis_version");
    const bool is_of_cluster = field_of(reply.text(), "redis_mode") == "cluster";
    if (number_in<int>(version) < kMajorVersionMin) {
      fail("it is Redis " + std::string(version) + ", and rkvd needs " +
           std::to_string(kMajorVersionMin) + ".0 or later");
    } else if (field_of(reply.text(), "redis_mode") == "sentinel") {
      fail("it is a Sentinel: give the name of its primary with --redis-sentinel");
    } else if (is_of_cluster != options_.is_cluster) {
      fail(is_of_cluster ? "it belongs to a Redis Cluster: use --redis-cluster"
                         : "it does not belong to a Redis Cluster: use --redis");
    } else {
      load_scripts();
      look();
    }
  });
}

void Server::load_scripts() {
  for (std::size_t i = 0; i < kScripts; ++i) {
    reads_->send({"SCRIPT", "LOAD", std::string(text_of(static_cast<Script>(i)))},
                 options_.answer_timeout, [this, i](const Reply& reply) {
                   if (reply.is_error()) fail(reason_of(reply.text()));
                   script_ids_[i] = reply.text();
                 });
  }
}

Arguments Server::command_for(Script script, bool by_text, std::string_view tag) const {
  const auto index = static_cast<std::size_t>(script);
  return {by_text ? "EVAL" : "EVALSHA",
          by_text ? std::string(text_of(script)) : script_ids_[index],
          "4",
          std::string(kPositionKey).append(tag),
          std::string(kEpochKey).append(tag),
          std::string(kLostKey).append(tag),
          std::string(kIndexKey).append(tag)};
}

void Server::look() {
  if (is_looking_ || reads_ == nullptr || reads_->has_ended()) return;
  is_looking_ = true;
  look_error_.clear();
  const auto note = [this](const Reply& reply) {
    if (reply.is_error() && look_error_.empty()) look_error_ = reason_of(reply.text());
  };
  if (!options_.is_cluster) {
    reads_->send({"MGET", std::string(kPositionKey), std::string(kEpochKey)},
                 options_.answer_timeout, [this, note](const Reply& reply) {
                   note(reply);
                   position_ = static_cast<Position>(reply[0].number());
                   epoch_ = static_cast<Position>(reply[1].number());
                 });
    reads_->send({"ZCARD", std::string(kIndexKey)}, options_.answer_timeout,
                 [this, note](const Reply& reply) {
                   note(reply);
                   keys_ = static_cast<std::uint64_t>(reply.number());
                 });
  }
  reads_->send({"INFO", "replication"}, options_.answer_timeout, [this](const Reply& reply) {
    is_looking_ = false;
    // After a failure the timer is for the next attempt to connect.
    if (reply.is_missing() || is_failing_) return;
    if (reply.is_error()) {
      fail(reason_of(reply.text()));
    } else {
      take_info(reply);
    }
  });
}

void Server::take_info(const Reply& info) {
  const bool is_primary = field_of(info.text(), "role") == "master";
  // A replica that receives a whole state has an old one, or none.
  const bool is_syncing = field_of(info.text(), "master_sync_in_progress") == "1";
  const bool has_nothing = !options_.is_cluster && !is_primary && position_ == 0 &&
                           field_of(info.text(), "master_link_status") != "up";
  replicas_ = number_in<std::uint32_t>(field_of(info.text(), "connected_slaves"));
  if (look_error_.empty() && is_syncing) look_error_ = "it receives the state of the primary";
  if (look_error_.empty() && has_nothing) look_error_ = "it has no data yet";
  problem_ = look_error_;
  role_ = is_primary ? Role::kPrimary : Role::kReplica;
  if (!look_error_.empty()) role_ = Role::kDown;
  is_new_ = false;
  changed_();
  set_timer(kLookInterval, [this] { look(); });
}

void Server::look_again() {
  if (role_ != Role::kDown && !is_looking_) set_timer(Duration(), [this] { look(); });
}

void Server::flush() {
  if (writes_ != nullptr) writes_->flush();
  if (reads_ != nullptr) reads_->flush();
}

void Server::close() {
  if (writes_ != nullptr) writes_->close("it is not used any more");
  if (reads_ != nullptr) reads_->close("it is not used any more");
}

// A connection has ended. The other one is closed too, so that the server is either up or down.
void Server::ended() {
  if (reads_ == nullptr) return;
  const bool is_reads = reads_->has_ended();
  if (!is_reads && !writes_->has_ended()) return;  // of an earlier connection
  fail(is_reads ? reads_->reason() : writes_->reason());
}

// May be called from a callback of a connection, so the connections end later.
void Server::fail(std::string problem) {
  if (is_failing_) return;  // the first reason counts
  is_failing_ = true;
  role_ = Role::kDown;
  is_new_ = false;
  is_looking_ = false;
  problem_ = std::move(problem);
  changed_();
  loop_.post([this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired() && is_failing_) close();
  });
  set_timer(kRetryInterval, [this] {
    writes_.reset();
    reads_.reset();
    connect();
  });
}

}  // namespace rkv::redis
