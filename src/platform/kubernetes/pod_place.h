// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/place.h"

namespace platform {

// Implements platform::locate() for a Pod: its context, namespace, API server and StatefulSet.
Place locate_pod(plan::ExecutorSpec& spec, const Place* earlier);

}  // namespace platform
