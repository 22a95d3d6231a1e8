#include "unit/rpc/stub_client.h"

#include <optional>
#include <string_view>

#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/call_outcome.h"
#include "rpc/datagram_channel.h"
#include "rpc/xdr_stream.h"

namespace rkv::rpc {
namespace {

constexpr std::int64_t kMicrosecondsPerSecond = 1'000'000;

// Returns nothing for a time that is negative or not normalised: clnt_control() must refuse it.
std::optional<Duration> duration_of(const timeval& time) {
  if (time.tv_sec < 0 || time.tv_usec < 0 || time.tv_usec >= kMicrosecondsPerSecond) return {};
  // A longer time would not fit in nanoseconds, and this one is practically for ever.
  constexpr std::int64_t kSecondsMax = 1'000'000'000;
  if (time.tv_sec > kSecondsMax) return seconds(kSecondsMax);
  return seconds(time.tv_sec) + microseconds(time.tv_usec);
}

timeval timeval_of(Duration duration) {
  const std::int64_t us = duration.ns / 1'000;
  return {us / kMicrosecondsPerSecond, us % kMicrosecondsPerSecond};
}

std::unique_ptr<CallChannel> open_channel(net::Transport transport, net::EventLoop& loop,
                                          net::Resolver& resolver, Logger& logger,
                                          const std::string& host, std::uint16_t port,
                                          const ChannelOptions& options) {
  if (transport == net::Transport::kUdp) {
    return std::make_unique<DatagramChannel>(loop, resolver, host, port, DatagramChannelOptions());
  }
  return std::make_unique<Channel>(loop, resolver, logger, host, port, options);
}

}  // namespace

struct StubClient::State {
  State(Logger& logger, const std::string& host, std::uint16_t port, std::uint32_t program_number,
        std::uint32_t version_number, const ChannelOptions& options, net::Transport transport);

  clnt_stat call(rpcproc_t procedure, xdrproc_t encode, void* args, xdrproc_t decode, void* results,
                 timeval stub_timeout);
  bool_t control(u_int request, void* info);

  const std::uint32_t program;
  const std::uint32_t version;
  net::EventLoop loop;
  net::Resolver resolver;
  const std::unique_ptr<CallChannel> channel;
  CLIENT client{};
  std::optional<Duration> timeout;
  CallOutcome last_outcome;
};

namespace {

// The functions of a CLIENT. A template, because State is private here.
template <typename State>
struct Operations {
  static State& state_of(CLIENT* client) { return *static_cast<State*>(client->cl_private); }

  static clnt_stat call(CLIENT* client, rpcproc_t procedure, xdrproc_t encode, void* args,
                        xdrproc_t decode, void* results, timeval timeout) {
    return state_of(client).call(procedure, encode, args, decode, results, timeout);
  }
  static void abort(CLIENT*) {}
  static void get_error(CLIENT* client, rpc_err* error) {
    *error = state_of(client).last_outcome.error;
  }
  static bool_t free_results(CLIENT*, xdrproc_t decode, void* results) {
    xdr_free(decode, results);
    return TRUE;
  }
  static void destroy(CLIENT*) {}
  static bool_t control(CLIENT* client, u_int request, void* info) {
    return state_of(client).control(request, info);
  }

  // Not const, because libtirpc's CLIENT has a non-const pointer to it. It is never written.
  static inline CLIENT::clnt_ops table{call, abort, get_error, free_results, destroy, control};
};

}  // namespace

StubClient::State::State(Logger& logger, const std::string& host, std::uint16_t port,
                         std::uint32_t program_number, std::uint32_t version_number,
                         const ChannelOptions& options, net::Transport transport)
    : program(program_number),
      version(version_number),
      resolver(loop),
      channel(open_channel(transport, loop, resolver, logger, host, port, options)) {
  client.cl_auth = authnone_create();
  client.cl_ops = &Operations<State>::table;
  client.cl_private = this;
}

clnt_stat StubClient::State::call(rpcproc_t procedure, xdrproc_t encode, void* args,
                                  xdrproc_t decode, void* results, timeval stub_timeout) {
  const Duration limit = timeout.value_or(duration_of(stub_timeout).value_or(Duration{}));
  bool is_done = false;
  channel->call_raw(program, version, procedure, client.cl_auth, encode, args,
                    net::EventLoop::read_clock() + limit,
                    [&](const CallOutcome& outcome, std::string_view bytes) {
                      is_done = true;
                      last_outcome = outcome;
                      if (outcome.answered() && !decode_all(bytes, decode, results)) {
                        last_outcome = undecodable_results(channel->name());
                      }
                    });
  // The channel ends every call at its deadline.
  loop.run_until([&] { return is_done; }, kNever);
  return last_outcome.error.re_status;
}

bool_t StubClient::State::control(u_int request, void* info) {
  if (info == nullptr) return FALSE;
  if (request == CLSET_TIMEOUT) {
    const std::optional<Duration> wanted = duration_of(*static_cast<timeval*>(info));
    if (!wanted.has_value()) return FALSE;
    timeout = wanted;
    return TRUE;
  }
  if (request == CLGET_TIMEOUT && timeout.has_value()) {
    *static_cast<timeval*>(info) = timeval_of(*timeout);
    return TRUE;
  }
  return FALSE;
}

StubClient::StubClient(Logger& logger, const std::string& host, std::uint16_t port,
                       std::uint32_t program, std::uint32_t version, const ChannelOptions& options,
                       net::Transport transport)
    : state_(std::make_unique<State>(logger, host, port, program, version, options, transport)) {}

StubClient::~StubClient() = default;

CLIENT* StubClient::handle() { return &state_->client; }

const CallOutcome& StubClient::last_outcome() const { return state_->last_outcome; }

void StubClient::set_timeout(Duration timeout) { state_->timeout = timeout; }

}  // namespace rkv::rpc
