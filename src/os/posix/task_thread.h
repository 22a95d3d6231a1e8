#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace rkv::posix {

// Runs tasks that block, on threads of its own. They begin in their order.
class TaskThread {
 public:
  explicit TaskThread(std::size_t threads = 1);
  // Waits for the running tasks, and drops those that have not begun.
  ~TaskThread();
  TaskThread(const TaskThread&) = delete;
  TaskThread& operator=(const TaskThread&) = delete;

  // May be called from any thread.
  void run(std::function<void()> task);
  // Waits until all tasks that were given before have run. Only with one thread, and not
  // from a task.
  void drain();

 private:
  void work();

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_;  // under mutex_
  bool stop_ = false;                        // the same
  std::vector<std::thread> threads_;         // last: they use everything above
};

}  // namespace rkv::posix
