// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// An X.509 distinguished name, such as "CN=ann,OU=users+O=acme,C=US". With verify_and_map, these
// can serve as user names. Source: nats-server internal/ldap/dn.go; RFC 2253.
namespace broker {

class DistinguishedName {
 public:
  // Returns nullopt if `text` is not a distinguished name or has an attribute type unknown to
  // nats-server.
  static std::optional<DistinguishedName> read(std::string_view text);

  // Equal if the parts are the same in the same order. The order of attributes joined by '+' is
  // ignored.
  bool operator==(const DistinguishedName&) const = default;

  // Returns true if both have the same parts in any order.
  bool has_parts_of(const DistinguishedName& other) const;

  // Returns the name as Go formats it, with attributes reordered and domain components (DC)
  // omitted. If the name has domain components, a variant with them appended comes first.
  std::vector<std::string> printed() const;

 private:
  using Attribute = std::pair<std::string_view, std::string>;  // known type, value
  using Part = std::vector<Attribute>;                         // sorted

  std::vector<std::string> values_of(std::string_view type) const;

  std::vector<Part> parts_;
};

}  // namespace broker
