#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "socket_connection.h"
#include "system/lib/launch/cluster.h"

namespace rkv::bench {

// Told how operations end.
class OperationSink {
 public:
  // `is_done`: a put is durable, a get has brought a value.
  virtual void operation_ended(std::size_t slot, bool is_done) = 0;

 protected:
  ~OperationSink() = default;
};

// A connection of the generator to one replica. What is asked in a turn of the loop leaves together
// at its end. `slot` is handed to the sink; there is one operation of a slot at a time. For the
// loop's thread.
class StoreConnection {
 public:
  virtual ~StoreConnection() = default;
  virtual bool connected() const = 0;
  virtual void put(std::size_t slot, std::string_view key, std::string_view value) = 0;
  // The same for a key that may not exist yet.
  virtual void create(std::size_t slot, std::string_view key, std::string_view value) {
    put(slot, key, value);
  }
  virtual void get(std::size_t slot, std::string_view key) = 0;

  // These two end the bench unless the connection speaks etcd's API. `revision` is that of the last
  // change of the key. It is set when the operation ends, and must live until then.
  virtual void get_revision(std::size_t slot, std::string_view key, std::uint64_t* revision);
  // Kubernetes' transaction: a put if the key still has the revision, else a get. Only the put
  // counts as done.
  virtual void update(std::size_t slot, std::string_view key, std::string_view value,
                      std::uint64_t* revision);
};

// Told of the changes of watched keys.
class EventSink {
 public:
  // One or more events of one watcher have arrived.
  virtual void events_came() = 0;

 protected:
  ~EventSink() = default;
};

// A connection to one replica with some watchers, of one key each. For the loop's thread.
class WatchConnection {
 public:
  virtual ~WatchConnection() = default;
  // The replica has all watchers: each later change of their keys is an event.
  virtual bool is_watching() const = 0;
};

// A cluster of one of the systems that are compared, on this machine: it runs when it has been
// made, and has a leader soon after. Ended with this object.
class Store {
 public:
  virtual ~Store() = default;
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  virtual const char* name() const = 0;
  // The name and version of a program that is taken from PATH, once leader() has run; else empty.
  virtual std::string peer_version() const { return {}; }
  std::size_t replicas() const { return servers_.size(); }

  // The index of the replica that leads, from 0, by its own account; waits until there is one.
  std::size_t leader();
  // `flusher` and `sink` must outlive the connection. The replica must take connections.
  virtual std::unique_ptr<StoreConnection> connect(Flusher& flusher, std::size_t replica,
                                                   OperationSink& sink) = 0;
  // The same, with a watcher for each key. Ends the bench unless the system is rkv or etcd.
  virtual std::unique_ptr<WatchConnection> watch(Flusher& flusher, std::size_t replica,
                                                 const std::vector<std::string>& keys,
                                                 EventSink& sink);
  // Whether a connection can have only one write under way.
  virtual bool waits_for_writes() const { return false; }
  // The port at which a replica takes clients.
  virtual std::uint16_t port(std::size_t replica) const = 0;

  // Whether only the leader answers reads that see every write.
  virtual bool reads_at_primary() const { return false; }

  // Kills a replica (SIGKILL); start_again() starts it with the data that it had.
  void kill(std::size_t replica) { servers_[replica]->kill(); }
  void start_again(std::size_t replica) { servers_[replica]->start_again(); }
  // Returns when the replicas have next to nothing to do, or after a while.
  void wait_until_quiet() const;

  // Of all replicas together, in seconds.
  double cpu_seconds() const;
  // Where the replicas are gateways: the same of the servers behind them.
  virtual double backend_cpu_seconds() const { return 0; }
  // The process of a replica, not that of its gateway.
  virtual const launch::Process& replica(std::size_t index) const { return *servers_[index]; }
  // Of the replica that has the most.
  std::size_t peak_memory() const;
  void forget_peak_memory();
  // Bytes that the replica has resident now.
  std::size_t memory(std::size_t replica) const { return servers_[replica]->usage().memory; }

 protected:
  Store() = default;
  void add_server(std::unique_ptr<launch::Process> server) {
    servers_.push_back(std::move(server));
  }
  void start_server(const std::vector<std::string>& command, const std::string& log) {
    add_server(std::make_unique<launch::Process>(launch::Command{command, log}));
  }
  // As leader(), without waiting: replicas() if nobody says that it leads.
  virtual std::size_t find_leader() = 0;

 private:
  std::vector<std::unique_ptr<launch::Process>> servers_;
};

}  // namespace rkv::bench
