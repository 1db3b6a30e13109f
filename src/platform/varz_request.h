// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <string>

namespace platform {

// Returns the plain HTTP request for the node's /varz.
inline std::string varz_request(const plan::Node& node) {
  const auto url = node.monitor_url() + "/varz";
  return "GET " + url.substr(url.find('/', url.find("//") + 2)) + " HTTP/1.0\r\n\r\n";
}

}  // namespace platform
