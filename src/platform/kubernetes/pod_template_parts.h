// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// The parts of a StatefulSet's Pod template that natsctl copies when it creates a Pod to test an
// image or run a temporary server: config, secrets, environment variables, image pull secrets,
// resources, and security and scheduling settings. The service account token and persistent volume
// claims are never copied. Neither are init containers and sidecars, which may have side effects.
namespace platform {

struct PodTemplateParts {
  base::Json container;  // the container spec, without its name, image and arguments
  base::Json spec;       // the Pod spec, without its containers
};

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container);

// Returns whether the volume may hold a server's data. The copy has an empty directory in its place.
bool is_persistent_volume(const base::Json& volume);

// How a container starts nats-server.
struct ServerCommand {
  std::string wrapper = {};  // a shell or launcher that starts the server; the copy omits it
  std::string binary = {};   // empty for the image's entry point
  std::vector<std::string> flags = {};  // empty if they are unknown
};

ServerCommand read_server_command(const base::Json& container);

}  // namespace platform
