#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/status.h"
#include "client/core/call_recorder.h"
#include "client/core/client.h"
#include "client/core/try_log.h"
#include "rkv/io/line_source.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Shared by the commands of one run of rkv: many in the shell, else one.
class Session {
 public:
  enum class Kind { kOneCommand, kShell };

  // `options`: those of the command line. Does not connect yet.
  explicit Session(Options options, Kind kind = Kind::kOneCommand);

  const Options& options() const { return options_; }
  // Whether the command comes from a line of the shell, not from the command line.
  bool in_shell() const { return kind_ == Kind::kShell; }

  // The source of the shell's lines, for commands that have several lines; not owned. Null outside
  // of a shell.
  LineSource* lines() const { return lines_; }
  void set_lines(LineSource* lines) { lines_ = lines; }

  // The cluster. It is found at the first call and then stays the same; see find_cluster().
  Result<const Cluster*> cluster();
  // The client of that cluster, which keeps its connections. It asks only the servers that were
  // named.
  Result<client::Client*> client();
  // The replication of that cluster, such as "paxos". Only the first success makes a call.
  Result<std::string> replication(Duration timeout);
  // The log of that client's tries.
  client::TryLog& tries() { return tries_; }
  // A new client for a command that runs long: it knows all replicas, and retries for its whole
  // timeout. Fails if no server answers now, or if the transport is UDP. `timeout`: of a line of
  // the shell, in place of the session's.
  Result<std::unique_ptr<client::Client>> lasting_client(std::optional<Duration> timeout = {});
  // Success, or the reason why not all calls could be recorded.
  Status recording_status() const;

 private:
  // Records the calls; opened at the first call. Null if calls are not recorded.
  Result<client::CallRecorder*> recorder();

  const Options options_;
  const Kind kind_;
  LineSource* lines_ = nullptr;
  std::optional<Cluster> cluster_;
  std::unique_ptr<client::CallRecorder> recorder_;
  client::TryLog tries_;
  std::unique_ptr<client::Client> client_;
  std::string replication_;  // empty: not asked yet
};

}  // namespace rkv::cli
