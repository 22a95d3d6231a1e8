#pragma once

#include <cppunit/TestFixture.h>

#include <memory>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "scripted_protocol.h"
#include "server/replica/manager.h"
#include "sim/memory_store.h"

namespace rkv::replica {

// For tests of what a manager tells who reads: one whose protocol does what the test says.
class ScriptedManagerFixture : public CppUnit::TestFixture {
 public:
  void setUp() override { start(Manager::Limits()); }
  void tearDown() override {
    manager_.reset();
    store_.reset();
  }

 protected:
  void start(const Manager::Limits& limits, bool has_total_order = true) {
    manager_.reset();
    store_ = std::make_unique<kv::MemoryStore>();
    limits_ = limits;
    position_ = 0;
    restart(has_total_order);
  }
  // A new manager on the same store.
  void restart(bool has_total_order = true) {
    manager_.reset();
    auto protocol = std::make_unique<ScriptedProtocol>(has_total_order);
    protocol_ = protocol.get();
    Manager::Environment environment{*store_, transport_, &log_, kSelf, 1};
    environment.lease_times = {lease_times_,
                               [this](std::string bytes) { lease_times_ = std::move(bytes); }};
    manager_ = std::make_unique<Manager>(std::move(protocol), environment, limits_, now_,
                                         [this] { ++turns_wanted_; });
    turn();
  }
  void turn() { manager_->turn(now_); }
  // A turn in which something has happened.
  void wake() {
    manager_->peer_up(kSelf);
    turn();
  }
  void apply(const std::string& key, const std::string& value) {
    apply({kv::Command::Kind::kPut, {}, key, value});
  }
  void apply(const kv::Command& command) {
    protocol_->next.emplace_back(protocol::Apply{
        ++position_, std::make_shared<const std::string>(kv::encode_command(command)), 0});
    wake();
  }
  // Allows the last read that the protocol was asked about; all before it must be done with.
  void allow() {
    protocol_->next.emplace_back(protocol::AllowRead{protocol_->reads.back()});
    wake();
  }

  TimePoint now_{1'000'000'000};
  Manager::Limits limits_;
  UnreadLog log_;
  SilentTransport transport_;
  std::unique_ptr<kv::MemoryStore> store_;
  std::unique_ptr<Manager> manager_;
  ScriptedProtocol* protocol_ = nullptr;
  Position position_ = 0;
  std::string lease_times_;
  int turns_wanted_ = 0;  // how often the manager said so
};

}  // namespace rkv::replica
