// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/stream_access.h"

#include "cluster/io/leaders.h"
#include "rules/behavior.h"

#include <algorithm>

namespace cluster {

namespace {

// Returns the config without the `_nats.` metadata, which includes the server version. Source:
// ADR-44.
base::Json settings_in(const base::Json& info) {
  auto metadata = info["config"]["metadata"].fields();
  std::erase_if(metadata, [](const auto& field) { return field.first.starts_with("_nats."); });
  auto config = info["config"].fields();
  std::erase_if(config, [](const auto& field) { return field.first == "metadata"; });
  config.emplace_back("metadata", base::Json(std::move(metadata)));
  return base::Json(std::move(config));
}

}  // namespace

base::Result<JetStreamApi*> StreamAccess::api(const RaftGroupView& group) {
  const std::lock_guard lock(mutex_);
  if (!apis_.contains(group.domain))
    apis_.emplace(group.domain, open_api(plan_, poller_, poller_.cached(), group.domain));
  auto& opened = apis_.at(group.domain);
  if (!opened) return opened.error();
  return &*opened;
}

base::Result<base::Json> StreamAccess::info(const RaftGroupView& group) {
  return TRY(api(group))->request(group, "INFO");
}

base::Result<StreamAccess::Details> StreamAccess::request_details(const std::string& node,
                                                                  const std::string& id) {
  constexpr auto kTimeout = std::chrono::seconds(20);  // for 100,000 consumers
  const auto options = base::Json::object({{"account", id},
                                           {"accounts", true},
                                           {"streams", true},
                                           {"consumer", true},
                                           {"config", true}});
  const auto jsz = TRY(poller_.request(node, MonitoringEndpoint::jsz, options, kTimeout));
  Details details;
  const auto add = [&](const std::string& stream, const std::string& consumer, const auto& detail) {
    details[{stream, consumer}] =
        base::Json::object({{"config", detail["config"]}, {"cluster", detail["cluster"]}});
  };
  for (const auto& reported : jsz["account_details"].items()) {
    if (reported["id"].text(reported["name"].text()) != id) continue;
    for (const auto& stream : reported["stream_detail"].items()) {
      add(stream["name"].text(), "", stream);
      for (const auto& consumer : stream["consumer_detail"].items())
        add(stream["name"].text(), consumer["name"].text(), consumer);
    }
  }
  return details;
}

base::Result<base::Json> StreamAccess::verified_info(const RaftGroupView& group) {
  const auto& replica = group.leader() ? *group.leader() : group.replicas.front();
  const std::pair source(replica.node, group.account);
  std::unique_lock lock(mutex_);
  if (!details_.contains(source))
    details_.emplace(source, request_details(replica.node, group.account_id()));
  const auto& details = details_.at(source);
  lock.unlock();
  if (!details) return details.error();
  const auto response = TRY(info(group));
  const auto shown = details->find({group.stream, group.consumer});
  if (shown != details->end() && settings_in(shown->second) == settings_in(response) &&
      (!replica.sample->jsz.meta_cluster ||
       shown->second["cluster"]["leader"] == response["cluster"]["leader"]))
    return shown->second;
  return base::Error(
      base::ErrorCode::timeout,
      "the config or leader reported by the JetStream API differs from the monitoring data of " +
          replica.node);
}

base::Result<void> StreamAccess::check(const RaftGroupView& group) {
  const std::lock_guard lock(mutex_);
  const std::pair account(group.domain, group.account);
  if (const auto known = checked_.find(account); known != checked_.end()) return known->second;
  const auto obstacle = "natsctl has no access to account " + group.account;
  if (foreign_streams_.contains(group.stream_key()))
    return base::Error(base::ErrorCode::refused, obstacle);
  auto stream = group;
  stream.consumer.clear();
  const auto client = api(group);
  const auto has = client ? (*client)->has(stream) : client.error();
  // Do not cache this result for the whole account: the stream may just have been deleted.
  if (has && !*has) {
    foreign_streams_.insert(group.stream_key());
    return base::Error(base::ErrorCode::refused, obstacle);
  }
  base::Result<void> result;
  if (!has) result = base::Error(has.error()).in(obstacle);
  return checked_.emplace(account, std::move(result)).first->second;
}

bool supports_backup(const RaftGroupView& stream, const Snapshot& now) {
  return std::all_of(stream.replicas.begin(), stream.replicas.end(), [&](const auto& replica) {
    const auto& varz = now.nodes.at(replica.node).varz;
    return replica.stream->config.storage != "memory" ||
           (varz && rules::Behavior("memory-snapshots").is_in(varz->version));
  });
}

}  // namespace cluster
