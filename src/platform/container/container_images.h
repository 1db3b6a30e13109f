// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "findings/finding.h"
#include "platform/config_files.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <functional>
#include <string>

namespace platform {

// Long enough to pull a 20 MiB image over a slow connection.
inline constexpr base::nanoseconds kImagePullTimeout = std::chrono::minutes(10);

// Fetches, verifies and runs images on a node's container engine. `engine` must outlive this
// object.
class ContainerImages {
 public:
  ContainerImages(Engine& engine, plan::Node node);

  // Returns an image's metadata, or ErrorCode::not_found if the engine does not have the image.
  base::Result<base::Json> inspect(const std::string& name);

  // Pulls the release's image, or loads it from its archive.
  base::Result<void> fetch(const plan::Release& release);

  // Checks that an image returned by inspect() matches `release` and runs on the engine's host. An
  // image with the wrong ID is never run.
  base::Result<findings::Findings> audit(const base::Json& image,
                                         const plan::Release& release,
                                         const Container& model);

  // Runs the image named by argv[0] in a short-lived container with no network. The container uses
  // the security restrictions and mounts (read-only) of `model`.
  base::Result<base::CommandResult> run(const base::Command& command,
                                        const Container& model,
                                        const Files& files = {});

  // Creates a container from `spec`, calls `use` with its name, and then removes the container.
  base::Result<void> with_trial(const base::Json& spec,
                                const std::function<base::Result<void>(const std::string&)>& use);

 private:
  base::Result<void> remove_abandoned_trials();

  Engine& engine_;
  plan::Node node_;
};

}  // namespace platform
