// SPDX-License-Identifier: Apache-2.0
#include "broker/system/system.h"

#include "base/text.h"
#include "broker/dispatch/account_sharing.h"
#include "broker/dispatch/service_latency.h"
#include "broker/monitor/snapshot.h"
#include "broker/system/account_claims_service.h"

namespace broker {

namespace {

using base::Json;

// The first statistics are published early; the interval then doubles up to the regular one.
// Source: nats-server server/events.go (startStatszTimer, statsHBInterval, eventsHBInterval)
constexpr base::nanoseconds kFirstStatisticsDelay = std::chrono::milliseconds(250);
constexpr base::nanoseconds kStatisticsInterval = std::chrono::seconds(10);
constexpr base::nanoseconds kOrphansInterval = std::chrono::seconds(90);

constexpr base::nanoseconds kConnectionsInterval = std::chrono::seconds(30);

// Returns the account in "$SYS.REQ.ACCOUNT.<account>.NAME".
std::string account_from_subject(const std::string& subject) {
  const auto tokens = base::split(subject, '.');
  return tokens.size() == 5 ? tokens[3] : std::string{};
}

ServiceRequest to_service_request(const Received& message) {
  return {std::string(message.subject),
          std::string(message.reply),
          std::string(message.headers),
          std::string(message.payload)};
}

}  // namespace

System::System(Server& server, std::shared_ptr<MonitorState> monitor_state)
    : server_(server),
      monitor_state_(std::move(monitor_state)),
      stamp_(server),
      others_(server),
      context_{server, *monitor_state_, stamp_, others_},
      subscriber_count_(server),
      statistics_(server.control()),
      connections_(server.control()),
      orphans_(server.control()),
      statistics_interval_(kFirstStatisticsDelay) {
  serve_pages();
  serve_accounts();
  serve_actions();
  serve_claims();
  serve_subscribers();
  serve_latencies();
  watch_clients();
  watch_leafs();
  subscribe_to_server_events();

  Account& system = server_.accounts().system();
  server_.accounts().on_account_added([this, &system](Account& account) {
    import_system_services(server_.dispatcher(), account, system);
    if (&account != &system && !stopped_) request_connection_counts(account);
  });
  statistics_.start(statistics_interval_, [this] { publish_statistics(); });
}

void System::serve(const std::string& subject, Serve serve, Reach reach, std::string queue) {
  server_.internal().subscribe(
      server_.accounts().system(),
      subject,
      reach,
      [this, serve = std::move(serve)](const Received& message) {
        post_work([this, serve, request = to_service_request(message)] {
          const Reply reply = serve(request);
          if (reply && !request.reply.empty()) publish(request.reply, *reply);
        });
      },
      std::move(queue));
}

void System::post_work(std::function<void()> work) {
  work_.submit([this, work = std::move(work)] {
    if (!stopped_) work();
  });
}

void System::publish(std::string subject, const Json& body) {
  server_.internal().publish(server_.accounts().system(), {std::move(subject), {}, body.dump()});
}

void System::serve_pages() {
  const std::string own = "$SYS.REQ.SERVER." + server_.id() + ".";
  const std::string all = "$SYS.REQ.SERVER.PING.";
  for (const PageService& service : server_services()) {
    const Serve page = [this, service](const ServiceRequest& request) {
      return serve_page(context_, service, request);
    };
    serve(own + std::string(service.name), page);
    serve(all + std::string(service.name), page);
  }

  const Serve identity = [this](const ServiceRequest&) -> Reply {
    return Json::object(
        {{"name", server_.name()}, {"host", server_.client_info().host}, {"id", server_.id()}});
  };
  const Serve statistics = [this](const ServiceRequest& request) -> Reply {
    answer_statistics(request);
    return std::nullopt;
  };

  for (const std::string& prefix : {own, all}) {
    serve(prefix + "IDZ", identity);
    serve(prefix + "STATSZ", statistics);
  }
  serve("$SYS.REQ.SERVER.PING", statistics);
}

void System::serve_accounts() {
  for (const PageService& service : account_services()) {
    serve("$SYS.REQ.ACCOUNT.*." + std::string(service.name),
          [this, service](const ServiceRequest& request) {
            return serve_page(context_, service, request, account_from_subject(request.subject));
          });
  }

  serve("$SYS.REQ.ACCOUNT.*.STATZ", [this](const ServiceRequest& request) -> Reply {
    const std::string account = account_from_subject(request.subject);
    if (account == "PING") return std::nullopt;  // handled as a separate service
    return serve_account_statistics(context_, request, account);
  });
  serve("$SYS.REQ.ACCOUNT.PING.STATZ", [this](const ServiceRequest& request) {
    return serve_account_statistics(context_, request);
  });

  serve("$SYS.REQ.ACCOUNT.*.CONNS", [this](const ServiceRequest& request) -> Reply {
    Account* account = server_.accounts().find(account_from_subject(request.subject));
    if (account != nullptr && !is_unused(*account) && !request.reply.empty())
      publish_connections(*account, {request.reply});
    return std::nullopt;
  });

  server_.internal().subscribe(server_.accounts().system(),
                               "$SYS.REQ.USER.*.INFO",
                               Reach::this_server,
                               [this](const Received& message) {
                                 if (stopped_ || message.reply.empty()) return;
                                 send_user_info(context_,
                                                to_service_request(message),
                                                [this, to = std::string(message.reply)](
                                                    const Json& info) { publish(to, info); });
                               });
}

void System::serve_claims() {
  const auto trusted = server_.trusted();
  const auto serve_updates = [this](const Serve& update) {
    serve("$SYS.REQ.ACCOUNT.*.CLAIMS.UPDATE", update);
    serve("$SYS.ACCOUNT.*.CLAIMS.UPDATE", update);
  };
  if (AccountClaimsService::dir_resolver_of(trusted.get()) == nullptr) {
    return serve_updates(
        [this](const ServiceRequest& request) { return update_claims(context_, request); });
  }

  claims_ = std::make_unique<AccountClaimsService>(context_, trusted);
  const auto make_handler =
      [this](Reply (AccountClaimsService::*answer)(const ServiceRequest&)) -> Serve {
    return [this, answer](const ServiceRequest& request) { return (*claims_.*answer)(request); };
  };
  serve_updates(make_handler(&AccountClaimsService::update));
  serve("$SYS.REQ.CLAIMS.UPDATE", make_handler(&AccountClaimsService::update_any));
  serve("$SYS.REQ.CLAIMS.LIST", make_handler(&AccountClaimsService::list));
  serve("$SYS.REQ.CLAIMS.DELETE", make_handler(&AccountClaimsService::remove));
  if (claims_->is_full()) {
    serve("$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP", make_handler(&AccountClaimsService::look_up));
    serve("$SYS.REQ.CLAIMS.PACK",
          make_handler(&AccountClaimsService::pack),
          Reach::everywhere,
          "responder");
  }
  claims_->start();
}

void System::serve_actions() {
  const std::string own = "$SYS.REQ.SERVER." + server_.id() + ".";
  serve(own + "KICK",
        [this](const ServiceRequest& request) { return kick_client(context_, request); });
  serve(own + "LDM",
        [this](const ServiceRequest& request) { return notify_lame_duck(context_, request); });
  serve(own + "RELOAD", [this](const ServiceRequest& request) -> Reply {
    reload(request);
    return std::nullopt;
  });
}

// Responds from the control thread, which reloads; does not block the system service thread.
void System::reload(const ServiceRequest& request) {
  const auto payload = read_payload(request.payload);
  if (!payload) return publish(request.reply, error_response(context_, 400, payload.error().what));
  const auto is_addressed = is_addressed_to(server_, *payload);
  if (!is_addressed || !*is_addressed) return;
  server_.reload([this, reply = request.reply](const base::Result<void>& done) {
    if (reply.empty()) return;
    publish(reply,
            done ? data_response(context_, {}) : error_response(context_, 500, done.error().what));
  });
}

void System::serve_subscribers() {
  const auto at_control = [this](void (SubscriberCount::*on_response)(const ServiceRequest&)) {
    return [this, on_response](const Received& message) {
      server_.control().post([this, on_response, request = to_service_request(message)] {
        (subscriber_count_.*on_response)(request);
      });
    };
  };

  InternalClient& client = server_.internal();
  Account& system = server_.accounts().system();
  client.subscribe(
      system, "$SYS.DEBUG.SUBSCRIBERS", Reach::this_server, at_control(&SubscriberCount::begin));
  client.subscribe(system,
                   subscriber_count_.inbox(),
                   Reach::everywhere,
                   at_control(&SubscriberCount::on_response));
  client.subscribe(
      system, "$SYS.REQ.ACCOUNT.NSUBS", Reach::everywhere, [this](const Received& message) {
        server_.control().post([this, request = to_service_request(message)] {
          std::string count = subscriber_count_.answer_remote_count(request);
          if (count.empty()) return;
          server_.internal().publish(server_.accounts().system(),
                                     {request.reply, {}, std::move(count)});
        });
      });
}

// Receives the remote halves of latency measurements from the responders' servers.
void System::serve_latencies() {
  Account& system = server_.accounts().system();
  const std::string hash = latency_hash(server_.name());
  server_.dispatcher().requests().set_latency_identity(hash, system);

  server_.dispatcher().set_trace_publisher(
      [this](Account& account, const std::string& subject, Json events) {
        post_work([this, &account, subject, events = std::move(events)] {
          Json event = Json::object({{"server", stamp_.next()}});
          for (const auto& [name, value] : events.fields())
            event.set(name, value);
          server_.internal().publish(account, {subject, {}, event.dump()});
        });
      });

  InternalClient& client = server_.internal();
  client.subscribe(
      system, "$SYS.LATENCY.M2." + hash, Reach::everywhere, [this](const Received& message) {
        const auto half = Json::parse(message.payload);
        Account* account = half ? server_.accounts().find((*half)["account"].text()) : nullptr;
        if (account != nullptr)
          server_.dispatcher().requests().on_remote_latency(
              server_.internal().worker(), *account, *half);
      });
}

void System::subscribe_to_server_events() {
  const auto on_response = [this](const std::string& subject,
                                  void (OtherServers::*event)(const ServiceRequest&)) {
    serve(subject, [this, event](const ServiceRequest& request) -> Reply {
      (others_.*event)(request);
      return std::nullopt;
    });
  };
  on_response("$SYS.SERVER.*.STATSZ", &OtherServers::on_statistics);
  on_response("$SYS.SERVER.ACCOUNT.*.CONNS", &OtherServers::on_connection_counts);
  on_response("$SYS._INBOX_." + server_.id(), &OtherServers::on_connection_counts);
  on_response("$SYS.SERVER.*.SHUTDOWN", &OtherServers::on_server_shutdown);
  on_response("$SYS.SERVER.*.LAMEDUCK", &OtherServers::on_server_shutdown);
  remove_orphaned_connections();
}

void System::remove_orphaned_connections() {
  orphans_.start(kOrphansInterval, [this] {
    post_work([this] { others_.remove_silent_servers(std::chrono::steady_clock::now()); });
    remove_orphaned_connections();
  });
}

// Requests the connection counts of other servers for an account that has just come into use.
void System::request_connection_counts(const Account& account) {
  const std::string& name = account.name();
  const Json request_json = Json::object({{"server", stamp_.next()}, {"acc", name}});
  server_.internal().publish(
      server_.accounts().system(),
      {"$SYS.REQ.ACCOUNT." + name + ".CONNS", "$SYS._INBOX_." + server_.id(), request_json.dump()});
}

// Responds to a STATSZ request. Without a reply subject, uses the subject of the periodic event.
void System::answer_statistics(const ServiceRequest& request) {
  const auto payload = read_payload(request.payload);
  const auto is_addressed =
      payload ? is_addressed_to(server_, *payload) : base::Result<bool>(payload.error());
  const std::string subject =
      request.reply.empty() ? "$SYS.SERVER." + server_.id() + ".STATSZ" : request.reply;
  if (!is_addressed)
    return publish(subject, error_response(context_, 400, is_addressed.error().what));
  if (!*is_addressed) return;
  const auto event = statistics_event(context_);
  if (event) publish(subject, *event);
}

void System::publish_statistics() {
  post_work([this] { answer_statistics({}); });
  statistics_interval_ = std::min(2 * statistics_interval_, kStatisticsInterval);
  statistics_.start(statistics_interval_, [this] { publish_statistics(); });
}

void System::publish_lame_duck() {
  publish("$SYS.SERVER." + server_.id() + ".LAMEDUCK", stamp_.next());
}

void System::stop() {
  if (stopped_.exchange(true)) return;
  statistics_.stop();
  connections_.stop();
  orphans_.stop();
  if (claims_ != nullptr) claims_->stop();
  work_.stop();
  if (server_.is_lame_duck()) return;  // no events after LAMEDUCK
  publish("$SYS.SERVER." + server_.id() + ".SHUTDOWN", stamp_.next());
  server_.internal().flush();
}

void import_system_services(Dispatcher& dispatcher, Account& account, Account& system) {
  const auto import = [&](const std::string& subject,
                          const std::string& target,
                          ResponseType response,
                          RequestorDetail disclosure) {
    dispatcher.subscribe(account,
                         make_service_import(subject,
                                             {.from = &account,
                                              .to = &system,
                                              .subject = target,
                                              .disclosure = disclosure,
                                              .response = response}));
  };

  import("$SYS.REQ.USER.INFO",
         "$SYS.REQ.USER." + account.name() + ".INFO",
         ResponseType::single,
         RequestorDetail::everything);
  if (&account == &system) return;

  const std::string own = "$SYS.REQ.ACCOUNT." + account.name();
  for (const char* subject : {"$SYS.REQ.ACCOUNT.PING.CONNZ", "$SYS.REQ.SERVER.PING.CONNZ"}) {
    import(subject, own + ".CONNZ", ResponseType::stream, RequestorDetail::account_and_server);
  }
  import("$SYS.REQ.ACCOUNT.PING.STATZ",
         own + ".STATZ",
         ResponseType::stream,
         RequestorDetail::account_and_server);
}

// ---- events: connects and disconnects of clients and leaf nodes, and counts per account

bool is_unused(Account& account) {
  return account.clients() == 0 && account.leafs() == 0;
}

void System::watch_clients() {
  Clients& clients = server_.clients();
  clients.on_connected(
      [this](const SessionState& client) { post_work([this, client] { on_connected(client); }); });
  clients.on_auth_failure([this](const SessionState& client, const AuthFailure& failure) {
    post_work([this, client, failure] { on_auth_failure(client, failure); });
  });
  clients.on_closed([this](const SessionState& client) {
    post_work([this, client] { on_disconnected(client); });
  });
}

// Leaf nodes are reported like clients. The first leaf node of an account is also reported to
// remote clusters, which then switch to interest-only mode for it. Source: nats-server
// server/events.go (sendLeafNodeConnect)
void System::watch_leafs() {
  LeafNodes* leafs = server_.leafs();
  if (leafs == nullptr) return;
  leafs->on_connected([this](const SessionState& leaf) {
    post_work([this, leaf] {
      if (server_.dispatcher().has_gateways()) {
        publish("$SYS.ACCOUNT." + leaf.account.text() + ".LEAFNODE.CONNECT",
                Json::object({{"server", stamp_.next()}, {"acc", leaf.account.text()}}));
      }
      on_connected(leaf);
    });
  });
  leafs->on_closed(
      [this](const SessionState& leaf) { post_work([this, leaf] { on_disconnected(leaf); }); });
}

// As in nats-server before 2.12, clients of the global account are not reported.
void System::on_connected(const SessionState& client) {
  Account* account = server_.accounts().find(client.account);
  if (account == nullptr || account == &server_.accounts().global()) return;
  publish("$SYS.ACCOUNT." + account->name() + ".CONNECT", connect_event(context_, client));
  count_connections(*account);
}

void System::on_disconnected(const SessionState& client) {
  Account* account = server_.accounts().find(client.account);
  if (account == nullptr || account == &server_.accounts().global()) return;
  publish("$SYS.ACCOUNT." + account->name() + ".DISCONNECT",
          disconnect_event(context_, client, to_string(client.reason)));
  count_connections(*account);
}

// Also reports failed authentication to the account that rejected the client, directly or through
// its auth callout service. Source: nats-server server/events.go (sendAccountAuthErrorEvent)
void System::on_auth_failure(const SessionState& client, const AuthFailure& failure) {
  if (failure.account != nullptr) {
    SessionState refused = client;
    refused.account = failure.account->name();
    server_.internal().publish(*failure.account,
                               {"$SYS.ACCOUNT.CLIENT.AUTH.ERR",
                                {},
                                disconnect_event(context_, refused, failure.message).dump()});
  }
  publish("$SYS.SERVER." + server_.id() + ".CLIENT.AUTH.ERR",
          disconnect_event(context_, client, to_string(failure.reason)));
}

// Schedules the account's CONNS event after all pending work, so that a burst of changes causes one
// event. Each event queries every worker.
void System::count_connections(Account& account) {
  if (!pending_connection_counts_.insert(&account).second) return;
  post_work([this, &account] {
    pending_connection_counts_.erase(&account);
    publish_connections(account);
  });
}

void System::publish_connections(Account& account) {
  publish_connections(account,
                      {"$SYS.SERVER.ACCOUNT." + account.name() + ".CONNS",
                       "$SYS.ACCOUNT." + account.name() + ".SERVER.CONNS"});
}

void System::publish_connections(Account& account, const std::vector<std::string>& subjects) {
  auto activity = activity_by_account(server_.workers(), monitor_state_->closed_activity);
  if (!activity) return;
  const Json event = connections_event(context_, account, (*activity)[account.name()]);
  for (const std::string& subject : subjects)
    publish(subject, event);

  // Repeated while there are clients, in case an event was lost.
  server_.control().post([this] {
    if (connections_.is_running() || stopped_) return;
    connections_.start(kConnectionsInterval, [this] {
      post_work([this] {
        for (Account* each : server_.accounts().all()) {
          if (each != &server_.accounts().global() && !is_unused(*each)) publish_connections(*each);
        }
      });
    });
  });
}

}  // namespace broker
