// Fuzz targets without a fuzzer, and their kept inputs (corpus.h).
//
//   tests fuzz replay TARGET CORPUS MUTATIONS   runs a target on its seeds, on the inputs of the
//                                               file CORPUS, and on so many mutations of each, the
//                                               same ones every time
//   tests fuzz unpack TARGET CORPUS DIRECTORY   writes all these inputs as files, for libFuzzer
//   tests fuzz pack TARGET CORPUS DIRECTORY     makes CORPUS anew from the files of DIRECTORY,
//                                               without seeds; inputs that have a name stay
//   tests fuzz targets                          names the targets
//
// When a target aborts, `replay` leaves the input in the file "crash" of the working directory,
// which the target's libFuzzer program takes as its argument.

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "corpus.h"
#include "fuzz.h"
#include "heap.h"
#include "programs.h"

namespace rkv::fuzz {
namespace {

constexpr std::size_t kInputSizeMax = 1 << 20;
constexpr unsigned kEditsMax = 4;
constexpr int kUsage = 2;

int fail(const std::string& reason, int status = EXIT_FAILURE) {
  fmt::print(stderr, "tests fuzz: {}\n", reason);
  return status;
}

// The input that is being run, for the signal handler.
std::string_view current_input;

void keep_input(int signal_number) {
  const int file = open("crash", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (file >= 0) {
    [[maybe_unused]] const ssize_t size = write(file, current_input.data(), current_input.size());
    close(file);
  }
  std::signal(signal_number, SIG_DFL);
  std::raise(signal_number);
}

void run(const Target& target, std::string_view input) {
  const ExactCopy copy(input);
  current_input = copy.view();
  target.run(copy.view());
}

// Edits inputs as a fuzzer does that sees no coverage. mt19937 is the same everywhere; the
// distributions of <random> are not, so they are not used.
class Mutator {
 public:
  explicit Mutator(const std::vector<Input>& corpus) : corpus_(corpus) {}

  std::string mutate(std::string input) {
    for (std::size_t edits = 1 + below(kEditsMax); edits > 0; --edits) edit(&input);
    if (input.size() > kInputSizeMax) input.resize(kInputSizeMax);
    return input;
  }

 private:
  std::size_t below(std::size_t bound) { return bound == 0 ? 0 : random_() % bound; }

  void edit(std::string* input) {
    const std::size_t at = below(input->size() + 1);
    switch (below(7)) {
      case 0:  // flip a bit
        if (at < input->size()) (*input)[at] = static_cast<char>((*input)[at] ^ 1 << below(8));
        break;
      case 1:  // another byte
        if (at < input->size()) (*input)[at] = static_cast<char>(below(256));
        break;
      case 2:
        input->insert(at, 1 + below(8), static_cast<char>(below(256)));
        break;
      case 3:
        input->erase(at, 1 + below(8));
        break;
      case 4:
        input->resize(at);
        break;
      case 5:
        overwrite_word(input, at);
        break;
      default:  // go on as another one does
        const std::string& other = corpus_[below(corpus_.size())].bytes;
        input->replace(at, std::string::npos, other, below(other.size() + 1), std::string::npos);
        break;
    }
  }

  // A number that is at the edge of something, as XDR has it.
  void overwrite_word(std::string* input, std::size_t at) {
    constexpr std::array<std::uint32_t, 12> kNumbers = {
        0, 1, 2, 4, 16, 17, 400, 401, 1024, 0x7FFFFFFF, 0x80000000, 0xFFFFFFFF};
    const std::uint32_t number = kNumbers[below(kNumbers.size())];
    at -= at % 4;
    for (std::size_t i = 0; i < 4 && at + i < input->size(); ++i) {
      (*input)[at + i] = static_cast<char>(number >> (24 - 8 * i));
    }
  }

  const std::vector<Input>& corpus_;
  std::mt19937 random_{20261121};
};

// The seeds, named seed-N, and behind them what the file has.
Result<std::vector<Input>> all_inputs(const Target& target, const std::string& corpus) {
  std::vector<Input> inputs;
  auto seeds = make_seeds();
  for (std::string& seed : seeds[target.name]) {
    inputs.push_back({std::move(seed), fmt::format("seed-{}", inputs.size())});
  }
  Result<std::vector<Input>> kept = read_corpus(corpus);
  if (!kept.ok()) return kept;
  std::move(kept.value().begin(), kept.value().end(), std::back_inserter(inputs));
  return inputs;
}

// If heap_in_use() asks the wrong allocator, the memory checks of the targets cannot fail.
bool is_heap_counted() {
  const std::size_t before = heap_in_use();
  void* volatile block = std::malloc(kInputSizeMax);  // volatile: the compiler must keep the call
  const std::size_t after = heap_in_use();
  std::free(block);
  return after >= before + kInputSizeMax;
}

int replay(const Target& target, const std::vector<Input>& inputs, std::string_view count) {
  std::size_t mutations = 0;
  if (std::from_chars(count.data(), count.data() + count.size(), mutations).ec != std::errc()) {
    return fail("MUTATIONS is a number", kUsage);
  }
  if (!is_heap_counted()) return fail("heap.h does not know the allocator of this program");
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    std::signal(number, keep_input);
  }
  for (const Input& input : inputs) run(target, input.bytes);
  Mutator mutator(inputs);
  for (const Input& input : inputs) {
    for (std::size_t i = 0; i < mutations; ++i) run(target, mutator.mutate(input.bytes));
  }
  fmt::print("{} inputs, {} mutations\n", inputs.size(), inputs.size() * mutations);
  return EXIT_SUCCESS;
}

int unpack(const std::vector<Input>& inputs, const std::filesystem::path& directory) {
  std::filesystem::create_directories(directory);
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    const std::string& name = inputs[i].name;
    std::ofstream file(directory / (name.empty() ? fmt::format("kept-{}", i) : name),
                       std::ios::binary);
    file << inputs[i].bytes;
    if (!file.flush()) return fail(directory.string() + " cannot be written to");
  }
  return EXIT_SUCCESS;
}

int pack(const std::vector<Input>& before, const std::string& corpus,
         const std::filesystem::path& directory) {
  std::vector<Input> packed;
  std::set<std::string> known;  // seeds, and what is in `packed`
  for (const Input& input : before) {
    if (input.name.empty()) continue;
    if (known.insert(input.bytes).second && !input.name.starts_with("seed-")) {
      packed.push_back(input);
    }
  }
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    std::ifstream file(entry.path(), std::ios::binary);
    std::string bytes{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
    if (known.insert(bytes).second) packed.push_back({std::move(bytes), ""});
  }
  fmt::print("{}: {} inputs\n", corpus, packed.size());
  const Status written = write_corpus(corpus, std::move(packed));
  return written.ok() ? EXIT_SUCCESS : fail(written.reason());
}

int run_command(const std::vector<std::string>& arguments) {
  if (arguments.size() == 1 && arguments[0] == "targets") {
    for (const Target& target : targets()) fmt::print("{}\n", target.name);
    return EXIT_SUCCESS;
  }
  if (arguments.size() != 4) {
    return fail("usage: tests fuzz replay|unpack|pack TARGET CORPUS MUTATIONS|DIRECTORY", kUsage);
  }
  const auto& all = targets();
  const auto target = std::find_if(all.begin(), all.end(),
                                   [&](const Target& each) { return each.name == arguments[1]; });
  if (target == all.end()) return fail("there is no target " + arguments[1], kUsage);
  const auto inputs = all_inputs(*target, arguments[2]);
  if (!inputs.ok()) return fail(inputs.status().reason());
  if (arguments[0] == "replay") return replay(*target, inputs.value(), arguments[3]);
  if (arguments[0] == "unpack") return unpack(inputs.value(), arguments[3]);
  if (arguments[0] == "pack") return pack(inputs.value(), arguments[2], arguments[3]);
  return fail("there is no command " + arguments[0], kUsage);
}

}  // namespace
}  // namespace rkv::fuzz

int rkv::tests::run_fuzz(int argc, char** argv) {
  return rkv::fuzz::run_command({argv + 1, argv + argc});
}
