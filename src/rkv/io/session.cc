#include "rkv/io/session.h"

#include <unistd.h>

#include <utility>

namespace rkv::cli {

Session::Session(Options options, Kind kind) : options_(std::move(options)), kind_(kind) {}

Result<const Cluster*> Session::cluster() {
  if (!cluster_) {
    Result<Cluster> found = find_cluster(options_);
    if (!found.ok()) return found.status();
    cluster_ = std::move(found).value();
  }
  return &*cluster_;
}

Result<client::Client*> Session::client() {
  if (!client_) {
    const Result<const Cluster*> found = cluster();
    if (!found.ok()) return found.status();
    const Result<client::CallRecorder*> recorder = this->recorder();
    if (!recorder.ok()) return recorder.status();
    client_ = std::make_unique<client::Client>(
        found.value()->target,
        client::ClientOptions{.timeout = options_.timeout,
                              .retry_until_deadline = false,  // a person waits
                              .discover = false,
                              .prefers_leader = true,
                              .recorder = recorder.value(),
                              .process = static_cast<std::uint64_t>(getpid()),
                              .tries = &tries_});
  }
  return client_.get();
}

Result<std::unique_ptr<client::Client>> Session::lasting_client(std::optional<Duration> timeout) {
  if (options_.transport == net::Transport::kUdp) {
    return Status::invalid("goes over TCP only, without -t udp");
  }
  const Result<client::Client*> first = client();
  if (!first.ok()) return first.status();
  const Result<client::ReplicaList> list = first.value()->call(client::AskReplicas());
  if (!list.ok()) return list.status();
  return std::make_unique<client::Client>(
      first.value()->target().with_replicas(list.value().replicas),
      client::ClientOptions{.timeout = timeout.value_or(options_.timeout)});
}

Result<client::CallRecorder*> Session::recorder() {
  if (options_.recording_file && recorder_ == nullptr) {
    Result<std::unique_ptr<client::CallRecorder>> opened =
        client::CallRecorder::open(*options_.recording_file);
    if (!opened.ok()) return opened.status();
    recorder_ = std::move(opened).value();
  }
  return recorder_.get();
}

Result<std::string> Session::replication(Duration timeout) {
  if (!replication_.empty()) return replication_;
  const Result<client::Client*> own = client();
  if (!own.ok()) return own.status();
  const auto status = own.value()->call(client::AskStatus(), {.timeout = timeout});
  if (!status.ok()) return status.status();
  return replication_ = status.value().replication;
}

Status Session::recording_status() const {
  return recorder_ == nullptr ? Status() : recorder_->status();
}

}  // namespace rkv::cli
