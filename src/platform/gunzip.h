// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/limits.h"
#include "base/result.h"

#include <string>

namespace platform {

// Decompresses gzip data. The error says whether the data is damaged or larger than `limit`.
base::Result<std::string> gunzip(const std::string& archive, const base::limits::Limit& limit);

}  // namespace platform
