// SPDX-License-Identifier: Apache-2.0

// Checks for known problems with replacing a server. Sources: nats-server issues 3665, 4271, 7481
// and 8432, and ADR-62; seen with 2.10.27, 2.12.15 and 2.15.1.
#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "checks/host_checks.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "checks/version_facts.h"
#include "cluster/affected_groups.h"
#include "cluster/damage.h"
#include "cluster/io/compare_streams.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/offline_peers.h"
#include "cluster/placement.h"
#include "cluster/restart_risks.h"
#include "config/access.h"
#include "config/group_limits.h"
#include "net/socket.h"
#include "platform/machine.h"
#include "platform/platform.h"
#include "playbook/replacement.h"
#include "rules/behavior.h"
#include "rules/catalog.h"
#include "rules/release_path.h"

#include <algorithm>
#include <cstring>

#include <fmt/format.h>

namespace checks {

const findings::Kind kStillReferenced(
    {.id = "still-referenced",
     .severity = findings::Severity::note,
     .why = "natsctl does not edit configs or delete stores during a replacement.",
     .explanation = "The summary at the end of a replacement lists what is left to clean up. A "
                    "route to the old server is harmless, unless it is a server's only route and "
                    "is needed to rejoin the cluster after a restart."});

namespace {

constexpr std::size_t kMaxListedNames = 3;

const findings::Kind kCannotReplace(
    {.id = "cannot-replace",
     .severity = findings::Severity::error,
     .why = "Replacing the server would stall, lock clients out, or lose data.",
     .explanation = "natsctl can replace a process, a systemd unit or the highest-numbered Pods of "
                    "a StatefulSet, as long as the old server is still running. Each of its "
                    "streams needs consistent replicas and another server with matching tags and "
                    "enough space. A replacement server must already have joined the cluster with "
                    "a unique name, the same accounts, and the same or a newer version."});

bool is_same_machine(const plan::Address& one, const plan::Address& other) {
  if (one.port != other.port || one.host == other.host) return one == other;
  const auto some = net::socket_addresses(one);
  const auto others = net::socket_addresses(other);
  for (const auto* a = some.get(); a != nullptr; a = a->ai_next) {
    for (const auto* b = others.get(); b != nullptr; b = b->ai_next) {
      if (a->ai_addrlen == b->ai_addrlen && std::memcmp(a->ai_addr, b->ai_addr, a->ai_addrlen) == 0)
        return true;
    }
  }
  return false;
}

class ReplacementCheck {
 public:
  // Checks one of the servers being removed.
  ReplacementCheck(const Input& input, const std::string& leaving)
      : input_(input),
        all_(playbook::replacement_of(input.steps).all()),
        names_{leaving, playbook::replacement_of(input.steps).successor},
        groups_(cluster::raft_groups(input.now)),
        node_(input.plan.find(names_.leaving)),
        old_(responsive_sample(names_.leaving)),
        successor_(responsive_sample(names_.successor)) {}

  findings::Findings run() {
    check_other_peers();
    if (node_ == nullptr && all_.back() != names_.leaving &&
        input_.executors.contains(names_.leaving)) {
      // An earlier attempt already removed this server from the meta group.
      const auto removal = input_.executors.at(names_.leaving)->removal_by_owner();
      if (removal && *removal && !(*removal)->remains.empty())
        add_cleanup_note((*removal)->remains);
      return found_;
    }
    if (!old_) {
      check_stopped_server();
      return found_;
    }

    check_platform();
    if (!names_.successor.empty()) check_successor();
    if (old_->jetstream) check_meta_group();
    if (findings::with_id(found_, "cannot-replace").empty()) check_moves();
    add_cleanup_notes();
    return found_;
  }

 private:
  const cluster::Sample* responsive_sample(const std::string& node) const {
    const auto* sample = input_.now.find(node);
    return sample && sample->varz ? sample : nullptr;
  }

  void refuse(const std::string& subject, const std::string& what, const std::string& remedy = {}) {
    found_.push_back(kCannotReplace.at(subject, what, remedy));
  }

  void add_cleanup_note(const std::string& what) {
    found_.push_back(kStillReferenced.at(names_.leaving, what));
  }

  // Names the other missing peers too, because a repair must remove all of them at once.
  std::string missing_peer_remedy(const std::string& name) const {
    auto list = name;
    for (const auto& gone : cluster::peers_outside_of(input_.now)) {
      if (!gone.is_named(name) && !input_.plan.is_member(gone.label())) list += "," + gone.label();
    }
    return platform::missing_server_remedy(input_.plan) +
           " If the server is permanently gone, use " +
           base::printed_command({"natsctl", "repair", "--remove-peer", list}) + ".";
  }

  void check_other_peers() {
    for (const auto& gone : cluster::peers_outside_of(input_.now)) {
      if (!gone.is_named(names_.leaving) && !std::ranges::contains(all_, gone.label()) &&
          !input_.plan.is_member(gone.label()))
        refuse(gone.label(),
               "This meta group peer is not running.",
               missing_peer_remedy(gone.label()));
    }
  }

  // Checks a server that is down. An earlier attempt may have moved its streams and stopped it.
  void check_stopped_server() {
    // Only the meta leader lists offline peers.
    bool may_hold_streams = !cluster::streams_on(groups_, names_.leaving).empty() ||
                            std::ranges::any_of(input_.now.nodes, [&](const auto& node) {
                              return cluster::has_jetstream(node.second) &&
                                     !cluster::has_meta_leader(input_.now, domain_of(node.second));
                            });
    for (const auto& gone : cluster::peers_outside_of(input_.now)) {
      if (!gone.is_named(names_.leaving)) continue;
      const auto orphaned =
          cluster::find_orphaned_streams(input_.plan, *input_.poller, input_.now, gone.domain);
      if (!orphaned.is_complete || !orphaned.names.empty()) may_hold_streams = true;
    }
    if (may_hold_streams)
      refuse(names_.leaving,
             "The server is down and may still hold streams.",
             missing_peer_remedy(names_.leaving));

    add_cleanup_note("Remove " + names_.leaving +
                     " from the other servers' routes and from your client URLs.");
    if (std::ranges::any_of(input_.now.nodes,
                            [](const auto& node) { return cluster::has_jetstream(node.second); }))
      add_cleanup_note("The old store is still on disk. Do not start a server on it.");
  }

  void check_platform() {
    const auto removal = input_.executors.at(node_->name)->removal_by_owner();
    if (!removal) return found_.push_back(host_unreachable(node_->name, removal.error()));
    removal_ = *removal;

    if (removal_ && !std::ranges::all_of(removal_->along, [&](const auto& pod) {
          return std::ranges::contains(all_, pod);
        }))
      return refuse(
          node_->name,
          "A StatefulSet scales down from its highest-numbered Pod.",
          fmt::format(
              "Specify all of these Pods: {},{}.", node_->name, base::join(removal_->along, ",")));
    if (const auto why = platform::find_retirement_blocker(*node_); !removal_ && !why.empty())
      return refuse(node_->name,
                    "natsctl replaces only processes, systemd units and Pods, and " + why + ".");

    const auto facts = input_.executors.at(node_->name)->facts();
    if (!facts) return found_.push_back(host_unreachable(node_->name, facts.error()));
    if (!facts->running) found_.push_back(platform::server_not_found(*node_));
    if (input_.plan.nodes_of_cluster(input_.plan.cluster_of(*node_)).empty())
      refuse(node_->name, "This is the only server in its cluster.", "Start its successor first.");
  }

  void check_successor() {
    const auto& name = names_.successor;
    if (!successor_ || !input_.plan.is_member(name) ||
        input_.plan.cluster_of(name) != input_.plan.cluster_of(*node_))
      return refuse(
          name,
          "No server with this name is running in the same cluster as " + node_->name + ".",
          "Start the new server with a route to the cluster, and add its host or URL to the "
          "natsctl command line.");

    const auto from = nats::Version::parse(old_->varz->version);
    const auto to = nats::Version::parse(successor_->varz->version);
    if (from && to && *to < *from)
      refuse(name,
             fmt::format("The replacement server runs {}, but {} runs the newer version {}.",
                         to->text(),
                         node_->name,
                         from->text()));
    if (old_->jetstream && (!successor_->jetstream || domain_of(*old_) != domain_of(*successor_)))
      refuse(name,
             "The replacement server does not have JetStream enabled in the same domain as " +
                 node_->name + ".",
             "Enable JetStream in that domain.");

    const auto config = config::read_server_config(*node_);
    if (config && input_.configs.at(name)) compare_accounts(*config, *input_.configs.at(name));
    if (from && to && *from < *to) check_rules(to->text());
  }

  void compare_accounts(const config::ServerConfig& old, const config::ServerConfig& next) {
    auto differences = config::access_differences(old, next);
    const auto has = next.jetstream_accounts();
    if (const auto had = old.jetstream_accounts(); had && has) {
      for (const auto& [account, limits] : *had) {
        if (!has->contains(account))
          differences.push_back(account + " does not have JetStream enabled");
      }
    }
    if (!differences.empty())
      refuse(
          names_.successor,
          fmt::format(
              "Compared with {}, {}.", node_->name, base::first_few(differences, kMaxListedNames)),
          "Configure the same accounts and users on the replacement server.");
  }

  // Applies the upgrade rules, because the data moves from one version to another.
  void check_rules(const std::string& version) {
    auto plan = input_.plan;
    plan.nodes.push_back(*node_);
    plan.release.version = version;
    auto facts = version_facts(plan, input_.now, input_.configs);
    facts.rollback = rules::Rollback::none;
    findings::append(found_, rules::evaluate_upgrade(rules::catalog(), facts));
  }

  void check_meta_group() {
    const auto& meta = old_->jetstream->jsz.meta_cluster;
    if (!meta)
      return refuse(node_->name,
                    "JetStream is not clustered on this server, so its streams cannot be moved.");

    const auto remaining =
        meta->cluster_size - std::ranges::count_if(all_, [&](const auto& server) {
          return !cluster::has_left_meta_group(input_.now, server);
        });
    if (remaining <= 1)
      refuse(node_->name,
             "The meta group would lose quorum without this server.",
             "Start a third server.");
    if (remaining == 2)
      found_.push_back(cluster::kJetStreamApiOffline.at(
          "", "The meta group will have only two servers.", "Start a replacement server first."));

    if (!input_.plan.system_auth && !has_temp_node_access(input_))
      refuse(node_->name,
             "Moving streams requires system account access, which natsctl does not have.",
             "Pass credentials with --system-user or --system-creds.");
    rules::Versions versions;  // of the JetStream servers
    for (const auto& [name, sample] : input_.now.nodes) {
      if (sample.jetstream && sample.varz) versions.insert(sample.varz->version);
    }
    if (rules::Behavior("scales-by-desired-state").divides(versions))
      refuse(node_->name,
             rules::with_releases(
                 "Stream moves stall when only some servers run {scales-by-desired-state}."),
             "Replace servers within the same minor version, and use natsctl upgrade to move to "
             "the next one.");
    // A moved stream never elects a leader. Seen from 2.9.10 and 2.9.25 to 2.10.27.
    if (rules::Behavior("votes-with-term").is_missing_in_any(versions) &&
        rules::Behavior("ignores-old-votes").is_in_any(versions))
      refuse(
          node_->name,
          rules::with_releases("Stream moves stall when only some servers run {votes-with-term}."),
          "First upgrade to the latest 2.10 patch with natsctl upgrade.");
  }

  void check_placement(const cluster::RaftGroupView& stream) {
    // An earlier attempt already started moving this stream.
    if (std::ssize(stream.replicas) > stream.expected_replicas() || !stream.replica_on(node_->name))
      return;
    if (all_.size() > 1 && std::cmp_greater(stream.expected_replicas(), input_.plan.nodes.size()))
      return refuse(stream.path(),
                    "Too few Pods would remain for the stream's replicas.",
                    "Reduce its replica count first.");
    const auto obstacle =
        placement_.reserve(stream, {stream.expected_replicas(), node_->name, names_.successor});
    if (!obstacle.empty())
      refuse(stream.path(),
             "The stream cannot be moved: " + obstacle + ".",
             successor_ ? "" : "Start a replacement server and pass its name to --with.");
  }

  void check_moves() {
    const auto damages = cluster::compare_streams(*input_.poller).damages;
    for (const auto* stream : cluster::streams_on(groups_, node_->name)) {
      check_placement(*stream);
      const bool is_moving = std::ssize(stream->replicas) > stream->expected_replicas();
      if (const auto damage = damages.find(stream->key()); damage != damages.end() && !is_moving)
        refuse(stream->path(),
               damage->second.describe() + " A new replica could inherit the damage.",
               "Repair the stream first.");
      found_.push_back(kStreamCopied.at(
          stream->path(),
          "The stream holds " + base::format_bytes(stream->replicas.front().stream->state.bytes) +
              "."));
    }
  }

  bool leads_to_old_server(const std::string& url) const {
    const auto route = plan::parse_address(url);
    return route && (is_same_machine(*route, node_->route) ||
                     *route == plan::Address{node_->executor.host_name(), node_->route.port});
  }

  void add_cleanup_notes() {
    if (removal_) {  // the Pod's owner also manages the routes and the Service
      if (!removal_->remains.empty()) add_cleanup_note(removal_->remains);
      return;
    }

    std::vector<std::string> routed;
    for (const auto& node : input_.plan.nodes) {
      const auto* server = responsive_sample(node.name);
      if (!server) continue;
      const auto& urls = server->varz->cluster.urls;
      const auto count =
          std::ranges::count_if(urls, [&](const auto& url) { return leads_to_old_server(url); });
      if (count > 0) routed.push_back(node.name);
      if (count > 0 && count == std::ssize(urls))
        add_cleanup_note(
            fmt::format("{}'s only route points to {}. Add another route before the next restart.",
                        node.name,
                        node_->name));
    }

    if (!routed.empty())
      add_cleanup_note(fmt::format("Remove the route to {} from the config of {}.",
                                   node_->route.text(),
                                   base::join(routed, ", ")));
    add_cleanup_note(
        fmt::format("Remove {} from your client URLs and load balancers.", node_->client.text()));
    if (old_->jetstream)
      add_cleanup_note(
          fmt::format("The old store remains in {} on {}. Do not start a server on it.",
                      old_->jetstream->jsz.config.store_dir,
                      node_->executor.host_name()));
  }

  const Input& input_;
  const std::vector<std::string> all_;
  const playbook::Replacement names_;
  const cluster::RaftGroups groups_;
  const plan::Node* node_;            // the server being removed; nullptr if not found
  const cluster::Sample* old_;        // its sample, if it responds
  const cluster::Sample* successor_;  // the successor's sample, if it responds
  cluster::Placement placement_{
      input_.plan, input_.now, config::read_group_limits(input_.plan, input_.now, input_.configs)};
  std::optional<platform::Removal> removal_;
  findings::Findings found_;
};

}  // namespace

findings::Findings check_replacement(const Input& input) {
  findings::Findings found;
  for (const auto& leaving : playbook::replacement_of(input.steps).all())
    findings::append(found, ReplacementCheck(input, leaving).run());
  return found;
}

}  // namespace checks
