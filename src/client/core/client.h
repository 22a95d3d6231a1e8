#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "client/core/async_client.h"
#include "client/core/cancellation.h"
#include "client/core/client_options.h"
#include "client/core/procedures.h"
#include "client/core/target.h"
#include "os/net/event_loop.h"

namespace rkv::client {

// The conditions of a put or del, all of which must hold, and whether to return the previous entry.
struct WriteConditions {
  bool if_absent = false;  // the key does not exist
  std::optional<std::uint64_t> if_version;
  std::optional<std::string> if_value;
  bool wants_previous = false;  // return the entry that was there before
  LeaseId lease = 0;  // of a put: the key ends with this lease. kNotFound if there is no such lease

  bool operator==(const WriteConditions&) const = default;
};

// Calls a cluster, one operation at a time. Each call returns when the operation has ended, within
// its timeout. For one thread at a time. It uses an AsyncClient, whose comment describes retries.
// Nothing runs between two operations. After std::bad_alloc the client can only be destroyed.
//
// A put or del without a condition, and every plain get, is one PUT, DEL or GET. A put or del that
// has a condition or returns the previous entry is a transaction, and so are incr and append.
// Replication forward has no transactions.
class Client {
 public:
  explicit Client(Target target, const ClientOptions& options = {})
      : client_(loop_, std::move(target), options) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // kUnavailable if the system had no descriptors for the client. Then nothing else may be called.
  Status usable() const { return loop_.status(); }

  // Makes one operation. procedures.h has the requests, and the answer to each.
  template <typename Request>
  typename Request::Answer call(Request request, const CallOptions& options = {}) {
    return call_with(client_, loop_, std::move(request), options);
  }
  // The same with another client, whose loop no thread runs yet.
  template <typename Request>
  typename Request::Answer call_with(AsyncClient& client, net::EventLoop& loop, Request request,
                                     const CallOptions& options) {
    using Answer = typename Request::Answer;
    // Shared, because the operation outlives this call if an exception ends the wait.
    const auto answer = std::make_shared<std::optional<Answer>>();
    client.call(
        std::move(request), [answer](Answer ended) { *answer = std::move(ended); }, options);
    await(client, loop, [&answer] { return answer->has_value(); });
    return std::move(*answer).value();
  }

  // While `cancellation` has a request, each call() fails at once, as in
  // AsyncClient::abandon_all(). It is not owned, and may be null.
  void heed(Cancellation* cancellation) { cancellation_ = cancellation; }
  bool is_canceled() const { return cancellation_ != nullptr && cancellation_->is_requested(); }

  // The functions below are made of such calls.

  WriteOutcome put(std::string_view key, std::string_view value, const CallOptions& options = {});
  WriteOutcome put(std::string_view key, std::string_view value, const WriteConditions& conditions,
                   const CallOptions& options = {});
  // kNotFound: there was nothing to remove, and every condition held.
  WriteOutcome del(std::string_view key, const CallOptions& options = {});
  WriteOutcome del(std::string_view key, const WriteConditions& conditions,
                   const CallOptions& options = {});
  // Adds to a signed 64-bit decimal number; a missing key counts as 0. kInvalid: the value is not a
  // number. kOverLimit or kInvalid: the sum does not fit.
  WriteOutcome incr(std::string_view key, std::int64_t amount, const CallOptions& options = {});
  // Appends to a value; a missing key is created.
  WriteOutcome append(std::string_view key, std::string_view value,
                      const CallOptions& options = {});

  // Sends many writes at once: steps of the kinds put, del, incr and append. Returns an outcome for
  // each. They are not a transaction, but the writes of one key keep their order. Each has the
  // whole timeout. When one ends without a clear answer, those that are not sent yet fail as
  // kUnavailable.
  std::vector<WriteOutcome> write_many(const std::vector<Step>& writes,
                                       const CallOptions& options = {});

  ReadOutcome get(std::string_view key, const CallOptions& options = {});
  // Up to kStepsMax keys are read in one transaction, so all values are of the same moment. More
  // keys need several transactions; then `at_once` is false. kOverLimit: together the values are
  // too long for one answer.
  ReadManyOutcome get_many(const std::vector<std::string>& keys, const CallOptions& options = {});

  // Removes every key of the range, in transactions of at most kDelRangeMax keys. Each transaction
  // has the whole timeout. After a failure `removed` is the number of keys that were certainly
  // removed. `may_go_on` runs between two transactions, and its failure ends the delete.
  RemoveRangeOutcome delete_range(const Range& range, const CallOptions& options = {},
                                  const std::function<Status()>& may_go_on = {});

  // kNotFound: there is no such lease.
  RenewOutcome renew(LeaseId id, const CallOptions& options = {});
  // All pages: every lease, or every key of one. They need not be of one moment.
  LeasesOutcome read_leases(LeaseQuery query, const CallOptions& options = {});

  // See AsyncClient.
  std::uint64_t id() const { return client_.id(); }
  Position seen() const { return client_.seen(); }
  void saw(Position position) { client_.saw(position); }
  Target target() const { return client_.target(); }
  const ClientOptions& options() const { return client_.options(); }
  const Bounds& bounds() const { return bounds_of(options().is_large); }

 private:
  void await(AsyncClient& client, net::EventLoop& loop, const std::function<bool()>& has_ended);

  net::EventLoop loop_;
  AsyncClient client_;
  Cancellation* cancellation_ = nullptr;
};

}  // namespace rkv::client
