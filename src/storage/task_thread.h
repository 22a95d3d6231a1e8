#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace rkv::storage {

// Runs tasks that wait for a disk, in their order, on a thread of its own.
class TaskThread {
 public:
  TaskThread() : thread_([this] { work(); }) {}
  // Waits for the running task, and drops those that have not begun.
  ~TaskThread();
  TaskThread(const TaskThread&) = delete;
  TaskThread& operator=(const TaskThread&) = delete;

  // May be called from any thread.
  void run(std::function<void()> task);
  // Waits until all tasks that were given before have run. A task must not call this.
  void drain();

 private:
  void work();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_;  // under mutex_
  bool stop_ = false;                        // the same
  std::thread thread_;                       // last: it uses everything above
};

}  // namespace rkv::storage
