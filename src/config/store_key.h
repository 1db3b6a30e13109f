// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "config/server_config.h"
#include "platform/host_access.h"

#include <string>

// Determines whether a config's keys can decrypt a server's store. Servers do not expose their key,
// but every stream and Raft log has a meta.key file holding a random seed, encrypted with a key
// derived from the configured one. Decryption succeeds only with the right key. Like nats-server,
// this code tries both ciphers.
// Source: nats-server server/jetstream.go, decryptMeta; server/filestore.go, genEncryptionKeys.
namespace config {

enum class StoreAccess {
  unencrypted,   // the store needs no key
  key,           // jetstream.key decrypts the store
  previous_key,  // only jetstream.prev_key decrypts the store
  none,
};

// Returns whether `key` decrypts `sealed`, the content of a meta.key file. `context` is the account
// name followed by the stream name.
bool decrypts_key_file(const std::string& key,
                       const std::string& context,
                       const std::string& sealed);

// Determines which of the config's encryption keys, if any, decrypts the server's JetStream store,
// by testing them against the key files of one stream and the meta group. The files are located
// using `sample` and read as the server's OS user.
base::Result<StoreAccess> find_store_access(platform::HostAccess& host,
                                            const plan::Node& node,
                                            const cluster::Sample& sample,
                                            const ServerConfig& config);

}  // namespace config
