// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_schema.h"

namespace plan {

namespace {

const MapSchema<Policy::Drain>& drain_map() {
  using Drain = Policy::Drain;
  static const MapSchema<Drain> shape{
      key<Drain>("duration",
                 &Drain::duration,
                 duration_value(),
                 "lame_duck_duration of the servers: the time over which clients are disconnected; "
                 "default 2m"),
      key<Drain>("grace",
                 &Drain::grace,
                 duration_value(),
                 "lame_duck_grace_period of the servers: the delay before the first client is "
                 "disconnected. If natsctl drains the server, it waits only while clients leave; "
                 "default 10s"),
      key<Drain>("adaptive",
                 &Drain::adaptive,
                 flag_value(),
                 "Drain clients in batches that the other servers can absorb, before lame duck "
                 "mode; requires access to the system account and nats-server 2.10; default true"),
  };
  return shape;
}

const MapSchema<Policy::Gates>& gates_map() {
  using Gates = Policy::Gates;
  static const MapSchema<Gates> shape{
      key<Gates>("stable_for",
                 &Gates::stable_for,
                 duration_value(),
                 "Duration for which all conditions of a gate must hold; default 3s"),
      key<Gates>("timeout",
                 &Gates::timeout,
                 duration_value(),
                 "Timeout of a gate, after which the step fails; default 5m"),
      key<Gates>(
          "max_sample_age",
          &Gates::max_sample_age,
          duration_value(),
          "Maximum age of monitoring data; conditions are not met with older data; default 2s"),
  };
  return shape;
}

const MapSchema<Policy::Canary>& canary_map() {
  using Canary = Policy::Canary;
  static const MapSchema<Canary> shape{
      key<Canary>("nodes",
                  &Canary::nodes,
                  number_value(0, 1000),
                  "Number of nodes that are upgraded and observed first; default 0"),
      key<Canary>("soak",
                  &Canary::soak,
                  optional_value(duration_value()),
                  "Duration of the observation; default: that of the playbook"),
  };
  return shape;
}

// A list of patterns, or the word `all`.
Codec<std::vector<std::string>> streams_value() {
  auto codec = texts_value();
  codec.schema.set("type", base::Json::Array{"array", "string"});
  codec.read = [read = codec.read](
                   std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    read(value, yaml, source);
    if (yaml.kind() == base::Yaml::Kind::scalar && value.front() == "all") value = {"*"};
  };
  return codec;
}

const MapSchema<Policy::JetStream>& jetstream_map() {
  using JetStream = Policy::JetStream;
  static const MapSchema<JetStream> shape{
      key<JetStream>("keep_online",
                     &JetStream::keep_online,
                     optional_value(streams_value()),
                     "Streams and consumers with one or two replicas that get three during the "
                     "run: all, or a list of STREAM, ACCOUNT/STREAM, ACCOUNT/* or "
                     "ACCOUNT/STREAM/CONSUMER; [] turns this off; default all"),
      key<JetStream>("keep_online_max_size",
                     &JetStream::keep_online_max_size,
                     size_value(),
                     "Size of the largest stream that is kept online; default 1GiB"),
      key<JetStream>("backup",
                     &JetStream::backup,
                     path_value(),
                     "Directory on this host for a backup of every stream before the first server "
                     "stops, in the format of `nats stream backup`; default: no backup"),
      key<JetStream>("verify_content",
                     &JetStream::verify_content,
                     streams_value(),
                     "Streams whose messages are compared on all replicas, before and after the "
                     "upgrade: all, or a list like keep_online; default: none"),
      key<JetStream>("verify_rate",
                     &JetStream::verify_rate,
                     size_value(),
                     "Maximum bytes per second that verify_content reads; default 4MiB"),
      key<JetStream>("rebalance_leaders",
                     &JetStream::rebalance_leaders,
                     flag_value(),
                     "Distribute the leaders of streams and consumers evenly after the last node; "
                     "each move can pause a client; default false"),
  };
  return shape;
}

// The name of a built-in playbook, or a file.
Codec<std::string> playbook_value() {
  auto codec = text_value();
  codec.read = [](std::string& value, const base::Yaml& yaml, Source& source) {
    value = resolve_playbook(source.text(yaml), source.directory);
  };
  return codec;
}

// Shell commands, without variable expansion: {node} differs for each node, and ${…} belongs to the
// shell.
Codec<std::vector<std::string>> commands_value() {
  auto codec = texts_value();
  codec.read = [](std::vector<std::string>& value, const base::Yaml& yaml, Source& source) {
    auto variables = source.variables;
    variables.values["node"] = "";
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
                  "Name of a built-in playbook, or path of a playbook file; default temp-node"),
      key<Policy>(
          "drain", &Policy::drain, map_value(drain_map()), "Lame duck settings of the servers"),
      key<Policy>(
          "gates", &Policy::gates, map_value(gates_map()), "Defaults for the gates of playbooks"),
      key<Policy>("canary",
                  &Policy::canary,
                  map_value(canary_map()),
                  "Observation of the first upgraded nodes before the others follow"),
      key<Policy>(
          "jetstream",
          &Policy::jetstream,
          map_value(jetstream_map()),
          "Protection of streams during the run: additional replicas, backup, verification"),
      key<Policy>("rebalance",
                  &Policy::rebalance,
                  flag_value(),
                  "Rebalance clients after the last node, if the playbook has such a step; "
                  "requires access to the system account; default true"),
      key<Policy>(
          "on_failure",
          &Policy::on_failure,
          choice_value<OnFailure>({{"pause", OnFailure::pause}, {"rollback", OnFailure::rollback}}),
          "Reaction to a failed step; default pause"),
      key<Policy>(
          "accept",
          [](auto& policy) -> auto& { return policy.accept.entries; },
          texts_value(),
          "Risks that are accepted, each as ID or ID:SUBJECT; natsctl check lists them"),
  };
  return shape;
}

const MapSchema<Probe>& probe_map() {
  static const MapSchema<Probe> shape{
      key<Probe>("rate", &Probe::rate, number_value(1, 100'000), "Messages per second; default 50"),
      key<Probe>("subscribers",
                 &Probe::subscribers,
                 number_value(1, 1000),
                 "Number of subscribers of each kind, and of publishers; default: one per server"),
      key<Probe>("max_lost",
                 &Probe::max_lost,
                 number_value(0, 1'000'000'000),
                 "Maximum number of lost or unconfirmed messages; default 0"),
      key<Probe>("max_gap",
                 &Probe::max_gap,
                 duration_value(),
                 "Maximum gap of a handover subscriber; default 500ms"),
      key<Probe>(
          "auth",
          &Probe::auth,
          map_value(auth_map()),
          "Login of the probe clients, with the same keys as `auth`; default: `auth` of the plan"),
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
