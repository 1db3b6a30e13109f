// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cli/command.h"
#include "rules/rule.h"

#include <optional>
#include <string>

// The options that give natsctl newer knowledge about nats-server than it was built with.
namespace cli {

// The values of --catalog and --advisories.
struct CatalogFiles {
  std::string catalog;
  std::string advisories;
};

// Adds those of the options that the command has.
void add_catalog_options(CLI::App& app, const Command& command, CatalogFiles& files);

// Reads the files of the options, or else of $NATSCTL_CATALOG and $NATSCTL_ADVISORIES. Returns
// nullopt if the command has none, and so uses the built-in catalog.
base::Result<std::optional<rules::Rules>> read_catalog_files(const Command& command,
                                                             const CatalogFiles& files);

}  // namespace cli
