// SPDX-License-Identifier: Apache-2.0
#include "broker/system/services.h"

#include "broker/monitor/snapshot.h"

#include <array>

namespace broker {

namespace {

using base::Json;
using Kind = RequestOption::Kind;

// If two options set the same parameter, the later one takes precedence.
constexpr std::array kConnzOptions = {
    RequestOption{"sort", "sort", Kind::text},
    RequestOption{"auth", "auth", Kind::flag},
    RequestOption{"subscriptions", "subs", Kind::flag},
    RequestOption{"subscriptions_detail", "subs", Kind::detail},
    RequestOption{"offset", "offset", Kind::number},
    RequestOption{"limit", "limit", Kind::number},
    RequestOption{"cid", "cid", Kind::number},
    RequestOption{"state", "state", Kind::state},
    RequestOption{"user", "user", Kind::text},
    RequestOption{"acc", "acc", Kind::text},
    RequestOption{"filter_subject", "subject", Kind::text},
};

constexpr std::array kSubszOptions = {
    RequestOption{"offset", "offset", Kind::number},
    RequestOption{"limit", "limit", Kind::number},
    RequestOption{"subscriptions", "subs", Kind::flag},
    RequestOption{"account", "acc", Kind::text},
    RequestOption{"test", "test", Kind::text},
};

constexpr std::array kRoutezOptions = {
    RequestOption{"subscriptions", "subs", Kind::flag},
    RequestOption{"subscriptions_detail", "subs", Kind::detail},
};

constexpr std::array kGatewayzOptions = {
    RequestOption{"name", "gw_name", Kind::text},
    RequestOption{"accounts", "accs", Kind::flag},
    RequestOption{"account_name", "acc_name", Kind::text},
    RequestOption{"subscriptions_detail", "subs", Kind::detail},
    RequestOption{"subscriptions", "subs", Kind::flag},
};

constexpr std::array kLeafzOptions = {
    RequestOption{"subscriptions", "subs", Kind::flag},
    RequestOption{"account", "acc", Kind::text},
};

constexpr std::array kAccountzOptions = {RequestOption{"account", "acc", Kind::text}};

constexpr std::array kHealthzOptions = {
    RequestOption{"js-enabled", "js-enabled", Kind::flag},
    RequestOption{"js-enabled-only", "js-enabled-only", Kind::flag},
    RequestOption{"js-server-only", "js-server-only", Kind::flag},
    RequestOption{"account", "account", Kind::text},
    RequestOption{"stream", "stream", Kind::text},
    RequestOption{"consumer", "consumer", Kind::text},
    RequestOption{"details", "details", Kind::flag},
};

constexpr std::array kJszOptions = {RequestOption{"leader_only", "leader-only", Kind::flag}};

constexpr std::array kStatisticsOptions = {
    RequestOption{"accounts", "accs", Kind::texts},
    RequestOption{"include_unused", "unused", Kind::flag},
};

constexpr std::span<const RequestOption> kNoOptions = {};

base::Result<Answer> account_info(const MonitorContext& context, const Query& query) {
  Answer answer = TRY(accountz_page(context, query));
  answer.value = answer.value["account_detail"];
  return answer;
}

base::Result<Answer> account_jetstream(const MonitorContext&, const Query&) {
  return base::Error(base::ErrorCode::refused, "jetstream not enabled");
}

// The parsed payload of a request, and whether it is addressed to this server.
struct ParsedRequest {
  Json payload;
  Reply error_reply = {};
  bool is_addressed = true;
};

ParsedRequest parse_request(const ServiceContext& context, const ServiceRequest& request) {
  auto payload = read_payload(request.payload);
  if (!payload) return {{}, error_response(context, 400, payload.error().what)};
  const auto is_addressed = is_addressed_to(context.server, *payload);
  if (!is_addressed) return {{}, error_response(context, 400, is_addressed.error().what)};
  return {*std::move(payload), {}, *is_addressed};
}

// Calls `callback` with the client that has this ID. Returns false if there is none.
base::Result<bool> call_client(const ServiceContext& context,
                               std::uint64_t cid,
                               const std::function<void(ClientSession&)>& callback) {
  bool found = false;
  for (const bool found_on_worker :
       TRY(call_every_worker(context.server.workers(), [cid, callback](Worker& worker) {
         bool has_match = false;
         for_each_client(worker, [&](ClientSession& client) {
           if (client.state().id != cid) return;
           has_match = true;
           callback(client);
         });
         return has_match;
       }))) {
    found = found || found_on_worker;
  }
  return found;
}

}  // namespace

std::span<const PageService> server_services() {
  static constexpr std::array kServices = {
      PageService{"VARZ", varz_page, kNoOptions},
      PageService{"SUBSZ", subsz_page, kSubszOptions},
      PageService{"CONNZ", connz_page, kConnzOptions},
      PageService{"ROUTEZ", routez_page, kRoutezOptions},
      PageService{"GATEWAYZ", gatewayz_page, kGatewayzOptions},
      PageService{"LEAFZ", leafz_page, kLeafzOptions},
      PageService{"ACCOUNTZ", accountz_page, kAccountzOptions},
      PageService{"JSZ", jsz_page, kJszOptions},
      PageService{"HEALTHZ", healthz_page, kHealthzOptions},
      PageService{"IPQUEUESZ", ipqueuesz_page, kNoOptions},
      PageService{"RAFTZ", raftz_page, kNoOptions},
  };
  return kServices;
}

std::span<const PageService> account_services() {
  static constexpr std::array kServices = {
      PageService{"SUBSZ", subsz_page, kSubszOptions},
      PageService{"CONNZ", connz_page, kConnzOptions},
      PageService{"LEAFZ", leafz_page, kLeafzOptions},
      PageService{"JSZ", account_jetstream, kNoOptions},
      PageService{"INFO", account_info, kNoOptions},
  };
  return kServices;
}

Json data_response(const ServiceContext& context, Json data) {
  Json answer = Json::object({{"server", context.stamp.next()}});
  if (!data.is_null()) answer.set("data", std::move(data));
  return answer;
}

Json error_response(const ServiceContext& context, int code, const std::string& description) {
  return Json::object({{"server", context.stamp.next()},
                       {"error", Json::object({{"code", code}, {"description", description}})}});
}

Reply serve_page(const ServiceContext& context,
                 const PageService& service,
                 const ServiceRequest& request,
                 const std::string& account) {
  const ParsedRequest parsed = parse_request(context, request);
  if (parsed.error_reply || !parsed.is_addressed) return parsed.error_reply;

  auto parameters = read_options(parsed.payload, service.options);
  if (!parameters) return error_response(context, 400, parameters.error().what);
  if (!account.empty()) {
    (*parameters)["acc"] = account;
    if (service.page == subsz_page) (*parameters)["subs"] = "1";
  }
  // Only the JetStream meta leader responds, and this server has no JetStream.
  if (service.page == jsz_page && parameters->contains("leader-only")) return std::nullopt;

  auto answer =
      service.page({context.server, context.monitor_state}, Query(*std::move(parameters)));
  if (!answer) return error_response(context, 500, answer.error().what);
  if (answer->value.is_null()) answer->value = Json::object();
  if (service.page == healthz_page) answer->value.set("status_code", answer->status);
  return data_response(context, std::move(answer->value));
}

Reply serve_account_statistics(const ServiceContext& context,
                               const ServiceRequest& request,
                               const std::string& account) {
  const ParsedRequest parsed = parse_request(context, request);
  if (parsed.error_reply || !parsed.is_addressed) return parsed.error_reply;
  auto parameters = read_options(parsed.payload, kStatisticsOptions);
  if (!parameters) return error_response(context, 400, parameters.error().what);
  if (!account.empty()) (*parameters)["accs"] = account;
  auto answer =
      accstatz_page({context.server, context.monitor_state}, Query(*std::move(parameters)));
  if (!answer) return error_response(context, 500, answer.error().what);
  const bool unused = parsed.payload["include_unused"].boolean();
  if (answer->value["account_statz"].items().empty() && !unused) return std::nullopt;
  return data_response(context, std::move(answer->value));
}

Reply kick_client(const ServiceContext& context, const ServiceRequest& request) {
  const ParsedRequest parsed = parse_request(context, request);
  if (parsed.error_reply || !parsed.is_addressed) return parsed.error_reply;
  const auto kicked = call_client(context,
                                  parsed.payload["cid"].unsigned_integer(),
                                  [](ClientSession& client) { client.close(CloseReason::kicked); });
  if (!kicked) return error_response(context, 500, kicked.error().what);
  if (!*kicked) return error_response(context, 500, "no such client or leafnode id");
  return data_response(context, {});
}

Reply notify_lame_duck(const ServiceContext& context, const ServiceRequest& request) {
  const ParsedRequest parsed = parse_request(context, request);
  if (parsed.error_reply || !parsed.is_addressed) return parsed.error_reply;
  // Shared, because a worker may respond after the request has completed.
  const auto is_notified = std::make_shared<std::atomic<bool>>(false);
  const auto found = call_client(
      context, parsed.payload["cid"].unsigned_integer(), [is_notified](ClientSession& client) {
        *is_notified = client.send_lame_duck_info();
      });

  if (!found) return error_response(context, 500, found.error().what);
  if (!*found) return error_response(context, 500, "no such client id");
  if (!*is_notified) {
    return error_response(context,
                          500,
                          "client does not support Lame Duck Mode or is not ready to receive the "
                          "notification");
  }
  return data_response(context, {});
}

}  // namespace broker
