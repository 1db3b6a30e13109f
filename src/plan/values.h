// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/variables.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

// The readers that a plan key shares with its option and its environment variable, in addition to
// those in base/values.h. Errors have ErrorCode::invalid. None quotes a URL, which may be a secret.
namespace plan {

// A leading ~ is expanded only on this machine, because a node's home directory is unknown.
enum class PathOn { this_machine, node };

// Returns the path with a leading ~ or $HOME expanded. A relative path stays relative.
base::Result<std::filesystem::path> read_path(
    const std::string& text,
    PathOn host = PathOn::this_machine,
    const Environment& environment = process_environment());

// Returns whether read_path() would take the first part of the path for a home directory.
bool starts_at_home(const std::filesystem::path& path);

// Returns a full version, a series or "latest", without a leading v: "2.14.7", "2.14".
base::Result<std::string> read_version(std::string_view text);

// Returns intermediate versions, each as read_version() does. "none" yields an empty list.
base::Result<std::vector<std::string>> read_versions(const std::vector<std::string>& texts);

// Returns the stream patterns that "all" or "none" stands for, or else the list in `text`.
std::vector<std::string> read_streams(std::string_view text);

// Returns a word that natsctl passes to another program, such as a host or a namespace.
base::Result<std::string> read_argument(std::string_view text);

// Returns a server's monitoring or client URL, which may be a bare HOST:PORT, and has no credentials.
base::Result<std::string> read_server_url(std::string_view text);

// Returns an http or https URL without credentials.
base::Result<std::string> read_mirror_url(std::string_view text);

// "NATS://h1" -> "nats://h1". Also removes the blanks around the URL.
std::string with_lowercase_scheme(std::string_view url);

}  // namespace plan
