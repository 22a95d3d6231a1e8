#include "server/redis/server.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "model/cluster/reasons.h"
#include "server/redis/codec.h"
#include "server/redis/scripts.h"

namespace rkv::redis {
namespace {

// How often a server is asked for its role, and how long after a failure it is tried again.
constexpr Duration kLookInterval = milliseconds(200);
constexpr Duration kRetryInterval = milliseconds(200);
constexpr Duration kFollowInterval = seconds(1);

}  // namespace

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
  is_reached_ = false;
  denied_.reset();
  resolver_.resolve(
      address_.host, address_.port,
      [this, alive = std::weak_ptr<bool>(alive_)](const Result<std::vector<net::Address>>& found) {
        if (alive.expired()) return;
        if (found.ok()) {
          connected_to(found.value()[next_address_ % found.value().size()]);
        } else {
          fail(found.status().reason());
        }
      });
}

// If one connection ends, the other one is closed too: the server is either up or down.
void Server::connected_to(const net::Address& address) {
  const auto ended = [this, number = ++connections_](const std::string& reason) {
    if (number == connections_) fail(reason);
  };
  wanted_address_.reset();
  follow_at_ = loop_.now() + kFollowInterval;
  writes_ = std::make_unique<Link>(loop_, address, ended);
  reads_ = std::make_unique<Link>(loop_, address, ended);
  greet(*writes_);
  greet(*reads_);
  ask_version();
}

void Server::follow_name() {
  if (role_ != Role::kReplica || loop_.now() < follow_at_) return;
  follow_at_ = loop_.now() + kFollowInterval;
  resolver_.resolve(
      address_.host, address_.port, [this, alive = std::weak_ptr<bool>(alive_)](const auto& found) {
        if (alive.expired() || !found.ok()) return;
        const std::vector<net::Address>& all = found.value();
        const int family = all[next_address_ % all.size()].family();  // which is known to work
        while (all[++next_address_ % all.size()].family() != family) continue;
        wanted_address_ = all[next_address_ % all.size()];
      });
}

// Takes the place of a look. No command is cut off.
bool Server::move_if_wanted() {
  const std::optional<net::Address> address = std::exchange(wanted_address_, std::nullopt);
  if (!address || role_ != Role::kReplica || writes_->waiting() > 0) return false;
  if (former_reads_ != nullptr && former_reads_->waiting() > 0) return false;
  former_reads_ = std::move(reads_);
  is_reached_ = false;
  denied_.reset();
  connected_to(*address);
  return true;
}

void Server::greet(Link& link) {
  if (options_.login.password.empty()) return;
  link.send(options_.login.command(), options_.answer_timeout, [this](const Reply& reply) {
    if (reply.is_error()) fail("it refuses the password: " + reason_of(reply.text()));
  });
}

void Server::ask_version() {
  reads_->send({"INFO", "server"}, options_.answer_timeout, [this](const Reply& reply) {
    if (is_failing_) return;
    if (reply.is_error()) return fail(reason_of(reply.text()));
    if (std::string why = why_unfit(reply.text(), options_); !why.empty()) {
      return fail(std::move(why));
    }
    is_reached_ = true;
    load_scripts();
    look();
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
  if (is_looking_) return;
  is_looking_ = true;
  look_error_.clear();
  // Redis closes idle connections if it has a `timeout`.
  if (writes_->waiting() == 0) {
    writes_->send({"TIME"}, options_.answer_timeout, [](const Reply& /*reply*/) {});
  }
  if (!denied_ || !denied_->empty()) ask_rights();
  ask_time();
  ask_state();
  reads_->send({"INFO", "replication", "memory", "persistence"}, options_.answer_timeout,
               [this](const Reply& reply) {
                 is_looking_ = false;
                 // After a failure the timer is for the next attempt to connect.
                 if (is_failing_) return;
                 if (reply.is_error()) return fail(reason_of(reply.text()));
                 take_info(reply.text());
               });
}

void Server::ask_time() {
  reads_->send({"TIME"}, options_.answer_timeout, [this](const Reply& reply) {
    if (reply.size() == 0) return;
    reported_s_ = static_cast<std::uint64_t>(reply[0].number());
    reported_at_ = loop_.now() + microseconds(-(reply[1].number() % 1'000'000));
  });
}

std::optional<std::uint64_t> Server::clock_s() const {
  if (!reported_s_) return std::nullopt;
  return *reported_s_ + static_cast<std::uint64_t>((loop_.now() - reported_at_).ms() / 1000);
}

// A script that is refused a command half way would leave a part of a write.
void Server::ask_rights() {
  Arguments command = {"EVAL", std::string(kDeniedCommandsScript), "0"};
  if (options_.copies > 0) command.emplace_back("WAIT 0 0");
  reads_->send(command, options_.answer_timeout, [this](const Reply& reply) {
    if (reply.text().starts_with("NOPERM")) denied_ = "EVAL";
    if (!reply.is_error()) denied_ = reply.text();
  });
}

void Server::ask_state() {
  if (options_.is_cluster) {
    reads_->send({"CLUSTER", "MYID"}, options_.answer_timeout, [this](const Reply& reply) {
      node_id_ = reply.is_error() ? std::string_view() : reply.text();
    });
    return;
  }
  const auto is_answer = [this](const Reply& reply) {
    if (reply.is_error() && look_error_.empty()) look_error_ = reason_of(reply.text());
    return !reply.is_error() && !reply.is_missing();
  };
  reads_->send({"MGET", std::string(kPositionKey), std::string(kEpochKey), std::string(kLostKey)},
               options_.answer_timeout, [this, is_answer](const Reply& reply) {
                 if (!is_answer(reply)) return;
                 position_ = static_cast<Position>(reply[0].number());
                 epoch_ = static_cast<Position>(reply[1].number());
                 lost_ = reply[2].text();
               });
  reads_->send({"ZCARD", std::string(kIndexKey)}, options_.answer_timeout,
               [this, is_answer](const Reply& reply) {
                 if (is_answer(reply)) keys_ = static_cast<std::uint64_t>(reply.number());
               });
}

void Server::take_info(std::string_view info) {
  const bool is_primary = field_of(info, "role") == "master";
  // A replica that receives a whole state has an old one, or none.
  const bool is_syncing = field_of(info, "master_sync_in_progress") == "1";
  const bool has_nothing = !options_.is_cluster && !is_primary && position_ == 0 &&
                           field_of(info, "master_link_status") != "up";
  replicas_ = static_cast<std::uint32_t>(number_of(info, "connected_slaves"));
  memory_ = memory_of(info, options_);
  has_had_copy_ |= replicas_ > 0 || !is_primary;
  why_not_durable_ = why_not_durable(info, options_, has_had_copy_);
  if (look_error_.empty() && is_syncing) look_error_ = "it receives the state of the primary";
  if (look_error_.empty() && has_nothing) look_error_ = "it has no data yet";
  problem_ = look_error_;
  role_ = is_primary ? Role::kPrimary : Role::kReplica;
  if (!look_error_.empty()) role_ = Role::kDown;
  is_new_ = false;
  changed_();
  set_timer(kLookInterval, [this] {
    if (!move_if_wanted()) look();
  });
  if (former_reads_ != nullptr && former_reads_->waiting() == 0) former_reads_.reset();
}

std::string Server::warning() const {
  if (denied_ && !denied_->empty()) {
    return fmt::format("{}: {}: its ACL denies rkvd these commands: {}", name_, kRedisTakesNoPuts,
                       *denied_);
  }
  if (!why_not_durable_.empty()) return name_ + ": " + why_not_durable_;
  return memory_.problem.empty() ? std::string() : name_ + ": " + memory_.problem;
}

Status Server::check_writes() const {
  const bool is_refused =
      memory_.refuses_writes || !why_not_durable_.empty() || (denied_ && !denied_->empty());
  return is_refused ? Status::unavailable(warning()) : Status();
}

bool Server::lacks(Position seen) const {
  return seen > position_ || State(position_, lost_).has_lost(seen);
}

void Server::look_again() {
  if (role_ != Role::kDown && !is_looking_) set_timer(Duration(), [this] { look(); });
}

void Server::flush() {
  if (writes_ != nullptr) writes_->flush();
  if (reads_ != nullptr) reads_->flush();
}

void Server::close() {
  if (former_reads_ != nullptr) former_reads_->close("it is not used any more");
  if (writes_ != nullptr) writes_->close("it is not used any more");
  if (reads_ != nullptr) reads_->close("it is not used any more");
}

// May be called from a callback of a connection, so the connections end later.
void Server::fail(std::string problem) {
  if (is_failing_) return;  // the first reason counts
  is_failing_ = true;
  if (!is_reached_) ++next_address_;
  role_ = Role::kDown;
  is_new_ = false;
  is_looking_ = false;
  problem_ = std::move(problem);
  changed_();
  loop_.post([this, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired() && is_failing_) close();
  });
  set_timer(kRetryInterval, [this] {
    close();
    writes_.reset();
    reads_.reset();
    connect();
  });
}

}  // namespace rkv::redis
