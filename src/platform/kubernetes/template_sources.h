// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/server_context.h"

#include <optional>
#include <string>
#include <vector>

// Reads what the template of a StatefulSet gives the next server of a Pod, from its ConfigMaps and
// Secrets. The Pod need not be running. Read-only.
namespace platform {

struct MountedFile {
  std::string text;
  base::Json source;  // its ConfigMap or Secret
};

struct ConfigSource {
  std::string kind;  // "configmap" or "secret"
  std::string name;
};

// Returns the objects that hold the config file and the variables of the server. Pure.
std::vector<ConfigSource> config_sources(const StatefulSet& set,
                                         const plan::ExecutorSpec& spec,
                                         const plan::fs::path& config);

// Returns every ConfigMap and Secret that a container of the template uses.
// Fails if one of them cannot be read, or if the container has files from elsewhere.
base::Result<std::vector<base::Json>> read_sources(Kubectl& kubectl,
                                                   const StatefulSet& set,
                                                   const std::string& container);

// Returns whether the Pod is known to run with exactly the template, files and variables that a new one would get.
bool has_current_sources(Kubectl& kubectl,
                         const StatefulSet& set,
                         const Pod& pod,
                         const std::string& container);

// Returns whether the Pod is outdated only by the annotation checksum/config, which the official chart derives from its config.
bool differs_only_in_config(Kubectl& kubectl, const StatefulSet& set, const Pod& pod);

// Returns a file that the template mounts; nothing if it is not from a ConfigMap or Secret.
base::Result<std::optional<MountedFile>> read_mounted_file(Kubectl& kubectl,
                                                           const StatefulSet& set,
                                                           const plan::ExecutorSpec& spec,
                                                           const plan::fs::path& file);

// Returns the arguments, the environment and the working directory, as far as the template defines them.
base::Result<ServerContext> read_template_context(Kubectl& kubectl,
                                                  const StatefulSet& set,
                                                  const plan::ExecutorSpec& spec);

}  // namespace platform
