// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "broker/monitor/endpoints.h"
#include "broker/system/request.h"
#include "broker/system/server_stamp.h"

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

// The system services. Each one returns {"server":{...},"data":{...}} or
// {"server":{...},"error":{"code":400,"description":"..."}}.
//
// Threads: system service thread only, unless stated otherwise.
namespace broker {

class OtherServers;

// What the service handlers may use.
struct ServiceContext {
  Server& server;
  MonitorState& monitor_state;
  ServerStamp& stamp;
  const OtherServers& others;
};

// A received request.
struct ServiceRequest {
  std::string subject = {};
  std::string reply = {};
  std::string headers = {};
  std::string payload = {};
};

// A service's response, or nullopt to send none because the request is for another server.
using Reply = std::optional<base::Json>;

// A monitoring endpoint as a system service.
struct PageService {
  std::string_view name;  // last token of the subject
  Render page;
  std::span<const RequestOption> options;
};

// Available on "$SYS.REQ.SERVER.<id>.NAME" and "$SYS.REQ.SERVER.PING.NAME".
std::span<const PageService> server_services();

// Available on "$SYS.REQ.ACCOUNT.<account>.NAME".
std::span<const PageService> account_services();

// Returns the endpoint's response, limited to `account` unless that is empty.
Reply serve_page(const ServiceContext& context,
                 const PageService& service,
                 const ServiceRequest& request,
                 const std::string& account = {});

// Returns statistics for the accounts named in the payload, or by default for all accounts with
// clients. Returns nullopt (no response) if there are no such accounts.
Reply serve_account_statistics(const ServiceContext& context,
                               const ServiceRequest& request,
                               const std::string& account = {});

// These disconnect a client or send it a lame duck notification. The payload identifies the client:
// {"cid":9}.
Reply kick_client(const ServiceContext& context, const ServiceRequest& request);
Reply notify_lame_duck(const ServiceContext& context, const ServiceRequest& request);

// Responds with the requester's own {"user","account","permissions"}. Called on the internal
// client's worker. `respond` also runs on a worker, bypassing the system service thread, because
// leaf nodes answer too and the requester takes the first response.
void send_user_info(const ServiceContext& context,
                    const ServiceRequest& request,
                    const std::function<void(base::Json)>& respond);

base::Json data_response(const ServiceContext& context, base::Json data);
base::Json error_response(const ServiceContext& context, int code, const std::string& description);

}  // namespace broker
