#include "rkv/coordination/processes.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

namespace rkv::cli {
namespace {

constexpr std::size_t kProcStatSizeMax = 2048;
// Steps from a process up to the caller. A deeper process is reached when its ancestors have died.
constexpr int kAncestorStepsMax = 1000;

struct ProcessFacts {
  Birth birth;
  pid_t parent = 0;
  pid_t group = 0;
  std::uintptr_t arguments_begin = 0;  // addresses; 0: not shown
  std::uintptr_t arguments_end = 0;
};

// `name`: a pid, or "self". Nothing if the process is gone.
template <typename Name>
std::optional<ProcessFacts> facts_of(const Name& name) {
  // The numbers of the fields in proc(5).
  enum : std::size_t { kName = 2, kParent = 4, kGroup = 5, kStart = 22, kBegin = 48, kEnd = 49 };
  const int file = open(fmt::format("/proc/{}/stat", name).c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  std::array<char, kProcStatSizeMax> bytes{};
  const ssize_t size = read(file, bytes.data(), bytes.size() - 1);
  close(file);
  if (size <= 0) return std::nullopt;
  const std::string_view text(bytes.data(), static_cast<std::size_t>(size));
  std::array<std::uint64_t, kEnd + 1> fields{};
  std::size_t at = text.rfind(')');  // the name may have any bytes
  for (std::size_t i = kName + 1; i <= kEnd && (at = text.find(' ', at)) != text.npos; ++i) {
    fields[i] = std::strtoull(&bytes[++at], nullptr, 10);
  }
  return ProcessFacts{{fields[kStart], static_cast<pid_t>(std::strtol(bytes.data(), nullptr, 10))},
                      static_cast<pid_t>(fields[kParent]),
                      static_cast<pid_t>(fields[kGroup]),
                      fields[kBegin],
                      fields[kEnd]};
}

// A parent is read after its child. So if its pid has been reused, it is younger than the child.
bool descends_from(pid_t ancestor, const ProcessFacts& process, Birth oldest) {
  std::optional<ProcessFacts> at = process;
  for (int step = 0; step < kAncestorStepsMax; ++step) {
    if (at->birth < oldest || at->parent == 0) return false;
    if (at->parent == ancestor) return true;
    const std::optional<ProcessFacts> parent = facts_of(at->parent);
    if (parent && parent->birth.ticks <= at->birth.ticks) {
      at = parent;
      continue;
    }
    // An ancestor has ended, and its children have a new parent. Or /proc hides that ancestor.
    const std::optional<ProcessFacts> again = facts_of(at->birth.pid);
    if (again && again->parent == at->parent) return false;
    at = facts_of(process.birth.pid);
    if (!at || at->birth != process.birth) return false;
  }
  return false;
}

// The pid of a child stays in use until the caller reaps it. For others, the open directory stands
// for one process, whatever happens to its pid.
void signal_process(const ProcessFacts& process, int number) {
  const pid_t pid = process.birth.pid;
  if (process.parent == getpid()) {
    kill(pid, number);
    return;
  }
  const int handle = open(fmt::format("/proc/{}", pid).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (handle < 0) return;
  if (birth_of(pid) == process.birth) syscall(SYS_pidfd_send_signal, handle, number, nullptr, 0);
  close(handle);
}

}  // namespace

Birth birth_of(pid_t pid) {
  const std::optional<ProcessFacts> facts = facts_of(pid);
  return facts ? facts->birth : Birth{0, pid};
}

std::size_t signal_descendants(int number, Birth oldest, pid_t spared_group) {
  const pid_t self = getpid();
  // The /proc of another namespace has other pids.
  if (facts_of("self").value_or(ProcessFacts()).birth.pid != self) return 0;
  DIR* const all = opendir("/proc");
  if (all == nullptr) return 0;
  std::vector<ProcessFacts> found;
  while (const dirent* const entry = readdir(all)) {
    const long pid = std::strtol(entry->d_name, nullptr, 10);
    const std::optional<ProcessFacts> process = pid > 0 ? facts_of(pid) : std::nullopt;
    if (!process || (spared_group != 0 && process->group == spared_group)) continue;
    if (!descends_from(self, *process, oldest)) continue;
    found.push_back(*process);
    // SIGKILL goes at once, before the process forks again. Other signals wait for the end of the
    // search, so that they spare what a handler starts.
    if (number == SIGKILL) signal_process(*process, number);
  }
  closedir(all);
  if (number != SIGKILL) {
    for (const ProcessFacts& process : found) signal_process(process, number);
  }
  return found.size();
}

void rename_process(std::string_view name) {
  prctl(PR_SET_NAME, std::string(name).c_str());
  const ProcessFacts self = facts_of("self").value_or(ProcessFacts());
  if (self.arguments_begin == 0 || self.arguments_end <= self.arguments_begin) return;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel gives the address as a number
  char* const arguments = reinterpret_cast<char*>(self.arguments_begin);
  const std::size_t size = self.arguments_end - self.arguments_begin;
  std::fill_n(arguments, size, '\0');
  name.copy(arguments, size - 1);
}

}  // namespace rkv::cli
