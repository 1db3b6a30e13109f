// SPDX-License-Identifier: Apache-2.0
#include "cli/catalog_options.h"

#include "base/environment.h"
#include "base/text_file.h"
#include "cli/option_values.h"
#include "rules/osv.h"
#include "rules/rule_reader.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

struct NamedFile {
  std::string path;  // empty if there is none
  const char* origin;
};

NamedFile choose_file(const std::string& given, const char* option, const char* variable) {
  return given.empty() ? NamedFile{base::environment_variable(variable), variable}
                       : NamedFile{given, option};
}

base::Result<std::string> read_named_file(const std::string& path) {
  return base::read_text_file(TRY(read_local_path(path)), base::limits::kAnyFile);
}

base::Result<rules::Rules> read_catalog_file(const std::string& path) {
  auto read = TRY(rules::read_catalog(path, TRY(read_named_file(path))));
  if (const auto& own = rules::built_in_rules().reviewed; read.reviewed < own) {
    print_error(
        fmt::format("the catalog {} ({}) is older than the built-in one ({}), which it replaces",
                    path,
                    read.reviewed,
                    own));
  }
  return read;
}

base::Result<rules::Rules> add_advisories_file(rules::Rules catalog, const std::string& path) {
  auto merged = rules::with_osv_advisories(std::move(catalog), TRY(read_named_file(path)));
  return merged ? merged : std::move(merged).error().in(path);
}

}  // namespace

void add_catalog_options(CLI::App& app, const Command& command, CatalogFiles& files) {
  if (command.has_advisories_option) {
    app.add_option("--advisories",
                   files.advisories,
                   "Add the advisories in this OSV file; default: $NATSCTL_ADVISORIES")
        ->type_name("FILE");
  }
  if (command.has_catalog_option) {
    app.add_option(
           "--catalog", files.catalog, "Use this release catalog; default: $NATSCTL_CATALOG")
        ->type_name("FILE");
  }
}

base::Result<std::optional<rules::Rules>> read_catalog_files(const Command& command,
                                                             const CatalogFiles& files) {
  std::optional<rules::Rules> catalog;
  const auto own = choose_file(files.catalog, "--catalog", "NATSCTL_CATALOG");
  if (command.has_catalog_option && !own.path.empty()) {
    auto read = read_catalog_file(own.path);
    if (!read) return std::move(read).error().in(own.origin);
    catalog = *std::move(read);
  }
  const auto osv = choose_file(files.advisories, "--advisories", "NATSCTL_ADVISORIES");
  if (command.has_advisories_option && !osv.path.empty()) {
    auto merged = add_advisories_file(catalog ? *catalog : rules::built_in_rules(), osv.path);
    if (!merged) return std::move(merged).error().in(osv.origin);
    catalog = *std::move(merged);
  }
  return catalog;
}

}  // namespace cli
