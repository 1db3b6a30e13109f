// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/distinguished_name.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <utility>

namespace broker {

namespace {

constexpr std::string_view kDomainComponent = "DC";

// All but the last are in the order of Go's crypto/x509/pkix (Name.String).
constexpr std::array<std::string_view, 10> kTypes = {
    "SERIALNUMBER", "CN", "OU", "O", "POSTALCODE", "STREET", "L", "ST", "C", kDomainComponent};

// Returns an empty string if the type is unknown.
std::string_view known_type(std::string_view text) {
  for (const std::string_view type : kTypes) {
    if (base::equals_ignoring_case(type, text)) return type;
  }
  return {};
}

// Removes and returns the text before the first unescaped character of `ends`, which remains in
// `rest`.
std::string_view read_until(std::string_view ends, std::string_view& rest) {
  std::size_t at = 0;
  while (at < rest.size() && !ends.contains(rest[at]))
    at += rest[at] == '\\' ? 2 : 1;
  const std::string_view piece = rest.substr(0, at);
  rest.remove_prefix(piece.size());
  return piece;
}

// Resolves escapes: "\," and "\2C" both denote a comma.
std::string unescaped(std::string_view text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      result += text[i];
    } else if (i + 2 < text.size() && std::isxdigit(static_cast<unsigned char>(text[i + 1])) != 0) {
      result +=
          static_cast<char>(std::strtol(std::string(text.substr(i + 1, 2)).c_str(), nullptr, 16));
      i += 2;
    } else {
      result += text[++i];
    }
  }
  return result;
}

std::string escaped(const std::string& value) {
  std::string result;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const bool outer = i == 0 || i + 1 == value.size();
    const bool special = std::string_view(",+\"\\<>;").contains(value[i]);
    if (special || (value[i] == ' ' && outer) || (value[i] == '#' && i == 0)) result += '\\';
    result += value[i];
  }
  return result;
}

}  // namespace

std::optional<DistinguishedName> DistinguishedName::read(std::string_view text) {
  DistinguishedName name;
  Part part;
  while (!text.empty()) {
    const std::string_view type = known_type(base::trim(read_until("=", text)));
    if (text.empty() || type.empty()) return std::nullopt;
    text.remove_prefix(1);
    part.emplace_back(type, unescaped(base::trim(read_until(",+", text))));
    const bool more = text.starts_with('+');
    if (!text.empty()) text.remove_prefix(1);
    if (more) continue;
    std::sort(part.begin(), part.end());
    name.parts_.push_back(std::exchange(part, {}));
  }
  if (!part.empty() || name.parts_.empty()) return std::nullopt;
  return name;
}

bool DistinguishedName::has_parts_of(const DistinguishedName& other) const {
  return std::is_permutation(
      parts_.begin(), parts_.end(), other.parts_.begin(), other.parts_.end());
}

// Returns the attributes of `type` in certificate order, which is the reverse of the string form.
std::vector<std::string> DistinguishedName::values_of(std::string_view type) const {
  std::vector<std::string> values;
  for (auto part = parts_.rbegin(); part != parts_.rend(); ++part) {
    for (const Attribute& attribute : *part) {
      if (attribute.first == type)
        values.push_back(std::string(type) + "=" + escaped(attribute.second));
    }
  }
  return values;
}

std::vector<std::string> DistinguishedName::printed() const {
  std::vector<std::string> pieces;
  for (const std::string_view type : kTypes) {
    const auto values = values_of(type);
    if (values.empty() || type == kDomainComponent) continue;
    const bool has_one = type == "CN" || type == "SERIALNUMBER";
    pieces.push_back(has_one ? values.back() : base::join(values, "+"));
  }
  const std::string plain = base::join(pieces, ",");
  const auto domains = values_of(kDomainComponent);
  if (domains.empty()) return {plain};
  return {plain + "," + base::join(domains, ","), plain};
}

}  // namespace broker
