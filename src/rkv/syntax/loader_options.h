#pragma once

#include <unistd.h>

#include <cstdint>

#include "client/history_recorder.h"
#include "client/loader.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// How the commands that put many keys call the cluster. `recorder` may be null.
inline client::LoaderOptions loader_options(const Options& options,
                                            client::HistoryRecorder* recorder) {
  client::LoaderOptions loader_options;
  loader_options.timeout = options.timeout;
  loader_options.recorder = recorder;
  loader_options.process = static_cast<std::uint64_t>(getpid());
  return loader_options;
}

}  // namespace rkv::cli
