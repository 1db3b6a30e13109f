// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/option_values.h"

#include <string>

// The options that `check` and `rehearse` share.
namespace cli {

CLI::Option* add_manifests_option(CLI::App& app, std::string& file);

void add_ci_report_options(CLI::App& app, std::string& junit, std::string& summary);

}  // namespace cli
