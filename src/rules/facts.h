// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/config_value.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// The cluster state that the compatibility rules are evaluated against. Unknown values are left
// unset, and never match a condition: a rule counts only what the responding servers report. Other
// checks refuse a new run while a server is silent.
namespace rules {

struct ServerFacts {
  std::string name;
  std::string cluster = {};
  std::string version = {};  // the running version; empty if unknown
  std::optional<bool> jetstream = {};
  std::optional<bool> is_clustered = {};  // its peers need not be in Facts::servers
  std::optional<int> pool_size = {};      // route pool size; not reported by 2.9
  bool has_leaf_nodes = false;
  std::optional<nats::ConfigValue> config = {};
  // Errors from `nats-server -t`, keyed by the version that reported them.
  std::map<std::string, std::string> config_errors = {};
};

// The properties of a stream or consumer that the compatibility rules can test.
struct AssetFacts {
  std::string name;  // "ACCOUNT/STREAM/CONSUMER", after "DOMAIN/" if there are several domains
  int level = 0;     // the required JetStream API level, from the _nats.req.level metadata
  // The config fields that are not false, 0 or empty, plus the derived keys listed in
  // checks/version_facts.h.
  base::Json settings = {};
  std::string stream = {};  // for a consumer, its stream's `name`; empty for a stream
};

// When the servers may be rolled back to their pre-upgrade versions.
enum class Rollback {
  on_request,
  on_failure,  // automatically, as configured in the plan
  none,        // never, because this change is itself a rollback
};

struct Facts {
  std::string target;  // the version to install on every server
  std::vector<ServerFacts> servers = {};
  std::optional<std::vector<AssetFacts>> assets = {};
  // The streams and consumers reported by the servers that responded. Used only if the complete
  // list, `assets`, is unavailable.
  std::vector<AssetFacts> seen_assets = {};
  Rollback rollback = Rollback::on_request;
  bool restarts = true;  // false: every server keeps running, as in a reload
};

}  // namespace rules
