// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/container/container.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

// Builds the engine requests that clone a container with a different image. No I/O.
namespace platform {

// The requests that create a container: /containers/create with `body`, then /networks/NAME/connect
// for each additional network. Engines older than API 1.44 accept only one network in the body.
struct ContainerSpec {
  base::Json body;
  std::vector<std::pair<std::string, base::Json>> networks;
};

struct CopyOptions {
  std::string image;         // image name or ID of the copy
  std::string image_id;      // ID of `image`
  base::Json defaults = {};  // default configuration of the image ("Config")
  // IP addresses to request, by network. Used when the engine does not report whether the original
  // container's addresses are static.
  std::map<std::string, std::string> addresses = {};
};

// Copies mounts (including anonymous volumes), networks with aliases and fixed addresses, ports,
// environment, labels, health check, limits, user and command from `model`. Settings that came from
// the old image (`old_image`: /images/ID/json) are taken from the new image, except for the user
// and the working directory, because the ownership and location of files depend on them.
ContainerSpec copy_container_spec(const Container& model,
                                  const base::Json& old_image,
                                  const CopyOptions& options);

// Returns the request for a short-lived container that runs the image's binary with `args`, such as
// "-v". The container has no network, and uses the user, security restrictions and mounts
// (read-only) of `model`.
base::Json trial_container_spec(const Container& model,
                                const base::Json& image,
                                const std::vector<std::string>& args);

}  // namespace platform
