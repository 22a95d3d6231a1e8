#include "model/access/access_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "base/plain_text.h"

namespace rkv::access {
namespace {

// Text that was copied from a web page may have no-break spaces.
std::size_t blank_at(std::string_view text) {
  for (const std::string_view blank : {" ", "\t", "\r", "\v", "\f", "\u00a0", "\u202f"}) {
    if (text.starts_with(blank)) return blank.size();
  }
  return 0;
}

// `text` begins with a quote, and loses the word.
Result<std::string> take_quoted_word(std::string_view& text) {
  std::string word;
  for (text.remove_prefix(1); !text.empty() && text.front() != '"'; text.remove_prefix(1)) {
    if (text.starts_with("\\\"") || text.starts_with("\\\\")) {
      text.remove_prefix(1);
    } else if (text.front() == '\\') {
      const std::string_view digits = text.starts_with("\\x") ? text.substr(2, 2) : "";
      unsigned char byte = 0;
      if (std::from_chars(digits.begin(), digits.end(), byte, 16).ptr != digits.begin() + 2) {
        return Status::invalid(R"(in quotes, a backslash begins \", \\ or \xHH)");
      }
      word += static_cast<char>(byte);
      text.remove_prefix(3);
      continue;
    }
    word += text.front();
  }
  if (text.empty()) return Status::invalid("a quote is not closed");
  text.remove_prefix(1);
  if (text.empty() || blank_at(text) > 0) return word;
  return Status::invalid("a blank is missing behind a quote");
}

// Without quotes, a word must not look as if it meant something else than its bytes.
Result<std::string> take_bare_word(std::string_view& text) {
  std::string word;
  for (; !text.empty() && blank_at(text) == 0; text.remove_prefix(1)) word += text.front();
  for (const std::string_view quote : {"'", "\u201c", "\u201e", "\u2018"}) {
    if (word.starts_with(quote)) return Status::invalid("use straight double quotes: \"...\"");
  }
  if (!word.contains('*')) return word;
  return Status::invalid(printable(word) +
                         ": there are no wildcards. A prefix needs none, \"\" is that of all keys, "
                         "and a * in quotes is itself");
}

Result<std::vector<std::string>> words_of_line(std::string_view text) {
  std::vector<std::string> words;
  while (true) {
    while (const std::size_t size = blank_at(text)) text.remove_prefix(size);
    if (text.empty() || text.front() == '#') return words;
    const bool is_quoted = text.front() == '"';
    Result<std::string> word = is_quoted ? take_quoted_word(text) : take_bare_word(text);
    if (!word.ok()) return word.status();
    // "read, write"
    if (words.size() == 3 && words.back().ends_with(',')) {
      words.back() += word.value();
    } else if (words.size() == 3 && !is_quoted && word.value().contains(',')) {
      return Status::invalid(printable(word.value()) +
                             ": a line has one prefix, so write a line for each. If the comma "
                             "belongs to the prefix, put the prefix in double quotes");
    } else {
      words.push_back(std::move(word).value());
    }
  }
}

Status take_who(const std::string& kind, const std::string& who, AccessLine& line) {
  if (kind == "cn" || kind == "user") {
    line.kind = kind == "cn" ? AccessLine::Kind::kCommonName : AccessLine::Kind::kUser;
    line.name = who;
    if (!who.empty() && who.size() <= kAccessNameSizeMax && !who.starts_with("CN=")) return {};
    return Status::invalid(fmt::format("behind {} comes a name of 1 to {} bytes, without CN=", kind,
                                       kAccessNameSizeMax));
  }
  if (who.find_first_of(",;") != std::string::npos) {
    return Status::invalid(printable(who) + ": a line has one " + kind +
                           ", so write a line for each");
  }
  if (kind == "net") {
    const Result<net::Network> network = net::Network::parse(who);
    if (network.ok()) line.network = network.value();
    if (network.ok() || !check_host(who).ok()) return network.status();
    return Status::invalid(network.status().reason() + "; a host name needs a 'name' line");
  }
  const Result<net::Address> numeric = net::Address::parse(who, 0);
  line.name = numeric.ok() ? numeric.value().host() : in_lower_case(who);
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '/' && c != '='; };
  // "DNS:a.example", "a.example:7411" and "ann@a.example" would match no certificate.
  const bool is_host = numeric.ok() || who.find_first_of(":@") == std::string::npos;
  if (!who.empty() && is_host && std::ranges::all_of(who, is_plain)) return {};
  return Status::invalid("\"" + printable(who) +
                         "\" is no DNS name or IP address of a certificate's subjectAltName");
}

Status take_rights(const std::string& rights, AccessLine& line) {
  line.is_admin = rights == "admin";
  const bool has_both = rights == "read,write" || rights == "write,read";
  line.may_read = has_both || rights == "read";
  line.may_write = has_both || rights == "write";
  if (line.is_admin || line.may_read || line.may_write) return {};
  return Status::invalid("the rights are read, write, read,write or admin, and not " +
                         printable(rights));
}

Result<AccessLine> access_line_of(const std::vector<std::string>& words) {
  const std::string kind = in_lower_case(words[0]);
  if (kind != "name" && kind != "net" && kind != "cn" && kind != "user") {
    return Status::invalid("a line begins with name, net, cn or user, and not with " +
                           printable(words[0]));
  }
  if (words.size() < 3) return Status::invalid("a line is: name|net|cn|user WHO RIGHTS PREFIX");
  AccessLine line;
  Status status = take_who(kind, words[1], line);
  if (status.ok()) status = take_rights(in_lower_case(words[2]), line);
  if (!status.ok()) return status;
  if (words.size() > 4) return Status::invalid("a line has one prefix; quote one that has blanks");
  if (words.size() == 4) line.prefix = words[3];
  if (line.is_admin && !line.prefix.empty()) {
    return Status::invalid("admin allows everything, and takes no prefix");
  }
  if (!line.is_admin && words.size() == 3) {
    return Status::invalid("the prefix is missing; \"\" is that of all keys");
  }
  if (line.prefix.size() > kLargeBounds.key_size)
    return Status::invalid("the prefix is longer than a key");
  return line;
}

// Empty if there is none. `text` is the whole line.
std::string doubt_about(const AccessLine& line, std::string_view text, const Doubts& doubts) {
  const std::string prefix = in_lower_case(line.prefix);
  if ((prefix == "read" || prefix == "write" || prefix == "admin") &&
      !text.contains('"' + line.prefix + '"')) {
    return fmt::format(
        "{} is taken as the prefix, and not as a right. Write read,write PREFIX, or put this "
        "prefix in double quotes",
        line.prefix);
  }
  if (line.kind != AccessLine::Kind::kUser || !doubts.is_user || doubts.is_user(line.name))
    return {};
  return fmt::format("this rule matches nobody: --users has no user {}{}", printable(line.name),
                     line.name.contains(',') ? ". Write a line for each user" : "");
}

}  // namespace

Result<std::vector<AccessLine>> parse_access_file(std::string bytes, const std::string& file_name,
                                                  Doubts* doubts) {
  const Result<std::string> text = to_plain_text(std::move(bytes));
  if (!text.ok()) return Status::invalid(file_name + ": " + text.status().reason());
  std::vector<AccessLine> lines;
  std::string_view rest = text.value();
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::string_view one = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(one.size() + 1, rest.size()));
    const Result<std::vector<std::string>> words = words_of_line(one);
    if (words.ok() && words.value().empty()) continue;
    Result<AccessLine> line = words.ok() ? access_line_of(words.value()) : words.status();
    if (!line.ok()) {
      return Status::invalid(fmt::format("{}:{}: {}", file_name, number, line.status().reason()));
    }
    if (doubts != nullptr && doubts->warnings.size() < Doubts::kLinesMax) {
      const std::string doubt = doubt_about(line.value(), one, *doubts);
      if (!doubt.empty())
        doubts->warnings.push_back(fmt::format("{}:{}: {}", file_name, number, doubt));
    }
    lines.push_back(std::move(line).value());
  }
  // An editor empties a file before it writes it.
  if (lines.empty()) return Status::invalid(file_name + ": it has no rule, so nobody could call");
  return lines;
}

}  // namespace rkv::access
