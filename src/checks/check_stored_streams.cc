// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/running_node.h"
#include "checks/stream_plan.h"
#include "config/config_editor.h"
#include "config/store_key.h"
#include "nats/version.h"
#include "platform/platform.h"
#include "rules/catalog.h"

#include <fmt/core.h>

// Detects config changes that make a server delete its streams or leave it unable to read them.
namespace checks {

const findings::Kind kWrongStoreKey(
    {.id = "wrong-store-key",
     .severity = findings::Severity::error,
     .why = "The server would be unable to decrypt its store, and would stay down or lose data.",
     .explanation =
         "Encryption cannot be removed from a store. natsctl tests the keys in an edited config "
         "against the key files in the server's "
         "store.\n\nWith prev_key, a server converts its streams to the new key, but not its "
         "consumers or Raft logs. It then fails to start with either key, or starts without its "
         "consumers. This was observed on versions 2.10.27 through 2.15.1. To rotate the key in a "
         "cluster, give each server a new, empty store_dir along with the new key. The server then "
         "resyncs its streams from its peers.",
     .source = "nats-server server/filestore.go, recoverAEK and consumerFileStore.convertCipher"});

namespace {

const findings::Kind kStreamsOrphaned(
    {.id = "streams-orphaned",
     .severity = findings::Severity::error,
     .why = "This change destroys data.",
     .explanation = "In a cluster, the meta group determines which streams exist. A standalone "
                    "server that joins a cluster deletes its own streams as orphans. A server that "
                    "leaves a cluster stops loading its replicated streams, and those streams lose "
                    "a replica.\n\nTo turn a standalone server into a cluster, back up its "
                    "streams, start the cluster with empty stores, and restore the backup. To "
                    "remove a server from a cluster, use `natsctl replace`.",
     .source = "nats-server issue 6838"});

const findings::Kind kStoreKeyUnverified(
    {.id = "store-key-unverified",
     .severity = findings::Severity::risk,
     .why = "If the key has changed, the server will be unable to decrypt its store.",
     .explanation = "The config was edited, and natsctl cannot confirm that jetstream.key is "
                    "unchanged. A server fails to start with a different key unless the old one is "
                    "set as prev_key, and even that has limitations; see wrong-store-key."});

struct StoredAssets {
  std::size_t streams = 0;
  std::size_t consumers = 0;
};

StoredAssets count_stored_assets(const cluster::Sample& sample) {
  StoredAssets assets;
  if (!sample.jetstream) return assets;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      ++assets.streams;
      assets.consumers += stream.consumer_detail.size();
    }
  }
  return assets;
}

findings::Findings check_membership(const RunningNode& running) {
  const auto streams = count_stored_assets(running.sample).streams;
  const bool is_member = running.varz.cluster.cluster_port > 0;
  if (streams == 0 || is_member == (running.config.address(config::Listener::cluster).port != 0))
    return {};

  const auto count = base::count_of(streams, "stream");
  if (is_member) {
    return {kStreamsOrphaned.at(
        running.node.name,
        fmt::format("The config no longer has a cluster block, so the server would lose its {}.",
                    count),
        "Restore the cluster block. To remove a server from a cluster, use `natsctl replace`.")};
  }
  return {kStreamsOrphaned.at(
      running.node.name,
      fmt::format("The config adds a cluster block, so the server would delete its {}.", count),
      "Remove the cluster block. Move the streams to a new cluster with `natsctl backup` and "
      "`natsctl restore`.")};
}

findings::Findings check_previous_key(const RunningNode& running) {
  const auto& node = running.node.name;
  if (running.varz.cluster.cluster_port == 0 && count_stored_assets(running.sample).consumers == 0)
    return {};

  const auto& version = running.input.plan.release.version;
  const auto* remedy =
      "Restore the key. See `natsctl explain wrong-store-key` for how to rotate it.";
  // A version newer than the rule catalog may re-encrypt the entire store.
  if (const auto parsed = nats::Version::parse(version);
      parsed && *parsed > rules::catalog().series.back().last) {
    return {kStoreKeyUnverified.at(
        node,
        fmt::format("The store can be decrypted only with prev_key, and natsctl does not know "
                    "whether {} re-encrypts the entire store with the new key.",
                    version),
        remedy)};
  }
  return {
      kWrongStoreKey.at(node,
                        fmt::format("The store can be decrypted only with prev_key, and {} does "
                                    "not re-encrypt consumers and Raft logs with the new key.",
                                    version),
                        remedy)};
}

// Assumes that the current config's key decrypts the store.
base::Result<config::StoreAccess> compare_store_keys(const config::ServerConfig& next) {
  using enum config::StoreAccess;
  const auto options = next.jetstream();
  const auto current = next.replaced() ? next.replaced()->jetstream().key : options.key;
  if (current.empty() || current == options.key) return key;
  if (current == config::kRemovedSecret || options.key == config::kRemovedSecret)
    return base::Error(base::ErrorCode::not_found, "the key is unknown");
  return current == options.previous_key ? previous_key : none;
}

findings::Findings check_store_key(const RunningNode& running) {
  using config::StoreAccess;
  const auto& node = running.node;
  if (running.config.jetstream().key.empty() || !running.pending_edit()) return {};

  const auto access =
      running.input.is_proposal
          ? compare_store_keys(running.config)
          : config::find_store_access(running.executor, node, running.sample, running.config);
  // In a Pod without a shell, every file seems to be missing.
  const bool is_unknown =
      !access || (*access == StoreAccess::unencrypted && platform::uses_pod_template(node));
  if (is_unknown) {
    if (!is_restarted(running.input, node.name)) return {};
    return {kStoreKeyUnverified.at(
        node.name,
        "The config was edited, and natsctl cannot test the encryption key against the store.",
        "Make sure that jetstream.key is unchanged. If you change it, set prev_key to the old "
        "key.")};
  }

  if (*access == StoreAccess::previous_key) return check_previous_key(running);
  if (*access != StoreAccess::none) return {};
  return {kWrongStoreKey.at(
      node.name,
      "Neither key nor prev_key in the config can decrypt the store.",
      "Restore the key. See `natsctl explain wrong-store-key` for how to rotate it.")};
}

}  // namespace

findings::Findings check_stored_streams(const Input& input) {
  return check_running_nodes(input, [](const RunningNode& running) {
    auto found = check_membership(running);
    findings::append(found, check_store_key(running));
    return found;
  });
}

}  // namespace checks
