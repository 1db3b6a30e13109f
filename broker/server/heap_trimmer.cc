// SPDX-License-Identifier: Apache-2.0
#include "broker/server/heap_trimmer.h"

#include <algorithm>
#include <ctime>
#include <fstream>

#include <malloc.h>
#include <unistd.h>

namespace broker {

namespace {

constexpr base::nanoseconds kCheckInterval = std::chrono::seconds(3);
constexpr int kMaxChecksWithoutTrim = 3;  // max consecutive checks without a trim
constexpr std::size_t kMinGrowthBytes = 8 * 1024 * 1024;
constexpr int kMinIntervalFactor = 300;  // trimming takes at most 1/kMinIntervalFactor of the time

// Resident anonymous memory, including free heap memory.
std::size_t used_bytes() {
  std::size_t size = 0;
  std::size_t resident = 0;
  std::size_t shared = 0;  // file-backed pages, e.g. the program's code
  std::ifstream("/proc/self/statm") >> size >> resident >> shared;
  return (resident - shared) * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

// CPU time of this thread, independent of the load of the host.
base::nanoseconds thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + base::nanoseconds(time.tv_nsec);
}

}  // namespace

void HeapTrimmer::start() {
  timer_.start(kCheckInterval, [this] { check_usage(); });
}

void HeapTrimmer::check_usage() {
  base::nanoseconds duration{0};
  if (used_bytes() > used_after_trim_ + kMinGrowthBytes || ++checks_ >= kMaxChecksWithoutTrim) {
    const base::nanoseconds before = thread_cpu_time();
    ::malloc_trim(0);
    duration = thread_cpu_time() - before;
    used_after_trim_ = used_bytes();
    checks_ = 0;
  }
  timer_.start(std::max(kCheckInterval, duration * kMinIntervalFactor), [this] { check_usage(); });
}

}  // namespace broker
