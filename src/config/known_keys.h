// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <filesystem>
#include <set>
#include <string>

// The keys of nats-server 2.9 to 2.15, in all blocks. Pure. Source: nats-server server/opts.go.
namespace config {

// nats-server accepts several names for many keys, in any case. Gives each key that natsctl reads
// or compares one name, in lower case, so that no other code needs to know the alternatives:
//
//   Leaf { Net: a }, accounts: [ APP ]   ->   leafnodes { host: a }, accounts { APP {} }
//
// Every release that knows an alias also knows its replacement. Names of accounts, subjects and
// variables stay as they are. Afterwards a block has each key once: blocks with the same key are
// merged, and of other values the last one stays.
void replace_aliases(nats::ConfigValue& tree);

// Also removes variables. Lists keep all their items.
void remove_unknown_keys(nats::ConfigValue& tree);

// What confine() does with a certificate or a private key outside the directory.
enum class TlsFiles { remove, keep };

struct Confinement {
  std::set<std::string> removed_keys = {};  // "jetstream.tpm"
  std::set<std::string> kept_files = {};    // outside the directory, with TlsFiles::keep
};

// Prepares a config without aliases for a server that has other rights than the author of the
// config (I30). It keeps only known keys with which the server stays in `directory` and asks no
// other service. Variables are removed without a report, because their values are already in place.
//
// The addresses of listeners, routes, gateways and leaf node remotes are kept. The caller must
// replace them.
Confinement confine(nats::ConfigValue& tree,
                    const std::filesystem::path& directory,
                    TlsFiles tls_files);

}  // namespace config
