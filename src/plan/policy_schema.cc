// SPDX-License-Identifier: Apache-2.0
#include "base/values.h"
#include "plan/plan_schema.h"

namespace plan {

namespace {

const MapSchema<Policy::Drain>& drain_map() {
  using Drain = Policy::Drain;
  static const MapSchema<Drain> shape{
      key<Drain>("duration",
                 &Drain::duration,
                 duration_value(),
                 "The servers' lame_duck_duration: the period over which clients are disconnected; "
                 "default 2m"),
      key<Drain>("grace",
                 &Drain::grace,
                 duration_value(),
                 "The servers' lame_duck_grace_period: the delay before the first client is "
                 "disconnected. When natsctl drains a server, it stops waiting once clients are no "
                 "longer disconnecting on their own; default 10s"),
      key<Drain>(
          "adaptive",
          &Drain::adaptive,
          flag_value(),
          "Before lame duck mode, disconnect clients in batches small enough for the other servers "
          "to absorb; requires system account access and nats-server 2.10; default true"),
  };
  return shape;
}

const MapSchema<Policy::Gates>& gates_map() {
  using Gates = Policy::Gates;
  static const MapSchema<Gates> shape{
      key<Gates>("stable_for",
                 &Gates::stable_for,
                 duration_value(),
                 "How long all conditions of a health gate must hold; default 3s"),
      key<Gates>("timeout",
                 &Gates::timeout,
                 duration_value(),
                 "How long a health gate waits without progress before the step fails; default 5m"),
      key<Gates>("max_sample_age",
                 &Gates::max_sample_age,
                 duration_value(),
                 "Maximum age of the monitoring data that a health check accepts; default 2s"),
  };
  return shape;
}

const MapSchema<Policy::Canary>& canary_map() {
  using Canary = Policy::Canary;
  static const MapSchema<Canary> shape{
      key<Canary>("nodes",
                  &Canary::nodes,
                  number_value(0, 1000),
                  "Number of canary nodes to upgrade and observe before the rest; default 1 with "
                  "`soak` or in a downgrade, and otherwise 0"),
      key<Canary>("soak",
                  &Canary::soak,
                  optional_value(duration_value()),
                  "How long the cluster must stay healthy after the canary nodes; default 2m, or "
                  "1m in a downgrade"),
  };
  return shape;
}

// A list of patterns, or the word `all` or `none`. A stream's name may have control characters.
Codec<std::vector<std::string>> streams_value() {
  auto codec = list_value();
  codec.read = [](std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    value.clear();
    if (yaml.kind() != base::Yaml::Kind::scalar) {
      for (const auto& item : source.list(yaml))
        value.push_back(item.unchecked_text());
      return;
    }
    read_scalar(value,
                source.expanded(yaml),
                [](const std::string& text) -> base::Result<std::vector<std::string>> {
                  if (!base::read_list(text).empty()) return read_streams(text);
                  return base::Error(base::ErrorCode::invalid,
                                     "the list is empty; write all, none or the streams");
                });
  };
  return codec;
}

const MapSchema<Policy::JetStream>& jetstream_map() {
  using JetStream = Policy::JetStream;
  static const MapSchema<JetStream> shape{
      key<JetStream>(
          "keep_online",
          &JetStream::keep_online,
          optional_value(streams_value()),
          "R1 and R2 streams and consumers to scale to R3 during the run: all, or a "
          "list of STREAM, ACCOUNT/STREAM, ACCOUNT/* or ACCOUNT/STREAM/CONSUMER; none "
          "turns this off; default: those that a restart would erase or, from 2.15.3, take "
          "offline for more than about 5s, within the scaling budget"),
      key<JetStream>("keep_online_max_size",
                     &JetStream::keep_online_max_size,
                     size_value(),
                     "Maximum size of a stream that keep_online scales to R3; default 1GiB"),
      key<JetStream>("backup",
                     &JetStream::backup,
                     path_value(),
                     "Local directory to back up every stream to before the first server stops, as "
                     "`natsctl backup` does; default: no backup"),
      key<JetStream>("verify_content",
                     &JetStream::verify_content,
                     streams_value(),
                     "Streams whose messages are compared across replicas before and after the "
                     "upgrade: all, or a list in the same format as keep_online; default: none"),
      key<JetStream>("verify_rate",
                     &JetStream::verify_rate,
                     size_value(),
                     "Maximum bytes per second that verify_content reads; default 4MiB"),
      key<JetStream>("rebalance_leaders",
                     &JetStream::rebalance_leaders,
                     flag_value(),
                     "Rebalance stream and consumer leaders after the last node; each move can "
                     "briefly stall a client; default false"),
  };
  return shape;
}

// The name of a built-in playbook, or a file.
Codec<std::string> playbook_value() {
  auto codec = text_value();
  codec.read = [](std::string& value, const base::Yaml& yaml, Source& source) {
    read_scalar(
        value, source.expanded(yaml), [&](const std::string& text) -> base::Result<std::string> {
          return resolve_playbook(
              TRY(read_path(text, PathOn::this_machine, source.variables.environment)),
              source.directory);
        });
  };
  return codec;
}

// Shell commands, without variable expansion: {node} differs for each node, and ${…} belongs to the
// shell.
Codec<std::vector<std::string>> commands_value() {
  auto codec = texts_value();
  codec.read = [](std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    auto variables = source.variables;
    variables.values["node"] = variables.values["release.version"] = "";
    variables.environment = nullptr;
    const auto add = [&](const base::Yaml& item) {
      value.push_back(item.text());
      if (const auto expanded = expand(value.back(), variables); !expanded)
        item.add_problem(expanded.error().what);
    };
    if (yaml.kind() == base::Yaml::Kind::scalar) return add(yaml);
    for (const auto& item : yaml.items())
      add(item);
  };
  codec.write = [](const std::vector<std::string>& value, const fs::path&) {
    return base::Json(value);
  };
  return codec;
}

}  // namespace

const MapSchema<Policy>& policy_map() {
  static const MapSchema<Policy> shape{
      key<Policy>("playbook",
                  &Policy::playbook,
                  playbook_value(),
                  "Built-in playbook name, or path to a playbook file; default upgrade"),
      key<Policy>(
          "drain", &Policy::drain, map_value(drain_map()), "The servers' lame duck mode settings"),
      key<Policy>("gates",
                  &Policy::gates,
                  map_value(gates_map()),
                  "Defaults for the health gates in playbooks"),
      key<Policy>("canary",
                  &Policy::canary,
                  map_value(canary_map()),
                  "Observe the first upgraded nodes before upgrading the rest"),
      key<Policy>("jetstream",
                  &Policy::jetstream,
                  map_value(jetstream_map()),
                  "How streams are protected during the run: additional replicas, backups and "
                  "verification"),
      key<Policy>("rebalance",
                  &Policy::rebalance,
                  flag_value(),
                  "Rebalance clients after the last node, if the playbook has such a step; "
                  "requires access to the system account; default true"),
      key<Policy>(
          "on_failure",
          &Policy::on_failure,
          choice_value<OnFailure>({{"pause", OnFailure::pause}, {"rollback", OnFailure::rollback}}),
          "What to do when a step fails; default pause"),
      key<Policy>(
          "accept",
          [](auto& policy) -> auto& { return policy.accept.entries; },
          list_value(),
          "Accepted risks, each as ID or ID:SUBJECT; natsctl check lists the risks"),
  };
  return shape;
}

const MapSchema<Probe>& probe_map() {
  static const MapSchema<Probe> shape{
      key<Probe>("rate", &Probe::rate, number_value(1, 100'000), "Messages per second; default 50"),
      key<Probe>("subscribers",
                 &Probe::subscribers,
                 number_value(1, 1000),
                 "Number of probe publishers, and number of probe subscribers per subscriber type; "
                 "default: one per server"),
      key<Probe>("max_lost",
                 &Probe::max_lost,
                 number_value(0, 1'000'000'000),
                 "Maximum number of lost or unconfirmed messages; default 0"),
      key<Probe>("max_gap",
                 &Probe::max_gap,
                 duration_value(),
                 "Longest allowed delivery gap for probe subscribers that switch servers by "
                 "opening a new connection before closing the old one; default 500ms"),
      key<Probe>("auth",
                 &Probe::auth,
                 map_value(auth_map()),
                 "Credentials for the probe clients, with the same keys as `auth`; default: the "
                 "plan's `auth`"),
  };
  return shape;
}

const MapSchema<Hooks>& hooks_map() {
  static const MapSchema<Hooks> shape{
      key<Hooks>("before_node",
                 &Hooks::before_node,
                 commands_value(),
                 "Commands run before a node's first step"),
      key<Hooks>("after_node",
                 &Hooks::after_node,
                 commands_value(),
                 "Commands run after a node's last step"),
  };
  return shape;
}

}  // namespace plan
