// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "findings/finding.h"
#include "manifests/server_setup.h"

#include <map>
#include <string>
#include <vector>

// Says what rendered manifests would do to a cluster, and what speaks against them. Changes nothing.
namespace manifests {

struct Change {
  const plan::Plan& plan;  // lists the StatefulSet's Pods
  const Workload& current;
  const Workload& next;
  const cluster::Snapshot& now;
  cluster::Poller* poller = nullptr;  // nullptr with a snapshot, and then there is no I/O
  // A snapshot's configs, by node. They have no secrets.
  std::map<std::string, config::ServerConfig> recorded = {};
  std::string version = {};  // of the next image; empty: its tag says
};

// What happens to the running servers. Each includes those before it.
enum class Effect { nothing, reload, restart, upgrade };
std::string name_of(Effect effect);

// Who would bring the change to the servers.
enum class Agent { nobody, controller, kubernetes, reloader };
std::string name_of(Agent agent);

struct Review {
  Effect effect = Effect::nothing;
  Agent agent = Agent::nobody;
  plan::Plan plan = {};  // with the next release and the risks that annotations accept
  std::vector<std::string> changes = {};  // "max_payload: 1048576 → 2097152"
  findings::Findings findings = {};
  std::map<std::string, ServerSetup> servers = {};  // the next setups, by node
  bool changes_config = false;
  Secrets secrets = {};
};

Review review_change(const Change& change);

// Removes secrets from findings. A review's own have none, but those that are added later may.
void hide_secrets(findings::Findings& found, const Secrets& secrets);

}  // namespace manifests
