// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "base/yaml_writer.h"
#include "checks/preflight.h"
#include "cluster/interest.h"
#include "config/server_settings.h"
#include "platform/for_each_node_parallel.h"

#include <algorithm>
#include <array>
#include <set>

#include <fmt/core.h>

// Reports config changes that a restart would activate: all changes since the servers loaded their
// config files, regardless of their author and purpose.
namespace checks {

namespace {

// Returns whether a change loses data, quorum, clients or authentication, limits what clients may
// do, or makes servers incompatible.
using HarmFunction = bool (*)(const std::string& running, const std::string& on_disk);

bool always(const std::string&, const std::string&) {
  return true;
}

bool when_off(const std::string&, const std::string& on_disk) {
  return on_disk == "off";
}

bool when_on(const std::string&, const std::string& on_disk) {
  return on_disk == "on";
}

bool when_fewer(const std::string& running, const std::string& on_disk) {
  const auto now = base::parse_int(running);
  const auto next = base::parse_int(on_disk);
  return now && next && *next < *now;
}

bool when_none(const std::string&, const std::string& on_disk) {
  return on_disk == "none";
}

bool when_lower(const std::string& running, const std::string& on_disk) {
  const auto now = base::parse_int(running);
  const auto next = base::parse_int(on_disk);
  const bool unlimited = next && *next <= 0;
  const bool lower = now && next && (*next < *now || *now <= 0);
  return lower && !unlimited;
}

// Operators often lower deadlines and buffers a little, which affects only clients that are stuck.
bool when_under_a_second(const std::string& running, const std::string& on_disk) {
  const auto now = base::parse_duration(running);
  const auto next = base::parse_duration(on_disk);
  return now && next && *next < *now && *next < std::chrono::seconds(1);
}

bool when_under_8_mib(const std::string& running, const std::string& on_disk) {
  const auto next = base::parse_int(on_disk);
  return when_lower(running, on_disk) && next && *next < (8 << 20);
}

std::string port_of(const std::string& address) {
  return address.substr(address.rfind(':') + 1);
}

// An address that was not in use has no clients to lose; listening on all interfaces includes the
// previous address.
bool when_moved(const std::string& running, const std::string& on_disk) {
  const bool wider = on_disk.starts_with("0.0.0.0:") || on_disk.starts_with("[::]:");
  const bool stays = wider && port_of(running) == port_of(on_disk);
  return running != "off" && !stays;
}

struct Rule {
  std::string_view key;
  HarmFunction is_harmful;
  std::string_view reason;
};

// Changes of keys that are not listed are harmless.
constexpr auto kRules = std::to_array<Rule>({
    {"server_name",
     always,
     "JetStream treats it as a new server, and waits for the replicas of the previous one: a run "
     "would pause after this server"},
    {"listen", when_moved, "clients use the previous address"},
    {"http",
     when_moved,
     "your monitoring and natsctl use the previous address: a run would pause after this server"},
    {"https", when_moved, "your monitoring uses the previous address"},
    {"tls", always, "servers with TLS reject clients without it, and vice versa"},
    {"tls.verify", when_on, "clients without a certificate are rejected"},
    {"tls.verify", when_off, "clients no longer need a certificate"},
    {"cluster.name",
     always,
     "servers with different cluster names do not connect to each other: a run would pause after "
     "the first server"},
    {"cluster.listen", when_moved, "the other servers use the previous address"},
    {"cluster.tls",
     always,
     "servers with and without TLS do not connect to each other: a run would pause after the first "
     "server"},
    {"cluster.routes", when_none, "it joins the cluster only if the other servers connect to it"},
    {"cluster.no_advertise",
     when_on,
     "clients no longer discover other servers, and those with a single URL cannot reconnect "
     "elsewhere"},
    {"gateway.name", always, "other clusters use the previous name"},
    {"gateway.listen", when_moved, "other clusters use the previous address"},
    {"leafnodes.listen", when_moved, "leaf nodes use the previous address"},
    {"leafnodes.remotes", when_fewer, "messages no longer flow to and from the removed remote"},
    {"websocket.listen", when_moved, "clients use the previous address"},
    {"mqtt.listen", when_moved, "clients use the previous address"},
    {"system_account",
     always,
     "servers with different system accounts cannot communicate, and JetStream loses its quorum: "
     "the run would pause after the first server"},
    {"authorization",
     when_on,
     "clients without credentials are rejected, or assigned to the account of no_auth_user"},
    {"authorization", when_off, "anybody can connect without credentials"},
    {"max_connections", when_lower, "clients beyond the limit are rejected"},
    {"max_subscriptions", when_lower, "clients with more subscriptions are disconnected"},
    {"max_payload", when_lower, "clients that send larger messages are disconnected"},
    {"max_control_line", when_lower, "clients that send longer lines are disconnected"},
    {"max_pending", when_under_8_mib, "subscribers are disconnected by bursts of messages"},
    {"write_deadline", when_under_a_second, "subscribers that pause briefly are disconnected"},
    {"ping_interval", when_under_a_second, "clients that pause briefly are disconnected"},
    {"jetstream", when_off, "the cluster loses its stream replicas"},
    {"jetstream.store_dir", always, "it starts without its stored messages"},
    {"jetstream.domain", always, "clients, mirrors and leaf nodes use the previous domain"},
});

struct Change {
  std::string key;
  std::string what;  // "running 'a', on disk 'b'"
  std::string harm;  // the effect; empty: harmless

  auto operator<=>(const Change&) const = default;
};

std::string text_or_none(const std::string& value) {
  return value.empty() ? "none" : value;
}

std::vector<Change> changed_settings(const config::Settings& now, const nats::ConfigValue& config) {
  std::vector<Change> changes;
  for (const auto& setting : config::settings_in(config)) {
    const auto& key = setting.first;
    const auto& on_disk = setting.second;
    const auto running = now.find(key);
    if (running == now.end() || running->second == on_disk) continue;
    Change change{
        .key = key,
        .what = fmt::format(
            "running {}, on disk {}", text_or_none(running->second), text_or_none(on_disk)),
        .harm = {}};
    for (const auto& rule : kRules) {
      if (rule.key == key && rule.is_harmful(running->second, on_disk)) change.harm = rule.reason;
    }
    // It still listens there, and only advertises another address.
    if (key == "listen" && running->second == config::client_address(config).text()) {
      change.key = "client_advertise";
      change.harm = "clients that discover this server must be able to reach that address";
    }
    changes.push_back(std::move(change));
  }
  return changes;
}

// Streams belong to an account. If the next start disables JetStream for it, they remain on disk,
// but are inaccessible.
std::vector<Change> hidden_streams(const cluster::Sample& sample, const nats::ConfigValue& config) {
  const auto accounts = config::jetstream_accounts(config);
  if (!accounts || !sample.jetstream || !config::jetstream_options(config).enabled) return {};
  std::vector<Change> changes;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    if (account.stream_detail.empty() || accounts->contains(account.name)) continue;
    std::vector<std::string> names;
    for (const auto& stream : account.stream_detail)
      names.push_back(stream.name);
    changes.push_back(
        {.key = "accounts",
         .what = fmt::format("running: account {} has {} ({}); on disk: no JetStream for {}",
                             account.name,
                             base::count_of(names.size(), "stream"),
                             base::first_few(names, 5),
                             account.name),
         .harm = "these streams become inaccessible, and each restarted server leaves their Raft "
                 "groups; back them up (nats stream backup) and restore them in an account of the "
                 "new configuration"});
  }
  return changes;
}

// Omits user names, since some servers report a client's token as its user name.
std::vector<Change> lost_clients(const std::vector<nats::ConnInfo>& clients,
                                 const nats::ConfigValue& config) {
  const auto logins = config::logins_in(config);
  if (!logins || logins->token) return {};
  std::vector<std::string> rejected;
  std::vector<std::string> moved;
  for (const auto& client : clients) {
    if (!client.kind.empty() && client.kind != "Client") continue;
    const auto next = config::next_account(client, *logins);
    if (next && *next == config::account_of(client)) continue;
    const auto name = client.name.empty() ? fmt::format("cid:{}", client.cid) : client.name;
    (next ? moved : rejected).push_back(fmt::format("{} ({})", name, client.ip));
  }
  std::vector<Change> changes;
  const auto add = [&](const std::vector<std::string>& names, const char* key, const char* reason) {
    if (names.empty()) return;
    changes.push_back({.key = key,
                       .what = fmt::format("running: {} connected: {}",
                                           base::count_of(names.size(), "client"),
                                           base::first_few(names, 5)),
                       .harm = reason});
  };
  add(rejected, "authorization", "the config on disk rejects these clients");
  add(moved, "accounts", "the config on disk assigns these clients to another account");
  return changes;
}

// With other imports or mappings, servers, streams and clients are all healthy, and receive nothing.
base::Result<std::vector<Change>> lost_flows(const cluster::Poller& poller,
                                             const std::string& node,
                                             const std::vector<std::string>& accounts,
                                             const nats::ConfigValue& config) {
  const auto on_disk = config::flows_in(config);
  if (!on_disk) return std::vector<Change>();
  std::vector<std::string> lost;
  std::vector<std::string> added;
  for (const auto& account : accounts) {
    const auto accountz = TRY(poller.request(
        node, cluster::MonitoringEndpoint::accountz, base::Json::object({{"account", account}})));
    const auto running = config::flows_of(accountz["account_detail"]);
    std::ranges::set_difference(running.imports, on_disk->imports, std::back_inserter(lost));
    std::ranges::set_difference(running.mappings, on_disk->mappings, std::back_inserter(lost));
    std::ranges::copy_if(on_disk->mappings, std::back_inserter(added), [&](const auto& mapping) {
      return mapping.starts_with(account + " maps ") && !running.mappings.contains(mapping);
    });
  }
  std::vector<Change> changes;
  const auto add = [&](const std::vector<std::string>& flows, const std::string& where) {
    if (flows.empty()) return;
    changes.push_back(
        {.key = "imports_and_mappings",
         .what = where + base::first_few(flows, 5),
         .harm = "streams and subscribers no longer receive these messages, without any error"});
  };
  add(lost, "running, but not on disk: ");
  add(added, "on disk, but not running: ");
  return changes;
}

base::Result<std::vector<Change>> changes_of(const plan::Node& node,
                                             const cluster::Sample& sample,
                                             const nats::ConfigValue& config,
                                             const cluster::Poller* poller) {
  auto settings = config::settings_of(sample);
  if (const auto store = settings.find("jetstream.store_dir"); store != settings.end())
    store->second = config::absolute_path(node, store->second).string();
  std::vector<nats::ConnInfo> connected;
  std::vector<Change> changes;
  if (poller) {
    const auto names = TRY(poller->accounts(node.name));
    settings["accounts"] = config::accounts_text(names, settings["system_account"]);
    connected = TRY(poller->clients(node.name));
    changes = TRY(lost_flows(*poller, node.name, names, config));
  }
  for (auto& change : changed_settings(settings, config)) {
    // See cluster/interest.h.
    if (change.key == "accounts" &&
        sample.varz->subscriptions.value_or(0) > cluster::kMaxSubscriptions)
      change.harm =
          "a server drops the subscriptions in an account that it does not have yet, and there are "
          "too many to verify them; add subscribers and imports only after all servers have the "
          "account";
    changes.push_back(std::move(change));
  }
  for (auto& change : hidden_streams(sample, config))
    changes.push_back(std::move(change));
  for (auto& change : lost_clients(connected, config))
    changes.push_back(std::move(change));
  return changes;
}

}  // namespace

std::string accept_setting(const plan::Plan& plan, const std::set<std::string>& keys) {
  auto all = plan.policy.accept_config_changes;
  all.insert(all.end(), keys.begin(), keys.end());
  return "policy.accept_config_changes: " + base::yaml_list(all);
}

std::vector<Finding> check_config_changes(const plan::Plan& plan,
                                          const cluster::Snapshot& now,
                                          const config::ServerConfigs& configs,
                                          const cluster::Poller* poller) {
  std::map<Change, std::vector<std::string>> found;  // merges equal changes of several nodes
  std::vector<const plan::Node*> nodes;
  std::map<std::string, base::Result<std::vector<Change>>> changes;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    if (!configs.at(node.name) || !sample || !sample->varz) continue;  // a separate finding
    if (node.config.empty() && node.args.empty()) continue;  // the plan does not specify its config
    nodes.push_back(&node);
    changes.emplace(node.name, std::vector<Change>());
  }
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    changes.at(node.name) = changes_of(node, *now.find(node.name), *configs.at(node.name), poller);
  });
  std::vector<Finding> findings;
  for (const auto* node : nodes) {
    const auto& of_node = changes.at(node->name);
    if (!of_node) {
      findings.push_back(
          {node->name,
           "cannot compare its clients with the config on disk: " + of_node.error().what,
           "try again when its /connz and /accountz respond",
           Severity::error});
      continue;
    }
    for (const auto& change : *of_node)
      found[change].push_back(node->name);
  }
  std::set<std::string> rejected;
  for (const auto& [change, affected] : found) {
    const bool accepted = plan.policy.accepts_config_change(change.key);
    const auto if_harmful = accepted ? Severity::warning : Severity::error;
    const auto severity = change.harm.empty() ? Severity::note : if_harmful;
    auto hint = change.harm;
    if (severity == Severity::error) {
      rejected.insert(change.key);
      hint += "; restore the previous value, or accept the change: " +
              accept_setting(plan, {change.key});
    }
    findings.push_back({base::join(affected, ", "),
                        fmt::format("the next start changes {}: {}", change.key, change.what),
                        std::move(hint),
                        severity});
  }
  if (rejected.size() > 1) {
    findings.push_back(
        {"",
         "the plan accepts all of these changes with " + accept_setting(plan, rejected),
         {},
         Severity::note});
  }
  return findings;
}

}  // namespace checks
