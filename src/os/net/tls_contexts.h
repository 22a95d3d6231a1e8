#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "os/net/tls_context.h"

namespace rkv::net {

// TLS contexts that a server reloads together: all of them, or none. For the loop's thread.
class TlsContexts {
 public:
  enum class Check { kNone, kMutual };  // see TlsContext::check_mutual()

  TlsContexts() = default;
  // Log lines say "the certificates of OWNER", or without an owner "the certificates".
  explicit TlsContexts(std::string owner) : owner_(std::move(owner)) {}

  // Loads one more context, and sets `added` if that is not null. Fails as TlsContext::load() does,
  // so an expired certificate loads.
  Status add(const TlsFiles& files, std::shared_ptr<const TlsContext>* added = nullptr,
             Check check = Check::kNone);
  // Reads all files again, and logs the outcome. The contexts keep their addresses. If a file is
  // wrong or a certificate has expired, all stay as they are. Returns whether they were replaced.
  bool reload(Logger& logger);
  // The same for files that were seen with this stamp. It does nothing if they have changed since,
  // and does not log the same failure twice.
  bool renew(const std::string& stamp, Logger& logger);
  // renew() refuses a certificate that lacks one of these names, if the one in use has it.
  void set_own_hosts(std::vector<std::string> hosts) { own_hosts_ = std::move(hosts); }

  // The files of all contexts, and their stamp_of_files() before they were last read.
  const std::vector<std::string>& paths() const { return paths_; }
  const std::string& stamp() const { return stamp_; }
  bool has_reload_failed() const { return !failure_.empty(); }

  const std::string& owner() const { return owner_; }
  // The one that was added first; null if there is none.
  std::shared_ptr<const TlsContext> context() const;
  // The first failure of TlsContext::check_dates().
  Status check_dates() const;
  // The least TlsContext::seconds_left(); UINT64_MAX if there is no context.
  std::uint64_t seconds_left() const;
  // Such as "3 days left", if they expire so soon that a warning is due.
  std::optional<std::string> short_time_left() const;
  // The first TlsContext::revocation_warning(), with advice.
  std::optional<std::string> revocation_warning() const;
  // The bits of kSecurityProblemsCounter that are about certificates.
  std::uint64_t problems() const;

 private:
  struct Loaded {
    TlsFiles files;
    Check check;
    std::shared_ptr<TlsContext> context;
  };

  std::string name() const;
  Result<TlsContexts> read_again();
  Status check_own_hosts(const TlsContexts& fresh) const;
  bool take(const Result<TlsContexts>& fresh, Logger& logger);

  std::string owner_;
  std::vector<Loaded> all_;
  std::vector<std::string> paths_;
  std::vector<std::string> own_hosts_;
  std::string stamp_;
  bool has_lost_name_ = false;  // that is why the last reload has failed
  std::string failure_;         // of the last reload
};

}  // namespace rkv::net
