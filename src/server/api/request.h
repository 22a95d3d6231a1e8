#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/time.h"
#include "model/access/caller.h"
#include "model/kv/command.h"
#include "model/kv/event.h"
#include "model/kv/lease.h"
#include "model/kv/read_options.h"
#include "model/kv/scan.h"
#include "model/kv/transaction.h"
#include "os/net/address.h"
#include "os/net/byte_stream.h"
#include "os/net/endpoint.h"

namespace rkv::api {

using access::Caller;

// A caller for a check that comes after its call has returned.
class KeptCaller {
 public:
  explicit KeptCaller(const Caller& caller)
      : address_(caller.address), transport_(caller.transport), takes_large_(caller.takes_large) {
    if (caller.tls != nullptr) tls_ = *caller.tls;
  }
  // Valid while this object stays where it is.
  Caller get() const {
    return {address_, transport_, tls_ ? &*tls_ : nullptr, false, takes_large_};
  }

 private:
  net::Address address_;
  net::Transport transport_;
  bool takes_large_;
  std::optional<net::TlsPeer> tls_;
};

// The requests of clients, as they were sent: Requests checks them. So a consistency may have a
// value that kv::Consistency does not name.

// A put or a del.
struct Write {
  kv::Command command;
  Position seen = 0;  // see Backend::write()
};

struct Read {
  std::string key;
  kv::ReadOptions options;
};

struct Transact {
  std::shared_ptr<const kv::Transaction> transaction;
  OperationId operation;    // if it writes
  kv::ReadOptions options;  // if it only reads; `seen` also under redis
};

// A page of a listing.
struct Page {
  kv::Scan scan;
  kv::ReadOptions options;
  bool is_first = true;
  bool is_only = false;  // the client will ask for no other page
};

struct ReadLeases {
  kv::LeaseQuery query;
  kv::ReadOptions options;
};

// Asks for the size of the data, or sets its limit.
struct Limit {
  std::optional<std::uint64_t> bytes;  // nothing: it only reads; 0: no limit
  OperationId operation;
};
struct DataSize {
  std::uint64_t bytes = 0;
  std::uint64_t limit_bytes = 0;
  Position position = 0;
};

// A long poll for changes.
struct Watch {
  kv::EventQuery query;
  Duration wait;
};

}  // namespace rkv::api
