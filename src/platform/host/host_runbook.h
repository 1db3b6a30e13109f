// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/runbook.h"

#include <memory>

namespace platform {

std::unique_ptr<Runbook> make_host_runbook(const plan::Node& node, const plan::Release& release);

}  // namespace platform
