#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "base/time.h"
#include "client/core/client_options.h"
#include "client/core/server.h"
#include "client/core/target.h"
#include "model/kv/lease.h"
#include "os/net/endpoint.h"
#include "rkv/syntax/bench_options.h"
#include "rkv/syntax/load_format.h"
#include "rkv/syntax/moment.h"
#include "rkv/syntax/option_table.h"

namespace rkv::cli {

// kTable: drawn tables for commands that print tables; for others the same as kSimple.
enum class OutputFormat { kSimple, kTable, kJson };

// The options that each line of a shell inherits from the shell.
struct CommonOptions {
  OutputFormat format = OutputFormat::kSimple;
  Duration timeout = seconds(10);
  net::Transport transport = net::Transport::kTcp;
  // From the command line, the environment or the shell, even if the command does not use them;
  // Options::call() returns the options that apply. max_staleness: for kEventual; 0: no bound.
  client::Consistency consistency = client::Consistency::kLinearizable;
  Duration max_staleness;
  bool literal = false;  // --literal: no VALUE means standard input or a file. A FILE still may
  std::optional<std::string> recording_file;  // every call is recorded there
  net::TlsFiles tls = {{"", "--ca"}, {"", "--cert"}, {"", "--key"}};

  // Where servers are named: the text of -s or RKV_SERVERS, and the file of -f or RKV_REPLICAS.
  // One, both or neither may be set. If either option is on the command line, both variables are
  // ignored.
  std::optional<std::string> servers_text;
  std::optional<std::string> replicas_file;
};

// The options and arguments of the command line and the environment. option_table() has a row for
// each option.
struct Options : CommonOptions {
  std::string command;                     // empty: none was given
  std::vector<std::string> arguments;      // of the command
  std::size_t arguments_after_dashes = 0;  // this many of them follow "--"
  bool help = false;                       // --help
  bool version = false;                    // --version
  // The last argument is a literal value or file name: "-" and "@" have no special meaning. Set by
  // the shell for quoted arguments.
  bool literal_value = false;

  // Options of one or a few commands; see option_table.cc.
  bool state_hash = false;
  bool if_absent = false;
  std::optional<std::uint64_t> if_version;
  std::optional<std::string> if_value;
  bool prev = false;
  std::optional<Duration> ttl;
  kv::LeaseId lease = 0;
  std::optional<Moment> at;
  std::optional<Moment> since;
  std::uint64_t depth = 1;               // du
  std::string separators = "/";          // du
  bool deleted = false;                  // undo
  std::optional<std::string> plan_file;  // undo
  bool with_leases = false;              // undo
  std::vector<std::string> prefixes;     // undo: in place of `prefix`
  Position from_revision = 0;
  bool initial = false;
  std::optional<std::uint64_t> count;
  bool keep = false;
  std::optional<std::uint64_t> kept_backups;  // dump: --keep; at least 1
  std::optional<std::string> prefix;
  std::optional<std::string> from;
  std::optional<std::string> to;
  std::optional<std::uint64_t> limit;  // at least 1
  bool keys_only = false;
  bool count_only = false;
  bool reverse = false;
  bool null_ends_keys = false;
  bool resume = false;
  bool all = false;          // del: every key; status: every column
  bool comments = false;     // load: lines that begin with # are comments
  bool ignore_hash = false;  // load: accept a dump whose hash is missing or different
  bool events = false;       // status: in place of the table
  bool dry_run = false;
  bool new_revisions = false;  // load: a snapshot of etcd may get lower revisions
  bool replace = false;        // load: also remove what the dump does not have
  bool write = false;          // health: also try a write
  bool offline = false;        // replicas: read the file, and ask no server
  bool no_wait = false;        // for a change of members, or for a lock
  bool lost = false;           // member: the replica to remove or to replace never comes back
  LoadFormat load_format = LoadFormat::kNotGiven;
  std::optional<bool> header;  // load: whether the first row of CSV is a header
  bool skip_hidden = false;    // load: leave out names that begin with a dot
  bool timed = false;          // shell: print a log of the commands

  std::optional<std::string> users_folder;  // load: --users-to

  bool yes = false;          // do not ask
  bool no_backup = false;    // restore: do not save the present data
  bool new_leases = false;   // restore: the leases in a file of etcd get new ids
  bool keep_leases = false;  // restore: those in a gateway's snapshot keep theirs
  Position revision = 0;     // restore: the first one; 0: by the clock

  std::optional<Duration> wait;   // lock: the longest wait for it; nothing: no limit
  Duration linger = seconds(10);  // lock: for the processes that outlive the command
  std::optional<std::uint64_t> not_locked_status;  // lock: the exit status if it is not obtained

  std::optional<std::string> init_file;  // shell: its commands run first
  std::optional<std::string> plot_file;  // bench and trace
  std::optional<Duration> trace_time;    // trace: --for
  bool heartbeats = false;               // trace
  BenchOptions bench;
  std::vector<GivenOption> given;  // the options that were given explicitly, for check_options()

  // The options for the operations of the command. Linearizable if the command does not have
  // --consistency; the bound is set only for eventual reads.
  client::CallOptions call() const;
};

// Parses the command line, and the variables of option_table() for options that are not given.
// kInvalid with a reason for the user if an option is wrong. Does not check whether the command
// exists, has these options, and has the right arguments.
Result<Options> parse_options(int argc, const char* const* argv);

// Adds the given options to `options`. kInvalid with a reason for the user if a value is wrong.
Status apply_options(std::vector<GivenOption> given, Options* options);

// kInvalid with a reason for the user if the command does not have one of the given options.
// `trace COMMAND` passes the options that it lacks on to that command.
Status check_options(const Options& options);

// The replicas that a command works with.
struct Cluster {
  client::Target target;
  std::vector<ReplicaAddress> replicas;  // all replicas of the cluster, if a file lists them; else
                                         // empty
  bool is_file_bare = false;             // that file has hosts without ids
};

// Uses servers_text and replicas_file, and reads that file; 127.0.0.1 if neither is set. Reads the
// files of TLS too. kInvalid with a reason for the user.
Result<Cluster> find_cluster(const Options& options);

}  // namespace rkv::cli
