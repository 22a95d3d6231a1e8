#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "base/status.h"
#include "os/net/files.h"
#include "os/net/tls_context.h"

namespace rkv::net {

// The TLS context of a client whose files may be renewed while it runs. For any thread.
class ClientCertificates {
 public:
  explicit ClientCertificates(TlsFiles files) : files_(std::move(files)) {}

  // Reads the files again if they have changed. Only the first call can fail, as TlsContext::load()
  // does. Later the old context serves while the files are wrong, as amid their renewal.
  Result<std::shared_ptr<const TlsContext>> newest() {
    const std::lock_guard lock(mutex_);
    std::string stamp = stamp_of_files({files_.ca.path, files_.cert.path, files_.key.path});
    if (context_ != nullptr && (stamp == stamp_ || stamp.empty() || stamp_.empty()))
      return context_;
    Result<TlsContext> loaded = TlsContext::load(files_);
    if (context_ != nullptr && !(loaded.ok() && loaded.value().check_dates().ok())) return context_;
    if (!loaded.ok()) return loaded.status();
    context_ = std::make_shared<const TlsContext>(std::move(loaded).value());
    stamp_ = std::move(stamp);
    return context_;
  }

 private:
  const TlsFiles files_;
  std::mutex mutex_;
  std::shared_ptr<const TlsContext> context_;
  std::string stamp_;  // of the files before they were read; empty: one of them is a pipe
};

}  // namespace rkv::net
