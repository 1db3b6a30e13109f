// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/rule.h"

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
// `has_discovered_gateways`, `has_leaf_nodes`, and `flags`: the keys in which `conf` and `file` differ.
struct ReloadFacts {
  nats::Version version;
  std::vector<ChangedKey> changes = {};
  bool has_jetstream = false;             // before the reload
  base::Json conf = {};                   // the new config, including command-line flags
  base::Json file = {};                   // the new config without the flags
  std::vector<std::string> clients = {};  // the library languages of connected clients
  bool has_discovered_gateways = false;   // it connects to a cluster that its config does not list
  bool has_leaf_nodes = false;            // the cluster has a leaf node connection
};

struct ReloadPrediction {
  std::vector<std::string> restart_reasons;  // keys and bugs that force a restart, if any
  std::vector<std::string> caveats;          // limitations and side effects of the reload
};

// Predicts from `rules` whether the server can apply the config changes in `facts` without a
// restart.
ReloadPrediction predict_reload(const Rules& rules, const ReloadFacts& facts);

}  // namespace rules
