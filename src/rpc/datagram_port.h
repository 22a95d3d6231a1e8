#pragma once

#include <absl/functional/function_ref.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "rpc/caller.h"
#include "rpc/datagram.h"
#include "rpc/duplicate_cache.h"
#include "rpc/record.h"

namespace rkv::rpc {

class DatagramPort;

// Both ends of a datagram: its sender, and the address of this machine that it was sent to. The
// reply must come from that address, because clients drop replies from any other.
struct DatagramEnds {
  net::Address peer;
  in_addr local_v4{};                             // with an IPv4 peer
  in6_pktinfo local_v6{};                         // with an IPv6 one
  std::size_t reply_size_max = kDatagramSizeMax;  // a longer reply is dropped
};

// The sender of one datagram. Its replies go to the port's queue. Lives on the loop's stack. While
// its call waits for a later reply, the port keeps the ends.
class DatagramCaller final : public Caller {
 public:
  // `key` identifies copies of its call. It is empty if copies need not be recognised.
  DatagramCaller(Server& server, DatagramPort& port, const DatagramEnds& ends, std::string key)
      : Caller(server), port_(port), ends_(ends), key_(std::move(key)) {}
  // For a call that was begun before. `call` is empty if copies need not be recognised.
  DatagramCaller(Server& server, DatagramPort& port, const DatagramEnds& ends,
                 std::optional<DuplicateCache::Call> call)
      : Caller(server), port_(port), ends_(ends), call_(call) {}

  bool send(absl::FunctionRef<bool(XDR*)> encode) override;
  // If the results are too long for a datagram, the client gets the procedure's datagram reply if
  // that may be used for results, otherwise SYSTEM_ERR.
  bool send_results(const ProcedureId& procedure, std::uint32_t xid, xdrproc_t routine,
                    const void* results) override;
  ReplyHandle call_handed_over() override;
  void call_answered() override {}
  int descriptor() const override;

 private:
  bool begin_call() override;

  DatagramPort& port_;
  const DatagramEnds ends_;
  std::string key_;  // until the call is begun
  std::optional<DuplicateCache::Call> call_;
};

// A UDP socket of a Server (RFC 5531, section 10: one datagram is one RPC message). Reads datagrams
// in batches, and sends the replies of a turn together at its end. Datagrams that are not calls are
// dropped without a reply, because their sender may be forged. Replies that the kernel does not
// take are lost, as they could be in the network; clients resend their calls.
class DatagramPort final : public net::EventLoop::Handler {
 public:
  // Binds an address; with port 0 the kernel picks one. An IPv6 socket takes IPv6 only. The server
  // must outlive the port; `number` is the port's place among its ports.
  static Result<std::unique_ptr<DatagramPort>> open(Server& server, std::uint32_t number,
                                                    const net::Address& address);
  // The same with a UDP socket that is bound already; the port owns it, also on failure.
  static Result<std::unique_ptr<DatagramPort>> adopt(Server& server, std::uint32_t number,
                                                     int descriptor);
  ~DatagramPort() override;
  DatagramPort(const DatagramPort&) = delete;
  DatagramPort& operator=(const DatagramPort&) = delete;

  const net::Address& address() const { return address_; }
  int descriptor() const { return descriptor_; }
  void on_ready(std::uint32_t events) override;
  // Sends the answers.
  void flush();
  // Takes no more datagrams.
  void stop_reading();

  // Queues a reply. With a `call`, the reply is also remembered for copies of it, even if there is
  // no room in the queue and it is lost. False if it does not encode within kDatagramSizeMax.
  bool queue(const DatagramEnds& ends, const std::optional<DuplicateCache::Call>& call,
             absl::FunctionRef<bool(XDR*)> encode);

  // Keeps the sender of a call that is answered later. There must be room: see is_full().
  ReplyHandle hold(const DatagramEnds& ends, const std::optional<DuplicateCache::Call>& call);
  // Returns the sender that hold() kept. Call it once for each.
  DatagramCaller release(std::uint32_t slot, std::uint32_t generation);
  const net::Address& sender(std::uint32_t slot) const { return waiting_[slot].ends.peer; }
  bool is_full() const;

 private:
  struct InputBatch;
  struct Answer {
    DatagramEnds ends;
    std::size_t size = 0;
  };
  struct WaitingCall {
    DatagramEnds ends;
    std::optional<DuplicateCache::Call> call;
    std::uint32_t generation = 0;
    bool is_held = false;
  };

  DatagramPort(Server& server, std::uint32_t number, int descriptor, const net::Address& address);
  // Returns the number of datagrams or errors taken off the socket; 0 if none is left.
  std::size_t read_batch(std::size_t count_max);
  void take_datagram(std::size_t index);
  // True if this is a copy of a known call. If that has been answered, the reply is sent again.
  bool take_copy(const DatagramEnds& ends, std::string_view key);
  std::size_t send_batch(std::size_t first, const char* bytes);

  Server& server_;
  const std::uint32_t number_;
  const int descriptor_;
  const net::Address address_;
  const std::unique_ptr<InputBatch> input_;

  OutputBuffer output_;  // the replies, each after a record mark that is not sent
  std::vector<Answer> answers_;

  std::vector<WaitingCall> waiting_;
  std::vector<std::uint32_t> free_slots_;
};

}  // namespace rkv::rpc
