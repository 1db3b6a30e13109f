// SPDX-License-Identifier: Apache-2.0
#include "platform/version_line.h"

#include "base/text.h"
#include "nats/version.h"

namespace platform {

std::string parse_version_output(const std::string& output) {
  const auto text = base::trim(output);
  const auto marker = text.rfind(": v");
  const auto version = marker == std::string_view::npos ? "" : text.substr(marker + 3);
  return std::string(nats::Version::parse(version) ? version : "");
}

}  // namespace platform
