#include "os/config/certificate_watch.h"

#include <chrono>
#include <memory>
#include <utility>

#include "os/net/files.h"

namespace rkv::config {

CertificateWatch::CertificateWatch(net::EventLoop& loop, Logger& logger, net::TlsContexts& contexts,
                                   std::function<void()> on_renewed)
    : timers_(loop), logger_(logger), contexts_(contexts), on_renewed_(std::move(on_renewed)) {
  if (contexts_.context() != nullptr) tick();
}

void CertificateWatch::tick() {
  timer_.start(kLookInterval, [this] { tick(); });
  if (next_stamp_.valid()) {
    if (next_stamp_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return;
    on_stamp(next_stamp_.get());
  }
  const auto stamp = std::make_shared<std::promise<std::string>>();
  next_stamp_ = stamp->get_future();
  if (!thread_) thread_.emplace();
  thread_->run(
      [stamp, paths = contexts_.paths()] { stamp->set_value(net::stamp_of_files(paths)); });
}

void CertificateWatch::on_stamp(const std::string& stamp) {
  if (std::exchange(last_stamp_, stamp) != stamp || stamp.empty()) return;
  const bool is_retry_due =
      contexts_.has_reload_failed() && timers_.now() - tried_at_ >= kRetryInterval;
  if (stamp == contexts_.stamp() && !is_retry_due) return;
  tried_at_ = timers_.now();
  if (contexts_.renew(stamp, logger_)) on_renewed_();
}

}  // namespace rkv::config
