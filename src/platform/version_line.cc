// SPDX-License-Identifier: Apache-2.0
#include "platform/version_line.h"

#include "base/text.h"

namespace platform {

std::string version_in(const std::string& output) {
  const auto text = base::trim(output);
  const auto marker = text.rfind(": v");
  return marker == std::string_view::npos ? std::string() : std::string(text.substr(marker + 3));
}

}  // namespace platform
