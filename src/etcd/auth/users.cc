#include "etcd/auth/users.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <optional>
#include <ranges>
#include <sstream>
#include <utility>

#include "base/bytes.h"
#include "base/parse_number.h"
#include "base/plain_text.h"
#include "model/access/access_file.h"
#include "model/access/users_file.h"

namespace rkv::etcd {
namespace {

// How a hash begins, and the length of its part behind the last $.
constexpr std::array<std::pair<std::string_view, std::size_t>, 6> kHashKinds = {
    {{"$2a$", 53}, {"$2b$", 53}, {"$2y$", 53}, {"$5$", 43}, {"$6$", 86}, {"$y$", 43}}};

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

bool is_crypt_base64(std::string_view text) {
  return std::ranges::all_of(
      text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '/'; });
}

// Whether crypt(3) can give this hash, which is of a known kind. crypt(5) has the formats.
bool can_match(std::string_view hash) {
  constexpr std::string_view kRounds = "rounds=";
  constexpr std::size_t kShaSaltSizeMax = 16;
  std::vector<std::string> parts;
  std::istringstream text(std::string(hash.substr(1)));
  for (std::string part; std::getline(text, part, '$');) parts.push_back(part);
  if (parts.size() < 3 || parts.size() > 4 || !is_crypt_base64(parts.back())) return false;
  const bool has_options = parts.size() == 4;
  const std::string& first = parts[1];
  const std::string& salt = parts[parts.size() - 2];
  if (parts[0].starts_with('2'))
    return !has_options && first.size() == 2 && parse_number(first, 4, 31);
  if (parts[0] == "y") return has_options && !first.empty() && is_crypt_base64(first + salt);
  if (has_options != first.starts_with(kRounds)) return false;
  if (has_options && !parse_number(first.substr(kRounds.size()), 1000, 999'999'999)) return false;
  return salt.size() <= kShaSaltSizeMax && salt.find_first_of(" \t!*:;\\") == std::string::npos;
}

std::string why_dead(const User& user) {
  return fmt::format("the user {} can never log in: {}", printable(user.name),
                     user.hash.contains(':')
                         ? "the line has a second colon. Give each user a line of its own"
                         : "no password has this hash. Make it with 'htpasswd -B -C 10'");
}

Result<User> user_of_line(std::string_view line) {
  const std::size_t colon = line.find(':');
  if (colon == 0 || colon > access::kAccessNameSizeMax)
    return Status::invalid("a line is NAME:HASH");
  User user{std::string(without_blanks(line.substr(0, colon))),
            std::string(without_blanks(line.substr(colon + 1))),
            {}};
  const auto is_its_kind = [&hash = user.hash](const auto& kind) {
    return hash.starts_with(kind.first) && hash.size() - hash.rfind('$') - 1 == kind.second;
  };
  if (std::ranges::none_of(kHashKinds, is_its_kind)) {
    return Status::invalid(
        "this is no whole hash of bcrypt, yescrypt or SHA-2: make it with 'htpasswd -B -C 10'");
  }
  return user;
}

// Takes the secret if the comment has its mark. A mistake in that line must not pass as a comment,
// because the tokens would then follow from the hashes alone.
Status take_secret(std::string_view comment, std::string& secret) {
  using access::kTokenSecretMark;
  if (!in_lower_case(comment).contains(kTokenSecretMark)) return {};
  if (!secret.empty()) return Status::invalid("the secret of the tokens comes twice");
  const std::string_view words = without_blanks(comment.substr(1));
  if (words.starts_with(kTokenSecretMark)) {
    secret = from_hex(without_blanks(words.substr(kTokenSecretMark.size()))).value_or("");
  }
  if (secret.size() == access::kTokenSecretSize) return {};
  return Status::invalid(
      fmt::format("the line of the secret is '# {} HEX', with the output of 'openssl rand -hex {}'",
                  kTokenSecretMark, access::kTokenSecretSize));
}

// `secret` is empty if the file has none.
std::string token_of(const User& user, std::string_view secret) {
  const std::string digest = keyed_digest(user.hash, "rkv-etcd token 1" + user.name);
  return to_hex(user.name) + "." + to_hex(secret.empty() ? digest : keyed_digest(secret, digest));
}

}  // namespace

Result<Users> Users::parse(std::string bytes, const std::string& file_name) {
  const Result<std::string> text = to_plain_text(std::move(bytes));
  if (!text.ok()) return Status::invalid(file_name + ": " + text.status().reason());
  Users users;
  std::string secret;
  std::istringstream lines(text.value());
  std::string whole;
  for (std::size_t number = 1; std::getline(lines, whole); ++number) {
    const std::string_view line = without_blanks(whole);
    if (line.empty()) continue;
    const std::string place = fmt::format("{}:{}: ", file_name, number);
    const Status status =
        line.starts_with('#') ? take_secret(line, secret) : users.add(line, place);
    if (!status.ok()) return Status::invalid(place + status.reason());
  }
  // An editor empties a file before it writes it.
  if (users.empty()) return Status::invalid(file_name + ": it has no user");
  if (secret.empty()) {
    users.why_weak_ = fmt::format(
        "{0}: it has no secret for the tokens, so a hash is as good as a login; add one with: echo "
        "\"# {1} $(openssl rand -hex {2})\" >>{0}",
        file_name, access::kTokenSecretMark, access::kTokenSecretSize);
  }
  for (auto& [name, user] : users.by_name_) user.token = token_of(user, secret);
  return users;
}

Status Users::add(std::string_view line, const std::string& place) {
  const Result<User> user = user_of_line(line);
  if (!user.ok()) return user.status();
  if (!can_match(user.value().hash) && dead_lines_.size() < access::Doubts::kLinesMax) {
    dead_lines_.push_back(place + why_dead(user.value()));
  }
  if (by_name_.emplace(user.value().name, user.value()).second) return {};
  return Status::invalid("this user comes twice");
}

std::vector<std::string> Users::names() const {
  return by_name_ | std::views::keys | std::ranges::to<std::vector>();
}

const User* Users::named(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : &found->second;
}

const User* Users::named_by(std::string_view token) const {
  return named(from_hex(token.substr(0, token.find('.'))).value_or(""));
}

const User* Users::with_token(std::string_view token) const {
  const User* const user = named_by(token);
  return user != nullptr && is_same_secret(user->token, token) ? user : nullptr;
}

std::string keyed_digest(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size);
  RKV_CHECK(size != 0, "OpenSSL has HMAC");
  return {digest.begin(), digest.begin() + size};
}

bool is_same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

}  // namespace rkv::etcd
