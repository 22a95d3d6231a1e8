#include "os/posix/system.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "base/check.h"

namespace rkv::posix {

void fill_random(void* bytes, std::size_t size) {
  RKV_CHECK(size <= 256, "getrandom() gives this many bytes in one piece");
  const ssize_t got = getrandom(bytes, size, 0);
  RKV_CHECK(got == static_cast<ssize_t>(size), "the kernel gives random bytes");
}

std::uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  if (limit.rlim_cur < limit.rlim_max) {
    rlimit raised = limit;
    raised.rlim_cur = limit.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) return raised.rlim_cur;
  }
  return limit.rlim_cur;
}

int take_over_signals() {
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  sigaction(SIGPIPE, &ignore, nullptr);
  sigset_t taken;
  sigemptyset(&taken);
  sigaddset(&taken, SIGTERM);
  sigaddset(&taken, SIGINT);
  sigaddset(&taken, SIGHUP);
  RKV_CHECK(pthread_sigmask(SIG_BLOCK, &taken, nullptr) == 0, "signals can be blocked");
  const int descriptor = signalfd(-1, &taken, SFD_CLOEXEC | SFD_NONBLOCK);
  RKV_CHECK(descriptor >= 0, "there is a descriptor for signals");
  return descriptor;
}

int read_signal(int descriptor) {
  signalfd_siginfo info{};
  const ssize_t size = read(descriptor, &info, sizeof info);
  return size == static_cast<ssize_t>(sizeof info) ? static_cast<int>(info.ssi_signo) : 0;
}

bool forget_cached(int file) {
  if (fsync(file) != 0) return false;
  // If the kernel ignores this advice, the pages stay in memory. That is harmless after the
  // successful fsync().
  [[maybe_unused]] const int advised = posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  return true;
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return error ? path : whole.string();
}

void hide_in_command_line(std::span<char*> arguments, std::string_view secret) {
  if (secret.empty()) return;
  for (char* const argument : arguments) {
    std::string_view before = argument;
    if (!before.ends_with(secret)) continue;
    before.remove_suffix(secret.size());
    if (before.empty() || before.ends_with('='))
      std::fill_n(argument + before.size(), secret.size(), '*');
  }
}

// systemd keeps the data of a dynamic user below a folder that only root may enter.
Status act_as_owner_of(const std::string& path) {
  struct stat about{};
  if (geteuid() != 0 || stat(path.c_str(), &about) != 0 || about.st_uid == 0) return {};
  if (setegid(about.st_gid) != 0 || seteuid(about.st_uid) != 0) {
    return Status::unavailable("cannot act as the owner of " + path + ": " + std::strerror(errno));
  }
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> rights{};
  if (syscall(SYS_capget, &header, rights.data()) == 0) {
    rights[0].effective = rights[0].permitted & CAP_TO_MASK(CAP_DAC_READ_SEARCH);
    syscall(SYS_capset, &header, rights.data());
  }
  return {};
}

}  // namespace rkv::posix
