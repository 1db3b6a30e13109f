// SPDX-License-Identifier: Apache-2.0

// Entry point of natsctl: runs the command line and maps uncaught exceptions to an exit code.
#include "cli/command_line.h"

#include <cstdio>
#include <exception>

#include <malloc.h>

namespace {

// Limits the number of malloc arenas. By default glibc creates up to eight per core, and each
// retains the memory of the largest response read in it. With two, polling 100 servers of a full
// mesh takes 31 MiB instead of 49 and is not slower, because the threads mostly wait for servers.
constexpr int kMaxArenas = 2;

// Keeps this much freed memory for the next poll. By default glibc returns the megabytes of each
// /jsz response to the kernel, and must fault them in again for the next one.
constexpr int kRetainedBytes = 32 << 20;

}  // namespace

int main(int argc, char** argv) {
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread has started yet
  ::mallopt(M_ARENA_MAX, kMaxArenas);
  ::mallopt(M_MMAP_THRESHOLD, kRetainedBytes);
  ::mallopt(M_TRIM_THRESHOLD, kRetainedBytes);
  // NOLINTEND(concurrency-mt-unsafe)
  try {
    return cli::run_command_line(argc, argv, base::Interrupt(run::kPaused));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "natsctl: internal error: %s\n", error.what());
    return run::kInternalError;
  }
}
