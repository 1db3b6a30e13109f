// SPDX-License-Identifier: Apache-2.0
#include "platform/place.h"

#include "base/digest.h"
#include "base/injected.h"
#include "base/text.h"
#include "platform/hosts.h"
#include "platform/platform_table.h"

#include <fmt/format.h>

namespace platform {

namespace {

std::vector<std::string> describe_changed_settings(const Place& earlier, const Place& now) {
  std::set<std::string> names;
  for (const auto* place : {&earlier, &now}) {
    for (const auto& [name, value] : place->settings)
      names.insert(name);
  }
  std::vector<std::string> changes;
  for (const auto& name : names) {
    const auto value_in = [&](const Place& place) {
      return place.settings.contains(name) ? place.settings.at(name) : "not set";
    };
    if (value_in(earlier) != value_in(now))
      changes.push_back(
          fmt::format("{} was {}, and is now {}", name, value_in(earlier), value_in(now)));
  }
  return changes;
}

}  // namespace

Place locate(plan::Node& node, const Place* earlier) {
  if (base::Injected<Hosts>::get() != nullptr) return {};
  return platform_of(node.executor).locate(node.executor, earlier);
}

std::string describe_move(const Place& earlier, const Place& now) {
  const bool are_known = !earlier.identity.empty() && !now.identity.empty();
  if (are_known && earlier.identity == now.identity && earlier.boot == now.boot) return {};
  const auto changes = describe_changed_settings(earlier, now);
  if (!changes.empty() || !are_known || earlier.identity == now.identity)
    return base::join(changes, "; ");
  return fmt::format("its identity was {}, and is now {}", earlier.identity, now.identity);
}

std::string short_fingerprint(const std::string& text) {
  return base::sha256(text).substr(0, 4);
}

}  // namespace platform
