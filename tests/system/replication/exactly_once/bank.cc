#include "system/replication/exactly_once/bank.h"

#include <fmt/format.h>

#include <charconv>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/random.h"
#include "client/core/client.h"
#include "client/core/client_id.h"
#include "client/recipes/listing.h"
#include "os/net/event_loop.h"

namespace rkv::once {
namespace {

constexpr std::string_view kPrefix = "account/";

std::string account_key(std::size_t account) { return fmt::format("{}{:04}", kPrefix, account); }

std::int64_t number_of(const std::string& text) {
  std::int64_t number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  RKV_CHECK(error == std::errc() && rest == text.data() + text.size(), "a balance is a number");
  return number;
}

// The values of one read of all accounts.
struct Balances {
  Status status;
  std::vector<std::int64_t> amounts;  // of the accounts that exist
  Position position = 0;
};

// One way to read all accounts.
struct Way {
  std::string name;
  client::Consistency consistency = client::Consistency::kLinearizable;
  bool lists = false;  // page by page; else all keys in one read
};

// Whether a read may show the state before the accounts were opened, as a lagging replica has it.
// `seen` is the position of the client's last sum, or 0.
bool may_precede_opening(const Way& way, Position seen) {
  return way.consistency == client::Consistency::kEventual ||
         (way.consistency == client::Consistency::kSequential && seen == 0);
}

class Bank {
 public:
  explicit Bank(const BankOptions& options) : options_(options) {}

  Status open() {
    client::Client client(target(), {.timeout = options_.timeout});
    client::Transaction transaction;
    for (std::size_t account = 0; account < options_.accounts; ++account) {
      transaction.then.push_back(
          client::Step::put(account_key(account), std::to_string(options_.balance)));
    }
    return client.call(client::Transact{transaction}).status;
  }

  BankResult run() {
    end_ = net::EventLoop::read_clock() + options_.run_time;
    std::vector<std::thread> threads;
    threads.reserve(options_.tellers);
    for (std::size_t i = 0; i < options_.tellers; ++i) {
      threads.emplace_back([this, i] { transfer(i); });
    }
    std::vector<Way> ways = {{"linearizable", client::Consistency::kLinearizable, false},
                             {"eventual", client::Consistency::kEventual, false}};
    if (options_.has_total_order) {
      ways.push_back({"sequential", client::Consistency::kSequential, false});
      ways.push_back({"listing", client::Consistency::kLinearizable, true});
    }
    for (const Way& way : ways) result_.audits.push_back({way.name, 0, 0, 0, {}});
    for (std::size_t i = 0; i < ways.size() * options_.auditors; ++i) {
      const std::size_t index = i % ways.size();
      threads.emplace_back([this, index, way = ways[index]] { audit(index, way); });
    }
    for (std::thread& thread : threads) thread.join();
    return std::move(result_);
  }

 private:
  client::Target target() const { return {options_.servers, net::Transport::kTcp, nullptr}; }

  bool is_over() const { return net::EventLoop::read_clock() >= end_; }

  // Each transfer is one transaction. It compares with the balance that was read before, and does
  // nothing if there is not enough money.
  void transfer(std::size_t number) {
    client::Client client(target(), {.timeout = options_.timeout});
    Random random(client::draw_client_id() + number);
    while (!is_over()) {
      const std::size_t from = random.below(options_.accounts);
      const std::size_t to = (from + 1 + random.below(options_.accounts - 1)) % options_.accounts;
      const client::ReadOutcome balance = client.get(account_key(from));
      if (!balance.status.ok()) continue;
      const auto amount = static_cast<std::int64_t>(1 + random.below(20));
      if (number_of(balance.entry.value) < amount) continue;
      client::Transaction transaction;
      transaction.compares = {client::Compare::version(account_key(from), balance.entry.version)};
      transaction.then = {client::Step::incr(account_key(from), -amount),
                          client::Step::incr(account_key(to), amount)};
      count(client.call(client::Transact{transaction}));
    }
  }

  void count(const client::TransactOutcome& outcome) {
    const std::lock_guard lock(mutex_);
    if (outcome.status.ok()) {
      ++(outcome.succeeded ? result_.transfers : result_.refused);
    } else {
      ++(outcome.certainty() == Certainty::kUnknown ? result_.unknown : result_.failed);
    }
  }

  void audit(std::size_t index, const Way& way) {
    client::Client client(target(), {.timeout = options_.timeout});
    client::CallOptions call;
    call.consistency = way.consistency;
    Position seen = 0;
    while (!is_over()) {
      const Balances balances = way.lists ? list(client, call) : read(client, call);
      if (!balances.status.ok()) continue;
      if (balances.amounts.empty() && may_precede_opening(way, seen)) continue;
      std::int64_t sum = 0;
      for (const std::int64_t amount : balances.amounts) sum += amount;
      const bool is_right = sum == options_.balance * static_cast<std::int64_t>(options_.accounts);
      const std::lock_guard lock(mutex_);
      Audit& audit = result_.audits[index];
      ++audit.sums;
      if (!is_right && audit.wrong++ == 0) {
        audit.first_wrong =
            fmt::format("{} in {} accounts at {}", sum, balances.amounts.size(), balances.position);
      }
      if (way.consistency == client::Consistency::kSequential && balances.position < seen) {
        ++audit.backwards;
      }
      seen = balances.position;
    }
  }

  Balances read(client::Client& client, const client::CallOptions& call) const {
    std::vector<std::string> keys;
    keys.reserve(options_.accounts);
    for (std::size_t account = 0; account < options_.accounts; ++account) {
      keys.push_back(account_key(account));
    }
    const client::ReadManyOutcome outcome = client.get_many(keys, call);
    Balances balances{outcome.status, {}, outcome.position};
    for (const std::optional<client::Entry>& entry : outcome.entries) {
      if (entry) balances.amounts.push_back(number_of(entry->value));
    }
    return balances;
  }

  // Page by page, so that transfers happen between two pages.
  Balances list(client::Client& client, const client::CallOptions& call) const {
    client::ListingOptions options;
    options.page_entries = 2;
    options.call = call;
    Balances balances;
    client::Listing listing(client, client::Range::of_prefix(kPrefix), options);
    while (listing.next()) balances.amounts.push_back(number_of(listing.entry().entry.value));
    balances.status = listing.status();
    balances.position = listing.revision();
    return balances;
  }

  const BankOptions options_;
  TimePoint end_;
  std::mutex mutex_;
  BankResult result_;
};

}  // namespace

Result<BankResult> run_bank(const BankOptions& options) {
  Bank bank(options);
  const Status opened = bank.open();
  if (!opened.ok()) return opened;
  return bank.run();
}

}  // namespace rkv::once
