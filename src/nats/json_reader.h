// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nats {

// Reads the fields of a JSON object into variables, following Go semantics: names match
// case-insensitively, null leaves the variable unchanged, and a value of the wrong type is an
// error. done() returns the first error.
//
//   JsonReader in(json);
//   in.get("name", name).get("port", port);
//   TRY(in.done());
class JsonReader {
 public:
  explicit JsonReader(const base::Json& json);

  JsonReader& get(std::string_view key, std::string& out);
  JsonReader& get(std::string_view key, bool& out);
  JsonReader& get(std::string_view key, std::vector<std::string>& out);
  JsonReader& get(std::string_view key, std::vector<std::pair<std::string, std::int64_t>>& out);

  template <std::integral T>

    requires(!std::same_as<T, bool>)
  JsonReader& get(std::string_view key, T& out) {
    if (const base::Json* field = find(key)) {
      const bool is_in_range =
          field->kind() == base::Json::Kind::unsigned_integer
              ? std::in_range<T>(field->unsigned_integer())
              : field->kind() == base::Json::Kind::integer && std::in_range<T>(field->integer());
      is_in_range ? void(out = static_cast<T>(field->unsigned_integer())) : add_problem(key);
    }
    return *this;
  }

  JsonReader& get(std::string_view key, std::optional<int>& out) {
    if (find(key) != nullptr) get(key, out.emplace());
    return *this;
  }

  // Calls `read` with a JsonReader for the nested object at `key`, if present.
  template <std::invocable<JsonReader&> Read>
  JsonReader& with(std::string_view key, const Read& read) {
    if (const base::Json* field = find(key)) {
      JsonReader inner(*field);
      read(inner);
      if (!inner.error_.empty()) add_problem(key);
    }
    return *this;
  }

  // Calls `read` with a JsonReader for each object in the array at `key`.
  template <std::invocable<JsonReader&> Read>
  JsonReader& each(std::string_view key, const Read& read) {
    const base::Json* field = find(key);
    if (field == nullptr) return *this;
    if (!field->is_array()) add_problem(key);
    for (const base::Json& item : field->items()) {
      JsonReader inner(item);
      read(inner);
      if (!inner.error_.empty()) add_problem(key);
    }
    return *this;
  }

  // Returns the field, or nullptr if it is missing or null.
  const base::Json* find(std::string_view key) const;

  // Marks the field `key` as invalid, so that done() returns an error.
  void add_problem(std::string_view key);

  base::Result<void> done() const;

 private:
  const base::Json& json_;
  std::string error_;
};

}  // namespace nats
