// SPDX-License-Identifier: Apache-2.0
#include "platform/container/compose_file.h"

#include "base/yaml.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

base::Yaml field(const base::Yaml& map, const std::string& name) {
  if (map.kind() != base::Yaml::Kind::map) return {};
  for (const auto& [key, value] : map.fields()) {
    if (key == name) return value;
  }
  return {};
}

// Returns the offset of a 1-based line.
std::size_t line_offset(const std::string& text, int line) {
  std::size_t offset = 0;
  for (; line > 1 && offset != std::string::npos; --line) {
    offset = text.find('\n', offset);
    if (offset != std::string::npos) ++offset;
  }
  return offset;
}

// Returns the offset of the value for the key at `key`, after the colon and an opening quote.
std::size_t value_offset(const std::string& text, std::size_t key) {
  const auto colon = text.find(':', key);
  const auto value = colon == std::string::npos ? colon : text.find_first_not_of(" \t", colon + 1);
  if (value == std::string::npos) return value;
  return text[value] == '"' || text[value] == '\'' ? value + 1 : value;
}

}  // namespace

Result<std::string> replace_image(const std::string& file,
                                  const std::string& text,
                                  const std::string& service,
                                  const std::string& image) {
  base::Problems problems;
  const auto definition = field(field(base::Yaml::read(file, text, problems), "services"), service);
  const auto image_value = field(definition, "image");
  const auto refuse = [&](const base::Place& place) {
    return Error(ErrorCode::refused,
                 fmt::format("{}:{}: cannot update the image of service {}: it contains variables "
                             "or is shared with other services",
                             file,
                             place.line,
                             service));
  };
  if (image_value.kind() != base::Yaml::Kind::scalar) {
    const auto merged = field(definition, "<<");
    if (merged.kind() != base::Yaml::Kind::missing) return refuse(merged.place());
    return Error(ErrorCode::not_found, fmt::format("{}: service {} has no image", file, service));
  }
  const auto old_image = image_value.text();
  const auto place = image_value.place();
  const auto line = line_offset(text, place.line);
  const auto offset = line == std::string::npos
                          ? line
                          : value_offset(text, line + static_cast<std::size_t>(place.column) - 1);
  // An alias is defined elsewhere, or its text differs from its value.
  const bool is_own_value = place.line >= definition.place().line && offset != std::string::npos &&
                            text.compare(offset, old_image.size(), old_image) == 0;
  if (!is_own_value || old_image.empty() || old_image.find('$') != std::string::npos)
    return refuse(place);
  auto updated = text;
  updated.replace(offset, old_image.size(), image);
  return updated;
}

}  // namespace platform
