// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"
#include "nats/url.h"

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

// Accesses a config tree by dotted path, such as "cluster.tls.ca_file". Internal to src/config;
// other code should use ServerConfig.
namespace config {

bool has_key(const nats::ConfigValue& tree, std::string_view path);

// Returns the value at `path`, or an empty string value if there is none. An empty path refers to
// the root.
const nats::ConfigValue& value_at(const nats::ConfigValue& tree, std::string_view path);

// Returns the string or integer at `path` as a string, or `fallback` for anything else.
std::string text_at(const nats::ConfigValue& tree,
                    std::string_view path,
                    const std::string& fallback = {});

// Returns the URLs of a gateway or a leaf node remote, or those of a list of routes.
std::vector<nats::Url> urls_in(const nats::ConfigValue& value);

// Returns the block at `path`, creating it if the value is missing or is not a block.
nats::ConfigValue& block_at(nats::ConfigValue& tree, std::string_view path);

// Sets the value at `path` and makes it the last entry in its block. Creates missing parent blocks.
void put(nats::ConfigValue& tree, std::string_view path, nats::ConfigValue value);
void put(nats::ConfigValue& tree, std::string_view path, const std::string& text);

// Removes the given paths, ignoring any that do not exist.
void erase_keys(nats::ConfigValue& tree, std::initializer_list<std::string_view> paths);

}  // namespace config
