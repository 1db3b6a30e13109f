// SPDX-License-Identifier: Apache-2.0
#include "commands/advisory_text.h"

#include "base/text.h"
#include "rules/catalog.h"

#include <algorithm>

#include <fmt/core.h>

namespace commands {

using base::Json;

std::string count_advisories(const rules::Advisories& advisories) {
  if (advisories.size() == 1)
    return fmt::format("{} ({})", advisories.front()->id, advisories.front()->severity);
  std::vector<std::string> serious;
  for (const std::string severity : {"critical", "high"}) {
    if (const auto count = std::ranges::count(advisories, severity, &rules::Advisory::severity))
      serious.push_back(fmt::format("{} {}", count, severity));
  }
  return fmt::format("{} advisories{}",
                     advisories.size(),
                     serious.empty() ? "" : " (" + base::join(serious, ", ") + ")");
}

Json advisories_json(const rules::Advisories& advisories) {
  auto list = Json::array();
  for (const auto* advisory : advisories)
    list.push(advisory_json(*advisory));
  return list;
}

std::string describe_advisory(const rules::Advisory& advisory) {
  return fmt::format("{} ({}): {}.", advisory.id, advisory.severity, advisory.what);
}

std::string explain_advisory(const rules::Advisory& advisory, const Settings& settings) {
  auto text = describe_advisory(advisory) + "\n\n";
  for (const auto& [first, last, fixed] : rules::catalog().spans_of(advisory.affects)) {
    text += fmt::format("Affects {}{}. {}\n",
                        first.text(),
                        first == last ? "" : " to " + last.text(),
                        fixed ? "Fixed in " + fixed->text() + "." : "No fix is known.");
  }
  text += "\n`natsctl check` names the smallest upgrade that closes all of a cluster's advisories.";
  return output::wrap(text, settings.terminal().width);
}

Json advisory_json(const rules::Advisory& advisory) {
  auto affected = Json::array();
  for (const auto& [first, last, fixed] : rules::catalog().spans_of(advisory.affects)) {
    affected.push(Json::object({{"first", first.text()},
                                {"last", last.text()},
                                {"fixed", fixed ? Json(fixed->text()) : Json()}}));
  }
  return Json::object({{"id", advisory.id},
                       {"aliases", advisory.aliases},
                       {"severity", advisory.severity},
                       {"what", advisory.what},
                       {"affected", affected}});
}

rules::AdvisoryChange advisories_of_change(const cluster::Snapshot& now,
                                           const std::string& target) {
  const auto parsed = nats::Version::parse(target);
  if (!parsed) return {};
  std::set<nats::Version> running;
  for (const auto& [node, sample] : now.nodes) {
    if (const auto version = nats::Version::parse(sample.varz ? sample.varz->version : ""))
      running.insert(*version);
  }
  return rules::compare_advisories(rules::catalog(), running, *parsed);
}

std::string describe_advisory_change(const rules::AdvisoryChange& change) {
  std::vector<std::string> parts;
  if (!change.closed.empty()) parts.push_back("closes " + count_advisories(change.closed));
  if (!change.introduced.empty()) parts.push_back("adds " + count_advisories(change.introduced));
  return base::join(parts, "; ");
}

Json advisory_change_json(const rules::AdvisoryChange& change) {
  return Json::object({{"closed", advisories_json(change.closed)},
                       {"introduced", advisories_json(change.introduced)}});
}

}  // namespace commands
