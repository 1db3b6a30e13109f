// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "config/server_config.h"
#include "platform/host_access.h"

#include <string>

// Finds out whether a config can open the encrypted store of a server. A server does not show its key. But each
// stream and each Raft log has a file meta.key, with a random seed that is sealed by a key derived from
// the one in the config. Only the right key opens that seal. A server tries both ciphers, and so does this.
// Source: nats-server server/jetstream.go, decryptMeta; server/filestore.go, genEncryptionKeys.
namespace config {

enum class StoreAccess {
  unencrypted,   // any config opens it
  key,           // the key of the config does
  previous_key,  // only its prev_key does
  none,
};

// Returns whether `key` opens the content of a meta.key. `context` is the name of the account followed by
// that of the stream. Pure.
bool opens_key_file(const std::string& key, const std::string& context, const std::string& sealed);

// Tries the config on the files of one stream and of the meta group, as the server's user. `sample` tells
// where they are.
base::Result<StoreAccess> find_store_access(platform::HostAccess& host,
                                            const plan::Node& node,
                                            const cluster::Sample& sample,
                                            const ServerConfig& config);

}  // namespace config
