#include "process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace rkv::launch {
namespace {

constexpr int kFailedToStart = 127;
constexpr std::size_t kLogEndBytes = 4000;

// Runs in the child between fork() and exec().
[[noreturn]] void become(const std::vector<char*>& arguments, const char* log, pid_t parent,
                         std::size_t descriptors_max) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(kFailedToStart);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) std::signal(signal, SIG_DFL);
  const int output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  const int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
  dup2(input, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  if (descriptors_max > 0) {
    const rlimit limit{descriptors_max, descriptors_max};
    setrlimit(RLIMIT_NOFILE, &limit);
  }
  execvp(arguments.front(), arguments.data());
  _exit(kFailedToStart);
}

std::size_t kibibytes_of(const std::string& status, const std::string& name) {
  const std::size_t at = status.find("\n" + name + ":");
  return at == std::string::npos ? 0 : std::stoul(status.substr(at + name.size() + 2)) * 1024;
}

std::string read_all(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

Process::Process(Command command) : command_(std::move(command)) { start(command_.first_words); }

void Process::start(const std::vector<std::string>& more_words) {
  std::vector<char*> words;
  for (const auto* part : {&command_.words, &more_words}) {
    for (const std::string& word : *part) words.push_back(const_cast<char*>(word.c_str()));
  }
  words.push_back(nullptr);
  const pid_t parent = getpid();
  pid_ = fork();
  if (pid_ < 0) throw std::runtime_error(std::string("fork: ") + std::strerror(errno));
  if (pid_ == 0) become(words, command_.log.c_str(), parent, command_.descriptors_max);
  ended_ = false;
}

void Process::kill() {
  if (std::exchange(ended_, true)) return;
  ::kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

void Process::start_again() {
  kill();
  start({});
}

bool Process::running() {
  if (!ended_ && waitpid(pid_, nullptr, WNOHANG) == pid_) ended_ = true;
  return !ended_;
}

std::string Process::log_end() const {
  const std::string log = read_all(command_.log);
  return log.substr(log.size() - std::min(log.size(), kLogEndBytes));
}

double Process::cpu_seconds() const {
  clockid_t clock{};
  timespec used{};
  if (clock_getcpuclockid(pid_, &clock) != 0 || clock_gettime(clock, &used) != 0) return 0;
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

std::string Process::proc(const char* file) const {
  return "/proc/" + std::to_string(pid_) + "/" + file;
}

Usage Process::usage() const {
  Usage usage;
  const std::string status = read_all(proc("status"));
  usage.memory = kibibytes_of(status, "VmRSS");
  usage.memory_peak = kibibytes_of(status, "VmHWM");
  usage.cpu_seconds = cpu_seconds();
  std::error_code gone;
  for (const auto& task : std::filesystem::directory_iterator(proc("task"), gone)) {
    // Nanoseconds on a processor, then nanoseconds of waiting for one.
    std::istringstream times(read_all(task.path().string() + "/schedstat"));
    double ran_ns = 0;
    double waited_ns = 0;
    times >> ran_ns >> waited_ns;
    usage.waited_seconds += waited_ns / 1e9;
  }
  const std::filesystem::directory_iterator open_files(proc("fd"), gone);
  usage.descriptors = static_cast<std::size_t>(std::distance(begin(open_files), end(open_files)));
  return usage;
}

double Process::main_thread_seconds() const {
  double ran_ns = 0;
  std::istringstream(read_all(proc("schedstat"))) >> ran_ns;
  return ran_ns / 1e9;
}

void Process::reset_memory_peak() const { std::ofstream(proc("clear_refs")) << "5"; }

void run_to_end(Command command) {
  Process process(std::move(command));
  int status = 0;
  process.ended_ = waitpid(process.pid_, &status, 0) == process.pid_;
  if (!process.ended_ || status != 0) {
    throw std::runtime_error(process.command_.words.front() + " has failed: " + process.log_end());
  }
}

}  // namespace rkv::launch
