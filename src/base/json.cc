// SPDX-License-Identifier: Apache-2.0
#include "base/json.h"

#include "base/json_file.h"
#include "base/text.h"
#include "base/text_file.h"

#include <algorithm>
#include <cmath>

#include <boost/json/src.hpp>
#include <fmt/format.h>

namespace base {

namespace {

Json from_boost(const boost::json::value& value) {
  switch (value.kind()) {
    case boost::json::kind::null:
      return {};
    case boost::json::kind::bool_:
      return value.get_bool();
    case boost::json::kind::int64:
      return value.get_int64();
    case boost::json::kind::uint64:
      return value.get_uint64();
    case boost::json::kind::double_:
      return value.get_double();
    case boost::json::kind::string:
      return std::string_view(value.get_string());
    case boost::json::kind::array: {
      Json::Array items;
      items.reserve(value.get_array().size());
      for (const auto& item : value.get_array())
        items.push_back(from_boost(item));
      return items;
    }
    case boost::json::kind::object: {
      Json::Object fields;  // Boost.JSON has already removed duplicate keys
      fields.reserve(value.get_object().size());
      for (const auto& field : value.get_object())
        fields.emplace_back(field.key(), from_boost(field.value()));
      return Json(std::move(fields));
    }
  }
  return {};
}

// `describe` words an error, given its offset and its cause.
template <class Describe>
Result<Json> parse_json(std::string_view text, Describe describe) {
  boost::json::error_code failure;
  boost::json::monotonic_resource memory;
  boost::json::parser parser;
  parser.reset(&memory);
  const auto parsed_bytes = parser.write({text.data(), text.size()}, failure);
  if (failure) return Error(ErrorCode::invalid, describe(parsed_bytes, failure.message()));
  return from_boost(parser.release());
}

void write_quoted_string(std::string& out, std::string_view text) {
  const auto escape = std::find_if(
      text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == '"' || c == '\\'; });
  out += '"';
  out.append(text.begin(), escape);
  for (const char c : std::string_view(escape, text.end())) {
    switch (c) {
      case '"':
        out += "\\\"";
        break;
      case '\\':
        out += "\\\\";
        break;
      case '\n':
        out += "\\n";
        break;
      case '\r':
        out += "\\r";
        break;
      case '\t':
        out += "\\t";
        break;
      default:
        if (static_cast<unsigned char>(c) < 0x20) {
          out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
        } else {
          out += c;
        }
    }
  }
  out += '"';
}

// Like Go, formats a float without a fraction as an integer.
std::string number_text(double value) {
  const bool is_whole = value > -1e15 && value < 1e15 && value == std::floor(value);
  return is_whole ? fmt::format("{}", static_cast<std::int64_t>(value)) : fmt::format("{}", value);
}

class JsonWriter {
 public:
  JsonWriter(std::string& out, bool pretty) : out_(out), pretty_(pretty) {}

  void write(const Json& json) {
    switch (json.kind()) {
      case Json::Kind::null:
        out_ += "null";
        break;
      case Json::Kind::boolean:
        out_ += json.boolean() ? "true" : "false";
        break;
      case Json::Kind::integer:
        out_ += fmt::format_int(json.integer()).c_str();
        break;
      case Json::Kind::unsigned_integer:
        out_ += fmt::format("{}", json.unsigned_integer());
        break;
      case Json::Kind::real:
        out_ += number_text(json.real());
        break;
      case Json::Kind::text:
        write_quoted_string(out_, json.text());
        break;
      case Json::Kind::array:
        write_container('[', ']', json.items(), [&](const Json& item) { write(item); });
        break;
      case Json::Kind::object:
        write_container('{', '}', json.fields(), [&](const Json::Field& field) {
          write_quoted_string(out_, field.first);
          out_ += pretty_ ? ": " : ":";
          write(field.second);
        });
        break;
    }
  }

 private:
  template <class Items, class WriteItem>
  void write_container(char open, char close, const Items& items, WriteItem write_item) {
    out_ += open;
    ++depth_;
    bool first = true;
    for (const auto& item : items) {
      if (!first) out_ += ',';
      first = false;
      write_newline();
      write_item(item);
    }
    --depth_;
    if (!first) write_newline();
    out_ += close;
  }

  void write_newline() {
    if (!pretty_) return;
    out_ += '\n';
    out_.append(depth_ * 2, ' ');
  }

  std::string& out_;
  bool pretty_;
  std::size_t depth_ = 0;
};

}  // namespace

Json::Json() = default;
Json::Json(const Json& other) = default;
Json::Json(Json&& other) noexcept = default;
Json& Json::operator=(const Json& other) = default;
Json& Json::operator=(Json&& other) noexcept = default;
Json::~Json() = default;

Json Json::object(std::initializer_list<Field> fields) {
  Json result;
  result.value_ = Object(fields);
  return result;
}

Result<Json> Json::parse(std::string_view text) {
  return parse_json(text, [](std::size_t offset, const std::string& cause) {
    return fmt::format("invalid JSON at byte {}: {}", offset, cause);
  });
}

Result<Json> read_json_file(const std::filesystem::path& file, const limits::Limit& limit) {
  const auto text = TRY(read_text_file(file, limit));
  if (trim(text).empty()) return Error(ErrorCode::invalid, file.string() + ": the file is empty");
  auto json = parse_json(text, [&](std::size_t offset, const std::string& cause) {
    return fmt::format(
        "{}:{}: invalid JSON: {}; JSON has no comments, no Markdown, and no comma after the last "
        "entry",
        file.string(),
        std::ranges::count(std::string_view(text).substr(0, offset), '\n') + 1,
        cause);
  });
  if (!json || json->is_object()) return json;
  return Error(ErrorCode::invalid, file.string() + ": expected a JSON object, which starts with {");
}

bool Json::is_number() const {
  return kind() == Kind::integer || kind() == Kind::unsigned_integer || kind() == Kind::real;
}

bool Json::boolean(bool otherwise) const {
  const auto* value = std::get_if<bool>(&value_);
  return value != nullptr ? *value : otherwise;
}

std::int64_t Json::integer(std::int64_t otherwise) const {
  if (const auto* value = std::get_if<std::int64_t>(&value_)) return *value;
  if (const auto* value = std::get_if<std::uint64_t>(&value_))
    return static_cast<std::int64_t>(*value);
  if (const auto* value = std::get_if<double>(&value_)) return static_cast<std::int64_t>(*value);
  return otherwise;
}

std::uint64_t Json::unsigned_integer(std::uint64_t otherwise) const {
  return is_number() ? static_cast<std::uint64_t>(integer()) : otherwise;
}

double Json::real(double otherwise) const {
  if (const auto* value = std::get_if<double>(&value_)) return *value;
  return is_number() ? static_cast<double>(integer()) : otherwise;
}

std::string Json::text(std::string_view otherwise) const {
  const auto* value = std::get_if<std::string>(&value_);
  return value != nullptr ? *value : std::string(otherwise);
}

const Json::Array& Json::items() const {
  static const Array kNone;
  const auto* value = std::get_if<Array>(&value_);
  return value != nullptr ? *value : kNone;
}

const Json::Object& Json::fields() const {
  static const Object kNone;
  const auto* value = std::get_if<Object>(&value_);
  return value != nullptr ? *value : kNone;
}

std::vector<std::string> Json::texts() const {
  std::vector<std::string> result;
  for (const auto& item : items())
    result.push_back(item.text());
  return result;
}

const Json* Json::find(std::string_view key) const {
  for (const auto& [name, value] : fields()) {
    if (name == key) return &value;
  }
  return nullptr;
}

const Json& Json::operator[](std::string_view key) const {
  static const Json kNull;
  const auto* value = find(key);
  return value != nullptr ? *value : kNull;
}

void Json::set(std::string_view key, Json value) {
  if (is_null()) value_ = Object{};
  auto& fields = std::get<Object>(value_);
  for (auto& [name, existing] : fields) {
    if (name == key) {
      existing = std::move(value);
      return;
    }
  }
  fields.emplace_back(std::string(key), std::move(value));
}

void Json::merge(const Json& other) {
  for (const auto& [key, value] : other.fields())
    set(key, value);
}

void Json::push(Json value) {
  if (is_null()) value_ = Array{};
  std::get<Array>(value_).push_back(std::move(value));
}

std::string Json::dump() const {
  std::string out;
  JsonWriter(out, false).write(*this);
  return out;
}

std::string Json::dump_pretty() const {
  std::string out;
  JsonWriter(out, true).write(*this);
  return out;
}

}  // namespace base
