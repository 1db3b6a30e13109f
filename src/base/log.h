// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>
#include <string_view>
#include <utility>

#include <fmt/core.h>

// The log of natsctl. It goes to stderr, and during a run also to the run's natsctl.log:
//
//   11:42:07.193 debug run ssh h1 sh -c ... natsctl own facts /var/lib/natsctl 4222
//
// The level `debug` shows every command and request. A line never contains a secret (I21), so log
// no input, output, body or environment, and pass command lines through redacted_line().
//
// Thread-safe.
namespace base::log {

enum class Level { debug, info, warning, error };

// Drops the lines below `level`. The default is `info`.
void set_level(Level level);
bool is_enabled(Level level);

// Also appends the following lines to `file`, in place of an earlier one. Only this user can read a
// new file. A line that cannot be written is dropped.
Result<void> copy_to_file(const std::filesystem::path& file);

void write(Level level, std::string_view text);

template <class... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (is_enabled(Level::debug))
    write(Level::debug, fmt::format(format, std::forward<Args>(args)...));
}

template <class... Args>
void warn(fmt::format_string<Args...> format, Args&&... args) {
  write(Level::warning, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace base::log
