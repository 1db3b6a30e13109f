// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/poller.h"
#include "cluster/sample.h"
#include "config/read_config.h"
#include "plan/plan.h"
#include "platform/executor.h"
#include "playbook/playbook.h"
#include "release/release_download.h"

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

// Preflight checks: report all problems that can be detected before the first change. Read-only.
namespace checks {

enum class Severity {
  error,    // prevents the upgrade
  warning,  // does not prevent the upgrade, but requires attention
  note,     // informational
};

struct Finding {
  std::string node;  // empty: the cluster, or the release
  std::string what;
  std::string hint = {};  // the remedy
  Severity severity = Severity::error;
  std::string rule = {};    // ID of the compatibility rule (src/rules); empty if there is none
  std::string source = {};  // source of the rule

  std::string sentence() const;  // "B: it runs as cluster 'x', the plan says 'demo' (…hint…)"
  bool operator==(const Finding&) const = default;
};

// Converts the findings of a check that does not use findings::Kind yet.
findings::Findings legacy(const std::vector<Finding>& old);

bool any_error(const std::vector<Finding>& findings);

using platform::Executors;

// Checks that the plan's release is the change that the playbook requires.
std::vector<Finding> check_release_change(playbook::ReleaseChange release,
                                          const plan::Plan& plan,
                                          const cluster::Snapshot& now);

// Checks monitoring data: reachability, names, clusters, versions, server IDs, health, the mesh.
// Pure.
std::vector<Finding> check_cluster(const plan::Plan& plan,
                                   const cluster::Snapshot& now,
                                   playbook::ReleaseChange release = playbook::ReleaseChange::any);

// Checks that the plan lists or excludes every server of its clusters. Sends requests to unlisted
// servers.
std::vector<Finding> check_members(const plan::Plan& plan, const cluster::Poller& poller);

// Returns a sentence about the servers that are neither listed nor excluded and run another release
// than the plan's; empty if there are none. Sends requests to them.
std::string other_releases(const plan::Plan& plan, cluster::Poller& poller, base::Clock& clock);

// Checks that JetStream groups are complete, and that the plan accepts the data that is unavailable
// or lost while a member restarts. Pure. Missing data is no finding, since gates wait for it.
std::vector<Finding> check_jetstream(
    const plan::Plan& plan,
    const cluster::Snapshot& now,
    playbook::ReleaseChange release = playbook::ReleaseChange::any);

// Checks each login of the plan (`auth`, `probe.auth`, `system_auth`) on every server that answers.
std::vector<Finding> check_logins(const plan::Plan& plan, const cluster::Snapshot& now);

// Reports how each node is monitored, as notes, and whether the plan's logins and the system
// account are usable. Sends requests to it.
std::vector<Finding> check_monitoring(const plan::Plan& plan, cluster::Poller& poller);

// Reports the accounts whose JetStream leaders natsctl cannot move before a server stops, because
// it has no user in them. Sends requests to the JetStream API.
std::vector<Finding> check_leaders(const plan::Plan& plan, const cluster::Poller& poller);

// Checks that messages reach subscribers on other servers (compare_interest.cc). Sends requests to
// every member.
std::vector<Finding> check_interest(const plan::Plan& plan,
                                    cluster::Poller& poller,
                                    base::Clock& clock);

// Reports the connected client libraries and their support for lame duck notifications. Sends
// requests to every member.
std::vector<Finding> check_clients(const plan::Plan& plan, const cluster::Poller& poller);

// Checks that the node's JetStream data is stored outside its container or Pod. Pure.
std::vector<Finding> check_store(const plan::Plan& plan,
                                 const plan::Node& node,
                                 const platform::Facts& facts,
                                 const config::ServerConfig& config,
                                 const cluster::Snapshot& now);

// Applies the compatibility rules (src/rules) to the running releases and the plan's, for the
// upgrade and for its rollback. Uses monitoring data and the config test (-t) of each running
// binary.
std::vector<Finding> check_versions(const plan::Plan& plan,
                                    const cluster::Snapshot& now,
                                    Executors& executors,
                                    const config::ServerConfigs& configs);

// Returns whether the last output of an exited server proves that it did not open its JetStream
// store, so that the previous release can be started again. Ignores the output of the previous
// process, `pid_before`; with 0 or 1, as in a container, there is none.
bool exited_before_opening_store(const std::string& last_output, std::uint64_t pid_before);

// Returns why a node must not return to its previous release after the new one has run: that
// release cannot read what has been written to the JetStream store, by a rule that cannot be
// accepted. Empty if it may.
std::string rollback_blocker(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const std::string& node,
                             const cluster::NodeBaseline& before);

// Returns a rule about mixed releases that would have refused the upgrade from `before` if the streams
// had been as they are now, with the remedy; empty if there is none. Ignores the streams whose
// replicas the steps compare.
std::string find_late_incompatibility(const plan::Plan& plan,
                                      const playbook::Steps& steps,
                                      const cluster::Snapshot& now,
                                      const cluster::Baseline& before);

}  // namespace checks
