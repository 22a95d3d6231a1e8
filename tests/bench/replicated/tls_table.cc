#include <fmt/core.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <utility>

#include "bench/fail.h"
#include "rkv_store.h"
#include "table.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kTlsConnections = 12;
constexpr std::size_t kRules = 1000;
constexpr const char* kClientName = "bench.example";

// Makes PATH.pem and PATH.key. Without an issuer it is a root.
void make_certificate(const std::string& path, const std::string& issuer = "",
                      const std::string& names = "") {
  const std::string log = path + ".log";
  launch::run_to_end(
      {{"openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", path + ".key"},
       log});
  const std::string subject = "/CN=" + std::filesystem::path(path).filename().string();
  std::vector<std::string> words = {"openssl", "req", "-x509", "-subj", subject, "-days", "365"};
  words.insert(words.end(), {"-key", path + ".key", "-out", path + ".pem"});
  if (!issuer.empty()) {
    words.insert(words.end(), {"-CA", issuer + ".pem", "-CAkey", issuer + ".key"});
    words.insert(words.end(), {"-addext", "basicConstraints=CA:FALSE"});
    words.insert(words.end(), {"-addext", "subjectAltName=" + names});
  }
  launch::run_to_end({words, log});
}

// The line that grants the keys of the bench is the last one.
void write_rules(const std::string& path) {
  std::ofstream file(path);
  for (std::size_t i = 1; i < kRules; ++i) {
    const std::string name = i % 2 == 0 ? kClientName : fmt::format("other{}.example", i);
    file << fmt::format("name {} read,write kkk{}/\n", name, i);
  }
  file << fmt::format("name {} read,write kkkk\n", kClientName);
}

Security make_security(const std::string& folder) {
  const std::string at = folder + "/";
  make_certificate(at + "ca");
  make_certificate(at + "peer-ca");
  make_certificate(at + "server", at + "ca", "IP:127.0.0.1");
  make_certificate(at + "peer", at + "peer-ca", "IP:127.0.0.1");
  make_certificate(at + "client", at + "ca", fmt::format("DNS:{}", kClientName));
  write_rules(at + "rules");
  const Result<net::TlsContext> client = net::TlsContext::load(
      {{at + "ca.pem", "--ca"}, {at + "client.pem", "--cert"}, {at + "client.key", "--key"}});
  if (!client.ok()) fail(client.status().reason().c_str());
  return {{"--tls=require", "--ca=" + at + "ca.pem", "--cert=" + at + "server.pem",
           "--key=" + at + "server.key", "--peer-tls=require", "--peer-ca=" + at + "peer-ca.pem",
           "--peer-cert=" + at + "peer.pem", "--peer-key=" + at + "peer.key",
           "--access=" + at + "rules"},
          std::make_shared<net::TlsContext>(client.value())};
}

}  // namespace

void measure_tls(Table& table, const std::string& folder) {
  const Options& options = table.options();
  for (const std::string& column : table.columns()) {
    const std::string own = fmt::format("{}/tls-{}", folder, column);
    std::filesystem::create_directory(own);
    const Security security = column == "rkv" ? make_security(own) : Security{};
    table.add_cluster(column,
                      std::make_unique<RkvStore>(options.rkvd, "paxos", own, kReplicas, security));
  }
  const auto calls = {std::pair("put", kWrites), std::pair("get", kReads)};
  for (const auto& [name, workload] : calls) {
    const LoadRuns runs = table.measure({workload, kInFlight, kTlsConnections, options.seconds});
    table.add_row(fmt::format("{}s a second", name), Better::kMore,
                  figures_of(runs, &LoadResult::operations_per_second));
    table.add_row(fmt::format("servers: a {}, us", name), Better::kLess,
                  figures_of(runs, &LoadResult::server_cpu_us));
  }
  for (const auto& [name, workload] : calls) {
    const LoadRuns runs = table.measure({workload, 1, kTlsConnections, options.seconds});
    table.add_row(fmt::format("a {}, 1 in flight, median, us", name), Better::kLess,
                  figures_of(runs, &LoadResult::p50_us));
  }
}

}  // namespace rkv::bench
