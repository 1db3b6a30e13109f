// SPDX-License-Identifier: Apache-2.0
#include "tests/system/inventory/tenant_cluster.h"

#include "tests/support/eventually.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <stdexcept>

#include <fmt/core.h>

namespace inventory {

using base::Json;

TenantClient::TenantClient(const std::string& url, const Tenant& tenant) {
  net::ConnectSettings settings;
  settings.servers = {url};
  settings.auth = tenant.auth;
  settings.is_unbuffered = true;
  settings.timeout = std::chrono::seconds(20);
  auto opened = net::NatsConnection::open(settings);
  if (!opened) throw std::runtime_error(tenant.id + ": " + opened.error().what);
  connection_ = *std::move(opened);
}

Json TenantClient::request(const std::string& subject, const Json& payload) {
  Json response;
  std::string last;
  const auto succeeds = [&] {
    const auto message = connection_->request(
        "$JS.API." + subject, payload.is_null() ? "" : payload.dump(), std::chrono::seconds(3));
    last = message ? message->data : message.error().what;
    const auto parsed = Json::parse(last);
    if (parsed) response = *parsed;
    return parsed && response.find("error") == nullptr;
  };
  try {
    support::eventually(subject + " succeeds", succeeds);
  } catch (const std::runtime_error& error) {
    throw std::runtime_error(fmt::format("{}: {}", error.what(), last));
  }
  return response;
}

std::vector<std::string> TenantClient::list(const std::string& subject, const std::string& field) {
  std::vector<std::string> names;
  for (;;) {
    const auto page = request(subject, Json::object({{"offset", std::uint64_t{names.size()}}}));
    for (const auto& name : page[field].texts())
      names.push_back(name);
    if (names.size() >= page["total"].unsigned_integer()) return names;
  }
}

TenantCluster::TenantCluster(const Settings& settings) {
  const auto accounts = settings.is_operator_mode ? issue_accounts(settings.account_names)
                                                  : define_accounts(settings.account_names);
  std::ranges::sort(tenants_, {}, &Tenant::id);
  // The first servers can elect a meta leader that never adds a later one. Seen with 2.10.29.
  constexpr int kMaxAttempts = 5;
  for (int attempt = 1; !start_servers(settings, accounts); ++attempt) {
    if (attempt == kMaxAttempts) throw std::runtime_error("the servers form no meta group of four");
  }

  // A server loads a JWT account on first use, and can fail to if two uses coincide. Seen with 2.10.27.
  if (!settings.is_operator_mode) return;
  for (const auto& server : servers_) {
    for (const auto& tenant : tenants_)
      const TenantClient loads_account(fmt::format("nats://127.0.0.1:{}", server->port()), tenant);
  }
}

bool TenantCluster::start_servers(const Settings& settings, const std::string& accounts) {
  servers_.clear();
  const std::vector ports = {
      support::free_port(), support::free_port(), support::free_port(), support::free_port()};
  // Servers that dial each other at once can both drop the route as a duplicate, so they learn of
  // each other from A. A lists itself, because JetStream needs a configured route.
  for (const std::string name : {"A", "B", "C", "D"}) {
    std::filesystem::remove_all(dir_ / name);
    const auto config =
        fmt::format("{}\nserver_tags: [{}{}]\njetstream {{ store_dir: \"{}\"{} }}\n",
                    accounts,
                    name,
                    name == "A" ? "" : ", shared",
                    (dir_ / name).string(),
                    settings.domain.empty() ? "" : ", domain: " + settings.domain);
    servers_.push_back(std::make_unique<support::ServerProcess>(
        support::ServerSettings{.release = settings.release,
                                .name = name,
                                .config = config,
                                .clustered = true,
                                .cluster_name = "demo",
                                .routes = {ports.front()},
                                .monitored = true,
                                .cluster_port = ports[servers_.size()]}));
  }

  const auto is_in_meta_group = [&](const auto& server) {
    const auto meta = support::http_get(server->monitor_port(), "/jsz").json()["meta_cluster"];
    return !meta["leader"].text().empty() && meta["cluster_size"].integer() == std::ssize(servers_);
  };
  try {
    support::eventually(
        "the meta group is complete",
        [&] { return std::ranges::all_of(servers_, is_in_meta_group); },
        std::chrono::seconds(20));
  } catch (const std::runtime_error&) {
    return false;
  }
  return true;
}

std::string TenantCluster::define_accounts(const std::vector<std::string>& names) {
  const auto password = dir_.file("password", "sesame\n");
  system_auth_ = {.user = "sys", .password = {.file = password}};
  std::string config = "accounts {\n  SYS { users: [{ user: sys, password: sesame }] }\n";
  for (const auto& name : names) {
    const auto user = fmt::format("user{}", tenants_.size());
    config += fmt::format(
        "  \"{}\" {{ jetstream: enabled, users: [{{ user: {}, password: sesame }}] }}\n",
        name,
        user);
    tenants_.push_back({name, {.user = user, .password = {.file = password}}});
  }
  return config + "}\nsystem_account: SYS";
}

std::string TenantCluster::issue_accounts(const std::vector<std::string>& names) {
  using support::KeyPair;
  const auto signer = KeyPair::named(nats::NkeyKind::root, "operator");
  const auto user = KeyPair::named(nats::NkeyKind::user, "user");
  const auto sign = [](const KeyPair& subject, const std::string& name, Json nats, auto& issuer) {
    nats.set("version", 2);
    return support::make_jwt(
        Json::object({{"sub", subject.public_key()}, {"name", name}, {"nats", nats}}), issuer);
  };
  auto preloaded = Json::object();
  const auto issue = [&](const std::string& seed, const std::string& name, int storage) {
    const auto key = KeyPair::named(nats::NkeyKind::account, seed);
    auto limits = Json::object({{"mem_storage", storage}, {"disk_storage", storage}});
    for (const auto* limit : {"subs", "data", "payload", "conn", "imports", "exports"})
      limits.set(limit, -1);
    preloaded.set(key.public_key(),
                  sign(key, name, Json::object({{"type", "account"}, {"limits", limits}}), signer));
    const auto claims =
        Json::object({{"type", "user"}, {"subs", -1}, {"data", -1}, {"payload", -1}});
    const auto creds = support::make_creds(sign(user, "app", claims, key), user);
    const auto file = dir_.file((storage == 0 ? "" : "tenants/") + seed + ".creds", creds);
    return Tenant{key.public_key(), {.creds = file}};
  };

  std::filesystem::create_directory(dir_ / "tenants");
  const auto system = issue("system", "SYS", 0);
  system_auth_ = system.auth;
  for (const auto& name : names)
    tenants_.push_back(issue(std::to_string(tenants_.size()), name, -1));
  return fmt::format("operator: {}\nsystem_account: {}\nresolver: MEMORY\nresolver_preload: {}",
                     sign(signer, "operator", Json::object({{"type", "operator"}}), signer),
                     system.id,
                     preloaded.dump());
}

TenantClient TenantCluster::connect(const Tenant& tenant) const {
  return {fmt::format("nats://127.0.0.1:{}", servers_.front()->port()), tenant};
}

void TenantCluster::lose_last_server() {
  servers_.back()->kill();
}

plan::Plan TenantCluster::plan(bool is_monitored) const {
  plan::Plan plan;
  for (std::size_t i = 0; i + 1 < servers_.size(); ++i) {
    auto& node = plan.nodes.emplace_back();
    node.name = servers_[i]->name();
    node.client = {"127.0.0.1", servers_[i]->port()};
    if (is_monitored) node.monitor = {"127.0.0.1", servers_[i]->monitor_port()};
  }
  plan.system_auth = system_auth_;
  plan.auth = tenants_.front().auth;
  if (!plan.auth.creds.empty()) plan.auth.creds = dir_ / "tenants";
  return plan;
}

}  // namespace inventory
