// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/container/container.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

// Builds the Docker API requests that clone a container with a different image. No I/O.
namespace platform {

// The Docker API requests that create a container: /containers/create with `body`, then
// /networks/NAME/connect for each additional network. API versions before 1.44 accept only one
// network in the create request.
struct ContainerSpec {
  base::Json body;
  std::vector<std::pair<std::string, base::Json>> networks;
};

struct CopyOptions {
  std::string image = {};     // image name or ID of the copy
  std::string image_id = {};  // ID of `image`
  base::Json defaults = {};   // default configuration of the image ("Config")
  // The IP addresses to request for the copy, keyed by network name. Used when the container
  // runtime does not report whether the original container's addresses are static.
  std::map<std::string, std::string> addresses = {};
  std::map<std::string, std::string> mac_addresses = {};  // see mac_addresses.h
};

// Returns the requests that clone the container `model` with a new image. The clone keeps the
// mounts (including anonymous volumes), networks, aliases, static addresses, ports, environment,
// labels, health check, limits, user and command. Defaults inherited from `old_image`
// (/images/ID/json) are replaced by the new image's defaults. The user and working directory never
// change, because the ownership and location of files depend on them.
ContainerSpec copy_container_spec(const Container& model,
                                  const base::Json& old_image,
                                  const CopyOptions& options);

// Returns the request that creates a short-lived container to run the image's binary with `args`,
// such as "-v". The container has no network. It has the same user, security restrictions and
// mounts as the existing container `model`, but the mounts are read-only.
base::Json trial_container_spec(const Container& model,
                                const base::Json& image,
                                const std::vector<std::string>& args);

}  // namespace platform
