// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <set>
#include <string>

// Comparison of JSON responses by field names and types, ignoring values.
namespace support {

// Adds the path and type of every field, such as "connections[].cid:number".
inline void add_shape(const base::Json& json,
                      const std::string& path,
                      std::set<std::string>& shape) {
  const auto kind = [&]() -> std::string {
    if (json.is_number()) return "number";
    if (json.is_text()) return "text";
    if (json.is_array()) return "array";
    if (json.is_object()) return "object";
    return json.is_null() ? "null" : "boolean";
  };
  shape.insert(path + ":" + kind());
  for (const auto& [name, value] : json.fields())
    add_shape(value, path + "." + name, shape);
  for (const base::Json& item : json.items())
    add_shape(item, path + "[]", shape);
}

inline std::set<std::string> settings(const base::Json& json) {
  std::set<std::string> result;
  add_shape(json, "", result);
  return result;
}

// Returns the fields that only one of the responses has; empty if the shapes are equal.
inline std::string difference(const base::Json& ours, const base::Json& theirs) {
  const auto mine = settings(ours);
  const auto real = settings(theirs);
  std::string text;
  for (const auto& line : mine)
    text += real.contains(line) ? "" : "only in nats-broker: " + line + "\n";
  for (const auto& line : real)
    text += mine.contains(line) ? "" : "only theirs: " + line + "\n";
  return text;
}

}  // namespace support
