// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <string>

namespace nats {

// Returns the claims of a JWT, without verifying its signature.
base::Result<base::Json> decode_claims(const std::string& jwt);

}  // namespace nats
