// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/executor.h"

#include <string>

namespace platform {

enum class ComposeUpdate { dry_run, write };

// Sets the image of a container's service in its Compose file on `host`, atomically. Does nothing for a
// container that belongs to no Compose project. A dry run only checks that this is possible.
base::Result<void> update_compose(Executor& host,
                                  const Container& container,
                                  const std::string& image,
                                  ComposeUpdate mode);

}  // namespace platform
