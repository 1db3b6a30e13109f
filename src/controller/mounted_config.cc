// SPDX-License-Identifier: Apache-2.0
#include "controller/mounted_config.h"

#include "config/server_args.h"
#include "nats/config_parser.h"

namespace controller {

base::Result<config::ServerConfig> read_mounted_config(
    platform::Kubectl& kubectl,
    const base::Json& pod,
    const std::vector<platform::ServerSource>& sources) {
  const auto context = TRY(platform::read_pod_context(kubectl, pod));

  const auto read = [&](const plan::fs::path& file) -> base::Result<std::string> {
    for (const auto& source : sources) {
      if (const auto found = source.files.find(file.lexically_normal());
          found != source.files.end())
        return found->second;
    }
    return base::Error(base::ErrorCode::refused,
                       file.string() + " is not in a ConfigMap or Secret");
  };
  const auto variable = [&](const std::string& name) {
    const auto found = context.environment.find(name);
    return std::optional(
        found == context.environment.end() || found->second.empty() ? "0" : found->second);
  };
  const auto file = context.directory / config::find_config_argument(context.arguments);
  const auto text = TRY(read(file));
  auto tree = nats::parse_config(text, file, variable, read);
  // The parser's error may quote a secret.
  if (!tree) return base::Error(base::ErrorCode::refused, "natsctl cannot parse " + file.string());
  return config::ServerConfig(*std::move(tree), context.arguments);
}

}  // namespace controller
