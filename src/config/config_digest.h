// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <string>

// Computes the digest that a server reports for its config, without running the server. No I/O.
// Source: nats-server conf/parse.go, ParseFileWithChecksDigest
namespace config {

// Returns "sha256:…" for a tree as the parser has returned it.
std::string digest_of_tree(const nats::ConfigValue& tree);

// Returns whether a server of any version reports `digest` for this tree. Before 2.12.6, the digest
// leaves out the definitions of variables.
bool has_digest(const nats::ConfigValue& tree, const std::string& digest);

}  // namespace config
