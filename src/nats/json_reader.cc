// SPDX-License-Identifier: Apache-2.0
#include "nats/json_reader.h"

#include "base/text.h"

namespace nats {

using base::Json;

JsonReader::JsonReader(const Json& json) : json_(json) {
  if (!json.is_object()) error_ = "not a JSON object";
}

JsonReader& JsonReader::get(std::string_view key, std::string& out) {
  if (const Json* field = find(key)) {
    field->is_text() ? void(out = field->text()) : add_problem(key);
  }
  return *this;
}

JsonReader& JsonReader::get(std::string_view key, bool& out) {
  if (const Json* field = find(key)) {
    field->kind() == Json::Kind::boolean ? void(out = field->boolean()) : add_problem(key);
  }
  return *this;
}

JsonReader& JsonReader::get(std::string_view key, std::vector<std::string>& out) {
  const Json* field = find(key);
  if (field == nullptr) return *this;
  if (!field->is_array()) return add_problem(key), *this;
  out.clear();
  for (const Json& item : field->items()) {
    if (!item.is_text()) return add_problem(key), *this;
    out.push_back(item.text());
  }
  return *this;
}

JsonReader& JsonReader::get(std::string_view key,
                            std::vector<std::pair<std::string, std::int64_t>>& out) {
  const Json* field = find(key);
  if (field == nullptr) return *this;
  if (!field->is_object()) return add_problem(key), *this;
  JsonReader inner(*field);
  for (const auto& [name, value] : field->fields()) {
    out.emplace_back(name, 0);
    inner.get(name, out.back().second);
  }
  if (!inner.error_.empty()) add_problem(key);
  return *this;
}

base::Result<void> JsonReader::done() const {
  if (error_.empty()) return {};
  return base::Error(base::ErrorCode::protocol, error_);
}

const Json* JsonReader::find(std::string_view key) const {
  const Json* field = json_.find(key);
  if (field == nullptr) {
    for (const auto& [name, value] : json_.fields()) {
      if (base::equals_ignoring_case(name, key)) field = &value;
    }
  }
  return field != nullptr && field->is_null() ? nullptr : field;
}

void JsonReader::add_problem(std::string_view key) {
  if (error_.empty()) error_ = "field '" + std::string(key) + "' has the wrong type";
}

}  // namespace nats
