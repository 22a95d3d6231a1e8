#include "kube_client.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "bench/fail.h"
#include "bench/loopback.h"
#include "etcd_fields.h"

namespace rkv::bench {
namespace {

using Method = EtcdConnection::Method;

constexpr std::size_t kPutsInFlight = 64;
constexpr Duration kKubePatience = seconds(600);

// The fields `key` and `range_end` have the same numbers in a range and in a watch.
std::string keys_from(const std::string& first, std::string prefix) {
  ++prefix.back();
  std::string request;
  append_protobuf(request, kRangeRequestKey, first);
  append_protobuf(request, kRangeRequestEnd, prefix);
  return request;
}

}  // namespace

double ms_since(TimePoint begun) {
  return static_cast<double>((net::EventLoop::read_clock() - begun).ns) / 1e6;
}

KubeClient::KubeClient(std::uint16_t port)
    : port_(port), connection_(flusher_, connect_to(port), *this) {
  wait_for([this] { return connection_.connected(); }, "a server does not greet");
}

void KubeClient::wait_for(const std::function<bool()>& condition, const char* otherwise) {
  if (!loop_.run_until(condition, net::EventLoop::read_clock() + kKubePatience)) fail(otherwise);
}

void KubeClient::call_ended(std::size_t slot, std::optional<std::string_view> response) {
  if (!response || !on_answer_) fail("a call of etcd's API has failed, or a stream has ended");
  on_answer_(slot, *response);
}

// ---- puts ---------------------------------------------------------------------------------------

// A value begins with the time of its put.
void KubeClient::begin_put(std::size_t slot, const std::string& key) {
  std::string object(kObjectSize, 'v');
  const TimePoint now = net::EventLoop::read_clock();
  std::memcpy(object.data(), &now.ns, sizeof now.ns);
  std::string request;
  append_protobuf(request, kPutRequestKey, key);
  append_protobuf(request, kPutRequestValue, object);
  connection_.call(slot, Method::kPut, request);
}

void KubeClient::put_keys(const std::string& prefix, std::size_t count) {
  std::size_t begun = 0;
  std::size_t ended = 0;
  const auto go_on = [&] {
    for (; begun < std::min(count, ended + kPutsInFlight); ++begun) {
      begin_put(0, fmt::format("{}{:09}", prefix, begun));
    }
  };
  on_answer_ = [&](std::size_t, std::string_view) {
    ++ended;
    go_on();
  };
  go_on();
  wait_for([&] { return ended == count; }, "puts get no answer");
  on_answer_ = nullptr;
}

std::vector<double> KubeClient::put_steadily_ms(Duration interval,
                                                const std::function<bool()>& is_over) {
  const TimePoint start = net::EventLoop::read_clock();
  const auto due = [&](std::size_t put) {
    return start + interval * static_cast<std::int64_t>(put);
  };
  std::vector<double> times_ms;
  on_answer_ = [&](std::size_t put, std::string_view) { times_ms.push_back(ms_since(due(put))); };
  std::size_t begun = 0;
  do {
    begin_put(begun++, "/steady");
    loop_.run_until([] { return false; }, due(begun));
  } while (!is_over());
  wait_for([&] { return times_ms.size() == begun; }, "puts get no answer");
  on_answer_ = nullptr;
  return times_ms;
}

// ---- lists --------------------------------------------------------------------------------------

void KubeClient::range(const std::string& request,
                       const std::function<void(std::string_view)>& take) {
  bool is_answered = false;
  on_answer_ = [&](std::size_t, std::string_view response) {
    take(response);
    is_answered = true;
  };
  connection_.call(0, Method::kRange, request);
  wait_for([&] { return is_answered; }, "a range gets no answer");
  on_answer_ = nullptr;
}

void KubeClient::list(const std::string& prefix, std::size_t keys, std::size_t page_size,
                      bool is_keys_only) {
  std::string first = prefix;
  std::uint64_t revision = 0;
  while (keys > 0) {
    std::string request = keys_from(first, prefix);
    append_protobuf(request, kRangeRequestLimit, page_size);
    append_protobuf(request, kRangeRequestRevision, revision);
    if (is_keys_only) append_protobuf(request, kRangeRequestKeysOnly, std::uint64_t{1});
    range(request, [&](std::string_view response) {
      const std::vector<std::string_view> pairs = protobuf_all(response, kRangeResponseKvs);
      const bool is_whole = pairs.size() == (page_size == 0 ? keys : std::min(keys, page_size));
      if (!is_whole || protobuf_number(response, kRangeResponseCount) != keys) {
        fail("a page has a wrong number of keys");
      }
      keys -= pairs.size();
      first = std::string(protobuf_part(pairs.back(), kKeyValueKey)) + '\0';
      if (revision != 0) return;
      revision = protobuf_number(protobuf_part(response, kResponseHeader), kHeaderRevision);
    });
  }
}

void KubeClient::count(const std::string& prefix, std::size_t keys) {
  std::string request = keys_from(prefix, prefix);
  append_protobuf(request, kRangeRequestCountOnly, std::uint64_t{1});
  range(request, [keys](std::string_view response) {
    if (protobuf_number(response, kRangeResponseCount) != keys) fail("a count is wrong");
  });
}

// ---- watches ------------------------------------------------------------------------------------

void KubeClient::watch(const std::string& prefix, std::size_t watches, std::size_t connections) {
  std::string request;
  append_protobuf(request, kWatchRequestCreateRequest, keys_from(prefix, prefix));
  const std::vector<std::string> requests(watches / connections, request);
  const std::size_t wanted = watches_ + watches;
  for (std::size_t i = 0; i < connections; ++i) {
    Sink& sink = *this;
    watchers_.push_back(std::make_unique<EtcdConnection>(flusher_, connect_to(port_), sink));
    watchers_.back()->open_stream(0, Method::kWatch, requests);
  }
  wait_for([&] { return watches_ == wanted; }, "a server does not take its watches");
}

void KubeClient::response_came(std::string_view response) {
  if (protobuf_number(response, kWatchResponseCanceled) != 0) fail("a watch is canceled");
  if (protobuf_number(response, kWatchResponseCreated) != 0) ++watches_;
  const std::vector<std::string_view> events = protobuf_all(response, kWatchResponseEvents);
  if (events.empty()) return;
  events_ += events.size();
  const std::string_view object = protobuf_part(protobuf_part(events[0], kEventKv), kKeyValueValue);
  if (object.size() != kObjectSize) fail("an event has a wrong value");
  TimePoint put;
  std::memcpy(&put.ns, object.data(), sizeof put.ns);
  lags_ms_.push_back(ms_since(put));
}

std::vector<double> KubeClient::wait_for_events_ms(std::size_t events) {
  wait_for([&] { return events_ >= events; }, "events are missing");
  if (events_ != events) fail("there are more events than puts");
  return std::exchange(lags_ms_, {});
}

}  // namespace rkv::bench
