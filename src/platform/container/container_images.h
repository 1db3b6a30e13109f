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

// An image of 20 MiB over a slow connection.
inline constexpr base::nanoseconds kImagePullTimeout = std::chrono::minutes(10);

// The images of a node's container engine. `engine` must outlive this object.
class ContainerImages {
 public:
  ContainerImages(Engine& engine, plan::Node node);

  // Returns the engine's data about an image; ErrorCode::not_found if it does not have the image.
  base::Result<base::Json> inspect(const std::string& name);

  // Pulls the release's image, or loads it from its archive.
  base::Result<void> fetch(const plan::Release& release);

  // Checks that an image from inspect() is the release, and that it runs on the engine's host. An
  // image with the wrong ID is not run.
  base::Result<findings::Findings> audit(const base::Json& image,
                                         const plan::Release& release,
                                         const Container& model);

  // Runs the image that is the first word of the command in a temporary container without a
  // network. That container has the restrictions of `model`, and its mounts read-only.
  base::Result<base::CommandResult> run(const base::Command& command,
                                        const Container& model,
                                        const Files& files = {});

  // Creates a container from this request, passes its name to `use`, and removes it.
  base::Result<void> with_trial(const base::Json& spec,
                                const std::function<base::Result<void>(const std::string&)>& use);

 private:
  base::Result<void> remove_abandoned_trials();

  Engine& engine_;
  plan::Node node_;
};

}  // namespace platform
