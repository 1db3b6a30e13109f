// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

// What natsctl's own work needs to know about versions. The catalog has a named range of releases for
// each behavior of nats-server, so no source file compares versions with a constant:
//
//   if (rules::Behavior("kick-request").is_missing_in(varz.version)) ...
namespace rules {

class Range;

using Versions = std::set<std::string>;

// Refers to the current catalog(), so do not store one.
class Behavior {
 public:
  explicit Behavior(std::string_view name);  // a key of `behaviors` in rules.yaml

  // Both are false if `version` is not valid, for example because the server did not respond.
  bool is_in(std::string_view version) const;
  bool is_missing_in(std::string_view version) const;

  bool is_in_any(const Versions& versions) const;
  bool is_missing_in_any(const Versions& versions) const;

  bool divides(const Versions& versions) const {
    return is_in_any(versions) && is_missing_in_any(versions);
  }

  // Returns the releases for a message: "2.10 and later", "2.10.23 to 2.10.29".
  std::string releases() const;

 private:
  const Range& range_;
};

// Replaces each {NAME} of a behavior with its releases.
std::string with_releases(std::string text);

}  // namespace rules
