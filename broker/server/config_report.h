// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "nats/config_value.h"
#include "nats/url.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// Collects the errors of a config file, and converts its values.
namespace broker {

// Each entry is a line with its position: "nats.conf:3:1: unknown field "foo"".
struct ConfigReport {
  std::vector<std::string> errors = {};    // the config is rejected
  std::vector<std::string> warnings = {};  // rejected by -t only, as in nats-server
  std::vector<std::string> notices = {};   // valid, but without effect in this broker
  bool is_unreadable = false;              // the file is missing or not parseable, see `errors`

  // Errors and warnings in nats-server's order (its processConfigErr).
  std::vector<std::string> errors_and_warnings() const;

  void error(const nats::ConfigValue& at, const std::string& what);
  void warn(const nats::ConfigValue& at, const std::string& what);
  void unsupported(const nats::ConfigField& field, const std::string& reason = "");

  // Reports "unknown field "foo"", unless the field is used as a variable.
  void unknown(const nats::ConfigField& field);

  // These methods return a field's value. On a type mismatch, they report the same error as
  // nats-server and return nullopt.
  std::optional<std::string> text(const nats::ConfigField& field);
  std::optional<std::int64_t> integer(const nats::ConfigField& field);
  std::optional<int> small_integer(const nats::ConfigField& field);  // clamped to the range of int
  std::optional<bool> boolean(const nats::ConfigField& field);

  // Accepts a string like "2m30s".
  std::optional<base::nanoseconds> duration_text(const nats::ConfigField& field);

  // Accepts a string, or a number of seconds, which is deprecated and causes a warning.
  std::optional<base::nanoseconds> duration(const nats::ConfigField& field);

  // Accepts a list of strings or a single string.
  std::optional<std::vector<std::string>> texts(const nats::ConfigField& field);

  // Like texts(), but reports elements that are not strings and omits them. `what` is the name used
  // in errors.
  std::vector<std::string> string_array(const nats::ConfigField& field, const std::string& what);

  // The fields of a map. Reports an error and returns an empty list for other types.
  const std::vector<nats::ConfigField>& map(const nats::ConfigField& field);

 private:
  void wrong_kind(const nats::ConfigValue& value, const std::string& expected);
};

// Parses the URL of a server. As in Go, negative ports are invalid.
base::Result<nats::Url> read_server_url(std::string_view text);

// Go's name of the value's type, for error messages: "string", "int64", "map[string]interface {}".
std::string go_type(const nats::ConfigValue& value);

// The value in Go's format, for error messages.
std::string go_value_text(const nats::ConfigValue& value);

}  // namespace broker
