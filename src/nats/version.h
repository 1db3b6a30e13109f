// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <compare>
#include <string>
#include <string_view>

namespace nats {

// A server version: "2.10.27", "2.12.0-RC.1", "2.15.0-dev".
//
// Ordered by semantic versioning: 2.9.10 < 2.10.27, and a pre-release precedes its release
// (2.12.0-RC.1 < 2.12.0). Build metadata after '+' is preserved but ignored in comparisons.
// Source: semver.org, section 11; nats-server server/const.go VERSION.
struct Version {
  int major = 0;
  int minor = 0;
  int patch = 0;
  std::string suffix = {};  // "RC.1", without the '-'
  std::string build = {};   // without the '+'

  // Parses "2.10.27", "v2.10.27" and "2.11.1-binary". Requires all three numbers. A valid version
  // contains only letters, digits and ".-+_", so it is safe to use in file names and shell
  // commands.
  static base::Result<Version> parse(std::string_view text);

  std::string text() const;  // without a leading 'v'

  std::strong_ordering operator<=>(const Version& other) const;

  bool operator==(const Version& other) const { return std::is_eq(*this <=> other); }
};

}  // namespace nats
