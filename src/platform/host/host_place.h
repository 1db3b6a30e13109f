// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/place.h"

namespace platform {

// Implements platform::locate() for the machine of a process or a container.
Place locate_host(plan::ExecutorSpec& spec, const Place* earlier);

}  // namespace platform
