// SPDX-License-Identifier: Apache-2.0
#include "config/key_paths.h"

#include "base/text.h"

#include <utility>

namespace config {

using nats::ConfigValue;

namespace {

// `Value` is ConfigValue, with or without const.
template <class Value>
Value* find_path(Value& tree, std::string_view path) {
  auto* value = &tree;
  if (path.empty()) return value;
  for (const auto& key : base::split(path, '.'))
    value = value ? value->find(key) : nullptr;
  return value;
}

// "cluster.tls.ca_file" -> "cluster.tls", "ca_file"
std::pair<std::string_view, std::string_view> split_last_key(std::string_view path) {
  const auto dot = path.rfind('.');
  if (dot == std::string_view::npos) return {{}, path};
  return {path.substr(0, dot), path.substr(dot + 1)};
}

}  // namespace

bool has_key(const ConfigValue& tree, std::string_view path) {
  return find_path(tree, path) != nullptr;
}

const ConfigValue& value_at(const ConfigValue& tree, std::string_view path) {
  static const ConfigValue missing;
  const auto* value = find_path(tree, path);
  return value ? *value : missing;
}

std::string text_at(const ConfigValue& tree, std::string_view path, const std::string& fallback) {
  const auto* value = find_path(tree, path);
  if (value && value->is(ConfigValue::Kind::integer)) return std::to_string(value->as_integer());
  return value && value->is(ConfigValue::Kind::text) ? value->as_text() : fallback;
}

std::vector<nats::Url> urls_in(const ConfigValue& value) {
  if (value.is(ConfigValue::Kind::map))
    return urls_in(value_at(value, has_key(value, "url") ? "url" : "urls"));
  std::vector<nats::Url> urls;
  for (const auto& item : value.items())  // from 2.16, a route can itself be a list
    urls.append_range(urls_in(item));
  if (const auto url = nats::Url::parse(value.as_text()); url && !value.as_text().empty())
    urls.push_back(*url);
  return urls;
}

ConfigValue& block_at(ConfigValue& tree, std::string_view path) {
  if (path.empty()) return tree;
  if (!value_at(tree, path).is(ConfigValue::Kind::map)) put(tree, path, ConfigValue::map());
  return *find_path(tree, path);
}

void put(ConfigValue& tree, std::string_view path, ConfigValue value) {
  const auto [parent, key] = split_last_key(path);
  auto& block = block_at(tree, parent);
  block.remove(key);
  block.set(key, std::move(value));
}

void put(ConfigValue& tree, std::string_view path, const std::string& text) {
  put(tree, path, ConfigValue::text(text));
}

void erase_keys(ConfigValue& tree, std::initializer_list<std::string_view> paths) {
  for (const auto path : paths) {
    const auto [parent, key] = split_last_key(path);
    if (auto* block = find_path(tree, parent)) block->remove(key);
  }
}

}  // namespace config
