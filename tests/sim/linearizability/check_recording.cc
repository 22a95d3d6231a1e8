// Checks recorded recordings for linearizability.
//
//   tests check-history [--steps N] FILE...
//
// The files are one recording, in the format of recording_file.h. Prints whether it is
// linearizable. If its answers have slots, also prints whether the slots can be true
// (sequential.h). Exit status: 0 all is well; 1 something is not; 2 not known, because N steps for
// a key or group of keys (4000000) were not enough; 3 a file cannot be read or the command line is
// wrong.

#include <array>
#include <charconv>
#include <cstdio>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "checker.h"
#include "programs.h"
#include "recording_file.h"
#include "sequential.h"

namespace {

using namespace rkv;

constexpr int kExitWrong = 1;
constexpr int kExitNotDecided = 2;
constexpr int kExitFailure = 3;

int fail(const std::string& reason) {
  std::fprintf(stderr, "check_history: %s\n", reason.c_str());
  return kExitFailure;
}

Status add_file(const std::string& path, linearizability::Recording& recording) {
  std::ifstream stream(path, std::ios::binary);
  std::string text;
  std::array<char, 65536> part{};
  while (stream) {
    stream.read(part.data(), part.size());
    text.append(part.data(), static_cast<std::size_t>(stream.gcount()));
  }
  if (!stream.is_open() || stream.bad()) return Status::invalid(path + " cannot be read");
  Result<linearizability::Recording> parsed = linearizability::parse_recording(text, path);
  if (!parsed.ok()) return parsed.status();
  for (linearizability::Operation& operation : parsed.value())
    recording.push_back(std::move(operation));
  return {};
}

int report_exit_status(const linearizability::Report& report) {
  switch (report.verdict) {
    case linearizability::Verdict::kLinearizable:
      std::printf("linearizable: ");
      break;
    case linearizability::Verdict::kNotLinearizable:
      std::printf("NOT LINEARIZABLE: ");
      break;
    case linearizability::Verdict::kUnknown:
      std::printf("UNDECIDED: ");
      break;
  }
  std::printf("%zu operations on %zu keys, %llu steps\n", report.operations, report.keys,
              static_cast<unsigned long long>(report.steps));
  if (!report.explanation.empty()) std::printf("%s\n", report.explanation.c_str());
  if (report.verdict == linearizability::Verdict::kNotLinearizable) return kExitWrong;
  return report.verdict == linearizability::Verdict::kUnknown ? kExitNotDecided : 0;
}

// Prints whether the slots in the answers can be true.
bool report_slots(const linearizability::SequentialReport& report) {
  if (report.positions == 0) return true;
  std::printf("%s: %zu answers with slots, %zu values read\n",
              report.holds ? "slots fit" : "SLOTS DO NOT FIT", report.positions, report.values);
  if (!report.holds) std::printf("%s\n", report.explanation.c_str());
  return report.holds;
}

}  // namespace

int tests::check_recording(int argc, char** argv) {
  std::vector<std::string_view> arguments(argv + 1, argv + argc);
  linearizability::CheckOptions options;
  if (arguments.size() >= 2 && arguments[0] == "--steps") {
    const std::string_view number = arguments[1];
    const auto [end, error] =
        std::from_chars(number.data(), number.data() + number.size(), options.steps_max);
    if (error != std::errc() || end != number.data() + number.size()) {
      return fail("--steps takes a number, not " + std::string(number));
    }
    arguments.erase(arguments.begin(), arguments.begin() + 2);
  }
  if (arguments.empty() || arguments[0].starts_with("--")) {
    return fail("usage: check_history [--steps N] FILE...");
  }
  linearizability::Recording recording;
  for (const std::string_view path : arguments) {
    const Status added = add_file(std::string(path), recording);
    if (!added.ok()) return fail(added.reason());
  }
  const int exit_status = report_exit_status(linearizability::check(recording, options));
  return report_slots(linearizability::check_sequential(recording)) ? exit_status : kExitWrong;
}
