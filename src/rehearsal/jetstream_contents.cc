// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/jetstream_contents.h"

#include <algorithm>
#include <tuple>

namespace rehearsal {

namespace {

using base::Json;
using base::Result;

// Older servers do not sort the first page of /jsz, so one page has all accounts.
constexpr std::int64_t kAllAccounts = 100'000;
constexpr auto kListTimeout = std::chrono::seconds(20);

// Returns the servers that share the JetStream of a server: those of its domain, or only itself if
// it is not clustered.
std::vector<std::string> domain_members(const cluster::Sample& of, const cluster::Snapshot& now) {
  if (!cluster::is_clustered(of)) return {of.node};
  std::vector<std::string> nodes;
  for (const auto& [name, sample] : now.nodes) {
    if (sample.varz && cluster::has_jetstream(sample) && cluster::is_clustered(sample) &&
        cluster::domain_of(sample) == cluster::domain_of(of))
      nodes.push_back(name);
  }
  return nodes;
}

std::uint64_t read_unsigned(const Json& json) {
  return json.unsigned_integer(static_cast<std::uint64_t>(json.integer()));
}

void add_consumers(StreamModel& stream, const Json& details) {
  for (const auto& detail : details.items()) {
    const auto& config = detail["config"];
    const auto name = config["durable_name"].text();
    if (name.empty()) continue;  // an ephemeral consumer, which its client creates
    // Since 2.14, mirrors and sources of a work queue create their own durable consumers. Source:
    // nats-server server/stream.go.
    if (name.starts_with("JS_SRC_") || name.starts_with("JS_MIRROR_")) continue;
    const bool known =
        std::any_of(stream.consumers.begin(), stream.consumers.end(), [&](const Json& consumer) {
          return consumer["durable_name"].text() == name;
        });
    if (!known) stream.consumers.push_back(config);
  }
}

Json with_placement(const Json& stream) {
  auto config = stream["config"];
  const auto& cluster = stream["cluster"]["name"].text();
  if (cluster.empty()) return config;
  auto placement = config["placement"].is_object() ? config["placement"] : Json::object();
  placement.set("cluster", cluster);
  config.set("placement", placement);
  return config;
}

}  // namespace

Json StreamModel::to_json() const {
  return Json::object({{"account", account},
                       {"nodes", Json(nodes)},
                       {"config", config},
                       {"messages", messages},
                       {"bytes", bytes},
                       {"consumers", Json(consumers)}});
}

StreamModel StreamModel::from_json(const Json& json) {
  return {.nodes = json["nodes"].texts(),
          .account = json["account"].text(),
          .config = json["config"],
          .messages = read_unsigned(json["messages"]),
          .bytes = read_unsigned(json["bytes"]),
          .consumers = json["consumers"].items()};
}

std::vector<StreamModel> merge_streams(const std::vector<JetStreamPage>& pages) {
  std::map<std::tuple<std::vector<std::string>, std::string, std::string>, StreamModel> streams;
  for (const auto& page : pages) {
    for (const auto& account : page.jsz["account_details"].items()) {
      const auto id = account["id"].text(account["name"].text());
      for (const auto& detail : account["stream_detail"].items()) {
        const auto [at, is_new] =
            streams.try_emplace({page.nodes, id, detail["name"].text()}, StreamModel());
        auto& stream = at->second;
        const bool leads = detail["cluster"]["leader"].text() == page.server_name;
        if (is_new || leads) {
          stream.nodes = page.nodes;
          stream.account = id;
          stream.config = page.has_gateways ? with_placement(detail) : detail["config"];
          stream.messages = read_unsigned(detail["state"]["messages"]);
          stream.bytes = read_unsigned(detail["state"]["bytes"]);
        }
        add_consumers(stream, detail["consumer_detail"]);
      }
    }
  }

  std::vector<StreamModel> merged;
  for (auto& [key, stream] : streams) {
    std::sort(stream.consumers.begin(), stream.consumers.end(), [](const auto& a, const auto& b) {
      return a["durable_name"].text() < b["durable_name"].text();
    });
    merged.push_back(std::move(stream));
  }
  return merged;
}

Result<std::vector<StreamModel>> read_streams(const cluster::Poller& poller,
                                              const cluster::Snapshot& now) {
  std::vector<JetStreamPage> pages;
  for (const auto& [node, sample] : now.nodes) {
    if (!sample.varz || !cluster::has_jetstream(sample)) continue;
    const auto options = Json::object({{"accounts", true},
                                       {"streams", true},
                                       {"consumer", true},
                                       {"config", true},
                                       {"limit", kAllAccounts}});
    auto answer = poller.request(node, cluster::MonitoringEndpoint::jsz, options, kListTimeout);
    if (!answer) return std::move(answer).error().in(node + ": cannot list the streams");
    pages.push_back({.server_name = sample.varz->server_name,
                     .nodes = domain_members(sample, now),
                     .jsz = *std::move(answer),
                     .has_gateways = cluster::has_gateways(sample)});
  }
  return merge_streams(pages);
}

}  // namespace rehearsal
