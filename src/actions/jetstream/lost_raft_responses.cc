// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/lost_raft_responses.h"

#include "actions/common/server.h"
#include "rules/behavior.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

namespace actions {

namespace {

// Leaders send a heartbeat every second, which is answered immediately. Routes are dialed every
// second.
constexpr base::nanoseconds kContactTimeout = std::chrono::seconds(8);
constexpr base::nanoseconds kContactPollInterval = std::chrono::milliseconds(250);
// Each start can hit the defect again.
constexpr int kMaxRestarts = 3;

struct RaftContact {
  std::string version = {};           // of the server
  std::string leader = {};            // empty: no leader has the server among its peers
  base::nanoseconds since_contact{};  // time since the leader's last contact with the server
  bool knows_leader = false;          // whether the server knows the leader
  bool has_all_samples = false;       // false: an unresponsive server may know the leader
};

// Uses /varz, because with thousands of consumers the /jsz sample may predate the server's start.
RaftContact find_raft_contact(const cluster::Snapshot& now, const std::string& node) {
  RaftContact contact;
  const auto* own = now.find(node);
  if (!own || !own->varz) return contact;
  contact.version = own->varz->version;
  contact.has_all_samples = !cluster::has_jetstream(*own) ||
                            std::all_of(now.nodes.begin(), now.nodes.end(), [](const auto& each) {
                              return each.second.error.empty();
                            });

  for (const auto& [name, sample] : now.nodes) {
    if (!sample.varz) continue;
    const auto& meta = sample.varz->jetstream["meta"];
    if (meta["leader"].text() != sample.varz->server_name) continue;
    for (const auto& peer : meta["replicas"].items()) {
      if (peer["name"].text() != own->varz->server_name) continue;
      contact.leader = sample.varz->server_name;
      contact.since_contact = base::nanoseconds(peer["active"].integer());
    }
  }
  contact.knows_leader =
      !contact.leader.empty() && own->varz->jetstream["meta"]["leader"].text() == contact.leader;
  return contact;
}

// Returns the last contact if the server's responses are lost, and nothing otherwise.
base::Result<std::optional<RaftContact>> find_lost_contact(Context& context,
                                                           const plan::Node& node) {
  const auto started = context.clock.now();
  RaftContact contact;
  const auto has_contact = [&] {
    contact = find_raft_contact(context.poller.fetch(cluster::Freshness::health()), node.name);
    return contact.leader.empty() ? contact.has_all_samples
                                  : contact.since_contact <= context.clock.now() - started;
  };
  const base::Wait wait{
      node.name + ": waiting for contact with its peers", kContactTimeout, kContactPollInterval};
  const bool is_lost = !TRY(context.wait_until(wait, has_contact)) && contact.knows_leader;
  return is_lost ? std::optional(contact) : std::nullopt;
}

}  // namespace

StepResult restart_if_raft_responses_lost(Context& context, const plan::Node& node) {
  const auto first = context.poller.cached();
  if (const auto* own = first.find(node.name); own && own->varz && !cluster::has_jetstream(*own))
    return {};
  const rules::Behavior bug("may-lose-raft-responses");
  for (int restarts = 0; restarts < kMaxRestarts; ++restarts) {
    const auto lost = TRY(find_lost_contact(context, node));
    // On versions without the bug, missing responses only mean that the server is slow (I34).
    if (!lost || !bug.is_in(lost->version)) return {};

    if (const auto safe = context.run.wait_until_safe_to_stop(); !safe) {
      context.add_note(
          fmt::format("{} needs another restart because the JetStream meta leader {} is not "
                      "receiving its responses, but it is not safe to stop ({})",
                      node.name,
                      lost->leader,
                      safe.failure().error.what));
      return {};
    }

    context.add_note(
        fmt::format("restarted {} again because the JetStream meta leader {} had received no "
                    "responses from it for {} (a startup bug in nats-server {})",
                    node.name,
                    lost->leader,
                    base::format_duration(lost->since_contact),
                    bug.releases()));
    TRY(restart_at_once(context, node));
  }
  return {};
}

}  // namespace actions
