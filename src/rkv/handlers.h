#pragma once

#include <array>
#include <string_view>

#include "rkv/io/exit_status.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

// The functions that run the commands of command_table(). The caller has checked the number of
// arguments, and that the command has the given options. Each writes its errors to standard error.

namespace rkv::cli {

// put KEY VALUE|-|@FILE, del KEY... or a range, incr KEY [N], append KEY VALUE|-|@FILE.
// kExitNotFound if a condition does not hold.
ExitStatus run_put(const Options& options, Session& session);
ExitStatus run_del(const Options& options, Session& session);
ExitStatus run_incr(const Options& options, Session& session);
ExitStatus run_append(const Options& options, Session& session);

// get KEY..., or a range. kExitNotFound if one of the keys does not exist; a range may be empty. In
// a shell, the value of a single key is followed by a newline.
ExitStatus run_get(const Options& options, Session& session);

// ls [PREFIX]: lists the keys that begin with it, or all keys, as get prints them without values.
ExitStatus run_list(const Options& options, Session& session);

// txn [FILE|-]: a transaction from a file, from standard input, typed at a terminal, or from the
// next lines of a shell. kExitOk if every condition held, kExitNotFound if one did not.
ExitStatus run_txn(const Options& options, Session& session);

// demo: shows five puts, five gets and five deletes, of keys that nobody else uses. Ends at the
// first failure, with its status. Always removes the keys, also after a failure or a signal.
ExitStatus run_demo(const Options& options, Session& session);

ExitStatus run_watch(const Options& options, Session& session);
ExitStatus run_lease(const Options& options, Session& session);
ExitStatus run_lock(const Options& options, Session& session);

// log [KEY], or a range: prints a line for each revision of the history that has changed them.
ExitStatus run_log(const Options& options, Session& session);
// undo REVISION[..REVISION], or --since. kExitNotFound if it leaves a key alone. kExitUnknown if it
// has stopped after some writes.
ExitStatus run_undo(const Options& options, Session& session);
// purge [REVISION]. kExitPartlyApplied if a replica fails after the compaction.
ExitStatus run_purge(const Options& options, Session& session);
// du [PREFIX]: prints the largest prefixes.
ExitStatus run_du(const Options& options, Session& session);

// load DIR|FILE|-: many puts, pipelined. Returns the status of the worst failure. Shows a progress
// line if standard error is a terminal.
ExitStatus run_load(const Options& options, Session& session);

// dump [FILE|-]: writes all keys, or those of a range, in the format that load reads. Under paxos
// they are of one revision. Shows a progress line if standard error is a terminal.
ExitStatus run_dump(const Options& options, Session& session);

// restore FILE|-: replaces all data of the cluster. kExitUnknown if the members hold or start
// again, and rkv has not seen the end.
ExitStatus run_restore(const Options& options, Session& session);

// replicas [--offline]: lists the replicas of the cluster, as the first server that answers knows
// them. With --offline, lists those of the replicas file given with -f.
ExitStatus run_replicas(const Options& options, Session& session);

// status [--all] [--state-hash]: shows the state of each replica of the cluster. On a terminal the
// table is short, unless --all is given. kExitUnavailable if a replica does not answer, or if no
// replica answers a linearizable read.
ExitStatus run_status(const Options& options, Session& session);

// health [--write]: checks that some replica answers a linearizable read, and with --write that
// some replica takes a write, which changes no key. kExitUnavailable if not.
ExitStatus run_health(const Options& options, Session& session);

// trace COMMAND...: runs a command on keys, and prints its steps at all replicas. Returns its exit
// status. Does not run it if no replica records, or if one denies the trace.
//
// trace --for SECONDS: prints all steps of that time.
ExitStatus run_trace(const Options& options, Session& session);

// limit [SIZE|none]: prints the size of the data and its limit, after it has set that.
ExitStatus run_limit(const Options& options, Session& session);

ExitStatus run_whoami(const Options& options, Session& session);

// member list: prints the members of the cluster, as the first server that answers knows them.
//
// member add|remove|replace|move [--no-wait]: changes them, and waits until the change is finished.
// Each may be interrupted and repeated. kExitUnknown if the time is over before.
ExitStatus run_member(const Options& options, Session& session);

ExitStatus run_bench(const Options& options, Session& session);

// shell: runs the commands that are typed, or the lines of standard input, with one client for all
// of them. Returns kExitOk if a terminal is used, else the status of the worst failure.
ExitStatus run_shell(const Options& options, Session& session);

// completion bash|zsh|fish: prints a script with which that shell completes the commands of rkv.
//
// completion words LINE is used by these scripts. It prints the possible completions at the end of
// a command line, each as WORD<TAB>DESCRIPTION. For keys it asks the servers of that line, for a
// short time. kExitNotFound: a file name is expected there.
//
// completion bash-words LINE TEXT is the same for bash, which does not quote what it inserts. It
// prints the quoted replacements of TEXT, the end of the line.
ExitStatus run_completion(const Options& options, Session& session);

ExitStatus run_version(const Options& options, Session& session);
ExitStatus run_help(const Options& options, Session& session);

struct CommandHandler {
  std::string_view command;  // its name in command_table()
  ExitStatus (*run)(const Options& options, Session& session);
};

// One for each command except `exit`, which the shell handles itself. They are not in the rows of
// command_table(), because syntax/ must link without the commands.
inline constexpr auto kCommandHandlers = std::to_array<CommandHandler>({
    {"put", run_put},           {"get", run_get},         {"ls", run_list},
    {"del", run_del},           {"incr", run_incr},       {"append", run_append},
    {"txn", run_txn},           {"watch", run_watch},     {"lease", run_lease},
    {"lock", run_lock},         {"load", run_load},       {"dump", run_dump},
    {"status", run_status},     {"health", run_health},   {"whoami", run_whoami},
    {"replicas", run_replicas}, {"member", run_member},   {"shell", run_shell},
    {"bench", run_bench},       {"demo", run_demo},       {"completion", run_completion},
    {"version", run_version},   {"help", run_help},       {"limit", run_limit},
    {"trace", run_trace},       {"restore", run_restore}, {"log", run_log},
    {"undo", run_undo},         {"purge", run_purge},     {"du", run_du},
});

}  // namespace rkv::cli
