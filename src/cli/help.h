// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}

// The help, and the error messages for a mistyped command line.
namespace cli {

// Returns the text of `natsctl --help`, which fits a terminal of 80 x 24. The examples are the app's footer.
std::string overview(const CLI::App& app);

// Returns the lines about a command line that the app has rejected with `error`.
std::string describe_mistake(const CLI::App& app, const std::string& error);

}  // namespace cli
