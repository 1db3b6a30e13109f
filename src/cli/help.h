// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}

// Top-level help text and usage errors.
namespace cli {

// Returns the text of `natsctl --help`, which fits an 80x24 terminal. The examples are taken from
// the footer of `app`.
std::string overview(const CLI::App& app);

// Returns a user-friendly message for a command line that CLI11 rejected with `error`.
std::string describe_usage_error(const CLI::App& app, const std::string& error);

}  // namespace cli
