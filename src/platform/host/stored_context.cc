// SPDX-License-Identifier: Apache-2.0
#include "platform/host/stored_context.h"

#include "base/text.h"
#include "plan/secret_arguments.h"

#include <algorithm>

namespace platform {

namespace {

constexpr const char* kReducedAttribute = "reduced";
constexpr const char* kUnitVariablesAttribute = "unit-variables";  // the names that the server had

// A wrapper that drops privileges may hide some of the unit's variables from the server's user.
bool has_other_user_than_unit(const ServerContext& context, const SystemdUnit& unit) {
  return !unit.is_user_unit && unit["User"].empty() && context.attribute("user") != "0";
}

}  // namespace

bool is_reduced(const ServerContext& context) {
  return !context.attribute(kReducedAttribute).empty();
}

ServerContext without_secrets(ServerContext context) {
  context.environment.clear();
  context.arguments = plan::without_secrets(std::move(context.arguments));
  if (!is_reduced(context)) context.attributes += std::string(kReducedAttribute) + " yes\n";
  return context;
}

ServerContext reduced_context(const ServerContext& context,
                              const plan::Node& node,
                              const SystemdUnit& unit,
                              const ConfigReader& read_config) {
  auto reduced = without_secrets(context);
  reduced.environment = new_environment(context.variables(), read_config);
  std::vector<std::string> names;
  for (const auto& [name, value] : unit.variables()) {
    reduced.environment.erase(name);
    if (context.environment.contains(name)) names.push_back(name);
  }
  if (!names.empty())
    reduced.attributes +=
        std::string(kUnitVariablesAttribute) + " " + base::join(names, " ") + "\n";

  if (unit.arguments(context) == context.arguments) {
    reduced.arguments.clear();
  } else if (plan::has_redacted_secrets(node.args)) {
    reduced.arguments = context.arguments;
  }
  return reduced;
}

ServerContext with_values_of_unit(ServerContext stored, const SystemdUnit& unit) {
  const auto known = base::split(stored.attribute(kUnitVariablesAttribute), ' ');
  const bool may_hide_some = has_other_user_than_unit(stored, unit);
  for (const auto& [name, value] : unit.variables()) {
    if (!may_hide_some || std::ranges::contains(known, name)) stored.environment[name] = value;
  }
  if (stored.arguments.empty()) stored.arguments = unit.arguments(stored);
  return stored;
}

}  // namespace platform
