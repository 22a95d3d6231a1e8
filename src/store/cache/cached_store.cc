#include "store/cache/cached_store.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/thresholds.h"
#include "model/kv/row_memory.h"
#include "store/history/event_finder.h"

namespace rkv::kv {

CachedStore::CachedStore(Content content, const Memory& memory)
    : memory_(memory),
      summary_(content.summary),
      durable_(summary_.position),
      epoch_(content.epoch),
      members_(std::move(content.members)),
      leases_(std::move(content.leases)),
      marks_(content.marks),
      journal_(durable_),
      cache_(
          std::move(content.table), content.is_complete, durable_,
          !memory.evicts ? Cache::Read() : [this](const std::string& key) {
            read_entry(key, [this, key](const std::optional<Entry>& entry) {
              cache_.take(key, entry);
              evict();
            });
          }) {
  evict();
  split_in_memory(SIZE_MAX);
}

// ---- Memory ----

void CachedStore::load(Wanted wanted, std::move_only_function<void()> done) {
  cache_.load(std::move(wanted), std::move(done));
}

std::size_t CachedStore::table_bytes_max() const {
  return memory_.bytes_max - std::min(leases_.bytes(), memory_.bytes_max / 2);
}

MemoryUse CachedStore::memory_use() const {
  const Table& table = cache_.table();
  return {.bytes = table.memory() + leases_.bytes(),
          .bytes_max = memory_.bytes_max,
          .keys = table.size(),
          .reads = cache_.reads(),
          .has_room_for_keys = memory_.evicts || table.memory() < memory_.bytes_max,
          .has_room_for_leases = leases_.bytes() < memory_.bytes_max / 2};
}

bool CachedStore::keys_fit(std::size_t eighths) const {
  return memory_of_rows(summary_.keys, summary_.key_bytes) <=
         eighths_of(table_bytes_max(), eighths);
}

void CachedStore::warm_up() {
  may_fill_ = true;
  fill_cache();
  split_stretches();
}

// Fills the cache in the background, if all keys would fit.
void CachedStore::fill_cache() {
  if (!may_fill_ || cache_.is_complete() || is_fill_under_way_ || !keys_fit(kWarmUpEighths)) return;
  is_fill_under_way_ = true;
  cache_.begin_fill();
  Scan scan;
  scan.entries_max = thresholds().warm_up_page_keys;
  fill_from(scan);
}

void CachedStore::fill_from(const Scan& scan) {
  cache_.begin_page();
  read_from_disk({scan, [this, scan](ScanPage&& page) {
                    cache_.fill(page, table_bytes_max());
                    evict();
                    is_fill_under_way_ = cache_.is_filling();
                    if (is_fill_under_way_) fill_from(rest_of(scan, page));
                  }});
}

// ---- Changes ----

void CachedStore::apply_in_memory(Position position, const std::vector<Change>& changes,
                                  const OtherChanges& others) {
  RKV_CHECK(position > applied(), "changes are applied in the order of their positions");
  summary_.position = position;
  for (const LeaseChange& change : others.leases) leases_.change(change);
  if (others.marks) marks_ = *others.marks;
  if (others.epoch) epoch_ = *others.epoch;
  if (others.members) members_ = *others.members;
  for (const auto& [range, keys] : cache_.held_ranges()) {
    if (keys >= thresholds().gap_deleted_keys) gaps_.add(range, position);
  }
  journal_.begin(position);
  for (const Change& change : changes) {
    cache_.change(change, position, [&](const EntryInRange* before) { note(change, before); });
  }
  journal_.end();
  end_search();
  evict();
  split_stretches();
}

void CachedStore::note(const Change& change, const EntryInRange* before) {
  if (before == nullptr && !change.entry) return;
  const Record record = journal_.add(change, before);
  counts_.add(change.key, record.growth());
  if (record.creates_key()) gaps_.fill(change.key);
  if (before != nullptr) summary_.remove(change.key.size(), before->value_size());
  if (change.entry) summary_.add(change.key.size(), change.entry->value.size());
  const LeaseId from = before == nullptr ? 0 : before->lease;
  const LeaseId to = change.entry ? change.entry->lease : 0;
  if (from == to) return;
  leases_.move_key(change.key, from, to);
  note_lease(change.key, from, to);
}

// The keys must have shrunk well below the limit at which a pass ends.
void CachedStore::become_durable(Position position, Position history_from) {
  RKV_CHECK(position >= durable_ && position <= applied(),
            "durable is between durable and applied");
  durable_ = position;
  journal_.saved(position, history_from);
  cache_.saved(position);
  evict();
  if (keys_fit(kWarmUpAgainEighths)) fill_cache();
  past_.drop_before(coordination_.oldest(true));
  for (auto& [query, done] : std::exchange(unsaved_events_, {}))
    read_events(query, std::move(done));
  if (listener_) listener_(durable_);
}

void CachedStore::cut_history(Position history_from, Position purged) {
  journal_.saved(durable_, history_from);
  journal_.purge(purged);
}

// ---- Pages ----

Position CachedStore::pin() {
  ++pins_[applied()];
  return applied();
}

void CachedStore::unpin(Position at) {
  const auto found = pins_.find(at);
  if (found == pins_.end() || --found->second > 0) return;
  pins_.erase(found);
  drop_kept_state(at);
}

Position CachedStore::wanted_by(const Scan& scan) const {
  return scan.as_of != 0 ? scan.as_of : scan.at != 0 ? scan.at : applied();
}

// The state before the first position of the history can be read too.
bool CachedStore::is_kept(const Scan& scan) const {
  if (scan.as_of == 0) return scan.at == 0 || is_pinned(scan.at);
  return scan.as_of <= applied() && scan.as_of + 1 >= journal_.first() &&
         scan.as_of >= std::min(coordination_.floor(scan.reads_compacted), applied());
}

void CachedStore::scan(const Scan& scan, ScanDone done) {
  RKV_CHECK(scan.entries_max > 0, "a page has room for one entry at least");
  if (scan.counts_all) split_stretches();
  WaitingPage waiting{scan, std::move(done)};
  if (std::optional<ScanPage> page = page_in_memory(scan)) {
    return end_page(waiting, std::move(*page));
  }
  read_from_disk(std::move(waiting));
}

PageLane CachedStore::lane_of(const Scan& scan) const {
  return scan.as_of != 0 && is_far_behind(scan.as_of) ? kPastLane : kPresentLane;
}

std::optional<ScanPage> CachedStore::page_in_memory(const Scan& scan) const {
  const Position wanted = wanted_by(scan);
  ScanPage empty;
  empty.position = wanted;
  empty.gone = !is_kept(scan);
  const Range range{scan.first, scan.end};
  if (empty.gone || range.is_empty()) return empty;
  const Found only = range.is_one_key() ? find(range.first) : Found();
  if (!cache_.is_complete() && !only.is_known) return std::nullopt;
  if (const std::optional<CountPlan> plan = plan_of(scan)) {
    if (is_far_behind(wanted)) return std::nullopt;
    ScanPage page = count_by_plan(scan, *plan, journal_.growth_above(wanted, plan->range),
                                  [this](const Scan& edge) { return present_page(edge); });
    page.position = wanted;
    return page;
  }
  Overlay overlay(scan, wanted, applied());
  if (wanted < applied() && !(only.entry && only.entry->modified <= wanted)) {
    if (wanted + 1 < journal_.first_in_memory()) return std::nullopt;
    if ((scan.as_of == 0 || journal_.is_on_disk(wanted + 1)) && is_far_behind(wanted))
      return std::nullopt;
    journal_.visit_above(wanted, [&](std::string_view records) {
      overlay.add(records);
      return !range.is_one_key() || overlay.is_empty();
    });
  }
  return cache_.table().page(overlay);
}

std::optional<ScanPage> CachedStore::present_page(const Scan& scan) const {
  return cache_.table().page(Overlay(scan, summary_.position, summary_.position));
}

bool CachedStore::is_far_behind(Position wanted) const {
  return wanted < journal_.dropped() ||
         journal_.count_above(wanted) > thresholds().records_after_pin;
}

PageRequest CachedStore::request_for(const Scan& scan) {
  const Position wanted = wanted_by(scan);
  std::optional<CountPlan> plan = plan_of(scan);
  const bool has_history = wanted + 1 >= journal_.first() && wanted >= journal_.purged();
  const Position above =
      has_history || plan ? std::clamp(wanted, journal_.dropped(), durable_) : durable_;
  PageRequest request{scan,
                      wanted,
                      applied(),
                      above,
                      journal_.slices_above(above),
                      has_history && journal_.has_history()};
  request.count = std::move(plan);
  // The first page of a write brings the values that the journal will keep.
  if (scan.is_for_write && cache_.held_ranges().empty() && journal_.has_history()) {
    request.scan.what = RangeWhat::kEntries;
    request.scan.size_max = std::min(journal_.old_values_max(), thresholds().old_value_bytes);
  }
  request.parts = gaps_.parts_of(scan.range(), request.listed());
  if (!request.count && journal_.is_on_disk(wanted + 1) &&
      (wanted < journal_.lacks_values_at() || is_far_behind(wanted))) {
    request.past = past_.take(scan, wanted);
  }
  return request;
}

void CachedStore::read_from_disk(WaitingPage waiting) {
  Lane& lane = lanes_[lane_of(waiting.scan)];
  const auto place = waiting.scan.is_for_write ? lane.pages.begin() : lane.pages.end();
  lane.pages.insert(place, std::move(waiting));
  begin_pages(lane);
}

void CachedStore::begin_pages(Lane& lane) {
  while (!lane.pages.empty() &&
         (lane.under_way < kDiskPagesAtOnce || lane.pages.front().scan.is_for_write)) {
    const auto waiting = std::make_shared<WaitingPage>(std::move(lane.pages.front()));
    lane.pages.pop_front();
    ++lane.under_way;
    PageRequest request = request_for(waiting->scan);
    auto done = [this, &lane, waiting, past = request.past,
                 listed = request.listed()](std::optional<ScanPage> page) {
      --lane.under_way;
      if (past != nullptr && (!page || page->more)) past_.keep(past);
      if (page) note_gaps(page->gaps, listed);
      if (page && waiting->scan.is_for_write) note_search(waiting->scan, *page);
      page ? end_page(*waiting, std::move(*page)) : lane.pages.push_front(std::move(*waiting));
      begin_pages(lane);
    };
    read_page(std::move(request), std::move(done));
  }
}

void CachedStore::end_page(WaitingPage& waiting, ScanPage page) const {
  if (waiting.scan.as_of != 0) {
    page.present = applied();
    page.oldest = std::max(coordination_.oldest(waiting.scan.reads_compacted),
                           page.gone ? waiting.scan.as_of + 1 : 0);
  }
  waiting.done(std::move(page));
}

// ---- Gaps ----

void CachedStore::note_gaps(const std::vector<Range>& gaps, Position at) {
  if (gaps.empty() || is_far_behind(at)) return;
  for (const Range& gap : gaps) gaps_.add(gap, at);
  journal_.visit_above(at, [this](std::string_view records) {
    return visit_records(records, [this](const Record& record) {
      if (record.creates_key()) gaps_.fill(record.key());
      return true;
    });
  });
}

// The write need not read these keys again. Its range becomes a gap, as far as it removes them.
void CachedStore::note_search(const Scan& scan, const ScanPage& page) {
  if (page.position != applied()) return;
  cache_.hold({scan.first, page.more ? rest_of(scan, page).first : scan.end}, page.entries);
  evict();
}

void CachedStore::end_search() {
  for (const auto& [range, keys] : cache_.held_ranges()) {
    cache_.table().visit_keys(range, [this](std::string_view key) { gaps_.fill(key); });
  }
  cache_.release_ranges();
}

// ---- Counts ----

// Nothing if the keys must be counted one by one.
std::optional<CountPlan> CachedStore::plan_of(const Scan& scan) const {
  if (!scan.counts_all || scan.range().is_one_key()) return std::nullopt;
  const Position wanted = wanted_by(scan);
  if (wanted < journal_.dropped() && !journal_.is_on_disk(wanted + 1)) return std::nullopt;
  return counts_.plan(scan.range());
}

void CachedStore::split_in_memory(std::size_t splits_max) {
  for (; splits_max > 0 && cache_.is_complete(); --splits_max) {
    const std::optional<Scan> scan = counts_.next_split();
    const std::optional<ScanPage> page = scan ? present_page(*scan) : std::nullopt;
    if (!scan || !page) return;
    end_split(*scan, *page);
  }
}

// What is too much for one turn, or not in memory, is read in the background.
void CachedStore::split_stretches() {
  constexpr std::size_t kAtOnce = 4;
  if (is_split_under_way_) return;
  split_in_memory(kAtOnce);
  const std::optional<Scan> next = may_fill_ && evicts() ? counts_.next_split() : std::nullopt;
  if (!next) return;
  is_split_under_way_ = true;
  read_from_disk({*next, [this, scan = *next](ScanPage&& page) {
                    is_split_under_way_ = false;
                    end_split(scan, page);
                    split_stretches();
                  }});
}

void CachedStore::end_split(const Scan& scan, const ScanPage& page) {
  if (page.position < journal_.dropped()) return;
  const Range part{scan.first, page.more ? rest_of(scan, page).first : scan.end};
  counts_.split(part, Tally{page.count, page.bytes} + journal_.growth_above(page.position, part));
}

// ---- Events ----

void CachedStore::keep_history(std::size_t bytes_max) {
  HistoryClock::Saved saved;
  journal_.keep_history(bytes_max, open_history(bytes_max != 0, saved));
  saved.last.last = applied();
  clock_ = HistoryClock(saved, {clock_s(), steady_s()},
                        static_cast<std::uint64_t>(memory_.history_age.ms() / 1000));
  past_ = PastListings(std::max(bytes_max / 2, thresholds().past_entries_bytes));
}

void CachedStore::note_time(Position learned, bool is_current) {
  if (!journal_.has_history()) return;
  HistoryClock::Reading now = clock_.now();
  if (const std::uint64_t now_s = clock_s(); now_s != now.clock_s) now = {now_s, steady_s()};
  clock_.forget_before(journal_.first());
  const HistoryClock::Effects effects =
      clock_.observe(learned, journal_.changed(), now, is_current);
  if (effects.saves_jumps) save_jumps(clock_.jumps(), effects.warning);
  if (!journal_.expire(clock_.expired())) return;
  past_.drop_before(journal_.first());
  expire_history(std::min(clock_.expired(), durable_));
}

void CachedStore::find_times(const TimeQuery& query, TimesDone done) {
  const std::uint64_t now_s = clock_s();
  const TimeQuery with_jumps{query.from, query.around_s, clock_.jumps()};
  TimePage page{clock_.times().find(with_jumps, applied(), now_s), 0, applied(), now_s};
  page.room_bytes = journal_.is_on_disk(applied() + 1) ? history_room() : journal_.bytes_max();
  if (page.spans.empty() || page.spans.front().first != 0) return done(std::move(page));
  read_saved_times(with_jumps,
                   [page = std::move(page), done = std::move(done)](TimeSpans saved) mutable {
                     if (!saved.empty()) page.spans = std::move(saved);
                     done(std::move(page));
                   });
}

bool CachedStore::wants_write() const {
  return journal_.lacks_values_at() > durable_ && journal_.is_on_disk(durable_ + 1);
}

EventPage CachedStore::events(const EventQuery& query) const {
  EventPage page;
  const bool is_compacted = query.from < coordination_.floor(query.reads_compacted);
  const Position oldest = coordination_.oldest(query.reads_compacted);
  if (!is_compacted && query.from >= journal_.first_in_memory()) {
    EventFinder finder(query, applied());
    journal_.visit_above(query.from - 1,
                         [&finder](std::string_view records) { return finder.add(records); });
    page = finder.finish();
    page.is_on_disk = page.oldest != 0 && journal_.is_on_disk(query.from);
  } else if (const Found key = query.range.is_one_key() ? find(query.range.first) : Found();
             !is_compacted && key.entry && key.entry->modified < query.from) {
    page.next = applied() + 1;  // the key itself shows that nothing was missed
  } else if (query.from >= oldest || (!is_compacted && query.range.is_one_key() && !key.is_known)) {
    page.is_on_disk = true;
  } else {
    page.oldest = oldest;
  }
  page.position = applied();
  return page;
}

// A watch of one key loads that key first, which may show that it needs no history. The
// replaced values that the journal lacks are in the history after the next save. A purge may have
// removed those of the compacted revision: as with etcd, a watch then gets its events without them.
void CachedStore::read_events(const EventQuery& query, EventsDone done) {
  if (query.range.is_one_key() && !find(query.range.first).is_known) {
    return load({{query.range.first}}, [this, query, done = std::move(done)] {
      EventPage page = events(query);
      page.is_on_disk ? read_events(query, done) : done(std::move(page));
    });
  }
  if (query.from > durable_) return void(unsaved_events_.emplace_back(query, std::move(done)));
  const auto answer = [this, query, done = std::move(done)](std::optional<EventPage> page) {
    const Position oldest = coordination_.oldest(query.reads_compacted);
    if (!page) page.emplace().oldest = std::max(oldest, query.from + 1);
    page->position = applied();
    done(std::move(*page));
  };
  read_history(query, durable_, [this, again = query, answer](auto page) mutable {
    const bool is_purged = page && page->oldest != 0 && again.from <= marks_.compacted;
    if (!is_purged || again.review) return answer(std::move(page));
    again.wants_previous = false;
    read_history(again, again.from, answer);
  });
}

}  // namespace rkv::kv
