// SPDX-License-Identifier: Apache-2.0
#include "platform/container/podman_details.h"

#include "base/text.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Json;
using base::Result;

constexpr std::string_view kMaskedValue = "=*******";  // from Podman 5.3 on
constexpr const char* kLibpodApi = "/v4.0.0/libpod";
constexpr const char* kSecretDirectory = "/run/secrets";

std::vector<std::string> podman_option_values(const std::vector<std::string>& command,
                                              const std::string& option) {
  std::vector<std::string> values;
  for (std::size_t at = 0; at < command.size(); ++at) {
    if (command[at] == option && at + 1 < command.size()) values.push_back(command[at + 1]);
    if (command[at].starts_with(option + "="))
      values.push_back(command[at].substr(option.size() + 1));
  }
  return values;
}

// `option` is like "token,type=env,target=TOKEN".
void add_podman_secret(PodmanDetails& details, const std::string& option) {
  std::map<std::string, std::string> settings;
  for (const auto& part : base::split(option, ',')) {
    const auto equals = part.find('=');
    settings[equals == part.npos ? "source" : part.substr(0, equals)] = part.substr(equals + 1);
  }
  details.secret_options.push_back(option);
  const auto name = settings["source"];
  const auto target = settings["target"].empty() ? name : settings["target"];
  if (!std::ranges::contains(details.secrets, name)) details.secrets.push_back(name);
  if (settings["type"] == "env") {
    details.secret_variables[target] = name;
  } else {
    details.secret_files.push_back(plan::fs::path(kSecretDirectory) / target);
  }
}

// Podman reports only the mode "private", and the Docker API has no field for ID mappings. `auto`
// accepts them as options, and allocates no IDs if they cover its size.
std::string podman_user_namespace(const Json& host, const std::vector<std::string>& command) {
  if (host["UsernsMode"].text() != "private") return {};
  for (const auto& mode : podman_option_values(command, "--userns")) {
    if (mode.starts_with("keep-id") || mode == "nomap") return mode;
  }
  std::string options;
  std::vector<std::int64_t> sizes;
  for (const auto& [key, name] :
       {std::pair("UidMap", "uidmapping"), std::pair("GidMap", "gidmapping")}) {
    auto& size = sizes.emplace_back();
    for (const auto& range : host["IDMappings"][key].texts()) {  // CONTAINER:HOST:COUNT
      options += fmt::format(",{}={}", name, range);
      if (const auto count = base::parse_int(range.substr(range.rfind(':') + 1))) size += *count;
    }
  }
  return options.empty() ? "auto" : fmt::format("auto:size={}{}", std::ranges::min(sizes), options);
}

}  // namespace

PodmanDetails read_podman_details(const Json& response) {
  const auto& config = response["Config"];
  PodmanDetails details{.create_command = config["CreateCommand"].texts(),
                        .monitor_pid = static_cast<int>(response["State"]["ConmonPid"].integer())};
  details.user_namespace = podman_user_namespace(response["HostConfig"], details.create_command);
  for (const auto& option : podman_option_values(details.create_command, "--secret"))
    add_podman_secret(details, option);
  if (!details.secrets.empty()) return details;

  // Without the command, only the default targets are known.
  for (const auto& secret : config["Secrets"].items())
    add_podman_secret(details, secret["Name"].text());
  for (const auto& entry : config["Env"].texts()) {
    if (entry.ends_with(kMaskedValue))
      add_podman_secret(details, entry.substr(0, entry.find('=')) + ",type=env");
  }
  return details;
}

Result<PodmanDetails> fetch_podman_details(Engine& engine,
                                           const plan::ExecutorSpec& spec,
                                           const Container& container) {
  if (spec.type != "podman") return PodmanDetails();
  return read_podman_details(TRY(engine.get(kLibpodApi + container_path(container.id) + "/json")));
}

Container with_user_namespace(Container container, const PodmanDetails& details) {
  if (details.user_namespace.empty()) return container;
  auto host = container.response["HostConfig"];
  host.set("UsernsMode", details.user_namespace);
  container.response.set("HostConfig", host);
  return container;
}

Result<Container> with_podman_details(Engine& engine,
                                      Container container,
                                      const PodmanDetails& details) {
  container = with_user_namespace(std::move(container), details);

  // Podman 5 lists a masked variable under the name of its secret.
  auto config = container.response["Config"];
  auto variables = config["Env"].texts();
  const auto is_masked = [](const std::string& entry) { return entry.ends_with(kMaskedValue); };
  if (details.secret_variables.empty() || std::erase_if(variables, is_masked) == 0)
    return container;
  for (const auto& [variable, name] : details.secret_variables) {
    auto secret = engine.get(
        fmt::format("{}/secrets/{}/json?showsecret=true", kLibpodApi, base::url_encode(name)));
    if (!secret) return std::move(secret).error().in("Podman secret " + name);
    variables.push_back(variable + "=" + (*secret)["SecretData"].text());
  }
  config.set("Env", variables);
  container.response.set("Config", config);
  return container;
}

}  // namespace platform
