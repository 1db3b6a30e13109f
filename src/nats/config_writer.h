// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <string>

namespace nats {

// Serializes a tree as a configuration file. nats-server and parse_config() read it back as the
// same tree:
//
//   listen: "127.0.0.1:4222"
//   cluster {
//     name: "orders"
//     routes: [ "nats://a:6222", "nats://b:6222" ]
//   }
//
// Variable references and includes are replaced by their values. Referenced keys are kept and
// referenced again, because nats-server rejects unknown keys that are not used as variables.
//
// Keys and values are quoted so that they cannot be misread as an include, a variable or another
// key. If the format cannot express a key, such as one with both kinds of quotes and a space, its
// double quotes are replaced with single quotes.
std::string write_config(const ConfigValue& map);

}  // namespace nats
