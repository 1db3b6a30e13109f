// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// The input of the compatibility rules. Unknown facts are absent; a condition that depends on one
// is assumed to hold, and the finding says so.
namespace rules {

struct ServerFacts {
  std::string name;
  std::string cluster = {};
  std::string version = {};  // the running release; empty if unknown
  std::optional<bool> jetstream = {};
  std::optional<int> pool_size = {};  // of its routes; absent in 2.9
  std::optional<nats::ConfigValue> config = {};
  // Errors of a release's own config test (-t), by release.
  std::map<std::string, std::string> config_errors = {};
};

// A stream or a consumer.
struct AssetFacts {
  std::string name;  // "ACCOUNT/STREAM/CONSUMER"
  int level = 0;     // the required JetStream API level: its metadata _nats.req.level
  std::set<std::string> uses = {};  // non-default configuration keys
  int replicas = 1;
  bool mirror = false;
  std::uint64_t consumers = 0;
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
  Rollback rollback = Rollback::on_request;
};

}  // namespace rules
