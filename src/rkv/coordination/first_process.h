#pragma once

namespace rkv::cli {

// Lets rkv be process 1 of a container. The kernel drops each signal for which that process has no
// handler, and makes it the parent of all orphans. So process 1 forks here, and only the child
// returns. The parent passes signals on, reaps all children, and exits when rkv ends: with its exit
// status, or with 128 and the signal.
//
// Does nothing in any other process. Call it before the first thread and the first output.
void leave_first_process();

}  // namespace rkv::cli
