// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "findings/finding.h"
#include "platform/container/added_files.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <functional>
#include <string>

namespace platform {

// The timeout for pulling an image. It allows for a 20 MiB download over a slow connection.
inline constexpr base::nanoseconds kImagePullTimeout = std::chrono::minutes(10);

// Returns whether the ID or a registry digest of `image` is release.image_id, or that is empty. The ID is
// the digest of the image's config or, in Docker's containerd image store, of its index or manifest.
bool is_expected_image(const base::Json& image, const plan::Release& release);

// Fetches, verifies and runs images using a node's container runtime. `engine` must outlive this
// object.
class ContainerImages {
 public:
  ContainerImages(Engine& engine, plan::Node node);

  // Returns an image's metadata, or ErrorCode::not_found if the image is not present on the host.
  base::Result<base::Json> inspect(const std::string& name);

  // Pulls the release's image, or loads it from its archive.
  base::Result<void> fetch(const plan::Release& release);

  // Checks that `image`, as returned by inspect(), matches `release` and can run on the host. The
  // test container takes its settings from the existing container `model`. An image with the wrong
  // ID is reported without being run.
  base::Result<findings::Findings> audit(const base::Json& image,
                                         const plan::Release& release,
                                         const Container& model);

  // Runs the image named by argv[0] in a short-lived container with no network. The container has
  // the same security restrictions and mounts as the existing container `model`, but the mounts are
  // read-only. `files` are copied into it.
  base::Result<base::CommandResult> run(const base::Command& command,
                                        const Container& model,
                                        const AddedFiles& files = {});

  // Creates a container from `spec`, calls `use` with its name, and then removes the container.
  base::Result<void> with_trial(const base::Json& spec,
                                const std::function<base::Result<void>(const std::string&)>& use);

 private:
  base::Result<void> remove_abandoned_trials();

  Engine& engine_;
  plan::Node node_;
};

}  // namespace platform
