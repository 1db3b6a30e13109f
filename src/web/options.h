// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace web {

// Where the page is served: --web and its companions.
struct Options {
  std::string address = {};      // "PORT", "HOST" or "HOST:PORT"; empty: no page
  std::string certificate = {};  // PEM files for TLS
  std::string key = {};
  bool is_insecure = false;  // permits an address other than the loopback without TLS
};

}  // namespace web
