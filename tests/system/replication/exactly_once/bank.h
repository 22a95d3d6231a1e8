#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/server.h"

namespace rkv::once {

struct BankOptions {
  std::vector<client::Server> servers;
  std::size_t accounts = 8;
  std::size_t tellers = 8;     // clients that transfer money
  std::size_t auditors = 3;    // clients that add up all accounts, for each way to read
  std::int64_t balance = 100;  // initial balance of each account
  Duration run_time = seconds(5);
  Duration timeout = seconds(5);
  bool has_total_order = true;  // replication paxos: also use sequential reads and listings
};

// The results of one way to read all accounts.
struct Audit {
  std::string name;
  std::uint64_t sums = 0;       // number of sums
  std::uint64_t wrong = 0;      // sums that differ from the initial one
  std::uint64_t backwards = 0;  // sequential reads with an earlier slot than the read before
  std::string first_wrong;      // the balances of the first wrong sum
};

struct BankResult {
  std::uint64_t transfers = 0;  // acknowledged
  std::uint64_t refused = 0;    // the compare did not hold, because there was not enough money
  std::uint64_t unknown = 0;
  std::uint64_t failed = 0;  // nothing happened
  std::vector<Audit> audits;
};

// Creates the accounts. Then some clients transfer money between random accounts while others add
// up all balances, in every way that the protocol has. Blocks for the time of the run.
Result<BankResult> run_bank(const BankOptions& options);

}  // namespace rkv::once
