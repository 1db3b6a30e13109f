// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

// Removes what may be a secret from the texts that are logged (I21). Pure.
namespace base {

// Removes the credentials and the query: https://ann:secret@host/a?sig=1 -> https://...@host/a?...
std::string redacted_url(std::string_view url);

// Redacts text that comes from a server or describes its config: log lines, the output of
// `nats-server -t`, and parser errors. Removes the credentials and queries of URLs, protocol traces, and
// the values that nats-server quotes in its errors. File names, line numbers and keys remain.
std::string redacted_output(std::string_view text);

// Joins the words of a command line. It replaces with "..." every script or document, the value of
// an option or variable whose name suggests a secret, and the credentials in URLs:
//
//   "sh", "-c", "echo hello", "--pass", "x", "TOKEN=y" -> sh -c ... --pass ... TOKEN=...
std::string redacted_line(const std::vector<std::string>& words);

}  // namespace base
