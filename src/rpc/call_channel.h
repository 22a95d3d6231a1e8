#pragma once

#include <rpc/rpc.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"
#include "rpc/xdr_stream.h"

namespace rkv::rpc {

// How a call ended. Tells the caller whether it may safely retry.
struct CallOutcome {
  enum class Kind {
    kAnswered,  // the results are there
    kNotSent,   // the call did not reach a server, so it was not run
    kRefused,   // the server answered that it did not run it
    kUnknown,   // it may have been run: deadline passed, connection lost, SYSTEM_ERR, bad reply
  };
  Kind kind = Kind::kUnknown;
  std::string reason;  // a line for a person that names the server; empty when answered
  rpc_err error{};     // the same in libtirpc's terms

  bool answered() const { return kind == Kind::kAnswered; }
};

// How bytes move between a channel and its server. The first two numbers only grow.
struct Flow {
  std::uint64_t received = 0;
  std::uint64_t delivered = 0;    // of calls: the other machine has acknowledged them
  std::uint64_t undelivered = 0;  // the rest of the calls
  bool is_within_reply = false;   // a part of one has arrived
  bool is_looking_up = false;     // the channel waits for the addresses of its host
};

// A procedure of a program made by rpcgen, with the routines of its argument and result.
template <typename Args, typename Results>
struct Procedure {
  std::uint32_t program;
  std::uint32_t version;
  std::uint32_t number;
  XdrRoutine<Args> encode;
  XdrRoutine<Results> decode;
};

// Carries calls to one server, over TCP (Channel) or over UDP (DatagramChannel). For the loop's
// thread.
class CallChannel {
 public:
  // `results` is valid during the call only; empty unless the outcome is kAnswered.
  using RawDone = std::function<void(const CallOutcome& outcome, std::string_view results)>;

  virtual ~CallChannel() = default;
  CallChannel(const CallChannel&) = delete;
  CallChannel& operator=(const CallChannel&) = delete;

  // Encodes a call now and sends it soon. `done` runs exactly once, on the loop's thread, at the
  // deadline at the latest, and never from within call_raw() itself. A call over a limit ends in
  // the next turn as kNotSent, with a reason that names the limit. If `auth` is null, AUTH_NONE is
  // used.
  virtual void call_raw(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                        AUTH* auth, xdrproc_t encode, const void* args, TimePoint deadline,
                        RawDone done) = 0;

  // The same for a typed procedure, without a credential. `done` gets the outcome and the results.
  // The results are all zeros unless the call was answered. If a reply does not decode, the outcome
  // is kUnknown. The results are freed after `done`, except for the parts that it moved out.
  template <typename Args, typename Results>
  void call(const Procedure<Args, Results>& procedure, const Args& args, TimePoint deadline,
            std::function<void(const CallOutcome&, Results&)> done);

  // Ends a call now, drops its `done`, and returns kNotSent or kUnknown as at its deadline. If the
  // call has ended already, the result is nothing, and its `done` may still run.
  virtual std::optional<CallOutcome> withdraw(std::uint32_t xid) = 0;
  // For the `done` of a call whose answer says that the server runs no later call of this
  // connection. If the connection ends, those calls are kNotSent. Over UDP it changes nothing.
  virtual void server_is_stopping() {}

  virtual std::size_t calls_outstanding() const = 0;
  // The xid of the latest call.
  virtual std::uint32_t last_xid() const = 0;
  virtual Flow flow() const = 0;
  // The servers that the host's name stood for at its last look-up: see net::servers_among().
  virtual std::size_t servers_of_name() const = 0;
  // While this number stays, all answers come over one connection, and so from one process. Over
  // UDP it is always 0, and says nothing.
  virtual std::uint64_t connections_lost() const { return 0; }
  // "host:port", as in the reasons.
  virtual const std::string& name() const = 0;

 protected:
  CallChannel() = default;

 private:
  CallOutcome undecodable_reply() const;
};

template <typename Args, typename Results>
void CallChannel::call(const Procedure<Args, Results>& procedure, const Args& args,
                       TimePoint deadline, std::function<void(const CallOutcome&, Results&)> done) {
  call_raw(procedure.program, procedure.version, procedure.number, nullptr,
           untyped(procedure.encode), &args, deadline,
           [this, decode = procedure.decode, done = std::move(done)](const CallOutcome& outcome,
                                                                     std::string_view results) {
             Decoded<Results> decoded(decode);
             if (outcome.answered() && !decode_all(results, decode, decoded.get())) {
               done(undecodable_reply(), *decoded);
               return;
             }
             done(outcome, *decoded);
           });
}

}  // namespace rkv::rpc
