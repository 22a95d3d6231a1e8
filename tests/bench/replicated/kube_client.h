#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "etcd_connection.h"

namespace rkv::bench {

// The calls of a Kubernetes API server, at one port with etcd's API. Each function blocks until its
// work is done, and a failure ends the bench. For one thread.
class KubeClient final : private EtcdConnection::Sink {
 public:
  static constexpr std::size_t kObjectSize = 2048;  // bytes of a value

  explicit KubeClient(std::uint16_t port);

  // Puts the first `count` keys of a prefix, with up to 64 calls in flight.
  void put_keys(const std::string& prefix, std::size_t count);
  // Puts one key at intervals until `is_over`. Returns the time of each put from when it was due.
  std::vector<double> put_steadily_ms(Duration interval, const std::function<bool()>& is_over);

  // Both end the bench unless the prefix has `keys` keys. `page_size` 0: the list is one call.
  void list(const std::string& prefix, std::size_t keys, std::size_t page_size,
            bool is_keys_only = false);
  void count(const std::string& prefix, std::size_t keys);

  // Begins watches of a prefix, with one stream on each of `connections` new connections. They
  // last as long as the object.
  void watch(const std::string& prefix, std::size_t watches, std::size_t connections);
  // Waits until the watches have had this many events in all. Returns how late each message of
  // them has come after the put of its first event.
  std::vector<double> wait_for_events_ms(std::size_t events);

 private:
  void call_ended(std::size_t slot, std::optional<std::string_view> response) override;
  void response_came(std::string_view response) override;
  void wait_for(const std::function<bool()>& condition, const char* otherwise);
  void begin_put(std::size_t slot, const std::string& key);
  void range(const std::string& request, const std::function<void(std::string_view)>& take);

  const std::uint16_t port_;
  net::EventLoop loop_;
  Flusher flusher_{loop_};
  EtcdConnection connection_;
  std::vector<std::unique_ptr<EtcdConnection>> watchers_;
  std::function<void(std::size_t slot, std::string_view response)> on_answer_;
  std::size_t watches_ = 0;
  std::size_t events_ = 0;
  std::vector<double> lags_ms_;
};

// Milliseconds from a time of EventLoop::read_clock() until now.
double ms_since(TimePoint begun);

}  // namespace rkv::bench
