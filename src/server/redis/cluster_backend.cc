#include "server/redis/cluster_backend.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/redis/codec.h"
#include "server/redis/scripts.h"
#include "server/redis/slots.h"

namespace rkv::redis {
namespace {

// The number of slots that a listing asks at once. It asks more while they hold little.
constexpr std::uint32_t kSlotsAtOnceMin = 16;
constexpr std::uint32_t kSlotsAtOnceMax = 1024;
// rkvd ends a page after this time, between two slots. The slots that it has already asked
// may take as long again. The sum must stay below the 2 s that a client waits for one rkvd.
constexpr Duration kPageTimeMax = milliseconds(500);

std::string data_key(std::string_view key) { return std::string(kDataPrefix).append(key); }

// The slot of all these keys; nothing if they have several.
std::optional<std::uint32_t> common_slot(const std::vector<std::string>& keys) {
  std::optional<std::uint32_t> slot;
  for (const std::string& key : keys) {
    const std::uint32_t own = slot_of(data_key(key));
    if (slot && *slot != own) return std::nullopt;
    slot = own;
  }
  return slot;
}

Status several_slots() {
  return Status::invalid(
      "the keys of a transaction must be of one slot of the Redis Cluster: give them a common part "
      "in braces, as in {user7}/name and {user7}/mail");
}

}  // namespace

ClusterBackend::ClusterBackend(net::EventLoop& loop, net::Resolver& resolver,
                               const Options& options, const ClusterId& own_id,
                               StoreId::Identified identified)
    : loop_(loop),
      options_(options),
      shards_(loop, resolver, options, [this] { loop_.request_turn(); }),
      calls_(loop, options, shards_),
      store_id_(
          loop, own_id,
          [this](const Arguments& command, Link::Done done) {
            ask_about_store(command, std::move(done));
          },
          std::move(identified)) {
  store_id_.find();
}

void ClusterBackend::ask_about_store(const Arguments& command, Link::Done done) {
  ClusterCalls::Call call;
  call.slot = slot_of(kStoreKey);
  call.arguments = command;
  call.done = [done = std::move(done)](const Status& /*status*/, const Reply& reply) mutable {
    done(reply);
  };
  calls_.add(std::move(call));
}

void ClusterBackend::turn() {
  ++turns_;
  if (std::exchange(wants_count_, false) && !is_counting_) count_keys(0, 0);
  calls_.turn();
  shards_.flush();
}

void ClusterBackend::write(const kv::Command& command, Position /*seen*/, WriteDone done) {
  ++writes_;
  const bool is_transaction = command.kind == kv::Command::Kind::kTransaction;
  const std::optional<std::uint32_t> slot = is_transaction
                                                ? common_slot(kv::keys_of(*command.transaction))
                                                : std::optional(slot_of(data_key(command.key)));
  Status refusal = check_id(command.operation);
  if (!slot) refusal = several_slots();
  if (writes_waiting_ >= options_.writes_waiting_max) {
    refusal = {StatusCode::kBusy, "too many writes are waiting for Redis"};
  }
  if (!refusal.ok()) {
    ++writes_failed_;
    replica::WriteResult refused;
    refused.status = std::move(refusal);
    done(refused);
    return;
  }
  ++writes_waiting_;
  struct Write {
    replica::WriteResult result;
    WriteDone done;
  };
  const auto write = std::make_shared<Write>();
  write->done = std::move(done);
  const auto end = [this, write] {
    --writes_waiting_;
    if (!write->result.status.ok()) ++writes_failed_;
    write->done(write->result);
  };
  ClusterCalls::Call call;
  call.slot = *slot;
  call.script = Script::kWrite;
  call.is_write = true;
  call.arguments.emplace_back("0");
  append_write(command, 0, &call.arguments);
  call.done = [write, end, is_transaction](const Status& status, const Reply& reply) {
    if (status.ok()) {
      write->result = write_result_of(reply[0], is_transaction);
    } else {
      write->result.status = status;
      end();
    }
  };
  call.copied = [this, write, end](std::int64_t copies) {
    if (add_copies(copies, options_.copies, &write->result)) ++partly_;
    end();
  };
  calls_.add(std::move(call));
}

void ClusterBackend::read(std::string key, const kv::ReadOptions& /*options*/, ReadDone done) {
  ++reads_;
  ClusterCalls::Call call;
  call.arguments = {"GET", data_key(key)};
  call.slot = slot_of(call.arguments.back());
  call.done = [key = std::move(key), done = std::move(done)](const Status& status,
                                                             const Reply& reply) mutable {
    const std::optional<kv::Entry> entry = entry_of(reply.text());
    if (!status.ok() || reply.is_nil()) {
      done(status, nullptr, 0);
    } else if (!entry) {
      done(not_written_by_rkv(key), nullptr, 0);
    } else {
      done(status, &*entry, entry->modified);
    }
  };
  calls_.add(std::move(call));
}

void ClusterBackend::read(std::shared_ptr<const kv::Transaction> transaction,
                          const kv::ReadOptions& /*options*/, TransactionDone done) {
  constexpr std::size_t kResult = 3;
  ++reads_;
  const std::optional<std::uint32_t> slot = common_slot(kv::keys_of(*transaction));
  if (!slot) {
    done(several_slots(), {});
    return;
  }
  ClusterCalls::Call call;
  call.slot = *slot;
  call.script = Script::kRead;
  append_transaction(*transaction, &call.arguments);
  call.done = [done = std::move(done)](const Status& status, const Reply& reply) mutable {
    if (!status.ok()) {
      done(status, {});
      return;
    }
    const replica::WriteResult result = write_result_of(reply[kResult], true);
    done(result.status, result.applied);
  };
  calls_.add(std::move(call));
}

// ---- listings -----------------------------------------------------------------------------------

// A page that is being collected, slot by slot.
struct ClusterBackend::PartialPage {
  kv::Scan scan;
  ScanDone done;
  kv::ScanPage page;
  std::size_t size = 0;               // bytes of its keys and values
  std::uint32_t slot = 0;             // the first one that is asked now
  std::vector<kv::ScanPage> answers;  // of the slots that are asked now
  std::size_t missing = 0;
  Status status;
  TimePoint until;

  // Adds the answer of `slot`, as far as it fits. Returns false if the page ends there.
  bool take(kv::ScanPage& answer);
  void end_before_slot() {
    page.more = true;
    page.last.clear();
    page.next_shard = slot;
  }
};

bool ClusterBackend::PartialPage::take(kv::ScanPage& answer) {
  if (scan.what == kv::RangeWhat::kCount) {
    const bool has_limit = scan.entries_max < kEntriesMax;
    if (has_limit && page.count > 0 && page.count + answer.count > scan.entries_max) {
      end_before_slot();
      return false;
    }
    page.count += answer.count;
    page.last = std::move(answer.last);
  }
  for (kv::ScannedEntry& entry : answer.entries) {
    size += entry.key.size() + entry.value.size();
    page.more = page.count > 0 && (page.count == scan.entries_max || size > scan.size_max);
    if (page.more) return false;
    ++page.count;
    page.last = entry.key;
    page.entries.push_back(std::move(entry));
  }
  // A slot can have more than a page takes.
  page.more = answer.more;
  return !page.more;
}

void ClusterBackend::scan(kv::Scan scan, bool /*may_follow*/, const kv::ReadOptions& /*options*/,
                          ScanDone done, ScanWanted is_wanted) {
  ++reads_;
  if (is_wanted && !is_wanted()) {
    done(Status::unavailable("the page is not wanted any more"), {});
    return;
  }
  if (scan.shard >= kSlots) {
    done(Status::invalid("no gateway has made this token: it names no slot"), {});
    return;
  }
  const auto partial = std::make_shared<PartialPage>();
  partial->done = std::move(done);
  partial->until = loop_.now() + kPageTimeMax;
  partial->slot = scan.behind.empty() ? scan.shard : slot_of(data_key(scan.behind));
  partial->scan = std::move(scan);
  partial->answers.resize(kSlotsAtOnceMin);
  gather(partial);
}

void ClusterBackend::gather(const std::shared_ptr<PartialPage>& partial) {
  const kv::Scan& scan = partial->scan;
  const std::size_t count = std::min<std::size_t>(partial->answers.size(), kSlots - partial->slot);
  partial->answers.assign(count, {});
  partial->missing = count;
  for (std::size_t i = 0; i < count; ++i) {
    ClusterCalls::Call call;
    call.slot = partial->slot + static_cast<std::uint32_t>(i);
    call.script = Script::kPage;
    kv::Scan part = scan;
    if (!scan.behind.empty() && call.slot == slot_of(data_key(scan.behind))) {
      kv::ScanPage before;
      before.last = scan.behind;
      part = kv::rest_of(scan, before);
    }
    append_scan(part, &call.arguments);
    call.done = [this, partial, i](const Status& status, const Reply& reply) {
      Result<kv::ScanPage> page = status.ok() ? page_of(partial->scan, reply) : status;
      if (page.ok()) {
        partial->answers[i] = std::move(page).value();
      } else {
        partial->status = page.status();
      }
      if (--partial->missing == 0) gathered(partial);
    };
    calls_.add(std::move(call));
  }
}

// Takes the answers in the order of their slots, until the page is full or its time is over.
void ClusterBackend::gathered(const std::shared_ptr<PartialPage>& partial) {
  if (!partial->status.ok()) {
    partial->done(partial->status, {});
    return;
  }
  const kv::Scan& scan = partial->scan;
  kv::ScanPage& page = partial->page;
  for (kv::ScanPage& answer : partial->answers) {
    if (!partial->take(answer)) break;
    ++partial->slot;
  }
  if (!page.more && partial->slot < kSlots && loop_.now() >= partial->until) {
    partial->end_before_slot();
  }
  if (page.more || partial->slot == kSlots) {
    partial->done({}, std::move(page));
    return;
  }
  const bool has_little = page.count * 4 < scan.entries_max && partial->size * 4 < scan.size_max;
  const std::size_t next = partial->answers.size() * (has_little ? 2 : 1);
  partial->answers.resize(std::min<std::size_t>(next, kSlotsAtOnceMax));
  gather(partial);
}

// Counts the keys from `slot` on. The slots before it have `counted` keys.
void ClusterBackend::count_keys(std::uint32_t slot, std::uint64_t counted) {
  is_counting_ = true;
  kv::Scan scan;
  scan.what = kv::RangeWhat::kCount;
  scan.shard = slot;
  this->scan(std::move(scan), true, {},
             [this, counted](const Status& status, kv::ScanPage&& page) {
               if (page.next_shard != 0) return count_keys(page.next_shard, counted + page.count);
               is_counting_ = false;
               if (status.ok()) keys_ = counted + page.count;
             },
             {});
}

// ---- STATUS -------------------------------------------------------------------------------------

protocol::Role ClusterBackend::role() const {
  protocol::Role role;
  role.name = "gateway";
  if (!shards_.is_starting()) role.problem = shards_.problem();
  return role;
}

replica::ManagerCounters ClusterBackend::counters() const {
  replica::ManagerCounters counters;
  counters.writes_waiting = writes_waiting_;
  counters.reads_waiting = calls_.waiting() - std::min(calls_.waiting(), writes_waiting_);
  counters.writes = writes_;
  counters.writes_failed = writes_failed_;
  counters.reads = reads_;
  counters.turns = turns_;
  return counters;
}

// Returns the last count of the keys, and starts a new count for the next call.
api::Progress ClusterBackend::progress() const {
  wants_count_ = true;
  return {0, 0, keys_};
}

void ClusterBackend::add_metrics(Metrics& metrics) const {
  metrics.add_counter("redis_partly_applied",
                      "writes that too few replicas of Redis have confirmed in time",
                      [this] { return partly_; });
  metrics.add_counter("redis_redirections", "calls that a server has redirected to another one",
                      [this] { return calls_.redirections(); });
}

}  // namespace rkv::redis
