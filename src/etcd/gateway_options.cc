#include "etcd/gateway_options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/program_options.hpp>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/duration_text.h"
#include "base/parse_number.h"
#include "base/plain_text.h"
#include "os/config/reader.h"
#include "os/http/probes.h"
#include "os/net/descriptor_budget.h"
#include "os/net/files.h"
#include "os/net/own_name.h"
#include "os/posix/memory_allowed.h"

namespace rkv::etcd {
namespace {

namespace po = boost::program_options;

constexpr std::uint16_t kEtcdPort = 2379;
constexpr const char* kGatewayUsage =
    "Usage: rkv-etcd [-s HOST[:PORT],... | -f FILE] [--listen HOST:PORT]\n\n"
    "Serves etcd's v3 API, as gRPC and as JSON, from a cluster of rkv with\n"
    "replication paxos. It keeps no data, so any number of them may run. Each\n"
    "option is also a variable, such as RKV_ETCD_LISTEN. See docs/etcd.txt.\n\n";

struct OptionText {
  const char* names;
  const char* value_name;
  const char* help;
  const char* same_as = nullptr;  // it is another name of this option
};
constexpr auto kGatewayOptions = std::to_array<OptionText>({
    {"servers,s", "HOST[:PORT],...",
     "replicas of rkv; it prefers the first one, and learns of the others (default "
     "127.0.0.1:7411)"},
    {"replicas,f", "FILE", "the replicas of this file, in place of --servers"},
    {"listen", "HOST:PORT",
     "where etcd's clients connect; *:PORT is every address (default 127.0.0.1:2379)"},
    {"advertise", "URL,...",
     "the gateways that the member list names, in the order of the replicas (default: the host of "
     "each replica with this port; at loopback, this gateway)"},
    {"http", "HOST:PORT", "serve /metrics, /livez and /readyz there too; HTTPS with --tls-cert"},
    {"trust", "NET|HOST,...",
     "without --access and --tls-ca: these may do everything, as this host and the cluster's hosts "
     "may. Other private addresses may read and write, and the rest nothing. _router is the next "
     "hop of the default route"},
    {"allow-origin", "ORIGIN,...",
     "web pages that may call the gateway, such as https://app.example; * stands for any text"},
    {"allow-host", "NAME,...",
     "without TLS: further names with a dot by which HTTP/1 clients on this host may call it"},
    {"check-host", "CALLERS",
     "whose Host header is checked: loopback (default), or all, for a container whose port is "
     "published at loopback"},
    {"tls-cert", "FILE",
     "the certificate that etcd's clients see, in PEM. With it, they must use TLS"},
    {"tls-key", "FILE", "the key of --tls-cert"},
    {"tls-ca", "FILE",
     "every client must show a certificate from these roots or intermediates. Without it and "
     "--access, see --trust"},
    {"tls-crl", "FILE", "lists of the revoked certificates of clients, in PEM or DER"},
    {"tls-min-version", "VERSION", "of clients: TLS1.2 (default) or TLS1.3"},
    {"cert-file", "FILE", "etcd's name of --tls-cert", "tls-cert"},
    {"key-file", "FILE", "etcd's name of --tls-key", "tls-key"},
    {"trusted-ca-file", "FILE", "etcd's name of --tls-ca", "tls-ca"},
    {"client-crl-file", "FILE", "etcd's name of --tls-crl", "tls-crl"},
    {"client-cert-auth", nullptr, "as in etcd: it does not start without --tls-ca"},
    {"access", "FILE",
     "each client has only the rights that these rules grant it, as at rkvd. An edit of this file "
     "or of --users needs SIGHUP; a swapped link does not"},
    {"users", "FILE", "lines NAME:HASH, as of htpasswd -B; these users may log in. Needs --access"},
    {"ca", "FILE", "use TLS towards rkvd, whose certificates must come from these roots"},
    {"cert", "FILE", "the certificate that rkvd sees; its name bounds the rights of all clients"},
    {"key", "FILE", "the key of --cert"},
    {"crl", "FILE", "lists of the revoked certificates of rkvd"},
    {"claimed-version", "3.X.Y", "the release of etcd that it says it is (default 3.6.14)"},
    {"max-request-bytes", "SIZE",
     "larger requests are refused; etcd has 1.5Mi (default 4Mi, which is the most)"},
    {"watch-progress-notify-interval", "TIME",
     "between two notices to an idle watch that asks for them (default 5s)"},
    {"memory-mb", "N",
     "MiB for replies that are being read from rkv, and as much for those that wait for their "
     "clients; a list may have 3/4 of it, another reply half (default 512, or a quarter of what "
     "its cgroup, ulimit and the machine allow)"},
    {"spool-dir", "DIR",
     "a snapshot needs room for all data there (default /var/tmp); name another one if the root is "
     "read-only"},
    {"connections-max", "N", "further connections are closed (default 16384)"},
    {"log-level", "LEVEL", "error, warning or info (default)"},
});

using Given = std::map<std::string, std::string>;  // by the long name; empty: not given

po::options_description describe_gateway_options() {
  constexpr unsigned kWidth = 80;
  po::options_description all("Options", kWidth);
  for (const OptionText& each : kGatewayOptions) {
    auto* const value = po::value<std::string>();
    each.value_name == nullptr ? value->implicit_value("true", "")->value_name("true")
                               : value->value_name(each.value_name);
    all.add_options()(each.names, value, each.help);
  }
  all.add_options()("check", po::bool_switch(),
                    "do not serve, but test the options, certificates, rules and users. It opens "
                    "no port, and calls no replica");
  all.add_options()("help,h", "print this text")("version", "print the version");
  return all;
}

// The command line has precedence over the variables, also over those of an option's other name.
// Servers on the command line replace those of both variables.
Result<Given> given_options(const config::Given& read) {
  const std::set<std::string>& line = read.on_command_line;
  const bool has_servers = line.contains("servers") || line.contains("replicas");
  Given given;
  for (const OptionText& each : kGatewayOptions) {
    const std::string name(each.names, std::strcspn(each.names, ","));
    if (!read.values.contains(name)) continue;
    const auto& value = read.values[name].as<std::string>();
    const std::string usual = each.same_as == nullptr ? name : each.same_as;
    if (line.contains(name)) {
      if (usual != name && line.contains(usual)) {
        return Status::invalid(fmt::format("give --{} or --{}, not both", usual, name));
      }
      if (value.empty()) return Status::invalid("--" + name + " is empty");
      given[usual] = value;
    } else if (!has_servers || (name != "servers" && name != "replicas")) {
      given.emplace(usual, value);
    }
  }
  return given;
}

Status wrong_option(const std::string& name, const std::string& reason) {
  return Status::invalid(fmt::format("--{}: {}", name, reason));
}

Status read_servers(Given& given, GatewayOptions& options) {
  const std::string& file = given["replicas"];
  const std::string& servers = given["servers"];
  if (file.empty()) {
    auto parsed = client::parse_servers(servers.empty() ? "127.0.0.1" : servers);
    if (!parsed.ok()) return wrong_option("servers", parsed.status().reason());
    options.servers = std::move(parsed).value();
    return {};
  }
  if (!servers.empty()) return Status::invalid("give --servers or --replicas, not both");
  const Result<std::vector<ReplicaAddress>> replicas = net::read_replicas_file(file);
  if (replicas.ok()) options.servers = client::servers_of(replicas.value());
  return replicas.status();
}

Status read_addresses(Given& given, GatewayOptions& options) {
  const std::string& listen = options.listen_text = given["listen"];
  for (const std::string scheme : {"http://", "https://"}) {
    if (listen.starts_with(scheme)) return wrong_option("listen", "leave out " + scheme);
  }
  if (!given["tls-cert"].empty()) options.advertised.scheme = "https://";
  auto addresses = net::listen_addresses(listen, "127.0.0.1", kEtcdPort);
  if (!addresses.ok()) return wrong_option("listen", addresses.status().reason());
  options.listen = std::move(addresses).value();
  const net::Address& own = options.listen.front().address;
  options.advertised.port = own.port();
  std::istringstream urls(given["advertise"]);
  for (std::string url; std::getline(urls >> std::ws, url, ',');) {
    url.erase(url.find_last_not_of(' ') + 1);
    const bool is_url = (url.starts_with("http://") || url.starts_with("https://")) &&
                        std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; });
    if (!is_url) {
      return wrong_option("advertise",
                          printable(url) + " is not " + options.advertised.scheme + "HOST:PORT");
    }
    options.advertised.urls.push_back(url);
  }
  if (options.advertised.urls.empty() && net::is_loopback(own)) {
    options.advertised.urls.push_back(options.advertised.scheme + own.to_string());
  }
  return {};
}

Status read_http(Given& given, GatewayOptions& options) {
  options.http_text = given["http"];
  if (options.http_text.empty()) return {};
  auto addresses = http::addresses_of_http_option(options.http_text);
  if (addresses.ok()) options.http = addresses.value();
  return addresses.status();
}

Status check_tls_options(Given& given) {
  const std::string& version = given["tls-min-version"];
  if (!std::set<std::string>{"", "1.2", "1.3", "tls1.2", "tls1.3"}.contains(
          in_lower_case(version))) {
    return wrong_option("tls-min-version", printable(version) + " is neither TLS1.2 nor TLS1.3");
  }
  if (!version.empty() && given["tls-cert"].empty()) {
    return Status::invalid("--tls-min-version needs --tls-cert and --tls-key");
  }
  if (!given["tls-ca"].empty() && given["tls-cert"].empty()) {
    return Status::invalid("--tls-ca needs --tls-cert and --tls-key; the roots of rkvd are --ca");
  }
  if (!given["cert"].empty() && given["ca"].empty()) {
    return Status::invalid("--cert is for rkvd, and needs --ca; etcd's clients see --tls-cert");
  }
  const std::string& checks = given["client-cert-auth"];
  if (checks.empty() || checks == (given["tls-ca"].empty() ? "false" : "true")) return {};
  return wrong_option("client-cert-auth", "it must be true with --tls-ca, and false without");
}

// Reads the files of the options PREFIXca, PREFIXcert, PREFIXkey and PREFIXcrl.
Status read_tls_side(Given& given, const std::string& prefix, net::TlsContexts& side) {
  const auto file = [&given, &prefix](const char* name) {
    return net::TlsFile{given[prefix + name], "--" + prefix + name};
  };
  net::TlsFiles files = {file("ca"), file("cert"), file("key"), {}, file("crl")};
  files.allows_tls_1_2 = prefix == "tls-" && !given["tls-min-version"].ends_with("1.3");
  const bool has_ca = !files.ca.path.empty();
  const bool has_cert = !files.cert.path.empty();
  if (!has_ca && !files.crl.path.empty()) {
    return Status::invalid(files.crl.option + " needs " + files.ca.option);
  }
  if (!has_ca && !has_cert && files.key.path.empty()) return {};
  side = net::TlsContexts(has_ca && has_cert ? files.ca.option + " and " + files.cert.option
                                             : (has_ca ? files.ca : files.cert).option);
  const Status status = side.add(files);
  return status.ok() ? side.check_dates() : status;
}

Status read_connections_max(const std::string& text, std::size_t& count) {
  constexpr std::size_t kCountMax = 1'000'000;
  if (text.empty()) return {};
  count = parse_number<std::size_t>(text, 1, kCountMax).value_or(0);
  if (count != 0) return {};
  return wrong_option("connections-max", printable(text) + " is no number from 1 to 1000000");
}

Status read_memory(const std::string& text, std::size_t& bytes) {
  constexpr std::size_t kUnit = std::size_t{1} << 20;
  constexpr std::size_t kBytesMax = 1'000'000 * kUnit;
  if (text.empty()) return {};
  bytes = parse_size(text, kUnit).value_or(0);
  if (bytes >= kUnit && bytes <= kBytesMax) return {};
  return wrong_option("memory-mb",
                      printable(text) + " is no size from 1 to 1000000 MiB, such as 512 or 2Gi");
}

Status read_version(std::string_view text, EtcdVersion& version) {
  if (text.empty()) return {};
  const std::string_view rest = text.starts_with("3.") ? text.substr(2) : "";
  const std::size_t dot = rest.find('.');
  version = {parse_number<unsigned>(rest.substr(0, dot)).value_or(0),
             parse_number<unsigned>(rest.substr(dot + 1)).value_or(0)};
  if (version.text() == text) return {};
  return wrong_option("claimed-version", printable(text) + " is no version such as 3.5.24");
}

Status read_request_limit(const std::string& text, ApiOptions& api) {
  constexpr std::size_t kBytesMin = 1024;
  if (text.empty()) return {};
  api.request_bytes_max = parse_size(text).value_or(0);
  api.fragment_bytes_max = std::min(api.fragment_bytes_max, api.request_bytes_max);
  if (api.request_bytes_max >= kBytesMin && api.request_bytes_max <= kMessageSizeMax) return {};
  return wrong_option("max-request-bytes", printable(text) + " is no size from 1Ki to 4Mi");
}

Status read_progress_interval(const std::string& text, Duration& interval) {
  if (text.empty()) return {};
  interval = parse_duration(text).value_or(Duration());
  if (interval >= milliseconds(100) && interval <= seconds(86'400)) return {};
  return wrong_option("watch-progress-notify-interval",
                      printable(text) + " is no time from 100ms to 1d");
}

Status read_auth(Given& given, GatewayOptions& options) {
  options.access_file = given["access"];
  options.users_file = given["users"];
  options.auth_files = config::RuleFiles({options.access_file, options.users_file});
  Result<AuthConfig> auth = AuthConfig::load(options.access_file, options.users_file);
  if (auth.ok()) options.auth = auth.value();
  return auth.status();
}

Status read_spool_dir(const std::string& path, GatewayOptions& options) {
  if (path.empty()) return {};
  options.spool_dir = path;
  return check_spool_dir(path);
}

Status read_log_level(const std::string& text, LogLevel& level) {
  if (text == "error") level = LogLevel::kError;
  if (text == "warning") level = LogLevel::kWarning;
  if (text.empty() || text == "info" || level != LogLevel::kInfo) return {};
  return wrong_option("log-level", printable(text) + " is none of error, warning and info");
}

std::vector<std::string> advertised_hosts(const GatewayOptions& options) {
  std::vector<std::string> hosts;
  for (const std::string& url : options.advertised.urls) {
    const auto at = net::split_host_port(url.substr(url.find("//") + 2), kEtcdPort);
    if (at.ok()) hosts.push_back(at.value().host);
  }
  return hosts;
}

Status read_guards(Given& given, GatewayOptions& options) {
  http::Guard::Options& guard = options.http_guard;
  guard.origins = http::Guard::Options::patterns_of(given["allow-origin"]);
  guard.hosts = http::Guard::Options::patterns_of(given["allow-host"]);
  for (const std::string& host : advertised_hosts(options))
    guard.hosts.push_back(in_lower_case(host));
  const std::string callers = in_lower_case(given["check-host"]);
  guard.checks_all_hosts = callers == "all";
  if (!callers.empty() && callers != "all" && callers != "loopback") {
    return wrong_option("check-host", printable(callers) + " is neither loopback nor all");
  }
  Result<net::TrustList> list = net::TrustList::parse(given["trust"]);
  if (!list.ok()) return wrong_option("trust", list.status().reason());
  const bool checks_addresses = given["access"].empty() && given["tls-ca"].empty();
  options.trusted = checks_addresses ? std::move(list).value() : net::TrustList::everybody();
  return {};
}

}  // namespace

Result<GatewayOptions> read_gateway_options(int argument_count, const char* const* arguments,
                                            const char* const* environment) {
  const config::Syntax syntax = {"rkv-etcd", kGatewayUsage, describe_gateway_options(),
                                 "; see rkv-etcd --help"};
  const Result<config::Given> all = config::read(syntax, argument_count, arguments, environment);
  if (!all.ok()) return all.status();
  GatewayOptions options;
  options.text = all.value().text;
  if (!options.text.empty()) return options;
  options.checks = all.value().values["check"].as<bool>();
  Result<Given> read = given_options(all.value());
  if (!read.ok()) return read.status();
  Given& given = read.value();
  // The gateway may take twice this, and so half of what is allowed, as rkvd does.
  options.memory_bytes = std::min<std::uint64_t>(options.memory_bytes, posix::memory_allowed() / 4);
  for (const Status& status :
       {read_servers(given, options), read_addresses(given, options), read_http(given, options),
        check_tls_options(given), read_tls_side(given, "tls-", options.client_tls),
        read_tls_side(given, "", options.rkvd_tls), read_auth(given, options),
        read_guards(given, options), read_spool_dir(given["spool-dir"], options),
        read_version(given["claimed-version"], options.api.version),
        read_request_limit(given["max-request-bytes"], options.api),
        read_progress_interval(given["watch-progress-notify-interval"],
                               options.api.progress_interval),
        read_memory(given["memory-mb"], options.memory_bytes),
        read_connections_max(given["connections-max"], options.limits.connections_max),
        read_log_level(given["log-level"], options.log_level)}) {
    if (!status.ok()) return status;
  }
  return options;
}

std::vector<std::string> own_hosts_of(const GatewayOptions& options) {
  std::vector<std::string> hosts = advertised_hosts(options);
  for (const net::ListenAddress& each : options.listen) hosts.push_back(each.address.host());
  return hosts;
}

Result<std::string> check_gateway_setup(const GatewayOptions& options) {
  if (const Status users = options.auth.check_users(); !users.ok()) return users;
  if (const std::string& weak = options.auth.users().why_weak(); !weak.empty()) {
    return Status::invalid(weak);
  }
  std::string fine = "ok: options";
  if (const auto own = options.client_tls.context()) {
    const auto is_named = [&own](const std::string& host) {
      return net::TlsPeer{.names = own->names(), .protocol = {}}.is_named(host);
    };
    if (std::ranges::none_of(advertised_hosts(options), is_named)) {
      const Status named = net::check_own_name("--tls-cert", *own, options.listen);
      if (!named.ok()) return named;
    }
    fine += ", certificate (" + net::list_of_names(own->names()) + ")";
  }
  if (options.rkvd_tls.context() != nullptr) fine += ", certificates towards rkvd";
  if (options.auth.rules() != nullptr) fine += ", access rules";
  return options.auth.users().empty() ? fine : fine + ", users";
}

Status check_spool_dir(const std::string& path) {
  if (::access((path + "/.").c_str(), W_OK) == 0) return {};
  const std::string reason = std::strerror(errno);
  return wrong_option("spool-dir", printable(path) + ": " + reason);
}

std::string fit_port_limits(std::uint64_t descriptors, GatewayOptions& options) {
  // For connections to the replicas, listeners, and files that a reload reads.
  constexpr std::size_t kReserve = 128;
  const bool has_tls = options.client_tls.context() != nullptr;
  std::vector<net::PortDemand> ports;
  if (!options.http.empty()) {
    ports.push_back({"HTTP port", &options.http_limits.connections_max,
                     has_tls ? &options.http_limits.handshakes : nullptr});
  }
  ports.push_back({"client port", &options.limits.connections_max,
                   has_tls ? &options.limits.handshakes : nullptr});
  return net::fit_to_descriptors(descriptors, kReserve, ports);
}

}  // namespace rkv::etcd
