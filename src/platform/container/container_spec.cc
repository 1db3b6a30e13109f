// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_spec.h"

#include "base/text.h"
#include "platform/container/container_names.h"

#include <algorithm>
#include <set>

namespace platform {

namespace {

using base::Json;

Json without_keys(const Json& object, const std::set<std::string>& keys) {
  auto result = Json::object();
  for (const auto& [key, value] : object.fields()) {
    if (!keys.contains(key)) result.set(key, value);
  }
  return result;
}

// Containers inherit the settings of their image. Removes those that equal the old image's, so that
// the new image's apply: PATH, entrypoint, default command.
Json without_image_defaults(const Json& config, const Json& image) {
  auto result = config;
  for (const auto* key : {"Cmd", "Entrypoint", "WorkingDir", "User", "Healthcheck", "StopSignal"}) {
    if (const auto* image_value = image.find(key); image_value && *image_value == config[key])
      result = without_keys(result, {key});
  }

  auto environment = Json::array();
  const auto image_environment = image["Env"].items();
  const auto hostname_entry = "HOSTNAME=" + config["Hostname"].text();  // added by Podman
  for (const auto& entry : config["Env"].items()) {
    const bool is_image_default = std::ranges::contains(image_environment, entry);
    if (!is_image_default && entry.text() != hostname_entry) environment.push(entry);
  }
  result.set("Env", environment);

  for (const auto* key : {"Labels", "Volumes", "ExposedPorts"}) {
    auto kept = Json::object();
    for (const auto& [name, value] : config[key].fields()) {
      const auto* image_value = image[key].find(name);
      if (!image_value || !(*image_value == value)) kept.set(name, value);
    }
    result.set(key, kept);
  }
  return result;
}

// Podman reports a limit as RLIMIT_NOFILE, but expects nofile.
void normalize_limits(Json& host) {
  auto limits = Json::array();
  for (const auto& limit : host["Ulimits"].items()) {
    auto named = limit;
    auto name = base::lower(limit["Name"].text());
    if (name.starts_with("rlimit_")) name.erase(0, std::string_view("rlimit_").size());
    named.set("Name", name);
    limits.push(named);
  }
  host.set("Ulimits", limits);
}

// Names the anonymous volumes, so that the copy keeps their data. They are missing in Binds, and have
// no source in Mounts.
void keep_volumes(Json& host, const Json& mounts) {
  std::set<std::string> known;
  for (const auto& bind : host["Binds"].texts()) {
    const auto from = bind.find(':');
    known.insert(bind.substr(from + 1, bind.find(':', from + 1) - from - 1));
  }
  auto requested = host["Mounts"].items();
  for (auto& request : requested) {
    known.insert(request["Target"].text());
    if (request["Type"].text() != "volume" || !request["Source"].text().empty()) continue;
    for (const auto& mount : mounts.items()) {
      if (mount["Destination"] == request["Target"]) request.set("Source", mount["Name"]);
    }
  }
  if (!requested.empty()) host.set("Mounts", requested);

  auto binds = Json::array();
  for (const auto& bind : host["Binds"].items())
    binds.push(bind);
  for (const auto& mount : mounts.items()) {
    const auto to = mount["Destination"].text();
    const auto name = mount["Name"].text();
    if (mount["Type"].text() != "volume" || name.empty() || known.contains(to)) continue;
    binds.push(name + ":" + to + (mount["RW"].boolean(true) ? "" : ":ro"));
  }
  host.set("Binds", binds);
}

// Returns the explicitly requested settings of an endpoint, without those assigned by the engine.
Json requested_endpoint(const std::string& network,
                        const Json& reported,
                        const std::string& id,
                        const CopyOptions& options) {
  auto endpoint = Json::object();
  if (const auto at = options.mac_addresses.find(network); at != options.mac_addresses.end())
    endpoint.set("MacAddress", at->second);
  if (const auto priority = reported["GwPriority"].integer(); priority != 0)
    endpoint.set("GwPriority", priority);
  if (!is_user_defined_network(network)) return endpoint;
  if (const auto at = options.addresses.find(network); at != options.addresses.end())
    endpoint.set("IPAMConfig", Json::object({{"IPv4Address", at->second}}));
  auto aliases = Json::array();
  for (const auto& alias : reported["Aliases"].items()) {
    if (alias.text() != short_id(id)) aliases.push(alias);
  }
  endpoint.set("Aliases", aliases);
  for (const auto* key : {"IPAMConfig", "Links", "DriverOpts"}) {
    if (const auto* value = reported.find(key); value && !value->is_null())
      endpoint.set(key, *value);
  }
  return endpoint;
}

// Returns whether the host name was set explicitly, like "nats-a-3f2a". The default, the
// container's short ID, must not be copied.
bool is_explicit_hostname(const Container& model) {
  const auto mode = model.response["HostConfig"]["NetworkMode"].text();
  const auto name = model.response["Config"]["Hostname"].text();
  return name != short_id(model.id) && mode != "host" && !mode.starts_with("container:") &&
         !mode.starts_with("ns:");
}

// Keeps the user and the working directory if the defaults of the new image differ, because file
// ownership and relative paths depend on them.
void keep_user_and_directory(Json& body, const Json& config, const Json& defaults) {
  for (const auto& setting : {std::pair("User", "0"), std::pair("WorkingDir", "/")}) {
    const auto* key = setting.first;
    const auto text = [&](const Json& where) {
      const auto value = where[key].text();
      return value.empty() ? std::string(setting.second) : value;
    };
    if (text(config) != text(defaults)) body.set(key, text(config));
  }
}

}  // namespace

ContainerSpec copy_container_spec(const Container& model,
                                  const Json& old_image,
                                  const CopyOptions& options) {
  const auto& response = model.response;
  ContainerSpec spec;
  spec.body = without_image_defaults(response["Config"], old_image["Config"]);
  if (!is_explicit_hostname(model)) spec.body = without_keys(spec.body, {"Hostname", "Domainname"});
  spec.body.set("Image", options.image);
  if (!options.defaults.is_null())
    keep_user_and_directory(spec.body, response["Config"], options.defaults);

  auto labels = spec.body["Labels"];
  labels.set(kSourceLabel, model.id);
  // Compose compares this label with the image in its file.
  if (model.labels.contains("com.docker.compose.image"))
    labels.set("com.docker.compose.image", options.image_id);
  spec.body.set("Labels", labels);

  auto host = without_keys(response["HostConfig"], {"ContainerIDFile"});
  host.set("RestartPolicy", restart_policy_of(model));
  keep_volumes(host, response["Mounts"]);
  normalize_limits(host);

  const auto network_mode = host["NetworkMode"].text();
  auto endpoints = Json::object();
  const auto& networks = response["NetworkSettings"]["Networks"].fields();
  // Podman reports the mode "bridge" regardless of the networks.
  const auto primary =
      std::find_if(networks.begin(), networks.end(), [&](const Json::Field& network) {
        return network.first == network_mode;
      });
  for (auto at = networks.begin(); at != networks.end(); ++at) {
    const bool in_body = primary == networks.end() ? at == networks.begin() : at == primary;
    auto endpoint = requested_endpoint(at->first, at->second, model.id, options);
    if (!in_body) {
      spec.networks.emplace_back(at->first, std::move(endpoint));
    } else if (!endpoint.fields().empty()) {
      if (is_user_defined_network(at->first)) host.set("NetworkMode", at->first);
      endpoints.set(at->first, std::move(endpoint));
    }
  }

  spec.body.set("HostConfig", host);
  spec.body.set("NetworkingConfig", Json::object({{"EndpointsConfig", endpoints}}));
  return spec;
}

Json trial_container_spec(const Container& model,
                          const Json& image,
                          const std::vector<std::string>& args) {
  auto body = Json::object({{"Image", image["Id"].text()}});
  auto command = args;
  const bool has_entrypoint = !image["Config"]["Entrypoint"].items().empty();
  const auto default_command = image["Config"]["Cmd"].texts();
  if (!has_entrypoint)
    command.insert(command.begin(),
                   default_command.empty() ? std::string("nats-server") : default_command.front());
  body.set("Cmd", Json(command));

  auto binds = Json::array();
  for (const auto* key : {"Env", "User", "WorkingDir"})
    body.set(key, model.response["Config"][key]);
  for (const auto& mount : model.response["Mounts"].items()) {
    const auto type = mount["Type"].text();
    const auto from = type == "volume" ? mount["Name"].text() : mount["Source"].text();
    if (type == "tmpfs" || from.empty()) continue;
    binds.push(from + ":" + mount["Destination"].text() + ":ro");
  }

  auto host = Json::object({{"NetworkMode", "none"}, {"Binds", binds}});
  for (const auto* key : {"CapAdd",
                          "CapDrop",
                          "GroupAdd",
                          "SecurityOpt",
                          "Runtime",
                          "UsernsMode",
                          "Memory",
                          "PidsLimit"})
    host.set(key, model.response["HostConfig"][key]);
  // Podman 4.3 can fail to unmount /dev/shm of a container with a user namespace that has just exited.
  if (!host["UsernsMode"].text().empty()) host.set("IpcMode", "none");
  body.set("HostConfig", host);
  return body;
}

}  // namespace platform
