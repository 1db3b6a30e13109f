// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "platform/for_each_node_parallel.h"

#include <map>
#include <mutex>
#include <set>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kStoreShared(
    {.id = "store-shared",
     .severity = findings::Severity::error,
     .why = "A server that starts deletes the streams in its store that belong to other servers.",
     .explanation =
         "Several servers have the same JetStream directory, for example because they mount the "
         "same volume. Such a cluster can run for a long time, but the next restart destroys "
         "data.\n\nThe files of these servers are mixed, so a copy of the directory is not a "
         "reliable backup. Back up the streams through the running servers with `natsctl "
         "backup`. Then give each server its own empty store, and restore the streams with "
         "`natsctl restore`."});

struct StoreUsers {
  std::set<std::string> nodes;
  std::string directory;
  bool is_in_use = false;
};

// Returns the server's current store, and the one in its config if that differs.
std::vector<platform::Store> stores_of(const Input& input, const plan::Node& node) {
  const auto* sample = input.now.find(node.name);
  std::vector<platform::Store> stores;
  if (sample != nullptr && sample->jetstream && !sample->jetstream->jsz.config.store_dir.empty())
    stores.push_back({sample->jetstream->jsz.config.store_dir});
  const auto config = input.configs.find(node.name);
  if (config == input.configs.end() || !config->second) return stores;
  const auto jetstream = config->second->jetstream();
  if (jetstream.enabled && (stores.empty() || changes_store_dir(node, input.now, *config->second)))
    stores.push_back({plan::fs::path(jetstream.store_dir) / "jetstream", false});
  return stores;
}

std::map<std::string, StoreUsers> find_users_by_identity(const Input& input) {
  std::vector<const plan::Node*> nodes;
  for (const auto* list : {&input.plan.nodes, &input.plan.excluded_nodes}) {
    for (const auto& node : *list) {
      if (input.executors.contains(node.name) && !stores_of(input, node).empty())
        nodes.push_back(&node);
    }
  }
  std::map<std::string, StoreUsers> users;
  if (nodes.size() < 2) return users;

  std::mutex mutex;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    auto& executor = *input.executors.at(node.name);
    const auto known = input.hosts.find(node.name);
    const auto facts = known != input.hosts.end() ? known->second : executor.facts();
    if (!facts || !facts->running) return;
    for (const auto& store : stores_of(input, node)) {
      const auto identities = executor.identify(facts->running->id, store);
      const std::lock_guard lock(mutex);
      for (const auto& identity : identities ? *identities : platform::Identities()) {
        auto& of_store = users[identity];
        of_store.nodes.insert(node.name);
        if (*of_store.nodes.begin() != node.name) continue;
        of_store.directory = store.directory.string();
        of_store.is_in_use = store.is_in_use;
      }
    }
  });
  return users;
}

}  // namespace

findings::Findings check_shared_stores(const Input& input) {
  findings::Findings found;
  std::set<std::set<std::string>> reported;
  for (const auto& [identity, users] : find_users_by_identity(input)) {
    if (users.nodes.size() < 2 || !reported.insert(users.nodes).second) continue;
    found.push_back(kStoreShared.at(
        *users.nodes.begin(),
        fmt::format("{} {} the JetStream store {}.",
                    base::join({users.nodes.begin(), users.nodes.end()}, ", "),
                    users.is_in_use ? "share" : "would share",
                    users.directory),
        users.is_in_use
            ? "Before any of them restarts, back up the streams with `natsctl backup`. Then "
              "give each server its own store, and restore the backup."
            : "Give each server its own store_dir."));
  }
  return found;
}

}  // namespace checks
