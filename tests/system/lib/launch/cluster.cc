#include "cluster.h"

#include <fmt/core.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fstream>
#include <random>
#include <stdexcept>
#include <utility>

namespace rkv::launch {
namespace {

constexpr unsigned kFirstPort = 20'000;
constexpr unsigned kPortCount = 12'000;
constexpr const char* kClusterId = "00112233445566778899aabbccddeeff";

bool can_bind(int type, std::uint16_t port) {
  const int descriptor = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  const bool bound =
      bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  close(descriptor);
  return bound;
}

}  // namespace

std::vector<std::uint16_t> free_ports(std::size_t count) {
  static unsigned last = std::random_device{}() % kPortCount;
  std::vector<std::uint16_t> ports;
  for (unsigned tries = 0; ports.size() < count; ++tries) {
    if (tries == kPortCount) throw std::runtime_error("no free port");
    const auto port = static_cast<std::uint16_t>(kFirstPort + ++last % kPortCount);
    if (can_bind(SOCK_STREAM, port) && can_bind(SOCK_DGRAM, port)) ports.push_back(port);
  }
  return ports;
}

std::vector<Member> start_cluster(const ClusterPlan& plan) {
  const std::vector<std::uint16_t> ports = free_ports(2 * plan.replicas);
  const std::string list = plan.folder + "/replicas.conf";
  std::ofstream file(list);
  for (std::size_t i = 0; i < plan.replicas; ++i) {
    file << i + 1 << " 127.0.0.1 " << ports[2 * i] << ' ' << ports[2 * i + 1] << '\n';
  }
  file.close();
  std::vector<Member> members(plan.replicas);
  for (std::size_t i = 0; i < plan.replicas; ++i) {
    const std::string data = fmt::format("{}/{}", plan.folder, i + 1);
    Command command{{plan.rkvd, "--data-dir", data, "--rpcbind", "off"},
                    data + ".log",
                    {},
                    plan.descriptors_max};
    std::vector<std::string>& words = command.words;
    members[i].port = ports[2 * i];
    if (plan.replicas == 1) {
      words.insert(words.end(), {"--listen", fmt::format("127.0.0.1:{}", members[i].port)});
    } else {
      members[i].peer_port = ports[2 * i + 1];
      words.insert(words.end(), {"--replicas", list, "--id", std::to_string(i + 1)});
      command.first_words = {"--create", "--cluster-id", kClusterId};
    }
    words.insert(words.end(), plan.options.begin(), plan.options.end());
    members[i].process = std::make_unique<Process>(std::move(command));
  }
  return members;
}

}  // namespace rkv::launch
