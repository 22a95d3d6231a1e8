#include "rkv/coordination/child.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <string_view>

#include "base/bytes.h"

namespace rkv::cli {
namespace {

std::vector<std::string> environment_of(const ChildCommand& command) {
  std::vector<std::string> all;
  for (char** each = environ; *each != nullptr; ++each) {
    const std::string_view name = std::string_view(*each).substr(0, std::strcspn(*each, "="));
    const auto is_same = [name](const auto& variable) { return variable.first == name; };
    if (std::ranges::none_of(command.variables, is_same)) all.emplace_back(*each);
  }
  for (const auto& [name, value] : command.variables)
    all.push_back(fmt::format("{}={}", name, value));
  return all;
}

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// Runs between fork() and exec, in a process that had threads: it must not allocate. Writes errno
// to `failures` if the program cannot be run.
[[noreturn]] void become(const ChildCommand& command, char** words, char** variables, pid_t parent,
                         int failures) {
  if (command.has_own_group) setpgid(0, 0);
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  if (command.input >= 0) dup2(command.input, STDIN_FILENO);
  if (getppid() == parent) execvpe(words[0], words, variables);
  const int error = errno;
  _exit(write(failures, &error, sizeof error) < 0 ? 1 : 0);
}

}  // namespace

Result<pid_t> start_child(const ChildCommand& command) {
  const std::vector<std::string> environment = environment_of(command);
  std::vector<char*> words = pointers_to(command.words);
  std::vector<char*> variables = pointers_to(environment);
  // An ignored SIGCHLD is inherited, and would drop the status.
  std::signal(SIGCHLD, SIG_DFL);
  std::array<int, 2> failures{};
  const pid_t parent = getpid();
  if (pipe2(failures.data(), O_CLOEXEC) != 0) return Status::internal(std::strerror(errno));
  const pid_t child = fork();
  if (child == 0) become(command, words.data(), variables.data(), parent, failures[1]);
  int error = child < 0 ? errno : 0;
  close(failures[1]);
  // The pipe is closed by exec.
  while (child > 0 && read(failures[0], &error, sizeof error) < 0 && errno == EINTR) {
  }
  close(failures[0]);
  if (error == 0) return child;
  if (child > 0) waitpid(child, nullptr, 0);
  return Status(
      error == ENOENT ? StatusCode::kNotFound : StatusCode::kInvalid,
      fmt::format("cannot run {}: {}", printable(command.words.front()), std::strerror(error)));
}

int shell_status_of(int wait_status) {
  constexpr int kSignalBase = 128;
  return WIFEXITED(wait_status) ? WEXITSTATUS(wait_status) : kSignalBase + WTERMSIG(wait_status);
}

}  // namespace rkv::cli
