// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

// The measured quantities, and functions to measure them.
namespace bench {

enum class Quantity {
  throughput,      // messages, connections or changes per second
  server_cpu,      // nanoseconds of server CPU time per message, connection or change
  kernel_part,     // percentage of it spent in the kernel
  latency_p50,     // microseconds
  latency_p99,     // microseconds
  latency_p999,    // microseconds
  memory,          // KiB per measured object
  private_memory,  // KiB of it without file mappings, such as binary and libraries
  startup,         // milliseconds
  generator_busy,  // CPU usage of the load generator, in percent of one core
};

struct QuantityShape {
  const char* name;
  const char* unit;
  bool less_is_better;
};

QuantityShape shape_of(Quantity quantity);

using Numbers = std::map<Quantity, double>;

// Returns the median of each quantity.
Numbers medians(const std::vector<Numbers>& rounds);

// Returns the value below which the fraction `part` of the sorted values lies.
double percentile(const std::vector<double>& sorted, double part);

// Adds p50, p99 and p99.9 of durations in microseconds.
void add_latencies(Numbers& numbers, std::vector<double> durations);

// Returns the CPU time of the processes, including exited threads, with nanosecond resolution.
std::chrono::nanoseconds cpu_time(const std::vector<pid_t>& processes);

// Returns the kernel's share of it, with a resolution of a few milliseconds.
std::chrono::nanoseconds kernel_time(const std::vector<pid_t>& processes);

// Return the resident memory of a process in KiB: total, and without file mappings.
double resident_kib(pid_t process);
double private_kib(pid_t process);

// Measures wall time and the CPU time of the servers and of this process, from construction to
// take().
class Measurement {
 public:
  explicit Measurement(std::vector<pid_t> servers);

  double seconds() const;

  // Returns throughput, server CPU time per unit, its kernel share, and the load generator's CPU
  // usage. `count` is the number of completed units.
  Numbers take(double count) const;

 private:
  std::vector<pid_t> servers_;
  std::chrono::steady_clock::time_point begin_;
  std::chrono::nanoseconds server_cpu_;
  std::chrono::nanoseconds kernel_cpu_;
  std::chrono::nanoseconds own_cpu_;
};

}  // namespace bench
