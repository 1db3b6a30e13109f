// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_changes.h"

#include "base/text.h"
#include "platform/container/compose_start.h"

#include <algorithm>
#include <regex>

namespace platform {

namespace {

using base::Json;

const Json& service_definition(const Json& config, const Container& container) {
  return config["services"][compose_of(container).value_or(ComposeService()).service];
}

bool has_volume(const Container& container, const Json& volume, const Json& config) {
  const auto source = volume["source"].text();
  return std::ranges::any_of(container.response["Mounts"].items(), [&](const Json& mount) {
    return mount["Destination"] == volume["target"] &&
           (source.empty() || mount["Source"].text() == source ||
            mount["Name"] == config["volumes"][source]["name"]);
  });
}

bool has_port(const Container& container, const Json& port) {
  const auto key = std::to_string(port["target"].integer()) + "/" + port["protocol"].text("tcp");
  const auto& bindings = container.response["HostConfig"]["PortBindings"][key];
  return std::ranges::any_of(bindings.items(), [&](const Json& binding) {
    return binding["HostPort"].text() == port["published"].text();
  });
}

}  // namespace

ComposeEffect read_dry_run(const std::string& output, const std::string& container) {
  static const std::regex event(R"((Container|Network|Volume) +(\S+) +(\w+))");
  ComposeEffect effect;
  for (const auto& line : base::split(output, '\n')) {
    std::smatch match;
    if (!std::regex_search(line, match, event)) continue;
    const bool is_container = match[1] == "Container";
    const auto& verb = match[3];
    if (is_container && match[2] == container) {
      effect.recreates = effect.recreates || verb == "Recreate";
    } else if (verb == "Recreate" || verb == "Stopping" || verb == "Removing" ||
               (is_container && verb == "Creating")) {
      const auto other = match.str(1) + " " + match.str(2);
      if (!std::ranges::contains(effect.others, other)) effect.others.push_back(other);
    }
  }
  return effect;
}

std::vector<std::string> manual_settings(const Json& config, const Container& container) {
  const auto& service = service_definition(config, container);
  std::vector<std::string> keys;
  std::vector<std::string> networks = {service["network_mode"].text()};
  for (const auto& [key, settings] : service["networks"].fields())
    networks.push_back(config["networks"][key]["name"].text());
  const auto is_manual = [&](const Json::Field& network) {
    return is_user_defined_network(network.first) &&
           !std::ranges::contains(networks, network.first);
  };
  if (std::ranges::any_of(container.response["NetworkSettings"]["Networks"].fields(), is_manual))
    keys.emplace_back("networks");
  const bool has_policy =
      service["restart"].text("no") != "no" || !service["deploy"]["restart_policy"].is_null();
  if (has_restart_policy(container) && !has_policy) keys.emplace_back("restart");
  return keys;
}

std::vector<std::string> changed_settings(const Json& config, const Container& container) {
  const auto& service = service_definition(config, container);
  const auto& current = container.response["Config"];
  std::vector<std::string> keys;

  auto command = service["command"].texts();
  std::transform(command.begin(), command.end(), command.begin(), without_compose_escapes);
  if (!command.empty() && command != current["Cmd"].texts()) keys.emplace_back("command");

  const auto is_set = [&](const Json::Field& variable) {
    const auto entry = variable.first + "=" + without_compose_escapes(variable.second.text());
    return variable.second.is_null() || std::ranges::contains(current["Env"].texts(), entry);
  };
  if (!std::ranges::all_of(service["environment"].fields(), is_set))
    keys.emplace_back("environment");

  const auto is_published = [&](const Json& port) { return has_port(container, port); };
  if (!std::ranges::all_of(service["ports"].items(), is_published)) keys.emplace_back("ports");

  const auto is_mounted = [&](const Json& volume) { return has_volume(container, volume, config); };
  if (!std::ranges::all_of(service["volumes"].items(), is_mounted)) keys.emplace_back("volumes");
  return keys;
}

}  // namespace platform
