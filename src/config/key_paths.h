// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <initializer_list>
#include <string>
#include <string_view>

// Access to the tree of a config by dotted paths, such as "cluster.tls.ca_file". Only for this
// directory: all other code asks ServerConfig.
namespace config {

bool has_key(const nats::ConfigValue& tree, std::string_view path);

// Returns an empty text if the path does not exist. The empty path is the tree itself.
const nats::ConfigValue& value_at(const nats::ConfigValue& tree, std::string_view path);

// Returns a text or an integer as text, and `fallback` for anything else.
std::string text_at(const nats::ConfigValue& tree,
                    std::string_view path,
                    const std::string& fallback = {});

// Returns the block at the path. Creates it if it is missing or has another type.
nats::ConfigValue& block_at(nats::ConfigValue& tree, std::string_view path);

// Sets a value as the last one of its block, which is created if necessary.
void put(nats::ConfigValue& tree, std::string_view path, nats::ConfigValue value);
void put(nats::ConfigValue& tree, std::string_view path, const std::string& text);

// Removes those of the paths that exist.
void erase_keys(nats::ConfigValue& tree, std::initializer_list<std::string_view> paths);

}  // namespace config
