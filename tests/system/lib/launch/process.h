#pragma once

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <vector>

namespace rkv::launch {

// The present resources of a process.
struct Usage {
  std::size_t memory = 0;       // resident bytes
  std::size_t memory_peak = 0;  // the peak since reset_memory_peak()
  double cpu_seconds = 0;       // since its start
  double waited_seconds = 0;    // since its start: ready to run, while other processes had the
                                // processor
  std::size_t descriptors = 0;
};

struct Command {
  std::vector<std::string> words;             // the first is found as execvp() finds it
  std::string log;                            // the output is appended to this file
  std::vector<std::string> first_words = {};  // they follow at the first start only
  std::size_t descriptors_max = 0;            // 0: as many as the present process may have
};

// A program in a process of its own. The process is killed with this object, and also if the thread
// that started it ends. Starting throws std::runtime_error if there can be no further process.
class Process {
 public:
  explicit Process(Command command);
  ~Process() { kill(); }
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  bool running();
  // Sends SIGKILL, and waits for the end.
  void kill();
  void start_again();
  // The last lines of the log, which show why the process has ended.
  std::string log_end() const;

  // The figures are 0 if the process has ended.
  Usage usage() const;
  // That figure of usage() alone, at a fraction of the cost.
  double cpu_seconds() const;
  // The part of it that the first thread has taken.
  double main_thread_seconds() const;
  void reset_memory_peak() const;

 private:
  friend void run_to_end(Command command);

  void start(const std::vector<std::string>& more_words);
  std::string proc(const char* file) const;

  const Command command_;
  pid_t pid_ = -1;
  bool ended_ = true;
};

// Throws std::runtime_error, with the end of the log, unless the program ends with status 0.
void run_to_end(Command command);

}  // namespace rkv::launch
