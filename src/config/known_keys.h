// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <filesystem>
#include <set>
#include <string>

// The config keys recognized by nats-server 2.9 to 2.15. Source: nats-server server/opts.go.
namespace config {

// Normalizes every key that natsctl uses to one canonical lowercase name. nats-server keys are
// case-insensitive and many have aliases:
//
//   Leaf { Net: a }, accounts: [ APP ]   ->   leafnodes { host: a }, accounts { APP {} }
//
// Every version that accepts an alias also accepts the canonical name. Account, subject and
// variable names are unchanged. Duplicate keys are collapsed: blocks are merged, and for other
// values the last one wins.
void replace_aliases(nats::ConfigValue& tree);

// Removes unrecognized keys and variable definitions. List items are never removed.
void remove_unknown_keys(nats::ConfigValue& tree);

// Specifies whether confine() removes or keeps references to certificates and private keys outside
// the permitted directory.
enum class TlsFiles { remove, keep };

struct Confinement {
  std::set<std::string> removed_keys = {};  // "jetstream.tpm"
  std::set<std::string> kept_files = {};    // outside the directory, with TlsFiles::keep
};

// Sanitizes a config for a server that runs with different privileges than the config's author
// (invariant I30). Keeps only known keys that do not make the server access files outside `directory` or
// contact other services. Aliases must already be normalized. Variable definitions are dropped
// silently, because they have already been expanded.
//
// Listener, route, gateway and leaf node remote addresses are kept. The caller must replace them.
Confinement confine(nats::ConfigValue& tree,
                    const std::filesystem::path& directory,
                    TlsFiles tls_files);

// The file in which replace_host_references() expects a certificate and its private key.
inline constexpr const char* kPlaceholderPem = "placeholder.pem";

// Prepares a config for `nats-server -t` on another host. Unlike confine(), keeps unknown keys and
// everything else that the server could reject, and replaces only the values that may lead out of
// the server's working directory. The replacements are relative paths that begin with
// "placeholder". Returns the keys whose values were replaced.
std::set<std::string> replace_host_references(nats::ConfigValue& tree);

}  // namespace config
