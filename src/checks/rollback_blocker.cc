// SPDX-License-Identifier: Apache-2.0
#include "checks/rollback_blocker.h"

#include "base/text.h"
#include "checks/version_facts.h"
#include "rules/catalog.h"
#include "rules/evaluate_rules.h"

namespace checks {

std::string rollback_blocker(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const std::string& node,
                             const cluster::NodeBaseline& before) {
  auto facts = version_facts(plan, now, {});
  facts.target = before.version;
  facts.rollback = rules::Rollback::none;
  facts.servers = {
      {.name = node, .version = plan.release.version, .jetstream = before.has_jetstream}};

  const auto& catalog = rules::catalog();
  auto all = rules::evaluate_rules(catalog.only(rules::Kind::start), facts);
  findings::append(all, rules::evaluate_rules(catalog.only(rules::Kind::downgrade), facts));

  const auto found = findings::blocking(all, plan.policy.accept);
  if (found.empty()) return {};
  const auto& what = found.front().what;
  return what.substr(0, what.size() - 1) + " [" + found.front().id + "]";  // without its period
}

// nats-server logs "Starting JetStream" before it opens a store. Missing output proves nothing,
// since the server may log to a file; neither does a crash.
bool exited_before_opening_store(const std::string& last_output, std::uint64_t pid_before) {
  const std::string previous = "[" + std::to_string(pid_before) + "] ";
  const auto begin = pid_before <= 1 ? std::string::npos : last_output.rfind(previous);
  const auto line = begin == std::string::npos ? begin : last_output.find('\n', begin);
  if (begin != std::string::npos && line == std::string::npos) return false;
  const auto own =
      base::trim(std::string_view(last_output).substr(line == std::string::npos ? 0 : line));
  const auto has = [&](std::string_view word) { return own.contains(word); };
  return !own.empty() && !has("JetStream") && !has("panic") && !has("goroutine") &&
         !has("fatal error");
}

}  // namespace checks
