// SPDX-License-Identifier: Apache-2.0
#include "checks/feature_flags.h"

#include "checks/running_node.h"
#include "checks/version_checks.h"
#include "config/ack_subjects.h"
#include "rules/behavior.h"

#include <algorithm>

#include <fmt/format.h>

namespace checks {

const findings::Kind kAckSubjectsChange(
    {.id = "ack-subjects-change",
     .severity = findings::Severity::risk,
     .why =
         "Acks would be denied or lost, so consumers would get the same messages again and again.",
     .explanation =
         "With the feature flag js_ack_fc_v2, the subjects of acks and of flow control have the "
         "JetStream domain and a hash of the account before the stream's name. A permission, "
         "import or export for $JS.ACK.ORDERS.> then needs a second entry for "
         "$JS.ACK.*.*.ORDERS.>. Add that first, with `natsctl reload`. To keep the present "
         "subjects, set the flag in feature_flags.\n\nnatsctl compares the flags of each member "
         "with its next config, and with the defaults that the target's test servers report. It "
         "cannot see permissions in JWTs.",
     .source = "nats-server server/feature_flags.go; seen with 2.15.4"});

namespace {

// The catalog stands in for the target until that runs on a test server.
findings::Findings check_flags_of_node(const RunningNode& running) {
  const auto& config = running.config;
  const auto is_affected = [&](bool is_on) {
    return !config::find_outdated_ack_subjects(config, is_on).empty();
  };
  if (!cluster::has_jetstream(running.sample) || (!is_affected(true) && !is_affected(false)))
    return {};
  const auto varz =
      running.input.poller->request(running.node.name, cluster::MonitoringEndpoint::varz, {});
  if (!varz) return {};
  const bool is_default =
      rules::Behavior("acks-name-domain").is_in(running.input.plan.release.version);
  return check_changed_flags(
      find_changed_flags(feature_flags_in(*varz), {{config::kAckSubjectsFlag, is_default}}, config),
      config);
}

}  // namespace

FeatureFlags feature_flags_in(const base::Json& varz) {
  FeatureFlags flags;
  for (const auto& [name, value] : varz["feature_flags"].fields())
    flags[name] = value.boolean();
  return flags;
}

FeatureFlags find_changed_flags(const FeatureFlags& running,
                                const FeatureFlags& defaults,
                                const config::ServerConfig& next) {
  FeatureFlags changed;
  for (const auto& [name, by_default] : defaults) {
    const bool is_on = next.feature_flag(name).value_or(by_default);
    if (is_on != (running.contains(name) && running.at(name))) changed[name] = is_on;
  }
  return changed;
}

findings::Findings check_changed_flags(const FeatureFlags& changed,
                                       const config::ServerConfig& next) {
  const auto flag = changed.find(config::kAckSubjectsFlag);
  if (flag == changed.end() || !next.jetstream().enabled) return {};
  const bool is_on = flag->second;
  const auto remedy = fmt::format(
      "First add entries like $JS.ACK.{}STREAM.CONSUMER.>, or set feature_flags {{ {}: {} }}.",
      is_on ? "*.*." : "",
      flag->first,
      !is_on);
  findings::Findings found;
  for (const auto& entry : config::find_outdated_ack_subjects(next, is_on)) {
    found.push_back(
        kAckSubjectsChange.at({},
                              fmt::format("With {} turned {}, ack subjects no longer match {}.",
                                          flag->first,
                                          is_on ? "on" : "off",
                                          entry),
                              remedy));
  }
  return found;
}

findings::Findings check_feature_flags(const Input& input) {
  findings::Findings distinct;
  for (auto& finding : check_running_nodes(input, check_flags_of_node)) {
    if (!std::ranges::contains(distinct, finding)) distinct.push_back(std::move(finding));
  }
  return distinct;
}

}  // namespace checks
