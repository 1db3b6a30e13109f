// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/place.h"

namespace platform {

// Implements platform::locate() for a container: its machine, its engine's socket, and the variables
// that Compose takes from natsctl.
Place locate_container(plan::ExecutorSpec& spec, const Place* earlier);

}  // namespace platform
