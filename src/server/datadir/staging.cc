#include "server/datadir/staging.h"

#include <utility>

#include "server/datadir/swap.h"

namespace rkv::datadir {

Staging::Staging(const ReplicaFiles& files) : files_(files) {
  if (!files.identity().held_for) drop();
}

Staging::~Staging() {
  if (job_ != nullptr) job_->is_canceled = true;
}

void Staging::remove_files() const {
  const Status removed = remove_restore_folders(files_.directory());
  if (!removed.ok()) files_.logger().warning("{}", removed.reason());
}

void Staging::run(std::function<Status(Job& job)> step) {
  thread_.run([this, job = job_, step = std::move(step)] {
    if (job->is_canceled) return;
    const Status status = step(*job);
    if (status.ok()) return;
    job->is_canceled = true;
    job->replica.reset();
    remove_files();
    const std::lock_guard lock(job->mutex);
    // Whatever has failed here, nothing has happened to the cluster.
    const bool is_internal = status.code() == StatusCode::kInternal;
    job->state.failure = is_internal ? Status::unavailable(status.reason()) : status;
  });
}

void Staging::begin(StagedReplica::Options options) {
  job_ = std::make_shared<Job>();
  run([this, options = std::move(options)](Job& job) {
    Status status = remove_restore_folders(files_.directory());
    if (status.ok()) status = check_can_swap(files_.directory());
    if (!status.ok()) return status;
    job.replica = std::make_unique<StagedReplica>(options, files_, job.is_canceled);
    return job.replica->begin();
  });
}

void Staging::drop() {
  if (job_ != nullptr) job_->is_canceled = true;
  thread_.run([this, job = std::exchange(job_, nullptr)] {
    if (job != nullptr) job->replica.reset();
    remove_files();
  });
}

void Staging::add(std::string records) {
  {
    const std::lock_guard lock(job_->mutex);
    job_->state.queued_bytes += records.size();
  }
  run([records = std::move(records)](Job& job) {
    Status status = job.replica->add(records);
    const std::lock_guard lock(job.mutex);
    job.state.queued_bytes -= records.size();
    return status;
  });
}

void Staging::finish() {
  run([](Job& job) {
    const Result<restore::Hash> hash = job.replica->finish();
    job.replica.reset();
    const std::lock_guard lock(job.mutex);
    if (hash.ok()) job.state.hash = hash.value();
    return hash.status();
  });
}

restore::StagingState Staging::state() const {
  const std::lock_guard lock(job_->mutex);
  return job_->state;
}

void Staging::decide(std::function<void(const Status& status)> done) {
  thread_.run([this, done = std::move(done)] {
    files_.loop().post([done, status = decide_restore(files_.directory())] { done(status); });
  });
}

}  // namespace rkv::datadir
