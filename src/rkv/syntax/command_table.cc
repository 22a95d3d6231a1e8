#include "rkv/syntax/command_table.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <vector>

#include "base/plain_text.h"

namespace rkv::cli {
namespace {

constexpr std::size_t kKeysMax = 1000;
constexpr std::size_t kCommandWordsMax = 100'000;

constexpr std::array kCommands = {
    CommandSpec{Place::kEverywhere, "put", "set", "KEY VALUE|-|@FILE", 2, 2, true,
                "set a key to a value",
                R"(The value is the argument itself, standard input (-) or the content of a file
(@FILE). With --literal it is always the argument, as a script needs it.
Prints the key's version: how often it was put since it was created.

A key has 1 to 4,096 bytes and a value up to 3 MiB; without paxos, 1,024 bytes
and 1 MiB. If a condition fails, nothing changes, and the exit status is 1.
)",
                R"(rkv put color blue
date | rkv put now -
rkv put --ttl 60 session/7 alice
rkv put --literal -- "$key" "$value"
)"},
    CommandSpec{Place::kEverywhere, "get", "", "KEY... or a range", 0, kKeysMax, false,
                "print values",
                R"(The value of one key goes to a file or a pipe byte for byte. A terminal shows
control characters and bytes that are not text as \xNN. For several keys and for
a range there is a line KEY<TAB>VALUE each. -w json adds versions and revisions.
For a missing key there is a line on standard error, and the exit status is 1.
)",
                R"(rkv get color
rkv get photo >photo.jpg
rkv get --prefix user/ --limit 10
rkv get --at 1041 color
)"},
    CommandSpec{Place::kEverywhere, "ls", "list keys", "[PREFIX]", 0, 1, false,
                "list keys: all, or those that begin with PREFIX",
                R"(PREFIX is not a pattern: a * in it matches only a *. `rkv get --prefix PREFIX`
prints the values too. With -0 the keys are not escaped, as xargs -0 needs them.
A key that has a NUL byte is then left out, and the exit status is 7.
)",
                R"(rkv ls
rkv ls user/
rkv ls --count-only
rkv ls -0 old/ | xargs -0 -r -n 1000 rkv del --
)"},
    CommandSpec{Place::kEverywhere, "del", "delete rm remove", "KEY... or a range", 0, kKeysMax,
                false, "remove keys",
                R"(Prints ok, and for several keys or a range the number of removed keys. The exit
status is 1 if a key does not exist or a condition does not hold. Conditions and
--prev are for one key. A range needs replication paxos or redis. Its keys are
removed in groups of 10,000, each at one moment. An empty P, A or B is refused.
On a terminal it prints its undo, and asks first if the history is too small.
)",
                R"(rkv del color size
rkv del --if-value red color
rkv del --prefix session/
)"},
    CommandSpec{Place::kEverywhere, "incr", "", "KEY [N]", 1, 2, false, "add to a number",
                R"(Adds N, or 1, to the decimal number in the key's value, and prints the new
number. A missing key counts as 0. Numbers are signed and have 64 bits; a sum
that does not fit is refused. Not under replication forward.
)",
                R"(rkv incr visits
rkv incr stock -5
)"},
    CommandSpec{Place::kEverywhere, "append", "", "KEY VALUE|-|@FILE", 2, 2, true,
                "add to the end of a value",
                R"(Takes the value as put does. A missing key is created. Prints the key's version
and the new size of its value in bytes. Not under replication forward.
)",
                R"(date | rkv append log -
)"},
    CommandSpec{Place::kEverywhere, "txn", "", "[FILE|-]", 0, 1, true,
                "compare and change several keys at once",
                R"(All steps take effect at one moment, or none does. Not under replication
forward.
  if version KEY = 3          or !=, < and >; a missing key has version 0
  if exists KEY               or: if absent KEY
  if value KEY = "some text"  also: created, modified, lease
  then                        if all conditions hold; needed after conditions
    put KEY VALUE|@FILE       or append; also: get KEY, incr KEY [N]
    del KEY                   or a range, under paxos or redis
  else                        otherwise
    get KEY
  end                         at a terminal and in the shell only
Words are quoted as in the shell of rkv; a quoted word may span lines. Prints
the branch that ran and a line for each step. Exit status: 0 `then` ran, 1
`else` ran.
)",
                R"(rkv txn transfer.txn
printf 'if absent lock\nthen\nput lock me\n' | rkv txn -
)"},
    CommandSpec{Place::kCommandLine, "watch", "", "KEY or a range [-- COMMAND]", 0,
                kCommandWordsMax, false, "print changes as they happen",
                R"(Prints a line for each change, once and in order: the revision, put or del, the
key and the value, with tabs between them. It goes on at another replica if its
own fails. If no replica has the history any more, the exit status is 3; with
--initial it lists again and prints the differences. Needs replication paxos.

A COMMAND runs once for each change, in place of the line. It gets RKV_EVENT,
RKV_EVENT_KEY and RKV_EVENT_REVISION, and the value on standard input. If it
fails, the watch goes on. rkv passes signals on. See docs/coordination.txt.
)",
                R"(rkv watch --prefix service/ --initial
rkv watch motd --initial -- sh -c 'cat >motd.new && mv motd.new motd'
)"},
    CommandSpec{Place::kEverywhere, "lease", "", "grant|renew|revoke|show|list [SECONDS|ID]", 1, 2,
                false, "let keys expire unless they are renewed",
                R"(A lease ends when nobody has renewed it for its time to live, or when it is
revoked. Then all keys that were put with --lease ID are removed at once. It
never ends early, and may end late. grant prints the ID. The exit status is 1 if
there is no such lease. Needs replication paxos.
)",
                R"(id=$(rkv lease grant 10)
rkv put --lease "$id" service/web1 192.0.2.7
rkv lease renew --keep "$id"
)"},
    CommandSpec{Place::kCommandLine, "lock", "", "NAME -- COMMAND", 2, kCommandWordsMax, false,
                "run a command while holding a lock",
                R"(Waits for its turn, runs COMMAND, and ends with its exit status. COMMAND gets
RKV_FENCE, which is higher for each holder, and RKV_LOCK_KEY. rkv passes signals
on. The lock is held until all that COMMAND has started has ended. What outlives
COMMAND gets SIGTERM after --linger, and SIGKILL 5 s later. All of it dies with
rkv. It is also ended if rkv cannot renew the lock; the exit status is then 4.

If another one still holds the lock after --wait, the exit status is 1. Options
end at the first word of COMMAND. --timeout bounds each call, not the wait.
Needs replication paxos. docs/coordination.txt says what a lock cannot promise.
)",
                R"(rkv lock backup -- ./backup.sh
rkv lock --wait 60 -E 75 deploy -- ./deploy.sh
)"},
    CommandSpec{Place::kEverywhere, "log", "", "[KEY or a range]", 0, 1, false,
                "show what has changed, and when",
                R"(Prints a line for each revision in the history, the oldest first: its time, its
number and its changes, with tabs between them. It prints no value. A ~ marks an
upper bound, where no replica knows the exact time. Only an admin sees what lies
behind a compaction. Needs replication paxos. See docs/history.txt.
)",
                R"(rkv log --since 1h
rkv log --prefix user/ --reverse --limit 10
)"},
    CommandSpec{Place::kCommandLine, "undo", "", "[REV[..REV]]", 0, 1, false,
                "bring back deleted keys, or take back any change",
                R"(Without REV or --since, it lists the latest deletes, each with its command.
Else it shows what it will write, and asks. A key that was changed later, or is
or was on a lease, is left alone and named; the exit status is then 1. Needs
replication paxos. See docs/undo.txt.
)",
                R"(rkv undo
rkv undo --deleted --since 1h --prefix app/ --prefix user/
rkv undo 1041
)"},
    CommandSpec{Place::kCommandLine, "purge", "", "[REVISION]", 0, 1, false,
                "remove old values from the disks",
                R"(Compacts the history, and has each replica remove the values that were replaced
or deleted up to REVISION, or up to now. Nothing can undo those revisions then.
It asks first. It needs the right admin, replication paxos, and all replicas up.
Logs, kept replies and backups may still have a value: see docs/security.txt.
)",
                R"(rkv purge
rkv purge --yes 1041
)"},
    CommandSpec{Place::kEverywhere, "du", "", "[PREFIX]", 0, 1, false, "show what fills the store",
                R"(Lists the largest prefixes below PREFIX, with their sizes and keys. A level ends
at a /. Sizes are those of `rkv limit`. With --since, it adds the writes and the
growth of each, and the prefixes with the most writes; that needs replication
paxos. It needs the right to read PREFIX. Not under replication redis.
)",
                R"(rkv du
rkv du /registry/ --depth 2 --since 1h
rkv du --separator :
)"},
    CommandSpec{Place::kEverywhere, "load", "", "DIR|FILE|-", 1, 1, true, "put many keys, fast",
                R"(Loads the files under a DIR, with their paths as keys. A FILE, or standard input
(-), may be a dump, etcd's snapshot, lines KEY<TAB>VALUE, or a JSON export of
Consul, etcd or get. Others need --format, or end in .csv, .env, .properties or
.json. gzip and zstd are unpacked. Of a key that comes twice, the last value
stays. The exit status is that of the worst error.
)",
                R"(rkv load users.csv.gz
)"},
    CommandSpec{Place::kEverywhere, "dump", "backup", "[FILE|-]", 0, 1, false,
                "write all keys or a range; also named backup",
                R"(Without a range, a dump is a backup: `rkv restore FILE` brings a cluster back to
it. Under paxos it shows one revision; the other replications need --consistency
eventual, or --keep. The data goes to FILE.part, which is synced and renamed
when it is complete; without FILE it goes to standard output. --resume works for
about a minute. Only its owner may read a new FILE; an old one keeps its mode.
A FILE that ends in .gz or .zst is packed. With --keep N, FILE is a folder: the
backup goes to rkv-YYYYMMDD-HHMMSS.dump.zst there, by UTC. After a success, the
newest N such files stay. So do the newest N with keys, and the newest with keys
of each of the last three clusters. 128 MiB or more of that disk stay free.
)",
                R"(rkv backup monday.dump
rkv backup --keep 7 .
)"},
    CommandSpec{Place::kCommandLine, "restore", "", "FILE|-", 1, 1, true,
                "replace all data by a backup, or by etcd's",
                R"(FILE is a dump, a snapshot of etcd or a member's db, and may be packed. rkv
checks it whole, says what it will replace, and asks. The cluster serves its old
data until every member has the new data ready. rkv then saves the old data in
the current folder, and all members switch. The cluster gets a new id, revisions
rise, and the history and watches end. Locks end too, but those in a file that
etcd wrote only with --new-leases. It is for admins, with all members up.
After any exit status but 0 and 4, the cluster is as it was.
)",
                R"(rkv restore monday.dump.zst
rkv restore --dry-run snapshot.db
)"},
    CommandSpec{Place::kEverywhere, "status", "", "", 0, 0, false,
                "show the state of every replica",
                R"(The first line says whether a read works now, and how the writes of the last
10 s have ended. If that is unclear, it tries a write that changes no key. The
list of replicas comes from -f, or from the first server that answers. The exit
status is 3 if a replica does not answer, or if no replica answers reads.
docs/monitoring.txt explains the columns.
)",
                R"(rkv status
rkv -f replicas.conf -w json status --state-hash
)"},
    CommandSpec{Place::kEverywhere, "health", "", "", 0, 0, false,
                "tell scripts whether the cluster serves",
                R"(Tries a read. With --write it also tries a write that changes no key, and fails
whenever a put would. It needs no right on a key. Prints ok, or says on standard
error what fails; the exit status is 0 or 3, or 5 if TLS or the access rules
refuse the call. Each call has 3 s, or --timeout if that is less.
)",
                R"(rkv -f replicas.conf health || logger 'rkv does not serve'
rkv -f replicas.conf health --write
)"},
    CommandSpec{Place::kEverywhere, "trace", "", "[put|get|del|incr|append|txn] ...", 0,
                kKeysMax + 1, false, "show the steps of Paxos or two-phase commit",
                R"(Runs the command, and prints its result, the tries of the client, and the way
through all replicas. The last line says how long the command took, and where
the time went. The exit status is that of the command. With --for it prints all
that happens in that time, or until Ctrl-C. The plot is a sequence diagram.
Steps name keys and sizes, and never a value. Needs TCP and the right admin. Not
under replication redis. See docs/trace.txt.
)",
                R"(rkv trace put color blue
rkv trace --plot put.svg put color red
rkv trace --for 10s
)"},
    CommandSpec{Place::kEverywhere, "limit", "", "[SIZE|none]", 0, 1, false,
                "show the size of the data, or set its limit",
                R"(The size counts keys and values, and 64 bytes for each key and lease. At the
limit, a write that adds a key or a lease is refused with exit status 6. Deletes
always pass, and free their room at once. SIZE takes K, M, G or T, as powers of
1024. Setting it needs replication paxos, and the right admin.
)",
                R"(rkv limit
rkv limit 50G
rkv limit none
)"},
    CommandSpec{Place::kEverywhere, "whoami", "", "", 0, 0, false, "show what this client may do",
                R"(Prints the address and the names by which the first server that answers knows
this client, and the rights that its access rules grant. It needs no right.
)",
                R"(rkv --ca ca.pem --cert billing.pem --key billing.key whoami
)"},
    CommandSpec{Place::kEverywhere, "replicas", "", "", 0, 0, false,
                "list the replicas of the cluster",
                R"(Prints a replicas file, as the first server that answers knows it: id, host,
client port and peer port of each replica.
)",
                R"(rkv -s kv1.example.org replicas >replicas.conf
)"},
    CommandSpec{Place::kEverywhere, "member", "",
                "list|add|remove|replace|move|move-leader [ID] [HOST]", 1, 3, false,
                "add, remove, replace and move replicas",
                R"(HOST is HOST[:PORT[:PEER_PORT]]. add and replace print the id of the new
replica and the command that starts it on HOST, and wait until it votes. The
others wait for up to 30 s. With --timeout, each waits that long at most. The
exit status is 4 if the change is not finished then. It goes on, and the command
may be repeated. docs/operating.txt explains it.

list marks a member that the answering replica cannot reach: see `rkv status`.
A removed host that runs with --name joins again once its directory is emptied,
unless you take it out of the members' --join or revoke its certificate.
)",
                R"(rkv member list
rkv member add kv4.example.org
rkv member replace 3 kv5.example.org
rkv member remove 2
rkv member move 1 kv1.example.org:7421
rkv member move-leader 2
)"},
    CommandSpec{Place::kCommandLine, "shell", "", "", 0, 0, false,
                "run commands from the terminal or a script",
                R"(All lines share one client and its connections. A script goes on after a
failure, and ends with the worst exit status: 8, 4, 7, 3, 5, 6, 2, then 1.

A line is a command. It may have the options of the command, -w, --timeout,
--consistency and --max-staleness. '...' and "..." keep blanks in a word. Except
in '...', \xNN is a byte, and a \ before a \, a quote or a blank is that
character. A word that begins with a quote or a \ is taken literally: it is
never an option, - or @FILE. A quoted word may span lines; if its closing quote
is missing, none of these lines is run. A line that begins with # is a comment.
A txn without FILE takes the lines up to `end`.

On a terminal, tab completes commands and options, ^R searches the history, ^C
drops the line, and ^D leaves.
)",
                R"(printf 'put a 1\nget a\n' | rkv shell
)"},
    CommandSpec{Place::kCommandLine, "bench", "", "[put|get|mix]", 0, 1, false,
                "measure the speed, with keys of its own",
                R"(First puts every key once. At the end removes them all, also after Ctrl-C. With
--rate, latency counts from when an operation was due. docs/performance.txt
explains what it prints. The exit status is that of the worst failure.
)",
                R"(rkv -f replicas.conf bench --connections 30
rkv bench mix --reads 95 --rate 5000 --duration 60 --plot bench.svg
)"},
    CommandSpec{Place::kEverywhere, "demo", "", "", 0, 0, false,
                "show five puts, five gets and five deletes",
                R"(Its keys begin with rkv-demo- and random digits. It removes them at the end,
also when it fails or is interrupted, and names those that it could not remove.
)",
                ""},
    CommandSpec{Place::kCommandLine, "completion", "", "bash|zsh|fish", 1, 3, false,
                "print a script that completes rkv in your shell",
                R"(The tab key then completes commands, options, and keys, for which it asks the
servers. `make install` puts these scripts where the shells find them.
)",
                R"(source <(rkv completion bash)
rkv completion fish >~/.config/fish/completions/rkv.fish
)"},
    CommandSpec{Place::kEverywhere, "version", "", "", 0, 0, false,
                "print the version of this program", "", ""},
    CommandSpec{Place::kEverywhere, "help", "", "[COMMAND|options]", 0, 1, false,
                "explain a command, or the common options", "", ""},
    CommandSpec{Place::kShell, "exit", "quit", "", 0, 0, false, "leave the shell", "", ""},
};

bool is_in(const CommandSpec& command, bool in_shell) {
  return command.place == Place::kEverywhere || (command.place == Place::kShell) == in_shell;
}

// The number of letters to add, remove, change, or swap with the next one.
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> before;
  std::vector<std::size_t> last(b.size() + 1);
  std::iota(last.begin(), last.end(), std::size_t{0});
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row = {i};
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = a[i - 1] == b[j - 1] ? 0 : 1;
      row.push_back(std::min({row[j - 1] + 1, last[j] + 1, last[j - 1] + change}));
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        row[j] = std::min(row[j], before[j - 2] + 1);
      }
    }
    before = std::move(last);
    last = std::move(row);
  }
  return last.back();
}

}  // namespace

std::span<const CommandSpec> command_table() { return kCommands; }

const CommandSpec* find_command(std::string_view given, bool in_shell) {
  const std::string name = in_lower_case(given);
  for (const CommandSpec& command : kCommands) {
    bool is_meant = command.name == name;
    for_each_word(command.aliases, [&](std::string_view alias) { is_meant |= alias == name; });
    if (is_meant && is_in(command, in_shell)) return &command;
  }
  return nullptr;
}

std::string to_command_name(std::string_view given, bool in_shell) {
  const CommandSpec* const command = find_command(given, in_shell);
  return command == nullptr ? in_lower_case(given) : std::string(command->name);
}

const CommandSpec* nearest_command(std::string_view typed, bool in_shell) {
  const std::string name = in_lower_case(typed);
  // By its letters, "undelete" is nearest to the opposite.
  for (const char* const word : {"undel", "unrm", "unremove", "revert", "rollback"}) {
    if (name.starts_with(word)) return find_command("undo", false);
  }
  const CommandSpec* nearest = nullptr;
  std::size_t least = (name.size() + 1) / 3 + 1;  // about every third letter may be wrong
  for (const CommandSpec& command : kCommands) {
    if (!is_in(command, in_shell)) continue;
    const auto compare = [&](std::string_view word) {
      const std::size_t found = word.starts_with(name) ? 1 : distance(name, word);
      if (found < least) {
        least = found;
        nearest = &command;
      }
    };
    compare(command.name);
    for_each_word(command.aliases, compare);
  }
  return nearest;
}

std::string usage_of(const CommandSpec& command) {
  std::string usage(command.name);
  if (!command.arguments.empty()) usage += " " + std::string(command.arguments);
  return usage;
}

}  // namespace rkv::cli
