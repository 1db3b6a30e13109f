// SPDX-License-Identifier: Apache-2.0
#include "broker/system/request.h"

#include "base/text.h"
#include "broker/server/identity_options.h"

#include <algorithm>

namespace broker {

namespace {

using base::Json;
using Kind = RequestOption::Kind;

base::Error type_mismatch_error(std::string_view name) {
  return {base::ErrorCode::invalid,
          "json: cannot unmarshal: the value of \"" + std::string(name) + "\" is of another kind"};
}

bool is_of_kind(const Json& value, Kind kind) {
  switch (kind) {
    case Kind::flag:
    case Kind::detail:
      return value.kind() == Json::Kind::boolean;
    case Kind::number:
    case Kind::state:
      return value.is_number();
    case Kind::text:
      return value.is_text();
    case Kind::texts:
      return value.is_array();
  }
  return false;
}

// Returns the name of a client state. Source: nats-server server/monitor.go (ConnState)
std::string state_name(std::int64_t number) {
  if (number == 1) return "closed";
  return number == 2 ? "all" : "open";
}

std::string as_parameter(const Json& value, Kind kind) {
  switch (kind) {
    case Kind::flag:
      return value.boolean() ? "true" : "";
    case Kind::detail:
      return value.boolean() ? "detail" : "";
    case Kind::number:
      return std::to_string(value.integer());
    case Kind::state:
      return state_name(value.integer());
    case Kind::text:
      return value.text();
    case Kind::texts:
      return base::join(value.texts(), ",");
  }
  return {};
}

// Returns true if `value` equals the filter, or contains it if no exact match is requested.
base::Result<bool> matches_filter(const Json& payload,
                                  std::string_view name,
                                  const std::string& value) {
  const Json* request = payload.find(name);
  if (request == nullptr || request->is_null()) return true;
  if (!request->is_text()) return type_mismatch_error(name);
  if (payload["exact_match"].boolean()) return request->text().empty() || value == request->text();
  return value.contains(request->text());
}

}  // namespace

base::Result<Json> read_payload(std::string_view payload) {
  if (payload.empty()) return Json::object();
  Json json = TRY(Json::parse(payload));
  if (!json.is_object()) {
    return base::Error(base::ErrorCode::invalid, "json: cannot unmarshal: an object is expected");
  }
  return json;
}

base::Result<bool> is_addressed_to(const Server& server, const Json& payload) {
  const nats::ServerInfo info = server.client_info();
  const bool is_match = TRY(matches_filter(payload, "server_name", server.name())) &&
                        TRY(matches_filter(payload, "host", info.host)) &&
                        TRY(matches_filter(payload, "cluster", info.cluster));
  const auto options = server.options();
  const auto has_tag = [&](const std::string& tag) {
    const auto& server_tags = options->tags;
    return std::ranges::contains(server_tags, normalize_tag(tag));
  };
  const auto tags = payload["tags"].texts();
  return is_match && std::all_of(tags.begin(), tags.end(), has_tag) &&
         payload["domain"].text().empty();
}

base::Result<std::map<std::string, std::string>> read_options(
    const Json& payload, std::span<const RequestOption> options) {
  std::map<std::string, std::string> query;
  for (const RequestOption& option : options) {
    const Json* value = payload.find(option.name);
    if (value == nullptr || value->is_null()) continue;
    if (!is_of_kind(*value, option.kind)) return type_mismatch_error(option.name);
    const std::string text = as_parameter(*value, option.kind);
    if (!text.empty()) query[std::string(option.parameter)] = text;
  }
  return query;
}

}  // namespace broker
