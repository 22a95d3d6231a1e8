#include "server/joining/init_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <sstream>
#include <thread>

#include "base/time.h"
#include "os/net/event_loop.h"
#include "os/posix/data_directory.h"

namespace rkv::joining {
namespace {

constexpr const char* kMarkName = "/.init";
constexpr const char* kTakenName = "/.init.taken";
constexpr std::size_t kInitFileSizeMax = 256 << 10;  // bytes that are read
constexpr Duration kTakeTime = seconds(10);          // for rkvd to take the mark
constexpr Duration kAbsenceMax = seconds(120);       // of rkvd after that
constexpr auto kLookPause = std::chrono::milliseconds(50);

// An open file. No link is followed, because --init may run as root in another user's directory.
class OpenFile {
 public:
  OpenFile(const std::string& path, int flags)
      : descriptor_(::open(path.c_str(), flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600)) {}
  ~OpenFile() {
    if (descriptor_ >= 0) close(descriptor_);
  }
  OpenFile(const OpenFile&) = delete;
  OpenFile& operator=(const OpenFile&) = delete;

  int descriptor() const { return descriptor_; }
  // The whole lines, each as its first word and the rest.
  std::vector<std::pair<std::string, std::string>> lines() const {
    std::string bytes(kInitFileSizeMax, '\0');
    bytes.resize(std::max<ssize_t>(0, pread(descriptor_, bytes.data(), bytes.size(), 0)));
    std::istringstream whole(bytes.substr(0, bytes.rfind('\n') + 1));
    std::vector<std::pair<std::string, std::string>> all;
    for (std::string word, text; std::getline(whole, word, ' ') && std::getline(whole, text);) {
      std::ranges::replace_if(text, [](char c) { return c >= 0 && (c < ' ' || c == '\x7f'); }, '?');
      all.emplace_back(word, text);
    }
    return all;
  }

 private:
  const int descriptor_;
};

Status not_founded(const std::string& why) {
  return Status::unavailable("--init has founded nothing: " + why);
}

// Follows a mark. Nothing: a start of rkvd has voided it.
std::optional<Status> follow_mark(const OpenFile& file, const std::string& data_dir,
                                  TimePoint take_by,
                                  const std::function<void(const std::string& line)>& show) {
  std::size_t shown = 0;
  timespec touched{};
  TimePoint touched_at = net::EventLoop::read_clock();
  for (;; std::this_thread::sleep_for(kLookPause)) {
    struct stat about{};
    const bool is_removed = fstat(file.descriptor(), &about) != 0 || about.st_nlink == 0;
    const auto lines = file.lines();
    for (; shown < lines.size(); ++shown) {
      const auto& [word, text] = lines[shown];
      if (word == "failed") return not_founded(text);
      if (word != "host") show(text);
      if (word == "done") return Status();
    }
    if (is_removed && lines.empty()) return std::nullopt;
    if (is_removed) return Status::unavailable("data directory " + data_dir + " was emptied");
    const TimePoint now = net::EventLoop::read_clock();
    if (lines.empty() && now >= take_by && unlink((data_dir + kMarkName).c_str()) == 0) {
      return std::nullopt;
    }
    if (std::exchange(touched.tv_sec, about.st_mtim.tv_sec) != about.st_mtim.tv_sec) {
      touched_at = now;
    }
    if (now < touched_at + kAbsenceMax) continue;
    return Status::unavailable("rkvd has stopped: start it again, and see its log");
  }
}

}  // namespace

InitFile::InitFile(std::string data_dir)
    : mark_(data_dir + kMarkName), taken_(std::move(data_dir) + kTakenName) {
  unlink(mark_.c_str());
}

bool InitFile::take_mark() const {
  return !is_taken() && rename(mark_.c_str(), taken_.c_str()) == 0;
}

bool InitFile::is_taken() const { return ::access(taken_.c_str(), F_OK) == 0; }

void InitFile::add_hosts(const std::vector<std::string>& names) const {
  for (const std::string& name : names) append("host", name);
}

std::vector<std::string> InitFile::hosts() const {
  std::vector<std::string> names;
  for (const auto& [word, text] : OpenFile(taken_, O_RDONLY).lines()) {
    if (word == "host") names.push_back(text);
  }
  return names;
}

void InitFile::say(std::string_view text) const { append("say", text); }

void InitFile::touch() const { utimensat(AT_FDCWD, taken_.c_str(), nullptr, AT_SYMLINK_NOFOLLOW); }

void InitFile::end(const Status& status, std::string_view text) const {
  append(status.ok() ? "done" : "failed", status.ok() ? text : status.reason());
  unlink(taken_.c_str());
}

void InitFile::append(std::string_view word, std::string_view text) const {
  std::string line = std::string(word) + ' ' + std::string(text);
  std::ranges::replace(line, '\n', ' ');
  line += '\n';
  const OpenFile file(taken_, O_WRONLY | O_APPEND);
  [[maybe_unused]] const ssize_t written = write(file.descriptor(), line.data(), line.size());
}

Status run_init(const std::string& data_dir,
                const std::function<void(const std::string& line)>& show) {
  const std::string directory = "data directory " + data_dir;
  const std::string mark = data_dir + kMarkName;
  const TimePoint take_by = net::EventLoop::read_clock() + kTakeTime;
  for (; net::EventLoop::read_clock() < take_by; std::this_thread::sleep_for(kLookPause)) {
    struct stat about{};
    // An rkvd that has just been started makes the directory in a moment.
    if (stat(data_dir.c_str(), &about) != 0 && errno == ENOENT) continue;
    const Result<posix::DataDirectory::Content> content =
        posix::DataDirectory::look_at(data_dir, data_dir);
    if (!content.ok()) return not_founded(content.status().reason());
    if (content.value() == posix::DataDirectory::Content::kReplica) {
      return not_founded(directory + " has a replica already. 'rkv member list' shows its cluster");
    }
    unlink(mark.c_str());
    const OpenFile file(mark, O_RDONLY | O_CREAT | O_EXCL);
    if (file.descriptor() < 0 && errno == EEXIST) continue;
    if (file.descriptor() < 0) {
      return not_founded(directory + " cannot be written: " + std::strerror(errno));
    }
    // rkvd must be able to append, whichever user it has. The content gives nobody a right.
    fchmod(file.descriptor(), 0666);
    if (const auto outcome = follow_mark(file, data_dir, take_by, show)) return *outcome;
  }
  return not_founded("no rkvd waits in " + directory + ". Start it first, with --name and --join");
}

}  // namespace rkv::joining
