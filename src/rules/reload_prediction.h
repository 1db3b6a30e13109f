// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/rule.h"

#include <optional>
#include <string>
#include <vector>

namespace rules {

// The ways in which a key in a new config can differ from the running config.
enum class Edit { added, removed, increased, changed };

struct ChangedKey {
  std::string key;  // "accounts.APP.users.bob"
  Edit edit = Edit::changed;
};

// Describes a pending config reload on one server. The reload rules in rules.yaml can match on each
// change's `key` and `edit`, as well as on `has_jetstream`, `conf`, `file`, `clients`,
// `has_discovered_gateways`, `has_leaf_nodes`, `has_only_system_account`, and `flags`: the keys in which
// `conf` and `file` differ.
struct ReloadFacts {
  nats::Version version;
  std::vector<ChangedKey> changes = {};
  bool has_jetstream = false;             // before the reload
  base::Json conf = {};                   // the new config, including command-line flags
  base::Json file = {};                   // the new config without the flags
  std::vector<std::string> clients = {};  // the library languages of connected clients
  bool has_discovered_gateways = false;   // it connects to a cluster that its config does not list
  bool has_leaf_nodes = false;            // the cluster has a leaf node connection
  bool has_only_system_account =
      false;  // `accounts` has that one, so applications use the global one
  std::optional<bool> can_reload = {};  // according to the server's binary, if it can be asked
};

struct ReloadPrediction {
  std::vector<std::string> restart_reasons;  // keys and bugs that force a restart, if any
  std::vector<std::string> caveats;          // limitations and side effects of the reload
};

// Predicts whether the server can apply the config changes in `facts` without a restart. The answer of
// its binary decides, except for the reloads that `rules` knows to be harmful.
ReloadPrediction predict_reload(const Rules& rules, const ReloadFacts& facts);

// Returns the keys of a reload rule's pattern that name none of the facts.
std::vector<std::string> find_unknown_reload_facts(const base::Json& pattern);

}  // namespace rules
