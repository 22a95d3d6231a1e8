#include "rkv/syntax/option_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "client/target.h"
#include "rkv/syntax/command_table.h"

namespace rkv::cli {
namespace {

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
  const std::vector<OptionSpec>& table = option_table();
  const auto found = std::find_if(table.begin(), table.end(), matches);
  return found == table.end() ? nullptr : &*found;
}

Written read_option(const std::string& text) {
  Written written;
  written.spec = find_option(text);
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

}  // namespace

const std::vector<OptionSpec>& option_table() {
  using enum OptionId;
  constexpr std::string_view kReads = "get ls txn dump shell";
  constexpr std::string_view kRanges = "get del dump watch";
  constexpr std::string_view kListings = "get ls";
  static const std::vector<OptionSpec> kTable = {
      {kServers, "servers", 's', "HOST[:PORT],...", "RKV_SERVERS", "", false,
       "servers to ask in this order; default 127.0.0.1:7411"},
      {kReplicas, "replicas", 'f', "FILE", "RKV_REPLICAS", "", false,
       "take the servers from a replicas file"},
      {kOutput, "output", 'w', "simple|table|json", "RKV_OUTPUT", "", true,
       "for people (default), with drawn tables, for programs"},
      {kTransport, "transport", 't', "tcp|udp", "RKV_TRANSPORT", "", false,
       "tcp is the default; udp takes about 1,100 bytes"},
      {kTimeout, "timeout", '\0', "SECONDS", "RKV_TIMEOUT", "", true,
       "for each operation as a whole; the default is 10"},
      {kConsistency, "consistency", '\0', "linearizable|sequential|eventual", "RKV_CONSISTENCY",
       kReads, true,
       "reads see every acknowledged write (default), every write seen by this client, or the "
       "state "
       "of one replica"},
      {kMaxStaleness, "max-staleness", '\0', "SECONDS", "RKV_MAX_STALENESS", kReads, true,
       "eventual reads miss no write older than this"},
      {kHistory, "history", '\0', "FILE", "RKV_HISTORY", "", false,
       "append a line to FILE for every call"},
      {kCa, "ca", '\0', "FILE", client::kCaVariable, "", false,
       "require TLS; FILE has the roots of the servers' certificates"},
      {kCert, "cert", '\0', "FILE", client::kCertVariable, "", false,
       "the certificate of this client; access rules go by its names"},
      {kKey, "key", '\0', "FILE", client::kKeyVariable, "", false, "the key of that certificate"},
      {kHelp, "help", 'h', "", "", "", true, "explain the command"},
      {kVersion, "version", '\0', "", "", "", false, "print the version of this program"},
      {kStateHash, "state-hash", '\0', "", "", "status", true,
       "also show a hash of all data of each replica; equal hashes, equal data"},
      {kWrite, "write", '\0', "", "", "health", true, "also try a write; it changes no key"},
      {kIfAbsent, "if-absent", '\0', "", "", "put", true, "only if there is no such key"},
      {kIfVersion, "if-version", '\0', "N", "", "put del", true,
       "only if the key has this version; 0: if there is no such key"},
      {kIfValue, "if-value", '\0', "VALUE", "", "put del", true, "only if the key has this value"},
      {kPrev, "prev", '\0', "", "", "put del watch", true,
       "also print the previous version and value"},
      {kTtl, "ttl", '\0', "SECONDS", "", "put lock", true,
       "of a new lease, from 1; the default of a lock is 10"},
      {kLease, "lease", '\0', "ID", "", "put", true, "the key is removed when this lease ends"},
      {kAt, "at", '\0', "REVISION", "", kListings, true,
       "as it was then, if the history still has it"},
      {kFromRevision, "from-revision", '\0', "R", "", "watch", false,
       "begin with the changes of R, not with the next one"},
      {kInitial, "initial", '\0', "", "", "watch", false, "begin with a put for each present key"},
      {kCount, "count", '\0', "N", "", "watch", false, "end after N changes"},
      {kKeep, "keep", '\0', "", "", "lease", false, "renew: go on until the lease or rkv is ended"},
      {kPrefix, "prefix", '\0', "P", "", kRanges, true, "every key that begins with P"},
      {kFrom, "from", '\0', "A", "", kRanges, true, "the keys from A on, in bytewise order"},
      {kTo, "to", '\0', "B", "", kRanges, true, "the keys before B"},
      {kLimit, "limit", '\0', "N", "", kListings, true, "the first N keys only"},
      {kKeysOnly, "keys-only", '\0', "", "", "get", true, "without the values"},
      {kCountOnly, "count-only", '\0', "", "", kListings, true, "only how many keys there are"},
      {kReverse, "reverse", '\0', "", "", kListings, true, "from the last key to the first"},
      {kNull, "null", '0', "", "", "ls", true, "each key as it is, and a NUL byte behind it"},
      {kResume, "resume", '\0', "", "", "dump load", true,
       "continue where an earlier run with it was interrupted"},
      {kAll, "all", '\0', "", "", "del status", true, "del: every key; status: every column"},
      {kFormat, "format", '\0', "tsv|csv|env|properties|json|get|consul|etcd", "", "load", true,
       "of the file, if neither its name nor its content tells it"},
      {kHeader, "header", '\0', "yes|no", "", "load", true,
       "whether CSV begins with one; default: if it says key, value"},
      {kSkipHidden, "skip-hidden", '\0', "", "", "load", true,
       "of a DIR, leave out names that begin with a dot"},
      {kComments, "comments", '\0', "", "", "load", true,
       "as in /etc: # begins a comment, a key may end at a blank"},
      {kIgnoreHash, "ignore-hash", '\0', "", "", "load", true,
       "take an edited dump; its first and last line may be missing"},
      {kReplace, "replace", '\0', "", "", "load", true,
       "also remove keys that the dump FILE does not have"},
      {kOffline, "offline", '\0', "", "", "replicas", false,
       "print the replicas file of -f, without asking a server"},
      {kNoWait, "no-wait", '\0', "", "", "member lock", true,
       "do not wait for the change, or for the lock"},
      {kLost, "lost", '\0', "", "", "member", true,
       "remove, replace: the replica is off, and never comes back"},
      {kInit, "init", '\0', "FILE", "", "shell", false, "first run the commands of FILE"},
      {kTimed, "timed", '\0', "", "", "shell", false,
       "print a log: each command with its time and its result"},
      {kReadsPercent, "reads", '\0', "PERCENT", "", "bench", false,
       "share of gets in a mix; the default is 50"},
      {kValueSize, "value-size", '\0', "BYTES", "", "bench", false, "of each value; 128"},
      {kKeys, "keys", '\0', "N", "", "bench", false, "different keys; 10000"},
      {kInFlight, "in-flight", '\0', "N", "", "bench", false, "operations under way at once; 64"},
      {kConnections, "connections", '\0', "N", "", "bench", false,
       "spread evenly over the servers; 8"},
      {kRate, "rate", '\0', "N", "", "bench", false,
       "operations per second; without it as many as possible"},
      {kDuration, "duration", '\0', "SECONDS", "", "bench", false,
       "the default is 10, or as long as --operations takes"},
      {kOperations, "operations", '\0', "N", "", "bench", false, "end after N operations"},
      {kKeyPrefix, "key-prefix", '\0', "P", "", "bench", false,
       "of its keys; the default is a random one"},
      {kPlot, "plot", '\0', "FILE", "", "bench", false,
       "draw throughput and latency over time, as SVG"},
  };
  return kTable;
}

const OptionSpec& option_spec(OptionId id) {
  const OptionSpec* const spec = find_spec([&](const OptionSpec& each) { return each.id == id; });
  RKV_CHECK(spec != nullptr, "an option that is not in the table");
  return *spec;
}

const OptionSpec* find_option(std::string_view word) {
  if (word.starts_with("--")) {
    const std::string_view name = word.substr(2, word.find('=') - 2);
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
      split.rest.push_back(std::move(words[i]));
      continue;
    }
    Written written = read_option(words[i].text);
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
    const OptionId id = written.spec->id;
    const bool is_given = std::any_of(split.options.begin(), split.options.end(),
                                      [&](const GivenOption& each) { return each.id == id; });
    if (is_given) {
      return Status::invalid(fmt::format("option '{}' cannot be given more than once", shown));
    }
    split.options.push_back({id, written.name, std::move(written.value).value_or("")});
  }
  return split;
}

}  // namespace rkv::cli
