#include "rkv/history/past_pages.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.h"
#include "base/thresholds.h"
#include "base/xdr.h"
#include "rkv/history/review.h"

namespace rkv::cli {

PastPages::PastPages(client::Client& client, client::RangeQuery query,
                     const client::CallOptions& call, std::uint64_t state_bytes)
    : client_(client),
      call_(call),
      wanted_(query.revision),
      query_(std::move(query)),
      replaced_((kReservesBesideHistory + 1) * disk_reserve_for(state_bytes)) {}

// A page of an empty range costs nothing, and fails unless the caller can read the wanted revision.
Result<Position> PastPages::find_present() {
  client::RangeQuery query;
  query.range.first = query.range.end = std::max(query_.range.first, std::string(1, '\0'));
  query.revision = wanted_;
  const client::PageOutcome page = client_.call(client::ReadPage{query}, call_);
  if (!page.status.ok()) return page.status;
  return page.present;
}

// The second pass reads what was written during the first, so the listing is of a recent revision.
Status PastPages::read_history() {
  const auto add = [this](client::Event& change) {
    if (!change.previous) return Status();
    return replaced_.add(std::move(change.key),
                         xdr::encode(change.previous->lease, change.previous->version,
                                     xdr::bytes(change.previous->value, kLargeBounds.value_size)));
  };
  for (int pass = 0; pass < 2; ++pass) {
    const Result<Position> present = find_present();
    if (!present.ok()) return present.status();
    Status status = review_changes(client_, query_.range, {query_.revision + 1, present.value()},
                                   add, {.values_below = wanted_ + 1, .is_of_replaced = true});
    if (!status.ok()) return status;
    query_.revision = std::max(query_.revision, present.value());
  }
  return {};
}

// Afterwards there is an unchanged entry, or none will come.
Status PastPages::read_unchanged() {
  while (unchanged_.empty() && !has_last_page_) {
    client::PageOutcome page = client_.call(client::ReadPage{query_}, call_);
    if (!page.status.ok()) return page.status;
    for (client::RangeEntry& each : std::exchange(page.entries, {})) {
      if (each.entry.modified <= wanted_) unchanged_.push_back(std::move(each));
    }
    has_last_page_ = page.next.empty();
    query_.go_on(std::move(page));
  }
  return {};
}

// Its key is empty at the end.
Result<client::RangeEntry> PastPages::take_entry() {
  if (Status status = read_unchanged(); !status.ok()) return status;
  client::RangeEntry taken;
  const std::string* const key = replaced_.next_key();
  if (!unchanged_.empty() && (key == nullptr || unchanged_.front().key < *key)) {
    taken = std::move(unchanged_.front());
    unchanged_.pop_front();
  } else if (key != nullptr) {
    taken.key = *key;
    const Result<std::string> bytes = replaced_.take();
    if (!bytes.ok()) return bytes.status();
    Status status = xdr::decode(bytes.value(), taken.entry.lease, taken.entry.version,
                                xdr::bytes(taken.entry.value, kLargeBounds.value_size));
    if (!status.ok()) return status;
  }
  return taken;
}

client::PageOutcome PastPages::next_page() {
  client::PageOutcome page;
  page.position = wanted_;
  for (std::size_t size = 0; size < kPageSizeMax && page.entries.size() < kEntriesMax;) {
    Result<client::RangeEntry> taken = take_entry();
    page.status = taken.status();
    page.server = query_.server;
    if (!taken.ok() || taken.value().key.empty()) return page;
    size += taken.value().key.size() + taken.value().entry.value.size();
    page.entries.push_back(std::move(taken).value());
  }
  page.next = "more";
  return page;
}

}  // namespace rkv::cli
