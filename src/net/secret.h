// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>

// The only module that reads secrets. They are read when natsctl authenticates, and are never
// stored.
namespace net {

// Returns the first line of the secret. Errors contain its source, never its value.
base::Result<std::string> read_secret(const plan::Secret& secret);

// Returns the whole text of the secret.
base::Result<std::string> read_secret_text(const plan::Secret& secret);

}  // namespace net
