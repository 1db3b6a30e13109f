// SPDX-License-Identifier: Apache-2.0
#include "broker/monitor/monitor.h"

#include "broker/log/log.h"
#include "broker/monitor/endpoints.h"
#include "broker/monitor/http_server.h"
#include "nats/url.h"

#include <algorithm>

namespace broker {

namespace {

constexpr MonitorEndpoint kPages[] = {
    {"/", home_page},
    {"/varz", varz_page},
    {"/connz", connz_page},
    {"/routez", routez_page},
    {"/subsz", subsz_page},
    {"/subscriptionsz", subsz_page, "/subsz"},
    {"/healthz", healthz_page},
    {"/accountz", accountz_page},
    {"/accstatz", accstatz_page},
    {"/leafz", leafz_page},
    {"/gatewayz", gatewayz_page},
    {"/jsz", jsz_page},
    {"/ipqueuesz", ipqueuesz_page, {}},
    {"/stacksz", stacksz_page, {}},
    {"/raftz", raftz_page, {}},
};

const MonitorEndpoint* find_page(std::string_view path) {
  const auto found = std::find_if(std::begin(kPages),
                                  std::end(kPages),
                                  [&](const MonitorEndpoint& page) { return page.path == path; });
  return found == std::end(kPages) ? nullptr : found;
}

}  // namespace

struct Monitor::State {
  State(Server& monitored, std::shared_ptr<MonitorState> state)
      : server(monitored), monitor_state(std::move(state)) {}

  HttpServerResponse answer(const HttpRequest& request) const {
    const std::string base = base_path();
    const std::string& path = request.path;
    const MonitorEndpoint* page = nullptr;
    if (path.starts_with(base))
      page = find_page(path.size() == base.size() ? "/" : path.substr(base.size()));
    const Query query(request.parameters());
    if (page == nullptr) return to_http(Answer::text(404, "404 page not found\n"), query);
    if (!page->counted.empty()) monitor_state->counts.count(std::string(page->counted));
    auto response = page->render({server, *monitor_state}, query);
    return to_http(response ? *std::move(response) : refusal(response.error()), query);
  }

  static Answer refusal(const base::Error& error) {
    return Answer::text(error.code == base::ErrorCode::timeout ? 503 : 400, error.what);
  }

  // Supports JSONP: with a `callback` parameter, the response is a script that calls it.
  static HttpServerResponse to_http(Answer answer, const Query& query) {
    HttpServerResponse http{.status = answer.status, .body = std::move(answer.body)};
    const bool is_json = answer.type == "application/json";
    const std::string callback = query.text("callback");
    if (is_json && !callback.empty()) {
      http.body = callback + "(" + http.body + ")";
      answer.type = "application/javascript";
    } else if (is_json) {
      http.headers.emplace_back("Access-Control-Allow-Origin", "*");
    }
    http.headers.emplace_back("Content-Type", answer.type);
    return http;
  }

  // Returns http_base_path without a trailing slash, e.g. "" or "/monitor".
  std::string base_path() const {
    std::string base = server.options()->http_base_path;
    while (base.ends_with('/'))
      base.pop_back();
    return base.empty() || base.starts_with('/') ? base : "/" + base;
  }

  // Monitoring requires no client certificates. Source: nats-server server/server.go
  // (startMonitoring)
  base::Result<void> load_tls() {
    tls_options = server.options();
    TlsSettings settings = tls_options->tls->settings;
    settings.verify = false;
    settings.pinned_certs.clear();
    tls = TRY(TlsContext::load(settings));
    return {};
  }

  // Reloads the certificates after a config reload; keeps the old ones if that fails.
  std::shared_ptr<const TlsContext> current_tls() {
    const auto options = server.options();
    if (options != tls_options && options->tls) (void)load_tls();
    return tls;
  }

  Server& server;
  std::shared_ptr<MonitorState> monitor_state;
  std::shared_ptr<const Options> tls_options = {};  // the options that tls was loaded from
  std::shared_ptr<const TlsContext> tls = {};
  std::string scheme = {};
  std::string host = {};
  std::unique_ptr<HttpServer> http_server = {};  // uses the members above
};

std::shared_ptr<MonitorState> observe(Server& server) {
  const int max_closed = server.options()->max_closed_clients;
  auto monitor_state =
      std::make_shared<MonitorState>(static_cast<std::size_t>(std::max(0, max_closed)));
  server.clients().on_closed([monitor_state](const SessionState& closed_session) {
    monitor_state->closed.add(closed_session);
    monitor_state->closed_activity.add(closed_session);
  });
  if (LeafNodes* leafs = server.leafs(); leafs != nullptr) {
    leafs->on_closed([monitor_state](SessionState closed_session) {
      closed_session.is_leaf = true;
      monitor_state->closed.add(closed_session);
      monitor_state->closed_activity.add(closed_session);
    });
  }
  return monitor_state;
}

base::Result<std::unique_ptr<Monitor>> Monitor::open(Server& server,
                                                     std::shared_ptr<MonitorState> monitor_state) {
  const auto options = server.options();
  auto state = std::make_unique<State>(server, std::move(monitor_state));
  state->host = options->http_host.empty() ? options->host : options->http_host;
  const bool is_https = options->https_port != 0;
  state->scheme = is_https ? "https" : "http";

  HttpServer::TlsProvider tls;
  if (is_https) {
    auto loaded = state->load_tls();
    if (!loaded) return std::move(loaded).error().in("Can't start monitoring");
    tls = [raw = state.get()] { return raw->current_tls(); };
  }

  auto http_server = HttpServer::open(
      state->host,
      is_https ? options->https_port : options->http_port,
      std::move(tls),
      [raw = state.get()](const HttpRequest& request) { return raw->answer(request); });
  if (!http_server) {
    return base::Error(http_server.error().code,
                       "Can't listen to the monitor port: " + http_server.error().what);
  }

  state->http_server = *std::move(http_server);
  const int port = state->http_server->address().port;
  log::info("Starting {} monitor on {}", state->scheme, nats::HostPort{state->host, port}.text());
  (is_https ? state->monitor_state->https_port : state->monitor_state->http_port) = port;
  return std::unique_ptr<Monitor>(new Monitor(std::move(state)));
}

Monitor::Monitor(std::unique_ptr<State> state) : state_(std::move(state)) {}

Monitor::~Monitor() = default;

int Monitor::port() const {
  return state_->http_server->address().port;
}

std::string Monitor::url() const {
  return state_->scheme + "://" + nats::HostPort{state_->host, port()}.text();
}

}  // namespace broker
