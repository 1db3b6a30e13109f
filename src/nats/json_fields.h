// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "nats/json_reader.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

// Converts structs to and from JSON with a single list of their fields:
//
//   template <class Fields, class T>
//   void describe_fields(Fields& fields, T& point) {    // T is const when writing
//     fields.always("x", point.x);
//     fields.omit_empty("label", point.label);              // Go's omitempty
//   }
//
// Empty optionals are omitted. Times are written as RFC 3339, durations in nanoseconds.
namespace nats {

// Matches `Expected` or `const Expected`, so that one describe_fields() overload handles both
// reading and writing.
template <class T, class Expected>
concept Is = std::is_same_v<std::remove_const_t<T>, Expected>;

// ---- writing ----

// Writes the fields listed in a struct's describe_fields() to a JSON object.
class FieldWriter {
 public:
  template <class T>
  void always(std::string_view name, const T& value) {
    json_.set(name, write(value));
  }

  template <class T>
  void always(std::string_view name, const std::optional<T>& value) {
    if (value) json_.set(name, write(*value));
  }

  // Omits empty values, like Go's omitempty.
  template <class T>
  void omit_empty(std::string_view name, const T& value) {
    if (!is_empty(value)) json_.set(name, write(value));
  }

  template <class T>
  void omit_empty(std::string_view name, const std::optional<T>& value) {
    always(name, value);
  }

  // Writes a nested struct's fields directly into the parent JSON object, like an embedded struct
  // in Go.
  template <class T>
  void embedded(std::string_view, const std::optional<T>& value) {
    if (value) describe_fields(*this, *value);
  }

  void reported(const base::Json&) {}

  base::Json take() { return std::move(json_); }

 private:
  template <class T>
  static bool is_empty(const T& value) {
    if constexpr (requires { value.empty(); }) {
      return value.empty();
    } else {
      return value == T{};
    }
  }

  static base::Json write(bool value) { return value; }

  static base::Json write(int value) { return value; }

  static base::Json write(std::int64_t value) { return value; }

  static base::Json write(std::uint64_t value) { return value; }

  static base::Json write(double value) { return value; }

  static base::Json write(const std::string& value) { return value; }

  static base::Json write(const base::Json& value) { return value; }

  static base::Json write(base::nanoseconds value) { return std::int64_t{value.count()}; }

  static base::Json write(base::WallTime value) { return base::format_time(value); }

  static base::Json write(const std::vector<std::pair<std::string, std::int64_t>>& counts) {
    base::Json result = base::Json::object();
    for (const auto& [name, count] : counts)
      result.set(name, count);
    return result;
  }

  template <class T>
  static base::Json write(const std::vector<T>& values) {
    base::Json result = base::Json::array();
    for (const T& value : values)
      result.push(write(value));
    return result;
  }

  template <class T>
    requires std::is_class_v<T>

  static base::Json write(const T& value) {
    FieldWriter writer;
    describe_fields(writer, value);
    return writer.take();
  }

  base::Json json_ = base::Json::object();
};

// Serializes `value` as a JSON object with the fields listed in its describe_fields().
template <class T>
base::Json write_all(const T& value) {
  FieldWriter writer;
  describe_fields(writer, value);
  return writer.take();
}

// ---- reading ----

// Reads the fields listed in a struct's describe_fields() from a JSON object. Skips fields that are
// missing or have the wrong type.
class FieldReader {
 public:
  explicit FieldReader(const base::Json& json) : json_(json) {}

  template <class T>
  void always(std::string_view name, T& value) {
    if (const base::Json* json = json_.find(name)) read(*json, value);
  }

  template <class T>
  void omit_empty(std::string_view name, T& value) {
    always(name, value);
  }

  // Reads a nested struct's fields directly from the parent JSON object. Does nothing if
  // `required_field` is absent.
  template <class T>
  void embedded(std::string_view required_field, std::optional<T>& value) {
    if (json_.find(required_field) != nullptr) describe_fields(*this, value.emplace());
  }

  // Copies every JSON field that is not false, 0 or empty into `value`, including fields not listed
  // in describe_fields().
  void reported(base::Json& value) {
    base::Json::Object fields;
    for (const auto& field : json_.fields()) {
      if (is_set(field.second)) fields.push_back(field);
    }
    value = base::Json(std::move(fields));
  }

 private:
  static bool is_set(const base::Json& json) {
    return json.boolean() || json.real() != 0 || !json.text().empty() || !json.items().empty() ||
           !json.fields().empty();
  }

  static void read(const base::Json& json, bool& value) { value = json.boolean(value); }

  static void read(const base::Json& json, int& value) {
    value = static_cast<int>(json.integer(value));
  }

  static void read(const base::Json& json, std::int64_t& value) { value = json.integer(value); }

  static void read(const base::Json& json, std::uint64_t& value) {
    value = json.unsigned_integer(value);
  }

  static void read(const base::Json& json, double& value) { value = json.real(value); }

  static void read(const base::Json& json, std::string& value) { value = json.text(value); }

  static void read(const base::Json& json, std::vector<std::string>& value) {
    value = json.texts();
  }

  static void read(const base::Json& json, base::Json& value) { value = json; }

  static void read(const base::Json& json, base::nanoseconds& value) {
    value = base::nanoseconds(json.integer(value.count()));
  }

  static void read(const base::Json& json, base::WallTime& value) {
    if (auto time = base::parse_time(json.text())) value = *time;
  }

  static void read(const base::Json& json,
                   std::vector<std::pair<std::string, std::int64_t>>& counts) {
    for (const auto& [name, count] : json.fields())
      counts.emplace_back(name, count.integer());
  }

  template <class T>
  static void read(const base::Json& json, std::vector<T>& values) {
    values.reserve(json.items().size());
    for (const base::Json& item : json.items())
      read(item, values.emplace_back());
  }

  template <class T>
  static void read(const base::Json& json, std::optional<T>& value) {
    if (has_type<T>(json)) read(json, value.emplace());
  }

  template <class T>
    requires std::is_class_v<T>

  static void read(const base::Json& json, T& value) {
    FieldReader reader(json);
    describe_fields(reader, value);
  }

  template <class T>
  static bool has_type(const base::Json& json) {
    if constexpr (std::is_arithmetic_v<T>) return json.is_number();
    if constexpr (std::is_same_v<T, base::Json>) return !json.is_null();
    if constexpr (std::is_same_v<T, std::string>) return json.is_text();
    if constexpr (std::is_same_v<T, base::WallTime>) return bool(base::parse_time(json.text()));
    return json.is_object();
  }

  const base::Json& json_;
};

// Like FieldReader, but treats a value of the wrong type as an error instead of skipping it.
class StrictFieldReader {
 public:
  explicit StrictFieldReader(JsonReader& in) : in_(in) {}

  template <class T>
  void always(std::string_view name, T& value) {
    if constexpr (requires { in_.get(name, value); }) {
      in_.get(name, value);
    } else {  // an optional struct
      in_.with(name, [&](JsonReader& inner) {
        StrictFieldReader fields(inner);
        describe_fields(fields, value.emplace());
      });
    }
  }

  template <class T>
  void omit_empty(std::string_view name, T& value) {
    always(name, value);
  }

 private:
  JsonReader& in_;
};

}  // namespace nats
