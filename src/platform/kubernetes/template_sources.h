// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/server_context.h"

#include <optional>
#include <string>

// Reads what the template of a StatefulSet gives the next server of a Pod, from its ConfigMaps and
// Secrets. The Pod need not be running. Read-only.
namespace platform {

struct MountedFile {
  std::string text;
  base::Json source;  // its ConfigMap or Secret
};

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
