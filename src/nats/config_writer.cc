// SPDX-License-Identifier: Apache-2.0
#include "nats/config_writer.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <utility>

#include <fmt/format.h>

namespace nats {
namespace {

// Returns the text in double quotes with the escapes of nats-server's config format: \n, \t, \r,
// \", \\ and \xHH.
std::string quoted(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    switch (c) {
      case '\n':
        out += "\\n";
        break;
      case '\t':
        out += "\\t";
        break;
      case '\r':
        out += "\\r";
        break;
      case '"':
      case '\\':
        out += '\\';
        out += c;
        break;
      default:
        if (static_cast<unsigned char>(c) < 0x20) {
          out += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
        } else {
          out += c;
        }
    }
  }
  return out + "\"";
}

bool is_plain_key(const std::string& key) {
  return !key.empty() && !base::equals_ignoring_case(key, "include") &&
         key.find_first_not_of(
             "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.") ==
             std::string::npos;
}

// Returns whether nats-server reads the key as one word without quotes.
bool is_one_word(const std::string& key) {
  const auto is_part = [](unsigned char c) { return c > ' ' && c < 0x7f && c != ':' && c != '='; };
  return is_plain_key(key.substr(0, 1)) && std::ranges::all_of(key, is_part);
}

// Quoted keys do not support escapes, so this uses the kind of quote that the key does not contain.
// If a key contains both and cannot be written unquoted, its double quotes become single quotes, so
// that it is not parsed as several keys.
std::string format_key(const std::string& key) {
  if (is_plain_key(key)) return key;
  for (const char quote : {'"', '\''}) {
    if (!key.contains(quote)) return quote + key + quote;
  }
  if (is_one_word(key)) return key;
  auto changed = key;
  std::ranges::replace(changed, '"', '\'');
  return '"' + changed + '"';
}

// Always writes digits on both sides of the decimal point, because "1e+06" would be read as text.
std::string format_real(double value) {
  std::array<char, std::numeric_limits<double>::max_exponent10 + 32> digits{};
  const auto end =
      std::to_chars(digits.data(), digits.data() + digits.size(), value, std::chars_format::fixed)
          .ptr;
  const std::string text(digits.data(), end);
  return !text.contains('.') ? text + ".0" : text;
}

void write(const ConfigValue& value, const std::string& indent, std::string& out);

void write_field(const ConfigField& field, const std::string& indent, std::string& out) {
  out += indent + format_key(field.key);
  out += field.value.is(ConfigValue::Kind::map) ? " " : ": ";
  write(field.value, indent, out);
  out += "\n";
}

// nats-server accepts unknown keys only if they are referenced as variables. References are written
// as values, so this adds a new reference to each variable: a key that is then overwritten with its
// own value.
void write_fields(const ConfigValue& map, const std::string& indent, std::string& out) {
  std::string references;
  for (const ConfigField& field : map.fields()) {
    if (!field.used_as_variable) continue;
    write_field(field, indent, out);
    references += (references.empty() ? "$" : ", $") + field.key;
  }
  for (const ConfigField& field : map.fields()) {
    if (field.used_as_variable) continue;
    if (!references.empty())
      out += indent + format_key(field.key) + ": [ " + std::exchange(references, {}) + " ]\n";
    write_field(field, indent, out);
  }
}

void write_list(const ConfigValue& list, const std::string& indent, std::string& out) {
  if (list.items().empty()) {
    out += "[]";
    return;
  }
  out += "[\n";
  for (const ConfigValue& item : list.items()) {
    out += indent + "  ";
    write(item, indent + "  ", out);
    out += ",\n";
  }
  out += indent + "]";
}

void write(const ConfigValue& value, const std::string& indent, std::string& out) {
  switch (value.kind()) {
    case ConfigValue::Kind::text:
      out += quoted(value.as_text());
      return;
    case ConfigValue::Kind::integer:
      out += std::to_string(value.as_integer());
      return;
    case ConfigValue::Kind::real:
      out += format_real(value.as_real());
      return;
    case ConfigValue::Kind::boolean:
      out += value.as_boolean() ? "true" : "false";
      return;
    case ConfigValue::Kind::time:
      out += value.as_text();
      return;
    case ConfigValue::Kind::list:
      write_list(value, indent, out);
      return;
    case ConfigValue::Kind::map:
      out += "{\n";
      write_fields(value, indent + "  ", out);
      out += indent + "}";
  }
}

}  // namespace

std::string write_config(const ConfigValue& map) {
  std::string out;
  write_fields(map, "", out);
  return out;
}

}  // namespace nats
