#include "rkv/bulk/load_users.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "formats/backup/snapshot_source.h"
#include "formats/etcd_snapshot/accounts.h"
#include "formats/etcd_snapshot/gateway_files.h"
#include "model/access/users_file.h"
#include "os/posix/system.h"
#include "rkv/io/output.h"
#include "rkv/io/spool.h"

namespace rkv::cli {
namespace {

// New files in one folder, which only their owner may read. Unless keep() succeeds, the destructor
// removes them, and the folder if it is new too.
class PrivateFiles {
 public:
  explicit PrivateFiles(std::string folder) : folder_(std::move(folder)) {}
  ~PrivateFiles() {
    for (const std::string& path : made_) unlink(path.c_str());
    if (is_new_folder_) rmdir(folder_.c_str());
  }
  PrivateFiles(const PrivateFiles&) = delete;
  PrivateFiles& operator=(const PrivateFiles&) = delete;

  std::string path_of(std::string_view name) const { return std::filesystem::path(folder_) / name; }

  Status make_folder() {
    is_new_folder_ = mkdir(folder_.c_str(), S_IRWXU) == 0;
    return is_new_folder_ || errno == EEXIST ? Status() : input::system_failure(folder_, errno);
  }

  // kInvalid if the name exists, also as a link.
  Status add(std::string_view name, std::string_view bytes) {
    const std::string path = path_of(name);
    const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, kMode);
    if (file < 0 && errno != EEXIST) return input::system_failure(path, errno);
    if (file < 0) {
      return Status::invalid(printable(path, 300) +
                             " exists, and --users-to overwrites nothing: name another DIR");
    }
    made_.push_back(path);
    const bool is_written = fchmod(file, kMode) == 0 && write_all(file, bytes) && fsync(file) == 0;
    return close_with(file, is_written, path);
  }

  Status keep() {
    const int folder = open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) return input::system_failure(folder_, errno);
    if (Status status = close_with(folder, fsync(folder) == 0, folder_); !status.ok())
      return status;
    made_.clear();
    is_new_folder_ = false;
    return {};
  }

 private:
  static constexpr mode_t kMode = S_IRUSR | S_IWUSR;

  static bool write_all(int file, std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t count = write(file, bytes.data(), bytes.size());
      if (count < 0 && errno != EINTR) return false;
      if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
  }

  // Unless `is_good`, errno has the reason.
  static Status close_with(int file, bool is_good, const std::string& path) {
    Status status = is_good ? Status() : input::system_failure(path, errno);
    close(file);
    return status;
  }

  const std::string folder_;
  bool is_new_folder_ = false;
  std::vector<std::string> made_;
};

// Each other option of load is about keys.
Status check_options_of_users(const Options& options, const std::string& folder) {
  if (folder.empty()) return Status::invalid("--users-to needs the name of a DIR");
  for (const GivenOption& given : options.given) {
    if (given.spec->commands.empty() || given.is("users-to")) continue;
    return Status::invalid("--users-to loads no keys, and goes without " + given.shown);
  }
  return {};
}

Result<snapshot::BoltFile> open_file_of_etcd(const std::string& path) {
  const Result<std::unique_ptr<input::InputFile>> file =
      path == "-" ? input::InputFile::standard_input() : input::InputFile::open(path);
  if (!file.ok()) return Status::invalid(file.status().reason());
  input::TextInput text(*file.value());
  const Result<std::string> beginning = backup::read_beginning(text);
  if (!beginning.ok()) return beginning.status();
  if (!snapshot::is_snapshot(beginning.value())) {
    return Status::invalid(
        "this is no snapshot of etcd, and nothing else has users: --users-to needs the file of "
        "'etcdctl snapshot save', or a member's db");
  }
  Result<snapshot::Source> source =
      backup::source_of_snapshot(*file.value(), text, beginning.value(), spool_folder());
  if (!source.ok()) return source.status();
  return snapshot::BoltFile::open(std::move(source).value());
}

// Also prints the warnings about the snapshot.
Result<snapshot::GatewayFiles> translate_users(const std::string& path) {
  const Result<snapshot::BoltFile> file = open_file_of_etcd(path);
  if (!file.ok()) return file.status();
  const Result<snapshot::Accounts> accounts = snapshot::read_accounts(file.value());
  if (!accounts.ok()) return accounts.status();
  if (accounts.value().users.empty()) {
    return Status::invalid("the snapshot has no users, so the gateway needs no files for them");
  }
  if (!file.value().has_digest() || file.value().has_torn_meta()) {
    write_error(
        "load: this file may lack etcd's last changes, such as a revoked right. Prefer one of "
        "'etcdctl snapshot save'");
  }
  if (!accounts.value().is_enabled) {
    write_error(
        "load: etcd had authentication off, and served everybody. With these files, the gateway "
        "refuses each client that does not log in");
  }
  std::string secret(access::kTokenSecretSize, '\0');
  posix::fill_random(secret.data(), secret.size());
  return snapshot::gateway_files_of(accounts.value(), secret);
}

void write_notes_of(const snapshot::GatewayFiles& files) {
  for (const std::string& line : files.left_out) write_error("load: left out: " + line);
  for (const std::string& name : files.common_names) {
    write_error(fmt::format(
        "load: the user \"{}\" has no password, so its rights go to a certificate with that common "
        "name. The gateway needs etcd's --trusted-ca-file as --tls-ca",
        printable(name, 300)));
  }
}

// The gateway refuses a file without a user or without a rule, so none is written.
Status save_gateway_files(const snapshot::GatewayFiles& files, PrivateFiles& folder) {
  if (files.rules == 0) return Status::invalid("no user has a right that a rule can express");
  Status status = folder.make_folder();
  if (status.ok() && files.passwords > 0) status = folder.add("users", files.users);
  if (status.ok()) status = folder.add("access", files.access);
  return status.ok() ? folder.keep() : status;
}

void write_saved(const snapshot::GatewayFiles& files, const PrivateFiles& folder,
                 OutputFormat format) {
  if (format == OutputFormat::kJson) {
    return write_done(to_text(
        {{"users", files.passwords}, {"rules", files.rules}, {"left_out", files.left_out}}));
  }
  const std::string of_users = files.passwords == 0
                                   ? "no user has a password, so the gateway needs no --users"
                                   : fmt::format("{} in {}", counted(files.passwords, "user"),
                                                 on_one_line(folder.path_of("users")));
  write_done(fmt::format("{} in {}; {}; {} left out\n", counted(files.rules, "rule"),
                         on_one_line(folder.path_of("access")), of_users, files.left_out.size()));
}

}  // namespace

ExitStatus run_load_users(const Options& options) {
  const std::string folder_name = options.users_folder.value_or("");
  if (const Status status = check_options_of_users(options, folder_name); !status.ok()) {
    return report_not_tried("load", status);
  }
  const std::string& argument = options.arguments[0];
  const Result<snapshot::GatewayFiles> files =
      translate_users(options.literal_value && argument == "-" ? "./-" : argument);
  if (!files.ok()) return report_not_tried("load", files.status());
  write_notes_of(files.value());
  PrivateFiles folder(folder_name);
  if (const Status status = save_gateway_files(files.value(), folder); !status.ok()) {
    return report_not_tried("load", status);
  }
  write_saved(files.value(), folder, options.format);
  return kExitOk;
}

}  // namespace rkv::cli
