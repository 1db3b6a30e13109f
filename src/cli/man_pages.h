// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/files.h"
#include "base/result.h"
#include "cli/command.h"

#include <string_view>

namespace cli {

// The name of the hidden command that generates the man pages. The build runs it as `natsctl
// __man-pages DIR`.
inline constexpr std::string_view kManPagesCommand = "__man-pages";

// Writes a man page for natsctl, and one for each of its commands. Creates the directory.
base::Result<void> write_man_pages(const CLI::App& app, const base::fs::path& directory);

}  // namespace cli
