#include "librkv/connection.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <new>
#include <utility>

namespace rkv::library {
namespace {

// Enough for the failures of the 512 writes that a batch has under way.
constexpr std::size_t kReserveSize = 120 * 1024;

std::atomic<std::uint64_t> forks_so_far{0};

struct Abandoned {
  const void* object;
  Abandoned* next;
};
std::atomic<Abandoned*> abandoned{nullptr};

}  // namespace

ProcessMark ProcessMark::now() {
  // If this fails, or a program bypasses fork(), the pid is left to tell.
  [[maybe_unused]] static const int kError =
      pthread_atfork(nullptr, nullptr, [] { ++forks_so_far; });
  return {getpid(), forks_so_far};
}

void abandon(const void* inherited) noexcept {
  auto* note = new (std::nothrow) Abandoned{inherited, nullptr};
  if (note != nullptr) note->next = abandoned.exchange(note);
}

Connection::Connection(Result<client::Target> target, const client::ClientOptions& options)
    : target_(std::move(target)), options_(options) {}

Connection::~Connection() { close(); }

Status Connection::use(absl::FunctionRef<void(client::Client&)> call) {
  try {
    if (Status status = open(); !status.ok()) return status;
    call(*client_);
    return Status();
  } catch (const std::bad_alloc&) {
    close();
    throw;
  }
}

void Connection::use_large_bounds() noexcept { options_.is_large = true; }

// A new client draws a new id, so the cluster cannot take its writes for retries of another one's.
Status Connection::open() {
  if (!target_.ok()) return target_.status();
  if (client_ != nullptr) {
    if (owner_ == ProcessMark::now() && client_->options().is_large == options_.is_large)
      return Status();
    target_ = client_->target();  // the replicas that were given may have left by now
    close();
  }
  owner_ = ProcessMark::now();
  reserve_ = std::make_unique_for_overwrite<char[]>(kReserveSize);
  client_ = std::make_unique<client::Client>(target_.value(), options_);
  client_->saw(seen_);
  Status status = client_->usable();
  if (!status.ok()) close();
  return status;
}

void Connection::close() noexcept {
  reserve_.reset();
  if (client_ == nullptr) return;
  seen_ = client_->seen();
  if (owner_ != ProcessMark::now()) abandon(client_.release());
  client_.reset();
}

}  // namespace rkv::library
