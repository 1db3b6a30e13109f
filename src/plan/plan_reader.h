// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/problem.h"
#include "plan/discovery.h"
#include "plan/field_locations.h"
#include "plan/plan.h"
#include "plan/variables.h"

#include <optional>
#include <string>

namespace plan {

// Reads and validates a plan file. On failure, returns nullopt and stores all errors in `problems`,
// sorted by position. These include syntax errors (unknown keys, wrong types, unset variables),
// inconsistencies (plan_check.h) and missing local files.
//
// A short plan has no nodes until complete_plan() adds them. Any plan may omit the version.
std::optional<Plan> read_plan(const fs::path& file,
                              base::Problems& problems,
                              const Environment& environment = process_environment());

// Whether the files referenced by a plan must exist on this host.
enum class NamedFiles { checked, unchecked };

struct PlanFile {
  Plan plan;
  std::string text;
  FieldLocations locations;
  std::optional<Discovery> discovery;  // where the servers of a short plan are
};

// Like read_plan(), but also returns what the plan was read from. `file` may be a pipe, whose relative
// paths start at the working directory.
std::optional<PlanFile> read_plan_file(const fs::path& file,
                                       NamedFiles files,
                                       base::Problems& problems,
                                       const Environment& environment = process_environment());

// Parses and validates the plan in `text`. On failure, returns nullopt and stores all errors in
// `problems`. Unlike read_plan(), checks neither the files that the plan refers to nor for typing mistakes
// (base::YamlRules), so it suits the plans that natsctl has saved. `file` is only
// used to resolve relative paths and in error messages.
std::optional<Plan> parse_plan(const fs::path& file,
                               const std::string& text,
                               base::Problems& problems,
                               const Environment& environment = process_environment());

// Returns `discovered` with the keys of the short plan in `text` applied. Variables are expanded
// only in `text`, never in discovered values (invariant I30). Reports errors like parse_plan().
std::optional<Plan> complete_plan(const fs::path& file,
                                  const std::string& text,
                                  const Plan& discovered,
                                  base::Problems& problems,
                                  const Environment& environment = process_environment());

// Returns the JSON Schema of plan.yaml for use in editors. The schema is generated from the same
// key definitions that the parser uses.
base::Json plan_schema();

}  // namespace plan
