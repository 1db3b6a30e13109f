// SPDX-License-Identifier: Apache-2.0
#include "cluster/temp_node_access.h"
#include "tests/scenario/simulation/responses.h"

#include <algorithm>

namespace simulation {

namespace {

using base::Json;

// Returns whether the server runs JetStream, but has no contact with the other servers.
bool is_cut_off(const World& world, const Host& host) {
  return host.is_isolated && host.accepts_clients() && !host.server->has_disabled_jetstream &&
         std::ranges::contains(world.jetstream.peers, host.name);
}

std::vector<const Server*> peers_of(const World& world, const Host& host) {
  std::vector<const Server*> peers;
  for (const auto& [name, other] : world.hosts) {
    if (world.has_route(host, other)) peers.push_back(&*other.server);
  }
  return peers;
}

// Since 2.10, two servers have a pool of three routes, and one for the system account.
int routes_between(const Server& one, const Server& other) {
  return one.varz.cluster.pool_size && other.varz.cluster.pool_size ? 4 : 1;
}

Json varz_of(const World& world, const Host& host) {
  auto varz = host.server->varz;
  varz.now = world.clock.wall();
  varz.connections = std::ssize(host.server->clients);
  varz.total_connections = *varz.connections + std::ssize(host.server->closed);
  varz.routes = varz.leafnodes = varz.in_msgs = varz.out_msgs = varz.slow_consumers =
      varz.subscriptions = 0;
  if (host.server->config.has(config::Listener::leafnodes))
    varz.leaf = Json::object({{"auth_timeout", 2}});
  auto servers = peers_of(world, host);
  varz.remotes = std::ssize(servers);
  for (const auto* peer : servers)
    *varz.routes += routes_between(*host.server, *peer);
  servers.push_back(&*host.server);
  for (const auto* server : servers) {
    if (server->is_in_lame_duck_mode ||
        server->config.text().find("no_advertise") != std::string::npos)
      continue;
    const auto address = server->config.advertised(config::Listener::clients)
                             .value_or(server->config.address(config::Listener::clients));
    varz.connect_urls.push_back(address.host + ":" + std::to_string(address.port));
  }
  if (world.has_jetstream(host.name) || world.is_recovering_store(host) ||
      is_cut_off(world, host)) {
    auto jsz = jsz_of(world, host);
    jsz.account_details.clear();
    const auto json = jsz.to_json();
    varz.jetstream = Json::object(
        {{"config", json["config"]}, {"stats", Json::object()}, {"meta", json["meta_cluster"]}});
  }
  return varz.to_json();
}

Json routez_of(const World& world, const Host& host) {
  auto routes = Json::array();
  for (const auto* peer : peers_of(world, host)) {
    const auto start = base::format_time(std::max(peer->varz.start, host.server->varz.start));
    for (int i = 0; i < routes_between(*host.server, *peer); ++i) {
      auto route = Json::object({{"rid", 4 * peer->process.id.pid + i},
                                 {"remote_id", peer->id},
                                 {"start", start},
                                 {"ip", "127.0.0.1"}});
      if (host.server->varz.cluster.pool_size) route.set("remote_name", peer->varz.server_name);
      auto subscriptions = Json::array();
      for (const auto& [stream, count] : world.direct_gets)
        subscriptions.push(Json::object({{"subject", "$JS.API.DIRECT.GET." + stream + ".>"}}));
      if (i == 0) route.set("subscriptions_list_detail", subscriptions);
      if (i == 3) route.set("account", peer->varz.system_account);
      routes.push(std::move(route));
    }
  }
  auto routez = Json::object({{"server_id", host.server->id},
                              {"now", base::format_time(world.clock.wall())},
                              {"num_routes", std::ssize(routes.items())}});
  routez.set("routes", std::move(routes));
  return routez;
}

// An option is a number in a system request, and text in a URL.
std::int64_t number_option(const Json& options, const char* key, std::int64_t otherwise) {
  return options[key].is_text() ? std::stol(options[key].text()) : options[key].integer(otherwise);
}

Json connz_of(const World& world, const Host& host, const Json& options) {
  nats::Connz connz{.server_id = host.server->id, .now = world.clock.wall()};
  const auto offset = number_option(options, "offset", 0);
  const auto end = offset + number_option(options, "limit", 1024);
  const auto add = [&](const nats::ConnInfo& listed, const std::string& queue = {}) {
    if (const auto index = connz.total++; index < offset || index >= end) return;
    auto& connection = connz.connections.emplace_back(listed);
    for (const auto& subject : connection.subscriptions_list)
      connection.subscriptions_list_detail.push_back(
          {.subject = subject, .qgroup = queue, .sid = subject, .cid = connection.cid});
    describe_work(world, connection);
  };
  if (options.find("state") != nullptr) {
    std::for_each(host.server->closed.rbegin(), host.server->closed.rend(), add);
  } else {
    for (const auto& [cid, client] : host.server->clients) {
      if (client->connection.kind != "Leafnode") add(client->connection, client->queue);
    }
  }
  connz.num_connections = std::ssize(connz.connections);
  world.listed_connections += connz.num_connections;
  return connz.to_json();
}

nats::Healthz not_current(const std::string& stream) {
  return {.status = "unavailable",
          .error = "JetStream stream '$G > " + stream + "' is not current"};
}

// A replica knows that it lags only while it copies a snapshot.
Json healthz_of(const World& world, const Host& host) {
  nats::Healthz health{.status = "ok"};
  if (host.server->is_in_lame_duck_mode) {
    health = {.status = "error", .error = "failed to be ready for connections after 1ms: server"};
  } else if (world.is_recovering_store(host)) {
    health = {.status = "error",
              .error = "failed to be ready for connections after 1ms: server, route"};
  } else if (host.server->has_disabled_jetstream) {
    health = {.status = "unavailable", .error = "JetStream not enabled (10076)"};
  } else if (world.has_jetstream(host.name) && !world.unhealthy_stream.empty()) {
    health = not_current(world.unhealthy_stream);
  } else if (world.is_lagging(host) && host.server->frozen_at.empty()) {
    health = not_current(world.jetstream.streams.at(0).name);
  } else if (is_cut_off(world, host) ||
             (world.has_jetstream(host.name) && world.jetstream.meta_leader.empty())) {
    health = {.status = "unavailable",
              .error = "JetStream has not established contact with a meta leader"};
  }
  return health.to_json();
}

void describe_peers(const World& world, std::vector<nats::RaftPeer>& peers) {
  for (auto& peer : peers) {
    peer.peer = "id" + peer.name;
    if (world.has_jetstream(peer.name)) continue;
    peer.current = false;
    peer.active = world.clock.now() - world.hosts.at(peer.name).down_since;
    peer.offline = !world.hosts.at(peer.name).has_crashed;
  }
}

// A snapshot is a single Raft entry, however many messages it stands for.
void describe_lag(const World& world,
                  const Host& host,
                  const support::FakeStream& model,
                  nats::StreamDetail& stream) {
  const auto missing =
      std::min(model.last - world.last_sequence(model, host), stream.state.messages);
  stream.state.last_seq -= missing;
  stream.state.messages -= missing;
  for (auto& peer : stream.cluster->replicas) {
    const auto& other = world.hosts.at(peer.name);
    const bool cannot_rejoin = other.server && other.server->binary.defect == "cannot-rejoin";
    if (cannot_rejoin) peer.active = world.clock.now() - other.down_since + 300ms;
    if (!cannot_rejoin && world.last_sequence(model, other) == model.last) continue;
    peer.current = false;
    peer.lag = 1;
  }
}

// A server joins its Raft groups only after it has restored all streams and consumers.
void keep_recovered_part(const World& world, const Host& host, nats::Jsz& jsz) {
  const auto& recovery = host.server->store_recovery;
  auto& streams = jsz.account_details.front().stream_detail;
  jsz.streams = recovery.share_of(jsz.streams, world.clock.now());
  jsz.consumers = recovery.share_of(jsz.consumers, world.clock.now());
  jsz.meta_cluster.reset();
  streams.resize(jsz.streams);
  for (auto& stream : streams) {
    stream.cluster = {.leader = host.name};
    stream.consumer_detail.clear();
  }
}

// A server without peers leads only its R1 streams.
void forget_leaders(const Host& host, nats::Jsz& jsz) {
  const auto forget = [&](auto& group) {
    group->leader = group->replicas.empty() ? host.name : "";
  };
  jsz.meta_cluster->leader.clear();
  for (auto& stream : jsz.account_details.front().stream_detail) {
    forget(stream.cluster);
    for (auto& consumer : stream.consumer_detail)
      forget(consumer.cluster);
  }
}

// Moves the streams to their accounts, and keeps the requested account or page. Old versions do not sort the first page.
nats::Jsz split_accounts(const World& world, nats::Jsz jsz, const Json& options, const Host& host) {
  const auto version = *nats::Version::parse(host.server->varz.version);
  const bool sorts_first_page =
      version >= nats::Version{2, 11, 2} ||
      (version >= nats::Version{2, 10, 28} && version < nats::Version{2, 11, 0});
  if (world.accounts.empty() || jsz.account_details.empty()) return jsz;
  auto global = std::move(jsz.account_details.front());
  std::map<std::string, nats::AccountDetail> accounts;
  for (auto& stream : std::exchange(global.stream_detail, {})) {
    auto& account = accounts.try_emplace(world.account_of(stream.name), global).first->second;
    account.stream_detail.push_back(std::move(stream));
  }
  auto skipped = number_option(options, "offset", 0);
  const auto limit = number_option(options, "limit", 1024);
  const auto wanted = options["acc"].text(options["account"].text());
  const bool is_sorted = skipped > 0 || sorts_first_page;
  jsz.accounts = accounts.size();
  jsz.account_details.clear();
  const auto add = [&](auto& entry) {
    auto& [name, account] = entry;
    account.name = account.id = name;
    if ((wanted.empty() || wanted == name) && --skipped < 0 &&
        std::ssize(jsz.account_details) < limit)
      jsz.account_details.push_back(std::move(account));
  };
  if (is_sorted) {
    std::for_each(accounts.begin(), accounts.end(), add);
  } else {
    std::for_each(accounts.rbegin(), accounts.rend(), add);
  }
  return jsz;
}

Json with_meta_snapshot(const World& world, const Host& host, const nats::Jsz& jsz) {
  auto json = jsz.to_json();
  if (!jsz.meta_cluster) return json;
  auto meta = json["meta_cluster"];
  meta.set("snapshot",
           Json::object({{"pending_entries", world.needs_meta_snapshot(host) ? 1 : 0}}));
  json.set("meta_cluster", std::move(meta));
  return json;
}

// Each account imports system services and the JetStream API.
void add_built_in_imports(Json& subscriptions, const Host& host, const Json& options) {
  if (options.find("test") != nullptr) return;
  const auto wanted = options["acc"].text(options["account"].text());
  int cid = 0;
  for (const auto& account :
       wanted.empty() ? host.server->config.accounts() : std::vector{wanted}) {
    ++cid;
    for (const auto* subject : {"$SYS.REQ.ACCOUNT.PING.CONNZ", "$JS.API.>"})
      subscriptions.push(Json::object(
          {{"account", account}, {"subject", subject}, {"sid", subject}, {"cid", cid}}));
  }
}

}  // namespace

nats::Jsz jsz_of(const World& world, const Host& host) {
  if (!world.has_jetstream(host.name) && !world.is_recovering_store(host) &&
      !is_cut_off(world, host))
    return {.server_id = host.server->id, .now = world.clock.wall(), .disabled = true};
  auto jsz = world.jetstream.reported_by(host.name);
  jsz.server_id = host.server->id;
  jsz.now = world.clock.wall();
  jsz.config = {.max_memory = 1U << 30U,
                .max_storage = host.server->config.jetstream().limits.file.value_or(1U << 30U),
                .store_dir = host.server->config.jetstream().store_dir + "/jetstream"};
  jsz.meta_cluster->peer = "id" + jsz.meta_cluster->leader;
  describe_peers(world, jsz.meta_cluster->replicas);
  auto& account = jsz.account_details.front();
  account.name = account.id = "$G";
  account.reserved_memory = account.reserved_storage = UINT64_MAX;
  jsz.streams = account.stream_detail.size();
  auto next = world.jetstream.streams.begin();  // both lists have the same order
  for (auto& stream : account.stream_detail) {
    stream.cluster->name = jsz.meta_cluster->name;
    stream.config.subjects = {stream.name};
    stream.state.first_ts = stream.created;
    next = std::ranges::find(
        next, world.jetstream.streams.end(), stream.name, &support::FakeStream::name);
    const auto& model = *next;
    describe_lag(world, host, model, stream);
    stream.state.bytes = 100 * stream.state.messages;
    stream.state.last_ts =
        base::format_time(model.last_write - (model.last - stream.state.last_seq) * 1s);
    stream.state.consumer_count = model.consumers.size();
    if (const auto origin = stream.config.mirror["name"].text(); !origin.empty())
      stream.mirror = {.name = origin, .active = 1ms};
    for (auto& consumer : stream.consumer_detail) {
      ++jsz.consumers;
      const auto& reader =
          *std::ranges::find(model.consumers, consumer.name, &support::FakeConsumer::name);
      consumer.num_pending = model.last - reader.delivered;
      consumer.num_waiting = is_pulling(world, model, reader) ? 1 : 0;
      consumer.config.ack_policy = "explicit";
      if (nats::is_internal(stream)) consumer.config.deliver_subject = consumer.name;
      describe_peers(world, consumer.cluster->replicas);
    }
    jsz.bytes += stream.state.bytes;
    jsz.messages += stream.state.messages;
    describe_peers(world, stream.cluster->replicas);
  }
  jsz.consumers += world.unlisted_consumers;
  if (world.is_recovering_store(host)) keep_recovered_part(world, host, jsz);
  if (is_cut_off(world, host)) forget_leaders(host, jsz);
  return jsz;
}

Json monitor(const World& world,
             const Host& host,
             const std::string& endpoint,
             const Json& options) {
  ++world.requests[endpoint];
  if (endpoint == "varz") return varz_of(world, host);
  if (endpoint == "routez") return routez_of(world, host);
  if (endpoint == "connz") return connz_of(world, host, options);
  if (endpoint == "healthz") return healthz_of(world, host);
  if (endpoint == "jsz")
    return with_meta_snapshot(
        world, host, split_accounts(world, jsz_of(world, host), options, host));
  auto response = Json::object({{"server_id", host.server->id}});
  if (endpoint == "accountz") {
    auto accounts = host.server->config.accounts();
    for (const auto& name : {std::string("$G"), host.server->varz.system_account}) {
      if (!std::ranges::contains(accounts, name)) accounts.push_back(name);
    }
    response.set("system_account", host.server->varz.system_account);
    response.set("accounts", accounts);
  } else if (endpoint == "subsz") {
    response.set("num_subscriptions", 0);
    auto matches = Json::array();
    add_built_in_imports(matches, host, options);
    for (const auto& client : world.clients) {
      if (client.host == host.name && client.connection.kind != "Leafnode" &&
          std::ranges::contains(client.connection.subscriptions_list, options["test"].text()))
        matches.push(Json::object({{"subject", options["test"]}, {"cid", client.connection.cid}}));
    }
    for (const auto& [stream, count] : world.direct_gets)
      matches.push(Json::object({{"subject", "$JS.API.DIRECT.GET." + stream + ".>"},
                                 {"account", world.account_of(stream)},
                                 {"sid", stream},
                                 {"msgs", count}}));
    if (const auto stream = world.arrivals.find(options["test"].text());
        stream != world.arrivals.end())
      matches.push(Json::object({{"subject", stream->first}, {"msgs", stream->second}}));
    response.set("subscriptions_list", matches);
  } else if (endpoint == "leafz") {
    auto leafs = Json::array();
    for (const auto& client : world.clients) {
      if (client.host == host.name && client.connection.kind == "Leafnode")
        leafs.push(Json::object({{"id", client.connection.cid},
                                 {"name", client.connection.name},
                                 {"account", "$G"},
                                 {"is_spoke", false},
                                 {"subscriptions_list", client.connection.subscriptions_list}}));
    }
    response.set("leafs", leafs);
  } else if (endpoint != "gatewayz") {
    return {};
  }
  return response;
}

}  // namespace simulation
