#include "kv/coordination.h"

namespace rkv::kv {

void Coordination::begin(Position position, const OtherChanges& others) {
  applied_ = position;
  undo_.begin(position);
  for (const LeaseChange& change : others.leases) leases_.change(change);
  if (!others.marks) return;
  marks_ = *others.marks;
  undo_.drop_below(std::min(marks_.compacted, position));
}

void Coordination::note(const Change& change, const EntryInRange* before) {
  if (before == nullptr && !change.entry) return;
  undo_.add(change.key, before, change.entry.has_value());
  leases_.move_key(change.key, before == nullptr ? 0 : before->lease,
                   change.entry ? change.entry->lease : 0);
}

EventPage Coordination::events(const EventQuery& query, UndoLog::FindPresent find) const {
  EventPage page;
  Entry present;
  if (query.from >= oldest()) {
    page = undo_.events(query, find);
  } else if (query.from >= marks_.compacted && query.range.is_one_key() &&
             find(query.range.first, present) && present.modified < query.from) {
    page.next = applied_ + 1;  // the key itself shows that nothing was missed
  } else {
    page.oldest = oldest();
  }
  page.position = applied_;
  return page;
}

// The state before the first whole position can be read too.
ScanPage Coordination::scan(const Scan& scan, NextEntry next) const {
  const bool is_kept = scan.as_of <= applied_ && scan.as_of + 1 >= undo_.first() &&
                       scan.as_of >= std::min(marks_.compacted, applied_);
  ScanPage page = is_kept ? undo_.scan(scan, next) : ScanPage();
  page.gone = !is_kept;
  page.present = applied_;
  page.oldest = oldest();
  return page;
}

}  // namespace rkv::kv
