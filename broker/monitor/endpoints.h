// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "broker/monitor/monitor_state.h"
#include "broker/monitor/query.h"
#include "broker/server/server.h"

#include <optional>
#include <string>
#include <string_view>

// The monitoring endpoints of nats-server 2.10, each a function from a query to a response. Field
// names, types and error messages are nats-server's.
// Source: nats-server 2.10 server/monitor.go;
// docs.nats.io/running-a-nats-service/nats_admin/monitoring
//
// Blocking; not to be called on a worker thread.
namespace broker {

struct Answer {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  base::Json value = {};  // the parsed body of JSON responses

  static Answer json(base::Json json, int status = 200) {
    std::string body = json.dump_pretty();
    return {.status = status, .body = std::move(body), .value = std::move(json)};
  }

  static Answer text(int status, std::string body) {
    return {.status = status, .type = "text/plain; charset=utf-8", .body = std::move(body)};
  }
};

// Data sources of the endpoints.
struct MonitorContext {
  Server& server;
  MonitorState& monitor_state;
};

// An Error becomes a "400 Bad Request" response with its text.
using Render = base::Result<Answer> (*)(const MonitorContext& context, const Query& query);

struct MonitorEndpoint {
  std::string_view path;
  Render render;
  std::string_view counted = path;  // name in /varz's request counts; empty: not counted
};

base::Result<Answer> home_page(const MonitorContext& context, const Query& query);
base::Result<Answer> varz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> connz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> routez_page(const MonitorContext& context, const Query& query);
base::Result<Answer> subsz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> healthz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> leafz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> accountz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> gatewayz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> accstatz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> ipqueuesz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> stacksz_page(const MonitorContext& context, const Query& query);

// JetStream and Raft are not supported; these endpoints report that.
base::Result<Answer> jsz_page(const MonitorContext& context, const Query& query);
base::Result<Answer> raftz_page(const MonitorContext& context, const Query& query);

}  // namespace broker
