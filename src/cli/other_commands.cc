// SPDX-License-Identifier: Apache-2.0

// The schema and version commands.
#include "base/build_info.h"
#include "base/text.h"
#include "cli/build.h"
#include "cli/command.h"
#include "gates/conditions.h"
#include "plan/plan_reader.h"
#include "playbook/playbook_reader.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <gnu/libc-version.h>

namespace cli {

namespace {

// Returns the names and versions of the libraries.
std::vector<std::string> libraries() {
  auto all = base::split(build_libraries(), ',');
  all.push_back(fmt::format("glibc {}", ::gnu_get_libc_version()));
  return all;
}

std::string version_text() {
  return fmt::format("natsctl {}\ncommit {}\nlibraries:\n  {}",
                     base::kNatsctlVersion,
                     build_commit(),
                     base::join(libraries(), "\n  "));
}

base::Json version_json() {
  auto versions = base::Json::object({});
  for (const auto& library : libraries())
    versions.set(library.substr(0, library.find(' ')), library.substr(library.find(' ') + 1));
  return base::Json::object(
      {{"natsctl", base::kNatsctlVersion}, {"commit", build_commit()}, {"libraries", versions}});
}

}  // namespace

Command schema_command() {
  return {"schema", "Print the JSON Schema of plans or playbooks", [](CLI::App& app) -> Run {
            auto what = std::make_shared<std::string>();
            app.add_option("KIND", *what, "Schema to print: plan or playbook")
                ->required()
                ->check(one_of({"plan", "playbook"}))
                ->type_name("");
            return [what](const Globals&) {
              const auto schema = *what == "plan"
                                      ? plan::plan_schema()
                                      : playbook::playbook_schema(gates::condition_words());
              print_line(schema.dump_pretty());
              return run::kSuccess;
            };
          }};
}

Command version_command() {
  return {"version",
          "Print the natsctl version, Git commit and library versions",
          [](CLI::App&) -> Run {
            return [](const Globals& globals) {
              const bool is_text = globals.output == output::Output::text;
              print_line(is_text ? version_text() : version_json().dump());
              return run::kSuccess;
            };
          }};
}

}  // namespace cli
