// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace web {

// The values of --web and the related options.
struct Options {
  std::string address = {};      // "PORT", "HOST" or "HOST:PORT"; empty: no page
  std::string certificate = {};  // PEM files for TLS
  std::string key = {};
  bool is_insecure = false;  // allows a non-loopback address without TLS
};

}  // namespace web
