#include "server/replica/epoch_keeper.h"

namespace rkv::replica {
namespace {

constexpr Duration kLookInterval = seconds(1);

}  // namespace

bool EpochKeeper::is_due(TimePoint now, bool leads, const kv::SessionTable& sessions) {
  const bool is_look = now >= next_look_;
  if (!is_look && !is_pressed(sessions)) return false;
  if (sessions.epoch() != epoch_ || seen_at_ == kNever) {
    led_for_ = {};
    seen_at_ = now;
  }
  if (was_leading_ && leads && sessions.epoch() == epoch_) {
    led_for_ = led_for_ + (now - looked_at_);
  }
  epoch_ = sessions.epoch();
  looked_at_ = now;
  was_leading_ = leads;
  if (is_look) {
    next_look_ = now + kLookInterval;
    proposed_ = 0;
  }
  const bool is_old = sessions.sessions() > 0 && led_for_ >= age_max_;
  const bool lacks_room = sessions.wants_epoch() && now - seen_at_ >= epoch_age_min(age_max_);
  if (is_proposing_ || !leads || !(is_old || lacks_room)) return false;
  is_proposing_ = true;
  proposed_ = epoch_ + 1;
  return true;
}

}  // namespace rkv::replica
