// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "plan/plan.h"

#include <set>
#include <string>
#include <vector>

// What Compose gives a container only when it starts the container itself. `config` is the output
// of `docker compose config --format json`. No I/O.
// Source: docker/compose, pkg/compose/secrets.go and executor_ops.go. Older releases copy the files
// when they create the container.
namespace platform {

// A config or secret with `content:` or `environment:`. Compose copies it into the container.
struct InlineFile {
  plan::fs::path path;
  std::string content = {};
  std::string variable = {};  // has the content, if it is not empty
};

std::vector<InlineFile> inline_files_of(const base::Json& config, const std::string& service);

// Returns the paths at which Compose mounts volumes, host files and file-based configs and secrets.
std::vector<plan::fs::path> mount_targets_of(const base::Json& config, const std::string& service);

// Returns whether a start has more effects than these files: hooks, or use_api_socket.
bool has_start_hooks(const base::Json& config, const std::string& service);

// Returns the variables that a Compose file's configs and secrets name with `environment:`.
std::set<std::string> inline_variables_in(const std::string& file);

// Undoes Compose's escaping of "$" as "$$".
std::string without_compose_escapes(const std::string& text);

}  // namespace platform
