// Legal calls that are short, and cause much or touch what others rely on. The caller has another
// address than the other clients.

#include <string>
#include <vector>

#include "attack.h"
#include "base/crc32c.h"
#include "scene.h"

namespace rkv::attacks {
namespace {

constexpr std::uint32_t kStatusBusy = 9;
constexpr std::uint32_t kLongValues = 16;  // as many as a transaction may read
enum StepKind : std::uint32_t { kStepGet = 1, kStepPut = 2, kStepAppend = 5 };

Socket heavy_caller(Scene& scene) { return Socket(scene.target().port(), kStranger); }

void expect_ok(Scene& scene, const Answer& answer, const std::string& what) {
  scene.expect(answer.status() == 0U, what + ": " + answer.what + ", status " +
                                          std::to_string(answer.status().value_or(0)));
}

void put_long_values(Scene& scene, Socket& socket) {
  for (std::uint32_t i = 0; i < kLongValues; ++i) {
    expect_ok(scene, socket.ask(put_call(i, std::to_string(i), std::string(1'000'000, 'v'))),
              "PUT");
  }
}

// Without compares. `sequence` is the only one that its client waits for.
std::string txn_of_steps(std::uint64_t client, std::uint64_t sequence, std::uint32_t count,
                         const Bytes& steps) {
  Bytes arguments;
  arguments.hyper(client).hyper(sequence).hyper(sequence).word(0).word(count).raw(steps.str());
  return call({.procedure = kTxn}, arguments.word(0).word(0).hyper(0).word(0).word(0).str());
}

void short_appends(Scene& scene) {
  constexpr int kTransactions = 128;
  Socket socket = heavy_caller(scene);
  put_long_values(scene, socket);
  Bytes steps;
  for (std::uint32_t i = 0; i < kLongValues; ++i) {
    steps.word(kStepAppend).opaque(std::to_string(i)).opaque("x");
  }
  const std::string append = record(txn_of_steps(0, 0, kLongValues, steps));
  for (int round = 0; round < 16 && !scene.failed(); ++round) {
    for (int i = 0; i < kTransactions; ++i) socket.send_all(append);
    for (int i = 0; i < kTransactions && !scene.failed(); ++i) {
      const auto status = read_answer(socket.read_message().value_or("")).status();
      const bool has_run = status == 0U;
      scene.expect(has_run || status == kStatusBusy, "an append was neither run nor refused");
    }
  }
  scene.hold();
}

// A client that began before must still be able to write: its epoch is not over.
void long_results(Scene& scene) {
  constexpr std::uint64_t kClients = 128;
  Socket other = scene.connect();
  Socket socket = heavy_caller(scene);
  put_long_values(scene, socket);
  const auto first_sequence = [&other] {
    const Answer session = other.ask(call({.procedure = kSession}, Bytes().word(0).str()));
    return std::uint64_t{word_at(session.results, 4)} << 32U | word_at(session.results, 8);
  };
  const std::uint64_t sequence = first_sequence();
  const Bytes put = Bytes().word(kStepPut).opaque("short").opaque("v").word(0);
  const Bytes steps = Bytes(put).word(kStepGet).opaque("0").word(1);
  for (std::uint64_t client = 1; client <= kClients && !scene.failed(); ++client) {
    scene.expect_answer(socket, txn_of_steps(client, first_sequence(), 2, steps), "SUCCESS");
  }
  expect_ok(scene, other.ask(txn_of_steps(kClients + 1, sequence, 1, put)), "another's write");
  scene.hold();
}

// One key of "a", "b" and "c", without its value.
Answer ask_page(Socket& socket, std::string_view token) {
  Bytes arguments;
  arguments.opaque("a").opaque("d").word(0).word(1).word(1).word(0).word(0).hyper(0).word(0);
  return socket.ask(call({.procedure = kRange}, arguments.opaque(token).word(0).word(0).str()));
}

// Puts the keys, and returns the token behind the first page.
std::string begin_listing(Scene& scene, Socket& socket) {
  constexpr std::size_t kTokenAt = 64;  // behind the status, one entry, the count and the revision
  for (const char* key : {"a", "b", "c"}) expect_ok(scene, socket.ask(put_call(1, key, "")), "PUT");
  const Answer page = ask_page(socket, "");
  expect_ok(scene, page, "a first page");
  if (page.results.size() < kTokenAt) return {};
  return page.results.substr(kTokenAt, word_at(page.results, kTokenAt - 4));
}

void expect_second_page(Scene& scene, Socket& socket, const std::string& token) {
  expect_ok(scene, socket.ask(put_call(1, "b", "new")), "PUT");
  expect_ok(scene, ask_page(socket, token), "another's listing");
  scene.hold();
}

// Each token is that of another's listing, with a later last key and the right CRC. A server that
// believed it would release the keys before.
void made_up_tokens(Scene& scene) {
  Socket other = scene.connect();
  const std::string token = begin_listing(scene, other);
  const std::size_t key = token.rfind(Bytes().opaque("a").str());
  scene.expect(key != std::string::npos, "the attack did not succeed: a token has no last key");
  if (scene.failed()) return;
  Socket socket = heavy_caller(scene);
  for (const char last : {'b', 'c'}) {
    std::string body = token.substr(4);
    body[key] = last;
    ask_page(socket, Bytes().word(crc32c(0, body)).raw(body).str());
  }
  expect_second_page(scene, other, token);
}

void pinned_listings(Scene& scene) {
  Socket other = scene.connect();
  const std::string token = begin_listing(scene, other);
  Socket socket = heavy_caller(scene);
  for (int i = 0; i < 200 && !scene.failed(); ++i) {
    expect_ok(scene, socket.ask(put_call(1, "c", "")), "PUT");
    ask_page(socket, "");
  }
  expect_second_page(scene, other, token);
}

}  // namespace

std::vector<Attack> caller_attacks() {
  // The history, the unsaved changes, and those that are being saved.
  const Bounds of_long_values = {.memory_growth_max = 512 * kMebibyte};
  return {
      {.name = "short-appends",
       .what = "2,048 TXNs append a byte to each of 16 values of 1 MB",
       .run = short_appends,
       .bounds = of_long_values,
       .rkvd_only = true},
      {.name = "long-results",
       .what = "128 results of 1 MB, each for a new client number",
       .run = long_results,
       .bounds = of_long_values,
       .rkvd_only = true},
      {.name = "made-up-tokens",
       .what = "page tokens that name the listing of another caller",
       .run = made_up_tokens,
       .rkvd_only = true},
      {.name = "pinned-listings",
       .what = "200 listings at different revisions, none finished",
       .run = pinned_listings,
       .rkvd_only = true},
  };
}

}  // namespace rkv::attacks
