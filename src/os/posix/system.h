#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::posix {

// Fills memory with random bytes from the kernel, good enough for identities and secrets.
void fill_random(void* bytes, std::size_t size);

// Raises this process's limit of open descriptors to the highest allowed value. Returns the new
// limit.
std::uint64_t raise_descriptor_limit();

// Makes SIGTERM, SIGINT and SIGHUP readable from the returned descriptor, so that they no longer
// end the process. Also ignores SIGPIPE. Call it before any thread is started, because threads
// inherit these settings.
int take_over_signals();
// Reads one such signal from the descriptor; 0 if there is none.
int read_signal(int descriptor);

// Makes the written bytes of a file durable and drops them from the page cache, so that the next
// read comes from the disk. After a failed write Linux keeps the new content in memory and marks it
// as written. The next fsync() then succeeds, but the content is lost after a power cut (Rebello et
// al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020). If this returns false,
// see errno.
bool forget_cached(int file);

// If root runs this process, it takes the user and the group that own `path`, so that they can use
// the files that it makes. This thread and later ones may still read everything. It does nothing if
// `path` is missing.
Status act_as_owner_of(const std::string& path);

// The path from the root. It stays as it is if it is empty, or if the working directory is gone.
std::string absolute_path(const std::string& path);

// Every user of the host can read the command line of a process. This overwrites `secret` in the
// arguments of main(), where it is a whole one or follows "=".
void hide_in_command_line(std::span<char*> arguments, std::string_view secret);

}  // namespace rkv::posix
