#pragma once

#include <absl/functional/function_ref.h>
#include <rpc/rpc.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"
#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"
#include "os/net/tls_stream.h"
#include "rpc/caller.h"
#include "rpc/record.h"
#include "rpc/server.h"

namespace rkv::rpc {

// One client's connection to a Server. Cuts the stream into calls, has them dispatched, and writes
// the replies. Stops reading while too many of its calls wait, or while the client leaves too much
// output unread.
class Connection final : public net::EventLoop::Handler, public Caller {
 public:
  Connection(Server& server, std::uint32_t slot, std::uint32_t generation,
             std::unique_ptr<net::ByteStream> stream, const net::Address& address);
  ~Connection() override;

  void on_ready(std::uint32_t events) override;
  // Continues the work that was left for this turn: records, and replies that waited for room.
  // Returns the number of replies that were resumed.
  std::size_t take_left_over();
  // Writes as much as the stream takes.
  void flush();
  // Closes the connection if one of its deadlines has passed.
  void check_deadlines(TimePoint now);
  // Tells the client that nothing more will be written, and closes when the client does. Drops all
  // input until then.
  void finish();

  bool send(absl::FunctionRef<bool(XDR*)> encode) override;
  ReplyHandle call_handed_over() override;
  void call_answered() override;
  int descriptor() const override { return descriptor_; }

  // True while the output that waits is below the limit for one connection.
  bool has_room() const;
  bool has_client_closed() const { return !reading_; }
  bool has_waiting_answers() const { return !waiting_for_room_.empty(); }
  // Runs the task in a later turn, when there is room. The task is destroyed with the connection.
  void when_room(std::move_only_function<void()> task);

  // For ReplyToken::park(). Returns a number for unpark(); 0: a limit is reached.
  std::uint64_t park(std::uint32_t xid, std::move_only_function<void()> must_end);
  void unpark(std::uint64_t number);
  // Tells the parked calls with these xids to end. Returns their number.
  std::size_t end_parked(std::uint32_t first_xid = 0, std::uint32_t last_xid = UINT32_MAX);
  // The same, and calls that wait for room get SYSTEM_ERR.
  void end_waiting();

  // See ReplyToken::count_bytes_in().
  void count_bytes_in(const std::shared_ptr<std::uint64_t>& counter) { byte_counter_ = counter; }

  // Null without TLS.
  const net::TlsPeer* tls_peer() const { return tls_peer_; }
  // A plain connection ends when its client begins TLS. This returns its stream and the start of
  // the handshake then; else a null stream. Only the destructor may follow.
  std::pair<std::unique_ptr<net::ByteStream>, net::TlsTerms> take_tls_start();

  const net::Address& address() const { return address_; }  // of the client
  const std::string& host() const { return host_; }
  std::size_t output_size() const { return output_.content().size() + stream_output_; }
  // Closes the connection because all output together nears its limit and this client has the most.
  void close_for_output();
  // See Server::set_right_check(). A connection without a right gives way by closing.
  void check_right();
  void give_way();

 private:
  auth_stat start_tls(const CallHeader& header) override;
  bool is_secure_enough() override;
  void take_client_hello(std::string_view bytes);
  void join(Crowd* crowd);
  void count_input(std::size_t bytes);
  void count_stream_output();
  void read_once();
  void drop_input();
  void take_records();
  void keep_rest();
  void take_record(std::string_view record);
  bool may_take_calls() const;
  bool can_go_on() const;
  std::size_t resume_waiting();
  void go_on_next_turn();
  void note_record_progress();
  void update_watch();
  void stop_reading();
  void forget_parked(std::size_t count);
  void close_if_done();
  void close_malformed(const char* what);
  void close();

  const std::uint32_t slot_;
  const std::uint32_t generation_;
  std::unique_ptr<net::ByteStream> stream_;
  const int descriptor_;
  const net::TlsPeer* const tls_peer_;
  std::unique_ptr<net::TlsTerms> tls_start_;  // see take_tls_start()
  const net::Address address_;
  const std::string host_;
  const std::uint64_t arrival_;
  Crowd* crowd_ =
      nullptr;  // the server's newcomers or strangers; null: it has a right, or is closed
  std::shared_ptr<std::uint64_t> byte_counter_;  // may be null
  RecordReader reader_;
  OutputBuffer output_;
  std::list<std::move_only_function<void()>>
      waiting_for_room_;           // a deque takes memory even when empty
  std::size_t calls_waiting_ = 0;  // without the parked ones
  std::map<std::uint64_t, std::move_only_function<void()>>
      parked_;  // empty function: it was told to end
  std::uint32_t last_parked_ = 0;
  std::size_t input_held_ = 0;     // bytes of memory of reader_ that the server has counted
  std::size_t stream_output_ = 0;  // the same for the buffered output of stream_

  bool reading_ = true;     // false: the client has closed its side
  bool finishing_ = false;  // this side is closed: the server shuts down
  bool paused_ = false;     // this connection reached a limit; reader_ may hold more records
  bool left_over_ = false;  // is in the server's list of connections to continue
  bool unwritten_ = false;  // is in the server's list of connections to flush
  bool closed_ = false;     // is to be destroyed by the server
  bool write_blocked_ = false;
  bool has_input_ = false;   // a byte has arrived
  bool has_called_ = false;  // a whole record has arrived
  bool is_plain_ = false;    // it has carried a call without TLS

  TimePoint active_;          // when something last came in or went out
  TimePoint record_started_;  // when the first byte of the current record came; kNever: no record
  TimePoint write_progress_;  // when output last went out, or began to wait
};

}  // namespace rkv::rpc
