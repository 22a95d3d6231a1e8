#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/json.h"
#include "base/limits.h"
#include "client/core/client.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

Json identity_json(const client::Identity& identity) {
  Json grants = Json::array();
  for (const client::Identity::Grant& grant : identity.grants) {
    Json one;
    add_bytes(one, "prefix", grant.prefix);
    one["read"] = grant.may_read;
    one["write"] = grant.may_write;
    grants.push_back(std::move(one));
  }
  Json json;
  json["server"] = identity.server;
  json["address"] = identity.address;
  json["tls"] = identity.uses_tls;
  json["certificate"] = identity.has_certificate;
  json["names"] = identity.names;
  json["replica"] = identity.is_replica;
  json["rules"] = identity.has_rules;
  json["admin"] = identity.is_admin;
  json["grants"] = std::move(grants);
  json["more"] = identity.has_more_grants;
  return json;
}

std::string describe_proof(const client::Identity& identity) {
  if (!identity.uses_tls) return "none: no TLS";
  if (!identity.has_certificate) return "none: TLS without a certificate";
  if (identity.names.empty())
    return "none: the certificate has no DNS name or IP address in its subjectAltName";
  return fmt::format("{}{}", fmt::join(identity.names, ", "),
                     identity.is_replica ? " (a peer certificate: no rule matches these)" : "");
}

std::string describe_rights(const client::Identity& identity) {
  if (identity.is_admin) {
    return identity.has_rules ? "rights   admin\n"
                              : "rights   all: the server has no access rules\n";
  }
  if (identity.grants.empty()) return "rights   none\n";
  std::string text;
  for (const auto& [prefix, may_read, may_write] : identity.grants) {
    const char* const one = may_read ? "read" : "write";
    text += fmt::format(
        "rights   {} on {}\n", may_read && may_write ? "read,write" : one,
        prefix.empty() ? "all keys" : '"' + printable(prefix, kLargeBounds.key_size) + '"');
  }
  return identity.has_more_grants ? text + "rights   and more\n" : text;
}

}  // namespace

ExitStatus run_whoami(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("whoami", client.status());
  const Result<client::Identity> asked = client.value()->call(client::Whoami(), options.call());
  if (!asked.ok()) return report("whoami", asked.status());
  const client::Identity& identity = asked.value();
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(identity_json(identity)));
  } else {
    write_output(fmt::format("server   {}\naddress  {}\nnames    {}\n{}", identity.server,
                             identity.address, describe_proof(identity),
                             describe_rights(identity)));
  }
  return kExitOk;
}

}  // namespace rkv::cli
