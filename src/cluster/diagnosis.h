// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "platform/server_exit.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Determines what is wrong with each server (invariant I38). `status`, the preflight checks, the
// health gates, the failure policy and the summary all use this diagnosis, so they name the same
// server, cause and remedy. No I/O.
//
// One fault has many symptoms, and most of them appear on healthy servers: missing routes, an
// incomplete meta group, streams without a leader. A diagnosis therefore rests on what a server and
// its platform report about the server itself. Its peers only serve for comparison.
namespace cluster {

struct RaftGroupView;

// If several apply, the first one is the diagnosis.
enum class Health {
  down,                 // no server process is running
  not_responding,       // it may be running, so nothing is known about its streams
  unobserved,           // natsctl has no access to it, and its peers have not lost it
  recovering,           // it is restoring its JetStream store, and accepts no connections yet
  not_ready,            // it is starting, or in lame duck mode
  jetstream_disabled,   // it has shut down JetStream, which only a restart enables again
  isolated,             // it cannot reach any peer, while its peers reach each other
  storage_full,         // it has reached its JetStream storage limit
  certificate_expired,  // clients reject the certificate that it serves
  catching_up,          // its replicas are not current yet
  unhealthy,            // /healthz fails for another reason, which may lie with a peer
  removed,              // it runs, but is no longer in the JetStream meta group

  // These are not about one server; see cluster_diagnosis.h.
  connecting,  // a server has just started, and has not connected all routes and gateways yet
  no_route,
  no_gateway,
  electing,  // the meta group has no leader, but could elect one
  no_meta_quorum,
  split_meta_group,  // it has several leaders
  account_full,
  consumer_ahead,
  consumer_offline,
  consumer_orphaned,  // the meta group has assigned it, but no server runs it

  healthy,
};

std::string name_of(Health health);  // "not responding"
std::optional<Health> parse_health(const std::string& name);

// What is known about a server apart from monitoring. All of it is optional, since it takes
// additional requests.
struct Inspection {
  std::optional<bool> is_running = {};  // according to its platform
  std::optional<platform::ServerExit> last_exit = {};
  bool is_pod = false;  // Kubernetes starts the server, and an operator cannot
  // The end of the validity period of the certificate that it serves, if that is not valid now.
  std::optional<std::string> invalid_certificate = {};
};

using Inspections = std::map<std::string, Inspection>;  // by node

// A natsctl command that cures a problem.
struct RemedyCommand {
  std::string purpose = {};                 // "To restart n2 once fixed"
  std::vector<std::string> arguments = {};  // without those that name the cluster

  bool operator==(const RemedyCommand&) const = default;
};

struct Diagnosis {
  std::string node;  // or the cluster, domain, account or consumer that it is about
  Health health = Health::healthy;
  std::string cause = {};   // a sentence: "n3 has disabled JetStream"; empty if healthy
  std::string remedy = {};  // complete sentences, which name no natsctl command
  std::optional<RemedyCommand> command = {};  // never one that deletes data

  bool is_healthy() const { return health == Health::healthy; }

  bool is_about_server() const { return health < Health::connecting; }

  // Returns whether the problem lies with this server. It then explains symptoms on other servers.
  bool is_at_fault() const;

  // Returns whether the server is known to take part in no Raft group with other servers, so that
  // stopping it cannot cost any group its quorum (invariant I39).
  bool is_out_of_service() const;

  bool is_unknown() const {
    return health == Health::not_responding || health == Health::unobserved;
  }

  // Returns whether a quorum cannot count on the server: it is out of service, not ready or unknown.
  bool is_unavailable() const;

  // Returns whether the problem lies between the servers, and can make a healthy one fail a gate.
  bool is_about_links() const;

  // Returns whether the problem normally ends without an operator.
  bool is_transient() const;
};

// Takes time linear in the number of servers. A node without a sample is unobserved.
Diagnosis diagnose(const Snapshot& now, const std::string& node, const Inspection& inspection = {});
Diagnosis diagnose(const Snapshot& now, const std::string& node, const Inspections& inspections);

// Returns the diagnoses of those `nodes` that are at fault or unobserved, in the same order.
std::vector<Diagnosis> find_faults(const Snapshot& now,
                                   const std::vector<std::string>& nodes,
                                   const Inspections& inspections = {});

// Combines the unobserved servers into the first of them, because one obstacle often hides several.
std::vector<Diagnosis> merge_unobserved(std::vector<Diagnosis> diagnoses);

// Returns the distinct commands of these diagnoses.
std::vector<RemedyCommand> commands_of(const std::vector<Diagnosis>& diagnoses);

RemedyCommand reload_command();

// Returns whether no responding replica knows a leader. A group whose leader does not respond to
// natsctl is not leaderless.
bool is_leaderless(const RaftGroupView& group);

// Returns whether the server's streams are known to be without it. A server that does not respond to
// natsctl may still serve clients, unless the meta leader has lost contact with it too.
bool is_offline(const Snapshot& now, const Diagnosis& diagnosis);

// Returns the effects of a fault that the other servers report, such as "stream APP/ORDERS has no
// leader". They need no remedy of their own. Lists only the first few. `before` reveals the R1 streams of
// the faulty server, which nobody reports now.
std::vector<std::string> find_symptoms(const Snapshot& now,
                                       const Diagnosis& fault,
                                       const Baseline& before = {});

// Formats the cause, the remedy, and below them the symptoms, each on an indented line.
std::string describe(const Diagnosis& diagnosis, const std::vector<std::string>& symptoms = {});

// Why /healthz fails. If several apply, the first one is the cause.
enum class HealthzCause {
  none,
  not_ready,
  jetstream_disabled,
  not_current,  // the meta group, a stream or a consumer lags, or has no leader
  still_recovering,
  no_meta_leader,
  other,
};

// Source: /healthz of 2.9.10, 2.10.27 and 2.15.1.
HealthzCause cause_of(const nats::Healthz& health);

// Returns whether /healthz fails because JetStream is loading its store or replicas are catching up.
bool is_catching_up(const nats::Healthz& health);

}  // namespace cluster
