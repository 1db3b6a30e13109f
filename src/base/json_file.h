// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/limits.h"

#include <filesystem>

namespace base {

// Reads a JSON object with read_text_file(). A syntax error names the file and the line.
Result<Json> read_json_file(const std::filesystem::path& file, const limits::Limit& limit);

}  // namespace base
