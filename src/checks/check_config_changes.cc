// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "base/workers.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "cluster/client_library.h"
#include "cluster/interest.h"
#include "config/access.h"
#include "config/differences.h"
#include "config/flows.h"
#include "config/server_settings.h"
#include "net/nats_connection.h"
#include "net/secret.h"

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
     .why = "The change can cost data, quorum or clients.",
     .explanation =
         "A server loads its config file at every start, so an upgrade also activates every edit "
         "that was made since, by anybody. natsctl compares the file with the settings, accounts, "
         "imports, mappings and clients that the running server shows.\n\n"
         "The subject is the setting, for example `config-change:max_payload`. Imports and "
         "mappings have the subject `imports_and_mappings`."});

const findings::Kind kHarmlessConfigChange(
    {.id = "harmless-config-change",
     .severity = findings::Severity::note,
     .why = "The server will load this change.",
     .explanation = "The config on disk differs from the running server in a way that is not known "
                    "to cost data, quorum or clients, such as a higher limit."});

const findings::Kind kConfigNotCompared(
    {.id = "config-not-compared",
     .severity = findings::Severity::error,
     .why = "The config on disk may reject clients or drop imports.",
     .explanation = "natsctl asks each server for its accounts (/accountz) and its clients "
                    "(/connz), to compare them with the config that the server will load."});

// Returns whether a change loses data, quorum, clients or authentication, limits what clients may
// do, or makes servers incompatible.
using HarmFunction = bool (*)(const std::string& running, const std::string& on_disk);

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
  return running != config::kOff && !stays;
}

struct HarmfulChange {
  std::string_view key;
  HarmFunction applies;
  std::string_view harm;
};

constexpr std::string_view kClientsLoseAddress = "Clients use the present address.";

// Changes of keys that are not listed are harmless.
constexpr auto kHarmfulChanges = std::to_array<HarmfulChange>({
    {"server_name", always, "JetStream takes it for a new server and waits for the previous one."},
    {"listen", when_moved, kClientsLoseAddress},
    {"client_advertise", always, "Clients that discover this server must reach the new address."},
    {"http", when_moved, "Your monitoring and natsctl use the present address."},
    {"https", when_moved, "Your monitoring uses the present address."},
    {"tls", always, "Servers with TLS reject clients without it, and vice versa."},
    {"tls.verify", when_on, "Clients without a certificate are rejected."},
    {"tls.verify", when_off, "Clients no longer need a certificate."},
    {"cluster.name", always, "Servers with different cluster names do not connect to each other."},
    {"cluster.listen", when_moved, "The other servers use the present address."},
    {"cluster.tls", always, "Servers with and without TLS do not connect to each other."},
    {"cluster.routes", when_none, "It joins the cluster only if the other servers connect to it."},
    {"cluster.no_advertise", when_on, "Clients with a single URL cannot reconnect elsewhere."},
    {"gateway.name", always, "Other clusters use the present name."},
    {"gateway.listen", when_moved, "Other clusters use the present address."},
    {"leafnodes.listen", when_moved, "Leaf nodes use the present address."},
    {"leafnodes.remotes", when_fewer, "Messages no longer flow to and from the removed remote."},
    {"websocket.listen", when_moved, kClientsLoseAddress},
    {"mqtt.listen", when_moved, kClientsLoseAddress},
    {"system_account", always, "JetStream loses its quorum while the system accounts differ."},
    {"authorization", when_on, "Clients without credentials are rejected or change their account."},
    {"authorization", when_off, "Anybody can connect without credentials."},
    {"max_connections", when_lower, "Clients beyond the limit are rejected."},
    {"max_subscriptions", when_lower, "Clients with more subscriptions are disconnected."},
    {"max_payload", when_lower, "Clients that send larger messages are disconnected."},
    {"max_control_line", when_lower, "Clients that send longer lines are disconnected."},
    {"max_pending", when_under_8_mib, "Bursts of messages disconnect subscribers."},
    {"write_deadline", when_under_a_second, "Subscribers that pause briefly are disconnected."},
    {"ping_interval", when_under_a_second, "Clients that pause briefly are disconnected."},
    {"jetstream", when_off, "The cluster loses the replicas on this server."},
    {"jetstream.store_dir", always, "The server starts without its stored messages."},
    {"jetstream.domain", always, "Clients, mirrors and leaf nodes use the present domain."},
});

// A difference between one server and its config.
struct ConfigChange {
  std::string key;
  std::string what;       // continues "The config of A ..."
  std::string harm = {};  // empty: harmless
  std::string remedy = "Restore the present setting unless you intend this.";

  auto operator<=>(const ConfigChange&) const = default;
};

using ConfigChanges = std::vector<ConfigChange>;

std::string text_or_none(const std::string& value) {
  return value.empty() ? "none" : value;
}

void add_changed_settings(ConfigChanges& changes,
                          const RunningNode& running,
                          const std::vector<std::string>& accounts) {
  for (const auto& [key, present, on_disk] :
       config::changed_settings(running.node, running.sample, accounts, running.config)) {
    ConfigChange change{
        key, fmt::format("changes it from {} to {}", text_or_none(present), text_or_none(on_disk))};
    for (const auto& harmful : kHarmfulChanges) {
      if (harmful.key == change.key && harmful.applies(present, on_disk))
        change.harm = harmful.harm;
    }
    // See cluster/interest.h.
    if (key == "accounts" && running.varz.subscriptions.value_or(0) > cluster::kMaxSubscriptions) {
      change.harm =
          "A server drops the subscriptions in an account that it does not have yet, and "
          "there are too many to verify them.";
      change.remedy = "Add subscribers and imports only after all servers have the account.";
    }
    changes.push_back(std::move(change));
  }
}

// A server does not show its secrets. But if it accepts a login of the plan, it has that secret.
void add_changed_secret(ConfigChanges& changes, const RunningNode& running, plan::Auth auth) {
  const auto logins = running.config.logins();
  if (!logins || !logins->passwords.contains(auth.user)) return;
  const auto secret = net::read_secret(auth.user.empty() ? auth.token : auth.password);
  if (!secret || secret->empty() || *secret == logins->passwords.at(auth.user)) return;
  const auto what = auth.user.empty() ? "the token of the clients"
                                      : fmt::format("the password of user {}", auth.user);
  net::ConnectSettings settings;
  settings.servers = {net::client_url(running.node)};
  settings.name = cluster::kRequestClientName;
  if (auth.ca.empty()) auth.ca = running.input.plan.auth.ca;
  if (auth.tls_name.empty()) auth.tls_name = running.input.plan.auth.tls_name;
  settings.auth = std::move(auth);
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  if (!net::NatsConnection::open(settings)) return;  // check_logins() reports it
  changes.push_back(
      {"authorization", "changes " + what, "Clients with the present one would be rejected."});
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
    changes.push_back(
        {"accounts",
         fmt::format("has no JetStream for account {}, which has {} ({})",
                     account.name,
                     base::count_of(names.size(), "stream"),
                     base::first_few(names, 5)),
         "These streams become inaccessible.",
         "Back them up with `nats stream backup`, and restore them in a new account."});
  }
}

using LoginsOf = std::optional<config::Logins> (config::ServerConfig::*)() const;

// Returns the users who get another password from the new files, as far as neither is a hash.
std::set<std::string> users_with_new_password(const RunningNode& running, LoginsOf logins_of) {
  std::set<std::string> users;
  const auto* config = running.config.replaced();
  const auto present = config ? (*config.*logins_of)() : std::nullopt;
  const auto next = (running.config.*logins_of)();
  if (!present || !next) return users;
  for (const auto& [user, password] : next->passwords) {
    if (!user.empty() && present->passwords.contains(user) &&
        present->passwords.at(user) != password)
      users.insert(user);
  }
  return users;
}

// A leaf node stays connected through a reload, and is rejected at its next reconnect. Before 2.11, /connz
// lists it only with its account.
base::Result<void> add_lost_leaf_nodes(ConfigChanges& changes, const RunningNode& running) {
  const auto logins = running.config.logins_of_leaf_nodes();
  if (!running.sample.leafz || !logins || !logins->needed || logins->token) return {};
  std::set<std::string> accounts;
  for (const auto& leaf : running.sample.leafz->leafs) {
    if (leaf.is_spoke != true) accounts.insert(leaf.account);
  }
  if (accounts.empty() || !running.pending_edit()) return {};
  const auto with_new_password =
      users_with_new_password(running, &config::ServerConfig::logins_of_leaf_nodes);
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
           !config::next_account(leaf, *logins)))
        rejected.push_back(fmt::format(
            "{} ({})", leaf.name.empty() ? "a leaf node" : "leaf node " + leaf.name, leaf.ip));
    }
  }
  if (!rejected.empty())
    changes.push_back({"authorization",
                       "rejects the present login of " + base::first_few(rejected, 5),
                       "They would be rejected when they next reconnect."});
  return {};
}

// Omits user names, since some servers report a client's token as its user name.
void add_lost_clients(ConfigChanges& changes,
                      const RunningNode& running,
                      const std::vector<nats::ConnInfo>& clients) {
  const auto logins = running.config.logins();
  if (!logins || logins->token) return;
  std::vector<std::string> rejected;
  std::vector<std::string> moved;
  const auto with_new_password = users_with_new_password(running, &config::ServerConfig::logins);
  for (const auto& client : clients) {
    if (!config::is_subject_to_logins(client, running.config)) continue;
    const auto next = with_new_password.contains(client.authorized_user)
                          ? std::nullopt
                          : config::next_account(client, *logins);
    if (next == config::account_of(client)) continue;
    const auto name = client.name.empty() ? fmt::format("cid:{}", client.cid) : client.name;
    (next ? moved : rejected).push_back(fmt::format("{} ({})", name, client.ip));
  }
  if (!rejected.empty()) {
    changes.push_back({"authorization",
                       "rejects the present login of " + base::first_few(rejected, 5),
                       "These clients are connected now, and would be rejected."});
  }
  if (!moved.empty()) {
    changes.push_back({"accounts",
                       "has another account for " + base::first_few(moved, 5),
                       "These clients lose access to their subjects and streams."});
  }
}

// With other imports or mappings, servers, streams and clients are all healthy, and receive nothing.
base::Result<void> add_changed_flows(ConfigChanges& changes,
                                     const RunningNode& running,
                                     const std::vector<std::string>& accounts) {
  const auto on_disk = config::flows_in(running.config);
  if (!on_disk) return {};
  std::vector<std::string> lost;
  std::vector<std::string> added;
  constexpr std::size_t kMaxRequests = 4;
  auto responses = base::map_concurrently(accounts, kMaxRequests, [&](const std::string& account) {
    return running.input.poller->request(running.node.name,
                                         cluster::MonitoringEndpoint::accountz,
                                         base::Json::object({{"account", account}}));
  });
  for (std::size_t i = 0; i < accounts.size(); ++i) {
    const auto& account = accounts[i];
    const auto accountz = TRY(std::move(responses[i]));
    const auto present = config::flows_of(accountz["account_detail"]);
    std::ranges::set_difference(present.imports, on_disk->imports, std::back_inserter(lost));
    std::ranges::set_difference(present.mappings, on_disk->mappings, std::back_inserter(lost));
    std::ranges::copy_if(on_disk->mappings, std::back_inserter(added), [&](const auto& mapping) {
      return mapping.starts_with(account + " maps ") && !present.mappings.contains(mapping);
    });
  }
  const auto add = [&](const std::string& verb, const std::vector<std::string>& flows) {
    if (flows.empty()) return;
    changes.push_back({"imports_and_mappings",
                       fmt::format("{} this: {}", verb, base::first_few(flows, 5)),
                       "Streams and subscribers no longer get these messages, without any error."});
  };
  add("removes", lost);
  add("adds", added);
  return {};
}

base::Result<ConfigChanges> find_config_changes(const RunningNode& running) {
  const auto accounts = TRY(running.input.poller->accounts(running.node.name));
  const auto clients = TRY(running.input.poller->clients(running.node.name));
  ConfigChanges changes;
  add_changed_settings(changes, running, accounts);
  add_hidden_streams(changes, running);
  add_lost_clients(changes, running, clients);
  TRY(add_lost_leaf_nodes(changes, running));
  add_changed_secret(changes, running, running.input.plan.auth);
  if (const auto& auth = running.input.plan.system_auth)
    add_changed_secret(changes, running, *auth);
  TRY(add_changed_flows(changes, running, accounts));
  return changes;
}

// The subject is the key, so that accepting it once covers all servers.
findings::Finding finding_about(const ConfigChange& change, const std::vector<std::string>& nodes) {
  const auto what = fmt::format("The config of {} {}.", base::first_few(nodes, 5), change.what);
  if (change.harm.empty()) return kHarmlessConfigChange.at(change.key, what);
  auto finding = kConfigChange.at(change.key, what, change.remedy);
  finding.why = change.harm;
  return finding;
}

}  // namespace

findings::Finding clients_not_listed(const std::string& node, const base::Error& error) {
  return kConfigNotCompared.at(
      node,
      fmt::format("It does not list its accounts and clients: {}.", error.what),
      "Try again when its monitoring responds.");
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
    found.push_back(finding_about(change, {nodes.begin(), nodes.end()}));
  return found;
}

}  // namespace checks
