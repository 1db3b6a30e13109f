// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "base/workers.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "checks/try_passwords.h"
#include "cluster/client_library.h"
#include "cluster/io/fetch_interest.h"
#include "config/access.h"
#include "config/config_editor.h"
#include "config/differences.h"
#include "config/flows.h"
#include "config/server_settings.h"
#include "nats/protocol.h"
#include "net/secret.h"
#include "platform/platform.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kConfigChange(
    {.id = plan::kConfigChangeRisk,
     .severity = findings::Severity::risk,
     .why = "The change can cause data loss, quorum loss or client disconnects.",
     .explanation =
         "A server reads its config file at every start, so an upgrade also activates any edits "
         "made since the config was last loaded. natsctl compares the file with the settings, "
         "accounts, imports, mappings and clients that the running server reports.\n\nThe subject "
         "of the finding is the setting, for example `disruptive-config-change:max_payload`. "
         "Imports and "
         "mappings use the subject `imports_and_mappings`."});

const findings::Kind kHarmlessConfigChange(
    {.id = "harmless-config-change",
     .severity = findings::Severity::note,
     .why = "The change takes effect when the server next loads its config.",
     .explanation =
         "The config on disk differs from the running config, but the change is not known to "
         "affect data, quorum or clients. A raised limit is a typical example."});

const findings::Kind kConfigNotCompared(
    {.id = "config-not-compared",
     .severity = findings::Severity::error,
     .why = "The config on disk may reject clients or drop imports.",
     .explanation = "natsctl asks each server for its accounts (/accountz) and its clients "
                    "(/connz), to compare them with the config that the server will load."});

// Returns whether a change loses data, quorum, clients or authentication, limits what clients may
// do, or makes servers incompatible.
using IsDisruptive = bool (*)(const std::string& running, const std::string& on_disk);

bool always(const std::string&, const std::string&) {
  return true;
}

bool when_off(const std::string&, const std::string& on_disk) {
  return on_disk == config::kOff;
}

bool when_on(const std::string&, const std::string& on_disk) {
  return on_disk == config::kOn;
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

// Only a reduction to under a second is disruptive. Smaller reductions are common, and affect only
// stalled clients.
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

// An address change is disruptive, unless the listener was disabled or now binds to all interfaces
// on the same port.
bool when_moved(const std::string& running, const std::string& on_disk) {
  const bool wider = on_disk.starts_with("0.0.0.0:") || on_disk.starts_with("[::]:");
  const bool stays = wider && port_of(running) == port_of(on_disk);
  return running != config::kOff && !stays;
}

struct DisruptiveChange {
  std::string_view key;
  IsDisruptive applies;
  std::string_view impact;
};

constexpr std::string_view kClientsLoseAddress =
    "Clients that use the old address would be unable to connect.";

// Changes of keys that are not listed are harmless.
constexpr auto kDisruptiveChanges = std::to_array<DisruptiveChange>({
    {"server_name",
     always,
     "JetStream would treat the renamed server as a new peer and keep waiting for the old one."},
    {"listen", when_moved, kClientsLoseAddress},
    {"client_advertise",
     always,
     "Clients that discover this server must be able to reach the new address."},
    {"http", when_moved, "natsctl and your monitoring tools would still poll the old address."},
    {"https", when_moved, "Your monitoring tools would still poll the old address."},
    {"tls",
     always,
     "Clients whose TLS settings no longer match the server's would fail to connect."},
    {"tls.verify", when_on, "Clients without a certificate would be rejected."},
    {"tls.verify", when_off, "Clients would no longer need a certificate."},
    {"cluster.name", always, "Servers with different cluster names do not connect to each other."},
    {"cluster.listen",
     when_moved,
     "The other servers would still try to connect to the old address."},
    {"cluster.tls",
     always,
     "A server that uses TLS for routes cannot connect to one that does not."},
    {"cluster.routes",
     when_none,
     "The server would join the cluster only if its peers connect to it."},
    {"cluster.no_advertise", when_on, "Clients with a single URL cannot reconnect elsewhere."},
    {"gateway.name", always, "Other clusters would still expect the old gateway name."},
    {"gateway.listen", when_moved, "Other clusters would still try to connect to the old address."},
    {"leafnodes.listen", when_moved, "Leaf nodes would still try to connect to the old address."},
    {"leafnodes.remotes",
     when_fewer,
     "Messages would stop flowing to and from the removed remote."},
    {"websocket.listen", when_moved, kClientsLoseAddress},
    {"mqtt.listen", when_moved, kClientsLoseAddress},
    {"system_account", always, "JetStream loses its quorum while the system accounts differ."},
    {"authorization",
     when_on,
     "Clients without credentials would be rejected or end up in a different account."},
    {"authorization", when_off, "Anyone could connect without credentials."},
    {"max_connections", when_lower, "Clients over the limit would be rejected."},
    {"max_subscriptions", when_lower, "Clients over the subscription limit would be disconnected."},
    {"max_payload", when_lower, "Clients that send larger messages would be disconnected."},
    {"max_control_line",
     when_lower,
     "Clients that send longer protocol lines would be disconnected."},
    {"max_pending", when_under_8_mib, "Message bursts would disconnect subscribers."},
    {"write_deadline",
     when_under_a_second,
     "Subscribers that pause briefly would be disconnected."},
    {"ping_interval", when_under_a_second, "Clients that pause briefly would be disconnected."},
    {"jetstream", when_off, "The cluster would lose the replicas on this server."},
    {"jetstream.store_dir", always, "The server would start without its stored messages."},
    {"jetstream.domain",
     always,
     "Clients, mirrors and leaf nodes would still refer to the old JetStream domain."},
});

// A difference between one server and its config.
struct ConfigChange {
  std::string key;
  std::string what;         // continues "The config on A ..."
  std::string impact = {};  // empty: harmless
  std::string remedy = "Revert the change unless it is intentional.";

  auto operator<=>(const ConfigChange&) const = default;
};

using ConfigChanges = std::vector<ConfigChange>;

std::string text_or_none(const std::string& value) {
  return value.empty() ? "none" : value;
}

// Returns whether the server accepts clients without credentials both now and with its next config.
bool stays_open(const RunningNode& running) {
  if (!config::is_open(running.config)) return false;
  if (!running.varz.auth_required) return true;
  const auto* current = running.config.replaced();
  return current != nullptr && config::is_open(*current) &&
         !config::find_pending_edit({running.node, running.varz, running.executor, &running.host},
                                    *current);
}

void add_changed_settings(ConfigChanges& changes,
                          const RunningNode& running,
                          const std::vector<std::string>& accounts) {
  for (const auto& [key, present, on_disk] :
       config::changed_settings(running.node, running.sample, accounts, running.config)) {
    if (key == "authorization" && stays_open(running)) continue;

    ConfigChange change{
        key,
        fmt::format(
            "changes this setting from {} to {}", text_or_none(present), text_or_none(on_disk))};
    for (const auto& disruptive : kDisruptiveChanges) {
      if (disruptive.key == change.key && disruptive.applies(present, on_disk))
        change.impact = disruptive.impact;
    }

    // See cluster/io/fetch_interest.h.
    if (key == "accounts" && running.varz.subscriptions.value_or(0) > cluster::kMaxSubscriptions) {
      change.impact =
          "Until a server has loaded a new account, it drops its peers' subscriptions in that "
          "account. There are too many subscriptions for natsctl to check whether any were "
          "dropped.";
      change.remedy = "Add subscribers and imports only after all servers have the account.";
    }
    changes.push_back(std::move(change));
  }
}

// Detects a changed password or token. Servers do not expose their secrets, but if the plan's
// credentials work, they are the current ones.
void add_changed_secret(ConfigChanges& changes,
                        const RunningNode& running,
                        const plan::Auth& auth) {
  const auto auth_settings = running.config.client_auth();
  if (!auth_settings || !auth_settings->passwords.contains(auth.user)) return;
  const auto secret = net::read_secret(auth.user.empty() ? auth.token : auth.password);
  const auto& next = auth_settings->passwords.at(auth.user);
  if (!secret || secret->empty() || *secret == next || next == config::kRemovedSecret) return;
  if (!try_login(running.input.plan, running.node, auth)) return;  // check_credentials() reports it
  changes.push_back(
      {"authorization",
       auth.user.empty() ? "changes the client token" : "changes the password of user " + auth.user,
       "Clients using the current credentials would be rejected."});
}

// Streams belong to an account. If the next start disables JetStream for it, they remain on disk,
// but are inaccessible.
void add_hidden_streams(ConfigChanges& changes, const RunningNode& running) {
  const auto accounts = running.config.jetstream_accounts();
  if (!accounts || !running.sample.jetstream || !running.config.jetstream().enabled) return;
  for (const auto& account : running.sample.jetstream->jsz.account_details) {
    if (account.stream_detail.empty() || accounts->contains(account.name)) continue;
    std::vector<std::string> names;
    for (const auto& stream : account.stream_detail)
      names.push_back(stream.name);
    std::ranges::sort(names);
    changes.push_back({"accounts",
                       fmt::format("does not enable JetStream for account {}, which has {} ({})",
                                   account.name,
                                   base::count_of(names.size(), "stream"),
                                   base::first_few(names, 5)),
                       "These streams would become inaccessible.",
                       "Back them up with `natsctl backup`, and restore them in a new account."});
  }
}

using AuthSettingsGetter = std::optional<config::AuthSettings> (config::ServerConfig::*)() const;

// Returns the users whose password changes with the new files. Hashed and unknown passwords
// are not compared.
std::set<std::string> users_with_new_password(const RunningNode& running,
                                              AuthSettingsGetter auth_of) {
  std::set<std::string> users;
  const auto* config = running.config.replaced();
  const auto present = config ? (*config.*auth_of)() : std::nullopt;
  const auto next = (running.config.*auth_of)();
  if (!present || !next) return users;
  for (const auto& [user, password] : next->passwords) {
    if (!user.empty() && present->passwords.contains(user) &&
        present->passwords.at(user) != password && password != config::kRemovedSecret &&
        present->passwords.at(user) != config::kRemovedSecret)
      users.insert(user);
  }
  return users;
}

// A Pod may have started with earlier values of the variables that natsctl reads.
bool may_have_new_secrets(const RunningNode& running) {
  const auto* present = running.config.replaced();
  return platform::uses_pod_template(running.node) ||
         config::find_pending_edit({running.node, running.varz, running.executor, &running.host},
                                   present ? *present : running.config);
}

// Returns the connected users whose next password the server rejects now. That reveals a password
// that was changed in place, where no file has the previous one. A user who is not allowed to
// connect as natsctl does, such as one for MQTT, has no such connection and is not tried.
std::set<std::string> find_rejected_passwords(const RunningNode& running,
                                              const std::vector<nats::ConnInfo>& clients) {
  const auto next = running.config.client_auth().value_or(config::AuthSettings());
  std::set<std::string> connected;
  for (const auto& client : clients) {
    if ((client.type.empty() || client.type == "nats") && !cluster::is_leaf_node(client) &&
        !cluster::is_natsctl_client(client) && !client.authorized_user.empty() &&
        next.passwords.contains(client.authorized_user) &&
        next.passwords.at(client.authorized_user) != config::kRemovedSecret)
      connected.insert(client.authorized_user);
  }
  if (connected.empty() || !may_have_new_secrets(running)) return {};

  const auto rejected = find_rejected_users(
      running.input.plan, running.node, running.config, {connected.begin(), connected.end()});
  return {rejected.begin(), rejected.end()};
}

// Detects leaf nodes that the new config would reject. They stay connected through a reload, and
// fail at their next reconnect. Before 2.11, /connz lists them only when filtered by account.
base::Result<void> add_lost_leaf_nodes(ConfigChanges& changes, const RunningNode& running) {
  const auto auth_settings = running.config.leaf_node_auth();
  if (!running.sample.leafz || !auth_settings || !auth_settings->needed || auth_settings->token)
    return {};

  std::set<std::string> accounts;
  for (const auto& leaf : running.sample.leafz->leafs) {
    if (leaf.is_spoke != true) accounts.insert(leaf.account);
  }
  if (accounts.empty() || !running.pending_edit()) return {};

  const auto with_new_password =
      users_with_new_password(running, &config::ServerConfig::leaf_node_auth);
  std::vector<std::string> rejected;
  for (const auto& account : accounts) {
    const auto options = base::Json::object(
        {{"auth", true}, {"acc", account}, {"limit", running.varz.max_connections}});
    const auto response = TRY(running.input.poller->request(
        running.node.name, cluster::MonitoringEndpoint::connz, options));
    const auto connz = TRY(nats::Connz::from_json(response));
    for (const auto& leaf : connz.connections) {
      if (cluster::is_leaf_node(leaf) && !leaf.authorized_user.empty() &&
          (with_new_password.contains(leaf.authorized_user) ||
           !config::next_account(leaf, *auth_settings)))
        rejected.push_back(fmt::format(
            "{} ({})", leaf.name.empty() ? "a leaf node" : "leaf node " + leaf.name, leaf.ip));
    }
  }

  if (!rejected.empty())
    changes.push_back({"authorization",
                       "rejects the current credentials of " + base::first_few(rejected, 5),
                       "These leaf nodes would be rejected the next time they reconnect."});
  return {};
}

// Detects clients that the new config would reject or move to another account. Omits user names,
// since some servers report a client's token as its user name.
void add_lost_clients(ConfigChanges& changes,
                      const config::ServerConfig& config,
                      const std::vector<nats::ConnInfo>& clients,
                      const std::set<std::string>& with_new_password) {
  const auto auth_settings = config.client_auth();
  if (!auth_settings || auth_settings->token) return;

  std::vector<std::string> rejected;
  std::vector<std::string> moved;
  for (const auto& client : clients) {
    if (!config::uses_client_auth(client, config)) continue;
    // Another check may be trying to connect without credentials at this moment.
    if (client.authorized_user.empty() && cluster::is_natsctl_client(client)) continue;
    const auto next = with_new_password.contains(client.authorized_user)
                          ? std::nullopt
                          : config::next_account(client, *auth_settings);
    if (next == nats::account_of(client)) continue;
    (next ? moved : rejected).push_back(cluster::instance_name(client));
  }
  for (auto* names : {&rejected, &moved}) {
    std::ranges::sort(*names);
    names->erase(std::unique(names->begin(), names->end()), names->end());
  }

  if (!rejected.empty()) {
    changes.push_back({"authorization",
                       "rejects the current credentials of " + base::first_few(rejected, 5),
                       "These clients are currently connected and would be locked out.",
                       "Revert the change unless it is intentional. To rotate credentials, add a "
                       "second user and move the clients to it first."});
  }
  if (!moved.empty()) {
    changes.push_back({"accounts",
                       "assigns a different account to " + base::first_few(moved, 5),
                       "These clients would lose access to their subjects and streams."});
  }
}

void add_flow_change(ConfigChanges& changes,
                     const std::string& verb,
                     const std::vector<std::string>& flows) {
  if (flows.empty()) return;
  changes.push_back({"imports_and_mappings",
                     fmt::format("{} the following: {}", verb, base::first_few(flows, 5)),
                     "Streams and subscribers would silently stop receiving these messages."});
}

// `present` has the flows of each account, by its name.
void add_flow_changes(ConfigChanges& changes,
                      const std::map<std::string, config::Flows>& present,
                      const config::Flows& next) {
  std::vector<std::string> lost;
  std::vector<std::string> added;
  for (const auto& [account, flows] : present) {
    std::ranges::set_difference(flows.imports, next.imports, std::back_inserter(lost));
    std::ranges::set_difference(flows.mappings, next.mappings, std::back_inserter(lost));
    std::ranges::copy_if(next.mappings, std::back_inserter(added), [&](const auto& mapping) {
      return mapping.starts_with(account + " maps ") && !flows.mappings.contains(mapping);
    });
  }
  add_flow_change(changes, "removes", lost);
  add_flow_change(changes, "adds", added);
}

// Detects changed imports and mappings, which can stop messages while all health checks pass.
base::Result<void> add_changed_flows(ConfigChanges& changes,
                                     const RunningNode& running,
                                     const std::vector<std::string>& accounts) {
  const auto on_disk = config::flows_in(running.config);
  if (!on_disk) return {};
  // The comparison takes one request per account, so skip it if the config digest is unchanged.
  if (accounts.size() > cluster::kFewAccounts &&
      config::has_same_digest({running.node, running.varz, running.executor, &running.host})
          .value_or(false) &&
      !running.pending_edit())
    return {};

  constexpr std::size_t kMaxRequests = 4;
  auto responses = base::map_concurrently(accounts, kMaxRequests, [&](const std::string& account) {
    return running.input.poller->request(running.node.name,
                                         cluster::MonitoringEndpoint::accountz,
                                         base::Json::object({{"account", account}}));
  });

  std::map<std::string, config::Flows> present;
  for (std::size_t i = 0; i < accounts.size(); ++i) {
    const auto accountz = TRY(std::move(responses[i]));
    present[accounts[i]] = config::flows_of(accountz["account_detail"]);
  }
  add_flow_changes(changes, present, *on_disk);
  return {};
}

// A route URL may leave out the domain, as those of the official Helm chart do.
bool leads_to(const std::string& url, const plan::Node& node) {
  const auto address = plan::parse_address(url);
  return address && address->port == node.route.port &&
         (node.route.host + ".").starts_with(address->host + ".");
}

std::vector<std::string> next_routes(const Input& input, const std::string& node) {
  const auto config = input.configs.find(node);
  if (config == input.configs.end() || !config->second)
    return input.now.find(node)->varz->cluster.urls;
  std::vector<std::string> urls;
  for (const auto& url : config->second->routes())
    urls.push_back(url.address().text());
  return urls;
}

// Returns whether the server will dial `peer`. A new URL that natsctl cannot assign may lead there.
bool will_dial(const Input& input, const std::string& node, const plan::Node& peer) {
  return std::ranges::any_of(next_routes(input, node), [&](const std::string& url) {
    const auto is_its_url = [&](const plan::Node& member) { return leads_to(url, member); };
    return is_its_url(peer) ||
           (!std::ranges::contains(input.now.find(node)->varz->cluster.urls, url) &&
            std::ranges::none_of(input.plan.nodes, is_its_url));
  });
}

// A reload closes the routes whose URLs it removes. Unlike a restart, it causes no gossip that would
// connect the two servers again. Source: nats-server server/reload.go, routesOption.
void add_lost_routes(ConfigChanges& changes, const RunningNode& running) {
  const auto& input = running.input;
  if (input.phase != CheckPhase::before_reload) return;
  std::vector<std::string> lost;
  for (const auto& peer : input.plan.nodes) {
    const auto* sample = input.now.find(peer.name);
    const auto is_its_url = [&](const std::string& url) { return leads_to(url, peer); };
    if (peer.name != running.node.name && sample != nullptr && sample->varz &&
        std::ranges::any_of(running.varz.cluster.urls, is_its_url) &&
        !will_dial(input, running.node.name, peer) && !will_dial(input, peer.name, running.node))
      lost.push_back(peer.name);
  }
  if (lost.empty()) return;
  changes.push_back({"cluster.routes",
                     "removes the route to " + base::first_few(lost, 5),
                     "Their clients would no longer receive each other's messages.",
                     "Keep the routes until these servers have left the cluster."});
}

// The recorded config stands in for the server. check_proposed_users() covers the recorded clients.
ConfigChanges find_recorded_changes(const RunningNode& running) {
  const auto* recorded = running.config.replaced();
  const auto& current = recorded ? *recorded : running.config;
  auto accounts = current.accounts();
  ConfigChanges changes;
  add_changed_settings(changes, running, accounts);
  add_hidden_streams(changes, running);
  add_lost_routes(changes, running);
  if (const auto next = config::flows_in(running.config); next && config::flows_in(current)) {
    accounts.emplace_back(nats::kGlobalAccount);
    std::map<std::string, config::Flows> present;
    for (const auto& account : accounts)
      present[account] = config::flows_in(current, account);
    add_flow_changes(changes, present, *next);
  }
  return changes;
}

base::Result<ConfigChanges> find_config_changes(const RunningNode& running) {
  if (running.input.poller == nullptr) return find_recorded_changes(running);
  const auto accounts = TRY(running.input.poller->accounts(running.node.name));
  const auto clients = TRY(running.input.poller->clients(running.node.name));
  ConfigChanges changes;
  add_changed_settings(changes, running, accounts);
  add_hidden_streams(changes, running);
  add_lost_routes(changes, running);
  auto with_new_password = users_with_new_password(running, &config::ServerConfig::client_auth);
  if (with_new_password.empty()) with_new_password = find_rejected_passwords(running, clients);
  add_lost_clients(changes, running.config, clients, with_new_password);
  TRY(add_lost_leaf_nodes(changes, running));
  add_changed_secret(changes, running, running.input.plan.auth);
  if (const auto& auth = running.input.plan.system_auth)
    add_changed_secret(changes, running, *auth);
  TRY(add_changed_flows(changes, running, accounts));
  return changes;
}

// Uses the config key as the finding's subject, so that accepting it once covers all servers.
findings::Finding config_change_finding(const ConfigChange& change,
                                        const std::set<std::string>& nodes) {
  const auto what = fmt::format(
      "The config on {} {}.", base::first_few({nodes.begin(), nodes.end()}, 5), change.what);
  if (change.impact.empty()) return kHarmlessConfigChange.at(change.key, what);
  auto finding = kConfigChange.at(change.key, what, change.remedy);
  finding.why = change.impact;
  return finding;
}

}  // namespace

findings::Finding clients_not_listed(const std::string& node, const base::Error& error) {
  return kConfigNotCompared.at(
      node,
      fmt::format("Cannot list the server's accounts and clients: {}.", error.what),
      "Try again once the monitoring endpoint is responding.");
}

findings::Findings check_config_changes(const Input& input) {
  std::map<ConfigChange, std::set<std::string>> nodes_by_change;
  std::mutex mutex;
  auto found = check_running_nodes(input, [&](const RunningNode& running) -> findings::Findings {
    const auto& node = running.node;
    if (node.config.empty() && node.args.empty()) return {};  // the plan does not name its config
    const auto changes = find_config_changes(running);
    if (!changes) return {clients_not_listed(node.name, changes.error())};
    const std::lock_guard guard(mutex);
    for (const auto& change : *changes)
      nodes_by_change[change].insert(node.name);
    return {};
  });
  for (const auto& [change, nodes] : nodes_by_change)
    found.push_back(config_change_finding(change, nodes));
  return found;
}

findings::Findings check_proposed_users(const std::vector<ProposedConfig>& configs) {
  std::map<ConfigChange, std::set<std::string>> nodes_by_change;
  for (const auto& proposed : configs) {
    ConfigChanges changes;
    add_lost_clients(changes, proposed.next, proposed.clients, {});
    for (const auto& change : changes)
      nodes_by_change[change].insert(proposed.node);
  }
  findings::Findings found;
  for (const auto& [change, nodes] : nodes_by_change)
    found.push_back(config_change_finding(change, nodes));
  return found;
}

}  // namespace checks
