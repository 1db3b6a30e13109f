// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/config_value.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// The input of the compatibility rules. Unknown facts are absent; a condition that depends on one
// is assumed to hold, and the finding says so. Incompatibility::only_if_seen is the exception.
namespace rules {

struct ServerFacts {
  std::string name;
  std::string cluster = {};
  std::string version = {};  // the running release; empty if unknown
  std::optional<bool> jetstream = {};
  std::optional<int> pool_size = {};  // of its routes; absent in 2.9
  bool has_leaf_nodes = false;
  std::optional<nats::ConfigValue> config = {};
  // Errors of a release's own config test (-t), by release.
  std::map<std::string, std::string> config_errors = {};
};

// A stream or a consumer.
struct AssetFacts {
  std::string name;  // "ACCOUNT/STREAM/CONSUMER"
  int level = 0;     // the required JetStream API level: its metadata _nats.req.level
  // The keys of its configuration that are not false, 0 or empty, and what checks/version_facts.h
  // derives from its state.
  base::Json settings = {};
  std::string stream = {};  // of a consumer: the name of its stream's entry; empty: it is a stream
};

// How the servers would return to the releases that they run now.
enum class Rollback {
  on_request,
  on_failure,  // the plan asks for it
  none,        // not at all, since the change is itself a rollback
};

struct Facts {
  std::string target;  // the release to install on every server
  std::vector<ServerFacts> servers = {};
  std::optional<std::vector<AssetFacts>> assets = {};
  // If `assets` is absent: those of the servers that have answered.
  std::vector<AssetFacts> seen_assets = {};
  Rollback rollback = Rollback::on_request;
  bool restarts = true;  // false: every server keeps running, as in a reload
};

}  // namespace rules
