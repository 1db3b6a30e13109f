// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

// Removes potential secrets from text before it is logged (I21).
namespace base {

// Returns whether the name of an option or a variable suggests that its value is a secret.
bool names_secret(std::string_view name);

// Removes the credentials and the query: https://ann:secret@host/a?sig=1 -> https://...@host/a?...
std::string redacted_url(std::string_view url);

// Redacts text that comes from a server or describes its config: log lines, the output of
// `nats-server -t`, and parser errors. Removes the credentials and queries of URLs, protocol traces, and
// the values that nats-server quotes in its errors. File names, line numbers and keys remain.
std::string redacted_output(std::string_view text);

// Joins a command line for logging. Inline scripts and documents, URL credentials, and the values
// of options or variables with secret-sounding names are replaced with "...":
//
//   "sh", "-c", "echo hello", "--pass", "x", "TOKEN=y" -> sh -c ... --pass ... TOKEN=...
std::string redacted_line(const std::vector<std::string>& words);

}  // namespace base
