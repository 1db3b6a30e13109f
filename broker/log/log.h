// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <atomic>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/core.h>

// The broker's log. Write one fact per line, starting with what the line is about.
//
//   log::warn("cid:{} - slow consumer", cid);
//   log::debug("route to {}", url);     // one atomic load and no formatting if debug is off
//
// The line format matches nats-server's, so that log filters work for both programs:
//   [pid] YYYY/MM/DD HH:MM:SS.uuuuuu [INF] text
//
// Thread-safe, including configure(), reopen(), set_debug() and set_trace().
namespace broker::log {

enum class Level { trace, debug, info, warn, error, fatal };

struct Settings {
  std::string file = {};  // empty: stderr
  bool time = true;       // false omits the time, like nats-server -T=false
  bool utc = false;
  bool debug = false;
  bool trace = false;  // independent of the debug level
  std::uint64_t rotate_at_bytes =
      0;               // 0: never rotate. Rotated files are named file.YYYY.MM.DD.HH.MM.SS.uuuuuu
  int keep_files = 0;  // 0: keep all
  bool color = false;
  bool syslog = false;  // log to the local syslog daemon instead of stderr
  // URL of a remote syslog daemon (see syslog.h). `file` takes precedence over local and remote
  // syslog.
  std::string remote_syslog = {};
};

base::Result<void> configure(const Settings& settings);
base::Result<void>
reopen();  // call after the log file was moved; fails if the log is written to stderr

void set_debug(bool on);
void set_trace(bool on);

namespace internal {
extern std::atomic<bool> debug_on;
extern std::atomic<bool> trace_on;
void write(Level level, std::string_view text);
}  // namespace internal

inline bool debug_on() {
  return internal::debug_on.load(std::memory_order_relaxed);
}

inline bool trace_on() {
  return internal::trace_on.load(std::memory_order_relaxed);
}

template <class... Args>
void trace(fmt::format_string<Args...> format, Args&&... args) {
  if (trace_on()) internal::write(Level::trace, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (debug_on()) internal::write(Level::debug, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void info(fmt::format_string<Args...> format, Args&&... args) {
  internal::write(Level::info, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void warn(fmt::format_string<Args...> format, Args&&... args) {
  internal::write(Level::warn, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void error(fmt::format_string<Args...> format, Args&&... args) {
  internal::write(Level::error, fmt::format(format, std::forward<Args>(args)...));
}

// Logs a fatal error. Does not terminate the process.
template <class... Args>
void fatal(fmt::format_string<Args...> format, Args&&... args) {
  internal::write(Level::fatal, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace broker::log
