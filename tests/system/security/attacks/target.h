#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "socket.h"
#include "system/lib/launch/cluster.h"

namespace rkv::attacks {

// The attacked server: rkvd, or rpcgen's stubs for the same kv.x under libtirpc's svc_run().
enum class Kind { kRkvd, kStock };
const char* to_string(Kind kind);

// The options of the server of an attack.
struct Setup {
  // Timeouts and limits as options of rkvd; stock libtirpc has none.
  std::vector<std::string> options = {};
  std::size_t descriptors_max = 0;  // 0: as many as this process may have
  std::size_t replicas = 1;         // rkvd only
  bool tls = false;                 // rkvd only: its client port requires TLS
  std::string rules = {};           // rkvd only: the text of its access rules; empty: none
};

// A server on free ports of 127.0.0.1, or a cluster of servers, with a directory of its own that is
// removed at the end. The programs must be in the folder of this one.
class Target {
 public:
  // Returns when every replica answers. Throws std::runtime_error if one does not.
  Target(Kind kind, const std::string& programs, const Setup& setup);
  ~Target();
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;

  Kind kind() const { return kind_; }
  bool has_tls() const { return has_tls_; }
  std::size_t size() const { return replicas_.size(); }
  std::uint16_t port(std::size_t replica = 0) const { return replicas_[replica].port; }
  std::uint16_t peer_port(std::size_t replica = 0) const { return replicas_[replica].peer_port; }
  // A connection to the client port, with TLS if that is required. `receive_size`: as in Socket.
  Socket connect(std::size_t replica = 0, int receive_size = 0) const;
  // The attacked process: the first one.
  launch::Process& process() { return *replicas_.front().process; }
  // Whether every process still runs.
  bool running();
  // The end of the processes' logs, which shows why one has ended.
  std::string log_end() const;

 private:
  void start(const std::string& programs, const Setup& setup);
  void wait_until_answering(std::size_t replica);

  const Kind kind_;
  const bool has_tls_;
  std::string directory_;
  std::vector<launch::Member> replicas_;
};

// Whether the server serves UDP: older versions of rkvd do not.
bool serves_udp(Kind kind, const std::string& programs);

}  // namespace rkv::attacks
