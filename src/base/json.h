// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

// JSON values. The only module that uses Boost.JSON.
namespace base {

// A JSON value. Objects preserve insertion order, because the output of nats-server's monitoring
// endpoints has a fixed field order and plan steps must print identically each time.
//
//   Json info = Json::object({{"server_id", id}, {"port", 4222}});
//   info.set("headers", true);
//   if (const Json* port = info.find("port")) use(port->integer());
//
// Accessors are lenient: they return a default if the value has another type. Use find() and kind()
// to check for required values.
class Json {
 public:
  enum class Kind { null, boolean, integer, unsigned_integer, real, text, array, object };
  using Array = std::vector<Json>;
  using Field = std::pair<std::string, Json>;
  using Object = std::vector<Field>;

  // Defined out of line, because these are large and used by nearly every file.
  Json();
  Json(const Json& other);
  Json(Json&& other) noexcept;
  Json& operator=(const Json& other);
  Json& operator=(Json&& other) noexcept;
  ~Json();

  Json(std::nullptr_t) {}

  Json(bool value) : value_(value) {}

  Json(int value) : value_(std::int64_t{value}) {}

  Json(std::int64_t value) : value_(value) {}

  Json(std::uint64_t value) : value_(value) {}

  Json(double value) : value_(value) {}

  Json(const char* value) : value_(std::string(value)) {}

  Json(std::string_view value) : value_(std::string(value)) {}

  Json(std::string value) : value_(std::move(value)) {}

  Json(Array value) : value_(std::move(value)) {}

  explicit Json(Object value) : value_(std::move(value)) {}

  template <class T>

    requires std::convertible_to<T, Json>
  Json(const std::vector<T>& values) : value_(Array(values.begin(), values.end())) {}

  static Json array() { return Json(Array{}); }

  static Json object(std::initializer_list<Field> fields = {});

  // Parses `text` as exactly one JSON value. Errors state the cause and the position.
  static Result<Json> parse(std::string_view text);

  Kind kind() const { return static_cast<Kind>(value_.index()); }

  bool is_null() const { return kind() == Kind::null; }

  bool is_object() const { return kind() == Kind::object; }

  bool is_array() const { return kind() == Kind::array; }

  bool is_text() const { return kind() == Kind::text; }

  bool is_number() const;

  bool boolean(bool otherwise = false) const;
  std::int64_t integer(std::int64_t otherwise = 0) const;
  std::uint64_t unsigned_integer(
      std::uint64_t otherwise = 0) const;  // unsigned, because /jsz contains numbers above 2^63
  double real(double otherwise = 0) const;
  std::string text(std::string_view otherwise = {}) const;
  const Array& items() const;              // empty if this is not an array
  const Object& fields() const;            // empty if this is not an object
  std::vector<std::string> texts() const;  // the strings of an array

  // Returns the field of an object, or nullptr if it does not exist.
  const Json* find(std::string_view key) const;

  // Returns the field of an object, or null if it does not exist. Allows chains such as
  // json["cluster"]["urls"].items().
  const Json& operator[](std::string_view key) const;

  // These turn a null value into an object or an array.
  void set(std::string_view key, Json value);  // replaces an existing field
  void merge(const Json& other);               // sets each field of `other`
  void push(Json value);

  std::string dump() const;         // a single line without spaces
  std::string dump_pretty() const;  // like Go's MarshalIndent with two spaces

  bool operator==(const Json&) const = default;

 private:
  std::
      variant<std::nullptr_t, bool, std::int64_t, std::uint64_t, double, std::string, Array, Object>
          value_;
};

}  // namespace base
