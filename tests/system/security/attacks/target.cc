#include "target.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>

#include "deadline.h"
#include "socket.h"

namespace rkv::attacks {
namespace {

constexpr Duration kStartLimit{20'000};
constexpr Duration kStartPause{10};

std::string make_directory() {
  std::string path = (std::filesystem::temp_directory_path() / "rkv-attacks.XXXXXX").string();
  if (mkdtemp(path.data()) == nullptr) throw std::runtime_error("cannot make " + path);
  return path;
}

}  // namespace

const char* to_string(Kind kind) { return kind == Kind::kRkvd ? "rkvd" : "stock"; }

Target::Target(Kind kind, const std::string& programs, const Setup& setup)
    : kind_(kind), has_tls_(setup.tls), directory_(make_directory()) {
  start(programs, setup);
  for (std::size_t i = 0; i < replicas_.size(); ++i) wait_until_answering(i);
}

Target::~Target() {
  replicas_.clear();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

Socket Target::connect(std::size_t replica, int receive_size) const {
  Socket socket(port(replica), "127.0.0.1", receive_size);
  if (has_tls_) socket.start_tls();
  return socket;
}

bool Target::running() {
  return std::ranges::all_of(replicas_, [](const auto& each) { return each.process->running(); });
}

std::string Target::log_end() const {
  std::string ends;
  for (const launch::Member& replica : replicas_) ends += replica.process->log_end();
  return ends;
}

void Target::start(const std::string& programs, const Setup& setup) {
  if (kind_ == Kind::kStock) {
    launch::Member& server = replicas_.emplace_back();
    server.port = launch::free_ports(1).front();
    server.process = std::make_unique<launch::Process>(
        launch::Command{.words = {programs + "/attacks_stock_server", std::to_string(server.port)},
                        .log = directory_ + "/stock.log",
                        .descriptors_max = setup.descriptors_max});
    return;
  }
  std::vector<std::string> options = setup.options;
  if (has_tls_) {
    const std::string certificate = directory_ + "/cert.pem";
    const std::string key = directory_ + "/key.pem";
    launch::run_to_end({{"openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                         "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=target", "-addext",
                         "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key},
                        directory_ + "/openssl.log"});
    options.insert(options.end(), {"--tls", "require", "--cert", certificate, "--key", key});
  }
  if (!setup.rules.empty()) {
    std::ofstream(directory_ + "/access") << setup.rules;
    options.insert(options.end(), {"--access", directory_ + "/access"});
  }
  replicas_ = launch::start_cluster(
      {programs + "/rkvd", directory_, setup.replicas, options, setup.descriptors_max});
}

// Waits for a PUT that every replica accepts: then the replicas of a cluster are connected.
void Target::wait_until_answering(std::size_t replica) {
  const Deadline deadline(kStartLimit);
  while (connect(replica).ask(put_call(1, "ready", "yes")).status() != 0U) {
    if (deadline.passed() || !replicas_[replica].process->running()) {
      throw std::runtime_error(std::string(to_string(kind_)) + " does not start: " + log_end());
    }
    pause_for(kStartPause);
  }
}

bool serves_udp(Kind kind, const std::string& programs) {
  if (kind == Kind::kStock) return true;
  // NOLINTNEXTLINE(bugprone-command-processor): the path is that of the build
  std::FILE* const help = popen(("'" + programs + "/rkvd' --help").c_str(), "r");
  if (help == nullptr) return false;
  std::string text;
  std::array<char, 4096> bytes;
  std::size_t count = 0;
  while ((count = std::fread(bytes.data(), 1, bytes.size(), help)) > 0) {
    text.append(bytes.data(), count);
  }
  pclose(help);
  return text.contains("--udp");
}

}  // namespace rkv::attacks
