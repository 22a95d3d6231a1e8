#include "rkv/syntax/option_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/duration_text.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "base/plain_text.h"
#include "client/core/target.h"
#include "model/cluster/trace_step.h"
#include "rkv/syntax/command_options.h"
#include "rkv/syntax/command_table.h"

namespace rkv::cli {
namespace {

using client::Consistency;

constexpr int kSecondsOfDay = 86400;

Status must_be(std::string_view name, const std::string& text, std::string_view what) {
  return Status::invalid(fmt::format("{} is {}, but must be {}", name,
                                     text.empty() ? "empty" : printable(text), what));
}

// For an option whose value is one of several words: "a|b|c" in its row becomes "a, b or c".
Status must_be_a_choice(const GivenOption& given) {
  std::string words(given.spec->value);
  words.replace(words.rfind('|'), 1, " or ");
  for (std::size_t i = 0; (i = words.find('|')) != words.npos;) words.replace(i, 1, ", ");
  return must_be(given.shown, given.value, words);
}

template <typename T, typename Owner>
T& field_of(Options* options, T Owner::* field) {
  if constexpr (std::is_same_v<Owner, BenchOptions>) {
    return options->bench.*field;
  } else {
    return options->*field;
  }
}

// The setters of the rows. `Field` points to a member of Options or of BenchOptions.

template <auto Field>
Status take_flag(const GivenOption&, Options* options) {
  field_of(options, Field) = true;
  return Status();
}

template <auto Field>
Status take_text(const GivenOption& given, Options* options) {
  field_of(options, Field) = given.value;
  return Status();
}

template <auto Field, std::uint64_t Min, std::uint64_t Max = UINT64_MAX>
Status take_number(const GivenOption& given, Options* options) {
  const std::optional<std::uint64_t> number = parse_number(given.value, Min, Max);
  if (!number) {
    return must_be(given.shown, given.value,
                   Max == UINT64_MAX ? fmt::format("a number from {}", Min)
                                     : fmt::format("a number from {} to {}", Min, Max));
  }
  field_of(options, Field) = std::uint64_t{*number};
  return Status();
}

template <auto Field, std::uint64_t Max>
Status take_size(const GivenOption& given, Options* options) {
  const std::optional<std::uint64_t> bytes = parse_size(given.value);
  if (!bytes || *bytes > Max) {
    return must_be(given.shown, given.value,
                   fmt::format("bytes from 0 to {}, such as 100 or 4Ki", Max));
  }
  field_of(options, Field) = *bytes;
  return Status();
}

template <auto Field, int Max, bool MayBeZero = false>
Status take_seconds(const GivenOption& given, Options* options) {
  const std::optional<Duration> time = parse_duration(given.value);
  if (!time || *time < milliseconds(MayBeZero ? 0 : 1) || *time > seconds(Max)) {
    return must_be(
        given.shown, given.value,
        fmt::format("seconds from {} to {}, such as 90 or 1m30s", MayBeZero ? "0" : "0.001", Max));
  }
  field_of(options, Field) = *time;
  return Status();
}

// `Values` has one value for each word of the row's "a|b|c", in the same order.
template <auto Field, auto... Values>
Status take_choice(const GivenOption& given, Options* options) {
  std::string_view words = given.spec->value;
  for (const auto value : {Values...}) {
    const std::string_view word = words.substr(0, words.find('|'));
    if (word == in_lower_case(given.value)) {
      field_of(options, Field) = value;
      return Status();
    }
    words.remove_prefix(std::min(word.size() + 1, words.size()));
  }
  return must_be_a_choice(given);
}

template <auto Field, auto Parse>
Status take_parsed(const GivenOption& given, Options* options) {
  const auto parsed = Parse(given.shown, given.value);
  if (parsed.ok()) field_of(options, Field) = parsed.value();
  return parsed.status();
}

// An unset variable of a script must not switch TLS off.
template <net::TlsFile net::TlsFiles::* File>
Status take_tls_file(const GivenOption& given, Options* options) {
  if (given.value.empty()) return must_be(given.shown, given.value, "a file");
  options->tls.*File = {given.value, given.shown};
  return Status();
}

Status take_load_format(const GivenOption& given, Options* options) {
  for (const auto& [name, format] : kLoadFormats) {
    if (in_lower_case(given.value) != name) continue;
    options->load_format = format;
    return Status();
  }
  return must_be_a_choice(given);
}

Result<Moment> parse_given_moment(std::string_view name, const std::string& text) {
  Result<Moment> moment = parse_moment(text, std::time(nullptr));
  return moment.ok() ? moment : must_be(name, text, moment.status().reason());
}

Status take_further_prefix(const GivenOption& given, Options* options) {
  options->prefixes.push_back(given.value);
  return {};
}

Status take_separators(const GivenOption& given, Options* options) {
  const auto is_ascii = [](unsigned char c) { return c < 0x80; };
  if (given.value.empty() || !std::ranges::all_of(given.value, is_ascii)) {
    return must_be(given.shown, given.value, "ASCII characters, such as : or :/");
  }
  options->separators = given.value;
  return {};
}

constexpr std::string_view kReadCommands = "get ls txn dump shell";
constexpr std::string_view kRangeCommands = "get del dump watch log undo";
constexpr std::string_view kListCommands = "get ls";

constexpr auto kOptionTable = std::to_array<OptionSpec>({
    {"servers", 's', "HOST[:PORT],...", "RKV_SERVERS", "", false, take_text<&Options::servers_text>,
     "servers to ask in this order; default 127.0.0.1:7411"},
    {"replicas", 'f', "FILE", "RKV_REPLICAS", "", false, take_text<&Options::replicas_file>,
     "take the servers from a replicas file"},
    {"output", 'w', "simple|table|json", "RKV_OUTPUT", "", true,
     take_choice<&Options::format, OutputFormat::kSimple, OutputFormat::kTable,
                 OutputFormat::kJson>,
     "for people (default), with drawn tables, for programs"},
    {"transport", 't', "tcp|udp", "RKV_TRANSPORT", "", false,
     take_choice<&Options::transport, net::Transport::kTcp, net::Transport::kUdp>,
     "tcp is the default; udp takes about 1,100 bytes"},
    {"timeout", '\0', "SECONDS", "RKV_TIMEOUT", "", true,
     take_seconds<&Options::timeout, kSecondsOfDay>,
     "for each operation as a whole; the default is 10"},
    {"consistency", '\0', "linearizable|sequential|eventual", "RKV_CONSISTENCY", kReadCommands,
     true,
     take_choice<&Options::consistency, Consistency::kLinearizable, Consistency::kSequential,
                 Consistency::kEventual>,
     "reads see every acknowledged write (default), every write seen by this client, or the "
     "state of one replica"},
    {"max-staleness", '\0', "SECONDS", "RKV_MAX_STALENESS", kReadCommands, true,
     take_seconds<&Options::max_staleness, kSecondsOfDay>,
     "eventual reads miss no write older than this"},
    {"history", '\0', "FILE", "RKV_HISTORY", "", false, take_text<&Options::recording_file>,
     "append a line to FILE for every call"},
    {"ca", '\0', "FILE", client::kCaVariable, "", false, take_tls_file<&net::TlsFiles::ca>,
     "require TLS; FILE has the roots of the servers' certificates"},
    {"cert", '\0', "FILE", client::kCertVariable, "", false, take_tls_file<&net::TlsFiles::cert>,
     "the certificate of this client; access rules go by its names"},
    {"key", '\0', "FILE", client::kKeyVariable, "", false, take_tls_file<&net::TlsFiles::key>,
     "the key of that certificate"},
    {"help", 'h', "", "", "", true, take_flag<&Options::help>, "explain the command"},
    {"version", '\0', "", "", "", false, take_flag<&Options::version>,
     "print the version of this program"},
    {"state-hash", '\0', "", "", "status", true, take_flag<&Options::state_hash>,
     "also show a hash of all data of each replica; equal hashes, equal data"},
    {"write", '\0', "", "", "health", true, take_flag<&Options::write>,
     "also try a write; it changes no key"},
    {"literal", '\0', "", "", "put append txn shell", true, take_flag<&Options::literal>,
     "take each VALUE as it is, also - and @FILE"},
    {"if-absent", '\0', "", "", "put", true, take_flag<&Options::if_absent>,
     "only if there is no such key"},
    {"if-version", '\0', "N", "", "put del", true, take_number<&Options::if_version, 0>,
     "only if the key has this version; 0: if there is no such key"},
    {"if-value", '\0', "VALUE", "", "put del", true, take_text<&Options::if_value>,
     "only if the key has this value"},
    {"prev", '\0', "", "", "put del watch", true, take_flag<&Options::prev>,
     "also print the previous version and value"},
    {"ttl", '\0', "SECONDS", "", "put lock", true, take_parsed<&Options::ttl, parse_ttl>,
     "of a new lease, from 1; the default of a lock is 10"},
    {"lease", '\0', "ID", "", "put", true, take_parsed<&Options::lease, parse_lease>,
     "the key is removed when this lease ends"},
    {"at", '\0', "WHEN", "", "get ls dump", true, take_parsed<&Options::at, parse_given_moment>,
     "as it was at a revision, at 14:05, or 10m ago"},
    {"since", '\0', "WHEN", "", "log undo du", true,
     take_parsed<&Options::since, parse_given_moment>,
     "from a revision on, from 14:05, or for the last 10m"},
    {"deleted", '\0', "", "", "undo", false, take_flag<&Options::deleted>,
     "only bring back deleted keys; remove and overwrite none"},
    {"plan", '\0', "FILE", "", "undo", false, take_text<&Options::plan_file>,
     "go on with the plan of an interrupted undo"},
    {"with-leases", '\0', "", "", "undo", false, take_flag<&Options::with_leases>,
     "also keys on leases that still live, but no locks"},
    {"depth", '\0', "N", "", "du", true, take_number<&Options::depth, 1, kLargeBounds.key_size>,
     "levels below PREFIX; the default is 1"},
    {"separator", '\0', "CHARS", "", "du", true, take_separators,
     "each of these ends a level; the default is /"},
    {"from-revision", '\0', "R", "", "watch", false, take_number<&Options::from_revision, 1>,
     "begin with the changes of R, not with the next one"},
    {"initial", '\0', "", "", "watch", false, take_flag<&Options::initial>,
     "begin with a put for each present key"},
    {"count", '\0', "N", "", "watch", false, take_number<&Options::count, 1>,
     "end after N changes"},
    {"keep", '\0', "", "", "lease", false, take_flag<&Options::keep>,
     "renew: go on until the lease or rkv is ended"},
    {"keep", '\0', "N", "", "dump", true, take_number<&Options::kept_backups, 1>,
     "write a dated file into a folder, and keep the newest N"},
    {"prefix", '\0', "P", "", "get del dump watch log", true, take_text<&Options::prefix>,
     "every key that begins with P"},
    {"prefix", '\0', "P", "", "undo", false, take_further_prefix,
     "only keys that begin with P; may be repeated", true},
    {"from", '\0', "A", "", kRangeCommands, true, take_text<&Options::from>,
     "the keys from A on, in bytewise order"},
    {"to", '\0', "B", "", kRangeCommands, true, take_text<&Options::to>, "the keys before B"},
    {"limit", '\0', "N", "", kListCommands, true, take_number<&Options::limit, 1>,
     "the first N keys only"},
    {"limit", '\0', "N", "", "du", true, take_number<&Options::limit, 1, kEntriesMax>,
     "the N largest prefixes; the default is 20"},
    {"limit", '\0', "N", "", "log", true, take_number<&Options::limit, 1>,
     "the first N lines only"},
    {"limit", '\0', "N", "", "undo", false, take_number<&Options::limit, 1>,
     "list the latest N deletes"},
    {"keys-only", '\0', "", "", "get", true, take_flag<&Options::keys_only>, "without the values"},
    {"count-only", '\0', "", "", kListCommands, true, take_flag<&Options::count_only>,
     "only how many keys there are"},
    {"reverse", '\0', "", "", kListCommands, true, take_flag<&Options::reverse>,
     "from the last key to the first"},
    {"reverse", '\0', "", "", "log", true, take_flag<&Options::reverse>,
     "the newest revision first"},
    {"null", '0', "", "", "ls", true, take_flag<&Options::null_ends_keys>,
     "each key as it is, and a NUL byte behind it"},
    {"resume", '\0', "", "", "dump load", true, take_flag<&Options::resume>,
     "continue where an earlier run with it was interrupted"},
    {"all", '\0', "", "", "del", true, take_flag<&Options::all>, "every key"},
    {"all", '\0', "", "", "status", true, take_flag<&Options::all>,
     "more columns, the history, releases and levels"},
    {"events", '\0', "", "", "status", true, take_flag<&Options::events>,
     "what has happened lately: elections, failures, changes"},
    {"format", '\0', "tsv|csv|env|properties|json|get|consul|etcd", "", "load", true,
     take_load_format, "of the file, if neither its name nor its content tells it"},
    {"header", '\0', "yes|no", "", "load", true, take_choice<&Options::header, true, false>,
     "whether CSV begins with one; default: if it says key, value"},
    {"skip-hidden", '\0', "", "", "load", true, take_flag<&Options::skip_hidden>,
     "of a DIR, leave out names that begin with a dot"},
    {"comments", '\0', "", "", "load", true, take_flag<&Options::comments>,
     "as in /etc: # begins a comment, a key may end at a blank"},
    {"ignore-hash", '\0', "", "", "load", true, take_flag<&Options::ignore_hash>,
     "take an edited dump; its first and last line may be missing"},
    {"replace", '\0', "", "", "load", true, take_flag<&Options::replace>,
     "also remove keys that the dump FILE does not have"},
    {"dry-run", '\0', "", "", "load restore", true, take_flag<&Options::dry_run>,
     "only say whether FILE fits; load needs no server for that"},
    {"dry-run", '\0', "", "", "undo", false, take_flag<&Options::dry_run>,
     "only show what it would do, with every key"},
    {"yes", '\0', "", "", "restore undo purge", false, take_flag<&Options::yes>, "do not ask"},
    {"yes", '\0', "", "", "del", true, take_flag<&Options::yes>,
     "do not ask, even if the history cannot hold the range"},
    {"no-backup", '\0', "", "", "restore", false, take_flag<&Options::no_backup>,
     "do not save the present data first"},
    {"new-leases", '\0', "", "", "restore", false, take_flag<&Options::new_leases>,
     "give new ids also to the leases in a file that etcd wrote"},
    {"keep-leases", '\0', "", "", "restore", false, take_flag<&Options::keep_leases>,
     "keep the ids of the leases in a snapshot of rkv-etcd"},
    {"revision", '\0', "N", "", "restore", false, take_number<&Options::revision, 1>,
     "the first revision, in place of the clock's; if FILE or the cluster is near N or above, "
     "theirs plus 2^40"},
    {"users-to", '\0', "DIR", "", "load", false, take_text<&Options::users_folder>,
     "only write the users of etcd's snapshot, for rkv-etcd"},
    {"new-revisions", '\0', "", "", "load", true, take_flag<&Options::new_revisions>,
     "load etcd's snapshot although its revisions are higher"},
    {"offline", '\0', "", "", "replicas", false, take_flag<&Options::offline>,
     "print the replicas file of -f, without asking a server"},
    {"no-wait", '\0', "", "", "member lock", true, take_flag<&Options::no_wait>,
     "do not wait for the change, or for the lock"},
    {"wait", '\0', "SECONDS", "", "lock", false,
     take_seconds<&Options::wait, 365 * kSecondsOfDay, true>,
     "give up after this time; the default is to wait for ever"},
    {"not-locked-status", 'E', "N", "", "lock", false,
     take_number<&Options::not_locked_status, 0, 255>,
     "the exit status if rkv does not get the lock"},
    {"linger", '\0', "SECONDS", "", "lock", false,
     take_seconds<&Options::linger, 365 * kSecondsOfDay, true>,
     "for processes that outlive COMMAND; the default is 10"},
    {"lost", '\0', "", "", "member", true, take_flag<&Options::lost>,
     "remove, replace: the replica is off, and never comes back"},
    {"init", '\0', "FILE", "", "shell", false, take_text<&Options::init_file>,
     "first run the commands of FILE"},
    {"timed", '\0', "", "", "shell", false, take_flag<&Options::timed>,
     "print a log: each command with its time and its result"},
    {"reads", '\0', "PERCENT", "", "bench", false,
     take_number<&BenchOptions::reads_percent, 0, 100>,
     "share of gets in a mix; the default is 50"},
    {"value-size", '\0', "BYTES", "", "bench", false,
     take_size<&BenchOptions::value_size, kLargeBounds.value_size>, "of each value; 128"},
    {"keys", '\0', "N", "", "bench", false,
     take_number<&BenchOptions::keys, 1, BenchOptions::kKeysMax>, "different keys; 10000"},
    {"in-flight", '\0', "N", "", "bench", false,
     take_number<&BenchOptions::in_flight, 1, BenchOptions::kInFlightMax>,
     "operations under way at once; 64"},
    {"connections", '\0', "N", "", "bench", false,
     take_number<&BenchOptions::connections, 1, BenchOptions::kConnectionsMax>,
     "spread evenly over the servers; 8"},
    {"rate", '\0', "N", "", "bench", false,
     take_number<&BenchOptions::rate, 1, BenchOptions::kRateMax>,
     "operations per second; without it as many as possible"},
    {"duration", '\0', "SECONDS", "", "bench", false,
     take_seconds<&BenchOptions::duration, 7 * kSecondsOfDay>,
     "the default is 10, or as long as --operations takes"},
    {"operations", '\0', "N", "", "bench", false, take_number<&BenchOptions::operations, 1>,
     "end after N operations"},
    {"key-prefix", '\0', "P", "", "bench", false, take_text<&BenchOptions::key_prefix>,
     "of its keys; the default is a random one"},
    {"for", '\0', "SECONDS", "", "trace", true,
     take_seconds<&Options::trace_time, kTraceTimeMax.ms() / 1000>,
     "without a command: how long to record, up to 10m"},
    {"heartbeats", '\0', "", "", "trace", true, take_flag<&Options::heartbeats>,
     "also show the messages of an idle cluster"},
    {"plot", '\0', "FILE", "", "bench trace", true, take_text<&Options::plot_file>,
     "also draw the result, as SVG"},
});

// A word that looks like an option.
struct Written {
  std::string name;  // with its dashes
  const OptionSpec* spec = nullptr;
  std::optional<std::string> value;
};

// "-5", "-5.5", "-.5", "-5 %".
bool is_negative_number(std::string_view text) {
  text.remove_prefix(1);
  if (text.starts_with('.')) text.remove_prefix(1);
  return !text.empty() && text.front() >= '0' && text.front() <= '9';
}

bool looks_like_option(const Word& word) {
  return !word.literal && word.text.size() > 1 && word.text.front() == '-' &&
         !is_negative_number(word.text);
}

// `command` is empty before the command.
bool is_null_option(const Word& word, std::string_view command) {
  return word == Word{"-0", false} &&
         (command.empty() || to_command_name(std::string(command), true) == "ls");
}

template <typename Matches>
const OptionSpec* find_spec(Matches matches) {
  const auto found = std::ranges::find_if(kOptionTable, matches);
  return found == kOptionTable.end() ? nullptr : &*found;
}

Written read_option(const std::string& text, std::string_view command) {
  Written written;
  written.spec = find_option(text, command);
  if (text.starts_with("--")) {
    const std::size_t equals = text.find('=');
    written.name = text.substr(0, equals);
    if (equals != std::string::npos) written.value = text.substr(equals + 1);
    return written;
  }
  written.name = text.substr(0, 2);
  if (text.size() > 2) written.value = text.substr(2);
  return written;
}

// An option before the command was taken for the first one of its name.
Status assign_options(std::string_view command, std::vector<GivenOption>& options) {
  std::set<std::string_view> names;
  for (GivenOption& each : options) {
    const OptionSpec* const own = find_option(each.shown, command);
    if (own != nullptr && own->value == each.spec->value) each.spec = own;
    if (!names.insert(each.spec->name).second && !each.spec->may_repeat) {
      return Status::invalid(
          fmt::format("option '{}' cannot be given more than once", printable(each.shown)));
    }
  }
  return {};
}

}  // namespace

std::span<const OptionSpec> option_table() { return kOptionTable; }

const OptionSpec& option_spec(std::string_view name) {
  const OptionSpec* const spec =
      find_spec([&](const OptionSpec& each) { return each.name == name; });
  RKV_CHECK(spec != nullptr, "an option that is not in the table");
  return *spec;
}

const OptionSpec* find_option(std::string_view word, std::string_view command) {
  if (word.starts_with("--")) {
    const std::string_view name = word.substr(2, word.find('=') - 2);
    const OptionSpec* const own = find_spec(
        [&](const OptionSpec& spec) { return spec.name == name && has_option(spec, command); });
    if (own != nullptr) return own;
    return find_spec([&](const OptionSpec& spec) { return spec.name == name; });
  }
  if (word.size() < 2 || word.front() != '-' || word[1] == '\0') return nullptr;
  return find_spec([&](const OptionSpec& spec) { return spec.letter == word[1]; });
}

bool has_option(const OptionSpec& spec, std::string_view command) {
  bool is_found = spec.commands.empty();
  for_each_word(spec.commands, [&](std::string_view each) { is_found |= each == command; });
  return is_found;
}

bool is_given(const std::vector<GivenOption>& given, std::string_view name) {
  const OptionSpec* const spec = &option_spec(name);
  return std::ranges::any_of(
      given, [spec](const GivenOption& each) { return each.spec->name == spec->name; });
}

Result<Duration> parse_ttl(std::string_view name, const std::string& text) {
  const Duration ttl = parse_duration(text).value_or(Duration());
  if (ttl >= milliseconds(kv::kTtlMsMin) && ttl <= milliseconds(kv::kTtlMsMax))
    return milliseconds(ttl.ms());
  return must_be(name, text, "a number of seconds, from 1 to ten years, or a time such as 1h30m");
}

Result<kv::LeaseId> parse_lease(std::string_view name, const std::string& text) {
  const std::optional<kv::LeaseId> id = kv::parse_lease_name(text);
  if (id) return *id;
  return must_be(name, text, "the id that 'rkv lease grant' has printed");
}

Result<SplitWords> split_options(std::vector<Word> words, std::string_view command) {
  SplitWords split;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (!words[i].literal && words[i].text == "--") {
      std::move(words.begin() + static_cast<std::ptrdiff_t>(i) + 1, words.end(),
                std::back_inserter(split.rest));
      split.after_dashes = words.size() - i - 1;
      break;
    }
    const std::string_view name =
        command.empty() && !split.rest.empty() ? split.rest.front().text : command;
    if (!looks_like_option(words[i]) && !is_null_option(words[i], name)) {
      if (command.empty() && !split.rest.empty() &&
          begins_program(to_command_name(name, false), split.rest.size() - 1)) {
        std::move(words.begin() + static_cast<std::ptrdiff_t>(i), words.end(),
                  std::back_inserter(split.rest));
        break;
      }
      split.rest.push_back(std::move(words[i]));
      continue;
    }
    Written written = read_option(words[i].text, to_command_name(name, false));
    const std::string shown = printable(written.name);
    if (written.spec == nullptr) {
      return Status::invalid(fmt::format("unrecognised option '{}'", shown));
    }
    if (written.spec->value.empty() && written.value) {
      return Status::invalid(fmt::format("option '{}' does not take a value", shown));
    }
    if (!written.spec->value.empty() && !written.value) {
      if (i + 1 == words.size()) {
        return Status::invalid(
            fmt::format("the required argument for option '{}' is missing", shown));
      }
      written.value = std::move(words[++i].text);
    }
    split.options.push_back({written.spec, written.name, std::move(written.value).value_or("")});
  }
  if (command.empty() && !split.rest.empty()) command = split.rest.front().text;
  const Status status = assign_options(to_command_name(command, false), split.options);
  if (!status.ok()) return status;
  return split;
}

}  // namespace rkv::cli
