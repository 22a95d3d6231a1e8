#include "sim/large_writer.h"

#include <memory>
#include <utility>

#include "base/limits.h"
#include "model/kv/transaction.h"
#include "sim/draw.h"

namespace rkv::sim {
namespace {

constexpr std::uint64_t kLargeKeys = 6;

kv::Command limit_command(std::uint64_t bytes) {
  kv::Command command;
  command.kind = kv::Command::Kind::kLimit;
  command.size_limit = bytes;
  return command;
}

}  // namespace

void LargeWriter::start() {
  caller_.after(draw_exponential(random_, milliseconds(300)), [this] { act(); });
}

void LargeWriter::act() {
  const bool has_limit = states_.leases().size_limit() != 0;
  if (has_limit && (is_stopped_ || draw_chance(random_, 0.3))) return write(limit_command(0));
  if (is_stopped_) return start();
  if (!draw_chance(random_, 0.15)) return write(draw_write());
  write(limit_command(states_.size() * draw_between(random_, 90, 110) / 100 + 1));
}

// A replica that lacks the level raises it in place of the write.
void LargeWriter::write(const kv::Command& command) {
  const auto go_on = [this] { start(); };
  const auto serve = [this, command, go_on](Replica& replica, const ReplicaCaller::Reply& reply) {
    kv::Command proposed = command;
    if (replica.store().coordination().marks().level < kLevel050) {
      proposed = {};
      proposed.kind = kv::Command::Kind::kLevel;
      proposed.level = kLevel060;
      proposed.position = replica.store().members().slot;
    }
    replica.manager().write(proposed, [this, proposed, go_on, reply,
                                       id = replica.id()](const replica::WriteResult& result) {
      if (result.status.ok()) states_.answers(id, proposed, result.applied);
      reply(go_on);
    });
  };
  caller_.call(seconds(1), serve, go_on);
}

std::string LargeWriter::draw_key() {
  const std::uint64_t number = random_.below(kLargeKeys);
  std::string key = "long/" + std::to_string(number);
  if (number == 0) key.resize(kLargeBounds.key_size, 'k');
  if (number == 1) key.resize(kKeySizeMax + 1, 'k');
  return key;
}

kv::Command LargeWriter::draw_write() {
  kv::Command command;
  command.is_large = true;
  if (long_values_ > 0 && draw_chance(random_, 0.2)) {
    --long_values_;
    command.key = draw_key();
    command.value.assign(draw_chance(random_, 0.5) ? kLargeBounds.value_size : kValueSizeMax + 1,
                         'v');
    return command;
  }
  auto transaction = std::make_shared<kv::Transaction>();
  const bool has_most = draw_chance(random_, 0.05);
  for (std::uint64_t left = has_most ? kLargeBounds.steps : draw_between(random_, 1, 5); left > 0;
       --left) {
    const double which = draw_unit(random_);
    std::string key = has_most ? "long/5" : draw_key();
    transaction->then.push_back(
        which < 0.6   ? kv::Step::put(std::move(key), std::string(random_.below(40), 'v'))
        : which < 0.7 ? kv::Step::del(std::move(key))
                      : kv::Step::del_range(std::move(key), has_most ? "long0" : draw_key()));
  }
  command.kind = kv::Command::Kind::kTransaction;
  command.transaction = std::move(transaction);
  return command;
}

}  // namespace rkv::sim
