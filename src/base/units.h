// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

// Parsing and formatting of durations and sizes.
namespace base {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

// Parses a duration like Go's time.ParseDuration: "2m30s", "1.5h", "250ms". Valid units are ns, us,
// µs, ms, s, m and h. A number without a unit is an error, so callers must special-case NATS
// options that treat a bare number as seconds.
Result<nanoseconds> parse_duration(std::string_view text);

// Formats for display, with millisecond precision: "2m30s", "250ms", "0s".
std::string format_duration(nanoseconds duration);

// Formats like Go's time.Duration, as in the monitoring field `rtt`: "100.675538ms", "129µs".
std::string format_go_duration(nanoseconds duration);

// Formats whole seconds like nats-server's uptime and idle times: "1y2d3h4m5s", "3s".
std::string format_uptime(std::chrono::seconds duration);

// Formats seconds with one decimal: "12.5s".
std::string format_seconds(nanoseconds duration);

inline double to_seconds(nanoseconds duration) {
  return std::chrono::duration<double>(duration).count();
}

// Formats for display: "64MiB", "8 KiB", "812 B".
std::string format_bytes(std::uint64_t bytes);

// A wall-clock timestamp. format_time() and parse_time() use RFC 3339 in UTC. As in Go,
// format_time() omits trailing zeros from the fractional seconds.
using WallTime = std::chrono::sys_time<nanoseconds>;
std::string format_time(WallTime time);
Result<WallTime> parse_time(std::string_view text);

// Returns the wall-clock time according to current_clock() (clock.h).
WallTime wall_now();

}  // namespace base
