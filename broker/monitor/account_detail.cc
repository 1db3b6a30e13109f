// SPDX-License-Identifier: Apache-2.0

// The account details of /accountz?acc=...
#include "broker/monitor/account_detail.h"

#include "broker/accounts/claimed_rules.h"
#include "nats/monitoring.h"

namespace broker {

namespace {

using base::Json;

const char* response_type_name(ResponseType response) {
  switch (response) {
    case ResponseType::single:
      return "Singleton";
    case ResponseType::stream:
      return "Streamed";
    case ResponseType::chunked:
      return "Chunked";
  }
  return "";
}

Json latency_json(const LatencySampling& latency) {
  Json json = Json::object();
  if (latency.percent == 0) {
    json.set("sampling", "headers");
  } else {
    json.set("sampling", latency.percent);
  }
  json.set("results", latency.subject);
  return json;
}

void add_access(Json& json, const ExportAccess& access) {
  if (access.token_required) json.set("token_req", true);
  if (!access.accounts.empty()) json.set("approved_accounts", access.accounts);
}

Json exports_json(const AccountRules& rules) {
  Json exports = Json::array();
  for (const ServiceExport& each : rules.service_exports) {
    Json json = Json::object({{"subject", each.subject},
                              {"type", "service"},
                              {"response_type", response_type_name(each.response)}});
    if (each.latency) json.set("service_latency", latency_json(*each.latency));
    add_access(json, each.access);
    exports.push(std::move(json));
  }
  for (const StreamExport& each : rules.stream_exports) {
    Json json = Json::object({{"subject", each.subject}, {"type", "stream"}});
    add_access(json, each.access);
    exports.push(std::move(json));
  }
  return exports;
}

Json service_import(const Subscription& subscription) {
  const ActiveServiceImport& service_import = *subscription.service_import;
  const std::string remote_subject =
      service_import.to_exporter ? without_placeholders(service_import.to_exporter->destination())
                                 : service_import.subject;
  Json json =
      Json::object({{"subject", remote_subject.empty() ? subscription.subject : remote_subject},
                    {"account", service_import.to->name()},
                    {"to", subscription.subject},
                    {"local_subject", subscription.subject},
                    {"type", "service"},
                    {"invalid", false},
                    {"share", service_import.disclosure == RequestorDetail::everything},
                    {"tracking", false}});
  if (service_import.latency) json.set("latency", latency_json(*service_import.latency));
  return json;
}

// Includes the services of the system account.
Json imports_json(const Account& account, const AccountSettings& settings) {
  Json imports = Json::array();
  for (const auto& [from, stream] : settings.streams) {
    imports.push(Json::object({{"subject", stream->remote_subject},
                               {"account", from->name()},
                               {"local_subject", stream->local_subject},
                               {"type", "stream"},
                               {"invalid", false},
                               {"share", false},
                               {"tracking", false}}));
  }
  account.subscriptions().for_each([&](const Subscription& subscription) {
    if (subscription.service_import != nullptr && subscription.service_import->from != nullptr)
      imports.push(service_import(subscription));
  });
  return imports;
}

void add_mapping_destinations(Json& to,
                              const std::vector<SubjectMappings::Share>& shares,
                              const std::string& cluster) {
  for (const auto& share : shares) {
    Json json = Json::object({{"subject", share.transform.destination()}, {"weight", share.up_to}});
    if (!cluster.empty()) json.set("cluster", cluster);
    to.push(std::move(json));
  }
}

// Weights are cumulative: each includes the preceding ones.
Json mappings_json(const SubjectMappings& mappings) {
  Json json = Json::object();
  for (const auto& rule : mappings.rules()) {
    Json destinations = Json::array();
    add_mapping_destinations(destinations, rule.shares, {});
    for (const auto& [cluster, shares] : rule.by_cluster)
      add_mapping_destinations(destinations, shares, cluster);
    json.set(rule.source, std::move(destinations));
  }
  return json;
}

Json issues_json(const Issues& issues) {
  Json list = Json::array();
  for (const Issue& issue : issues.list) {
    list.push(Json::object({{"description", issue.text},
                            {"blocking", issue.kind == Issue::Kind::error},
                            {"time_check", issue.kind == Issue::Kind::time}}));
  }
  return list;
}

// Adds the fields that come from the account's JWT.
void add_claims(Json& detail, const KnownClaims& known, std::int64_t now) {
  const Claims& claims = known.claims.claims;
  detail.set("update_time", base::format_time(known.updated));
  detail.set("expired", known.claims.is_expired(now));
  detail.set("jwt", known.token);
  detail.set("issuer_key", claims.issuer);
  if (!claims.name.empty()) detail.set("name_tag", claims.name);
  if (!claims.tags.empty()) detail.set("tags", claims.tags);
  detail.set("decoded_jwt", claims.body);
  const Issues issues = check(known.claims, now);
  if (!issues.list.empty()) detail.set("validation_result_jwt", issues_json(issues));

  if (known.claims.revocations.empty()) return;
  Json revoked = Json::object();
  for (const auto& [user, since] : known.claims.revocations) {
    revoked.set(user, base::format_time(base::WallTime(std::chrono::seconds(since))));
  }
  detail.set("revoked_user", std::move(revoked));
}

}  // namespace

Json account_detail(const MonitorContext& context, Account& account) {
  const auto settings = account.settings();
  const bool is_system = context.server.options()->has_system_account() &&
                         &account == &context.server.accounts().system();
  const auto subscriptions = static_cast<std::int64_t>(account.subscriptions().size());
  nats::Subsz stats;
  stats.num_subscriptions = subscriptions;
  stats.num_inserts = subscriptions;

  Json json = Json::object({{"account_name", account.name()},
                            {"update_time", base::format_time(context.server.started())}});
  if (is_system) json.set("is_system", true);
  json.set("expired", false);
  json.set("complete", true);
  json.set("jetstream_enabled", false);
  json.set("leafnode_connections", account.leafs().load());
  json.set("client_connections", account.clients().load());
  json.set("subscriptions", subscriptions);
  if (settings->mappings != nullptr) json.set("mappings", mappings_json(*settings->mappings));

  AccountRules rules = settings->rules;
  if (is_system) add_system_service_exports(rules);
  Json exports = exports_json(rules);
  if (!exports.items().empty()) json.set("exports", std::move(exports));
  Json imports = imports_json(account, *settings);
  if (!imports.items().empty()) json.set("imports", std::move(imports));

  const auto known = account.claims();
  const auto trusted = context.server.trusted();
  if (known != nullptr && trusted != nullptr) add_claims(json, *known, trusted->now_seconds());
  json.set("sublist_stats", stats.to_json());
  return json;
}

}  // namespace broker
