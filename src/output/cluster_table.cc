// SPDX-License-Identifier: Apache-2.0
#include "output/cluster_table.h"

#include "base/text.h"
#include "cluster/diagnosis.h"
#include "cluster/offline_peers.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

std::string route_peer_name(const nats::RoutePeer& peer, const cluster::Snapshot& snapshot) {
  // A server without a name reports its ID as one.
  if (auto name = peer.remote_name.value_or(""); !name.empty() && name != peer.remote_id)
    return name;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (sample.varz && sample.varz->server_id == peer.remote_id) return node;
  }
  return peer.remote_id.substr(0, 8);
}

std::set<std::string> route_peer_names(const cluster::Sample& sample,
                                       const cluster::Snapshot& snapshot) {
  std::set<std::string> names;
  if (!sample.routez) return names;
  for (const auto& peer : sample.routez->peers)
    names.insert(route_peer_name(peer, snapshot));
  return names;
}

constexpr int kNoteColumn = 3;   // column of the note, before the clients
constexpr int kDrainColumn = 4;  // column of the drain forecast, after the clients

std::string value_or(const std::map<std::string, std::string>& values,
                     const std::string& node,
                     const std::string& fallback) {
  const auto entry = values.find(node);
  return entry == values.end() ? fallback : entry->second;
}

std::string format_count(const std::optional<std::int64_t>& number) {
  return number ? fmt::format("{}", *number) : "-";
}

std::string color_state(std::optional<cluster::Health> health, const Terminal& terminal) {
  if (!health) return terminal.paint(Color::red, "unknown");
  const cluster::Diagnosis diagnosis{{}, *health};
  const auto color = diagnosis.is_healthy()     ? Color::green
                     : diagnosis.is_transient() ? Color::yellow
                                                : Color::red;
  return terminal.paint(color, name_of(*health));
}

bool fits(const Table& table, Terminal terminal) {
  const auto width = std::exchange(terminal.width, std::numeric_limits<int>::max());
  return std::ranges::all_of(format_table(table, terminal), [&](const auto& line) {
    return std::cmp_less_equal(columns(line), width);
  });
}

void remove_column(Table& table, const std::string& head) {
  const auto column = std::ranges::find(table.heads, head) - table.heads.begin();
  if (column == std::ssize(table.heads)) return;
  table.heads.erase(table.heads.begin() + column);
  for (auto& row : table.rows)
    row.erase(row.begin() + column);
}

}  // namespace

std::string routes_of(const cluster::Sample& sample, const cluster::Snapshot& snapshot) {
  const auto names = route_peer_names(sample, snapshot);
  return names.empty() ? "none" : base::join({names.begin(), names.end()}, ", ");
}

// NOLINTNEXTLINE(readability-function-size): the last two parameters are optional
Table cluster_table(const std::vector<std::string>& nodes,
                    const cluster::Snapshot& snapshot,
                    const Notes& notes,
                    const Terminal& terminal,
                    const Drains& drains,
                    const cluster::Inspections& inspections) {
  Table table;
  table.heads = {"NODE", "VERSION", "STATE", "CLIENTS", "MSGS IN", "MSGS OUT", "UPTIME", "ROUTES"};
  // Insert from right to left, so that the column indexes stay valid.
  if (!drains.empty()) table.heads.insert(table.heads.begin() + kDrainColumn, "DRAIN");
  if (!notes.empty()) table.heads.insert(table.heads.begin() + kNoteColumn, "ROLLOUT");

  for (const auto& node : nodes) {
    const auto* sample = snapshot.find(node);
    const auto state = cluster::diagnose(snapshot, node, inspections).health;
    std::vector<std::string> row = {
        node, "-", color_state(state, terminal), "-", "-", "-", "-", "-"};
    if (sample != nullptr && sample->varz) {
      const auto& varz = *sample->varz;
      row = {node,
             varz.version,
             color_state(state, terminal),
             format_count(cluster::client_count(*sample)),
             format_count(varz.in_msgs),
             format_count(varz.out_msgs),
             varz.uptime,
             routes_of(*sample, snapshot)};
    }

    if (!drains.empty()) row.insert(row.begin() + kDrainColumn, value_or(drains, node, "-"));
    if (!notes.empty()) row.insert(row.begin() + kNoteColumn, value_or(notes, node, ""));
    table.rows.push_back(std::move(row));
  }

  // On a narrow terminal, count the routes instead of naming them, and then omit details.
  if (!fits(table, terminal)) {
    for (auto& row : table.rows) {
      if (const auto* sample = snapshot.find(row.front()); sample != nullptr && sample->varz)
        row.back() = std::to_string(route_peer_names(*sample, snapshot).size());
    }
  }
  for (const auto* head : {"MSGS OUT", "MSGS IN", "DRAIN"}) {
    if (!fits(table, terminal)) remove_column(table, head);
  }
  return table;
}

std::string describe_clusters(const cluster::Snapshot& snapshot) {
  std::map<std::string, std::vector<std::string>> servers;  // by cluster
  std::map<std::string, std::set<std::string>> gateways;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.varz || !sample.gatewayz) continue;
    servers[sample.gatewayz->name].push_back(node);
    for (const auto& [remote, server] : sample.gatewayz->outbound)
      gateways[sample.gatewayz->name].insert(remote);
  }
  std::vector<std::string> lines;
  for (const auto& [name, nodes] : servers)
    lines.push_back(fmt::format("Cluster {}: {}; {}{}",
                                name,
                                fmt::join(nodes, ", "),
                                gateways[name].empty() ? "no connected gateway" : "gateways to ",
                                fmt::join(gateways[name], ", ")));
  return base::join(lines, "\n");
}

std::string explain_columns(const Table& table) {
  const bool has_drain = std::ranges::count(table.heads, "DRAIN") > 0;
  return has_drain ? "DRAIN is the time to move a server's clients away." : "";
}

std::string diagnoses_text(const std::vector<cluster::Diagnosis>& problems,
                           const cluster::Snapshot& snapshot,
                           int width) {
  constexpr int kSymptomIndent = 2;
  constexpr std::size_t kMaxListed = 5;
  const bool uses_jetstream = std::ranges::any_of(
      snapshot.nodes, [](const auto& node) { return cluster::has_jetstream(node.second); });

  std::vector<std::string> nodes;
  for (const auto& [node, sample] : snapshot.nodes)
    nodes.push_back(node);
  const auto is_former_peer = [&](const cluster::Diagnosis& server) {
    return server.health == cluster::Health::down && cluster::peers_outside_of(snapshot).empty() &&
           cluster::is_missing_from_meta_group(snapshot, server.node, nodes);
  };

  std::string text;
  std::size_t of_cluster = 0;
  for (const auto& diagnosis : cluster::merge_unobserved(problems)) {
    if (!diagnosis.is_about_server() && ++of_cluster > kMaxListed) continue;
    text += wrap(describe(diagnosis), width);
    for (const auto& symptom : cluster::find_symptoms(snapshot, diagnosis))
      text += wrap(symptom, width, kSymptomIndent);
    // No other server reports these streams.
    if (uses_jetstream && diagnosis.is_out_of_service() && !is_former_peer(diagnosis))
      text += wrap("Any R1 streams on " + diagnosis.node + " are offline too, and are not listed.",
                   width,
                   kSymptomIndent);
  }
  if (of_cluster > kMaxListed)
    text += fmt::format("--output json lists {}.\n",
                        base::count_of(of_cluster - kMaxListed, "more problem"));
  return text;
}

Table rollout_table(const std::vector<std::string>& nodes,
                    const cluster::ServerStatuses& statuses,
                    const Notes& notes,
                    const Terminal& terminal) {
  Table table;
  table.heads = {"NODE", "VERSION", "STATE", "ROLLOUT", "CLIENTS", "MSGS IN", "MSGS OUT", "ROUTES"};
  for (const auto& node : nodes) {
    const auto status = statuses.contains(node) ? statuses.at(node) : cluster::ServerStatus();
    const bool responds = !status.version.empty();
    const auto number = [&](std::int64_t value) { return responds ? std::to_string(value) : "-"; };
    table.rows.push_back({node,
                          responds ? status.version : "-",
                          color_state(status.health, terminal),
                          value_or(notes, node, ""),
                          number(status.clients),
                          number(status.in_msgs),
                          number(status.out_msgs),
                          status.error.empty() ? number(status.routes) : status.error});
  }
  return table;
}

base::Json cluster_json(const std::vector<std::string>& nodes,
                        const cluster::Snapshot& snapshot,
                        const Drains& drains,
                        const cluster::Inspections& inspections) {
  auto list = base::Json::array();
  for (const auto& node : nodes) {
    const auto* sample = snapshot.find(node);
    const auto diagnosis = cluster::diagnose(snapshot, node, inspections);
    auto json = base::Json::object({{"name", node}, {"state", name_of(diagnosis.health)}});
    if (!diagnosis.is_healthy()) json.set("cause", diagnosis.cause);
    if (sample != nullptr && sample->varz) {
      const auto& varz = *sample->varz;
      const auto names = route_peer_names(*sample, snapshot);
      json.set("version", varz.version);
      json.set("server_id", varz.server_id);
      json.set("clients", cluster::client_count(*sample));
      if (drains.contains(node)) json.set("drain", drains.at(node));
      json.set("in_msgs", varz.in_msgs.value_or(0));
      json.set("out_msgs", varz.out_msgs.value_or(0));
      json.set("uptime", varz.uptime);
      json.set("routes", base::Json(std::vector<std::string>(names.begin(), names.end())));
    } else if (sample != nullptr) {
      json.set("error", sample->error);
    }
    list.push(std::move(json));
  }
  return base::Json::object({{"servers", std::move(list)}});
}

}  // namespace output
