// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>
#include <string_view>
#include <utility>

#include <fmt/core.h>

// Logging. Messages go to stderr and, during a run, to the run's natsctl.log:
//
//   11:42:07.193 debug run ssh h1 sh -c ... natsctl own facts /var/lib/natsctl 4222
//
// The `info` level has what a bug report needs: gate states, decisions and the results of commands.
// The `debug` level adds every request. Logs must never contain secrets (I21): do not
// log input, output, bodies or environment variables, and pass command lines through
// redacted_line().
//
// Thread-safe.
namespace base::log {

enum class Level { debug, info, warning, error };

// Sets the minimum level for stderr. The default is `warning`. The file always gets `info`.
void set_level(Level level);
bool is_enabled(Level level);

// Appends all subsequent messages to `file` as well, replacing any previous log file destination. A
// new file is readable only by the current user. Messages that cannot be written are dropped.
// At 5 MiB, NAME.log replaces NAME.1.log and starts over.
Result<void> copy_to_file(const std::filesystem::path& file);

void write(Level level, std::string_view text);

template <class... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (is_enabled(Level::debug))
    write(Level::debug, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void info(fmt::format_string<Args...> format, Args&&... args) {
  write(Level::info, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void warn(fmt::format_string<Args...> format, Args&&... args) {
  write(Level::warning, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace base::log
