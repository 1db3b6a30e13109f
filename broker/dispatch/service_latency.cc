// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/service_latency.h"

#include "base/text.h"
#include "broker/dispatch/name_hash.h"

#include <algorithm>
#include <cctype>
#include <map>

namespace broker {

namespace {

using base::Json;

constexpr char kType[] = "io.nats.server.metric.v1.service_latency";
constexpr std::size_t kIdLength = 22;
constexpr std::size_t kHashLength = 8;
constexpr int kAllPercent = 100;

using Headers = std::map<std::string, std::vector<std::string>>;

// Canonicalizes a header name as Go does: "x-b3-sampled" -> "X-B3-Sampled".
std::string canonical_header_name(std::string_view name) {
  std::string result;
  bool first = true;
  for (const char c : name) {
    const auto letter = static_cast<unsigned char>(c);
    result += static_cast<char>(first ? std::toupper(letter) : std::tolower(letter));
    first = c == '-';
  }
  return result;
}

Headers read_headers(std::string_view block) {
  Headers headers;
  bool first = true;
  for (const std::string& text : base::split(block, '\n')) {
    const std::string_view line = base::trim(text);
    const auto colon = line.find(':');
    if (!std::exchange(first, false) && colon != std::string_view::npos) {
      headers[canonical_header_name(line.substr(0, colon))].emplace_back(
          base::trim(line.substr(colon + 1)));
    }
  }
  return headers;
}

// Returns the headers listed in `names` as JSON. A name that ends with '-' matches as a prefix.
std::string select_headers(const Headers& headers, const std::vector<std::string>& names) {
  Json json = Json::object();
  for (const auto& header : headers) {
    const std::string& name = header.first;
    const bool is_selected = std::any_of(names.begin(), names.end(), [&](const std::string& each) {
      return each.ends_with('-') ? name.starts_with(each) : name == each;
    });
    if (is_selected) json.set(name, header.second);
  }
  return json.dump();
}

// Returns whether the lowest bit of a hexadecimal number is set.
bool is_odd_hex(std::string_view digits) {
  if (digits.empty() || digits.size() > 2) return false;
  if (!std::all_of(digits.begin(), digits.end(), [](unsigned char c) { return std::isxdigit(c); }))
    return false;
  constexpr std::string_view kOdd = "13579bdfBDF";
  return kOdd.contains(digits.back());
}

const std::string* first_value(const Headers& headers, const std::string& name) {
  const auto found = headers.find(name);
  return found == headers.end() ? nullptr : &found->second.front();
}

// Returns the tracing headers as JSON if they request sampling.
std::optional<std::string> trace_headers(const Headers& headers) {
  static const std::vector<std::string> kB3 = {
      "X-B3-Sampled", "X-B3-Traceid", "X-B3-Parentspanid", "X-B3-Spanid"};
  if (const auto* uber = first_value(headers, "Uber-Trace-Id")) {
    const auto parts = base::split(*uber, ':');
    if (parts.size() != 4 || !is_odd_hex(parts[3])) return std::nullopt;
    return select_headers(headers, {"Uber-Trace-Id", "Uberctx-"});
  }

  if (const auto* sampling = first_value(headers, "X-B3-Sampled")) {
    if (*sampling == "1") return select_headers(headers, kB3);
    if (*sampling == "0") return std::nullopt;
  }
  if (first_value(headers, "X-B3-Traceid") != nullptr) return select_headers(headers, kB3);
  if (const auto* b3 = first_value(headers, "B3")) {
    const auto parts = base::split(*b3, '-');
    const bool denied = parts.size() > 2 ? parts[2] == "0" : parts.size() == 1 && parts[0] == "0";
    if (denied) return std::nullopt;
    return select_headers(headers, {"B3"});
  }

  if (const auto* context = first_value(headers, "Traceparent")) {
    const auto parts = base::split(*context, '-');
    if (parts.size() != 4 || parts[3].size() != 2 || !is_odd_hex(parts[3])) return std::nullopt;
    return select_headers(headers, {"Traceparent", "Tracestate"});
  }
  return std::nullopt;
}

std::int64_t client_rtt(const Json& client) {
  return client["rtt"].integer();
}

Json parse_or_null(std::string_view json) {
  auto value = Json::parse(json);
  return value ? *std::move(value) : Json();
}

const char* status_description(int status) {
  switch (status) {
    case 400:
      return "Bad Request";
    case 408:
      return "Request Timeout";
    case 503:
      return "Service Unavailable";
    default:
      return "Service Timeout";
  }
}

// Durations of a sample, before serialization.
struct Times {
  std::int64_t service = 0;
  std::int64_t system = 0;
  std::int64_t total = 0;
};

struct Parts {
  int status = 200;
  Json requestor = {};
  Json responder = {};
  Json headers = {};
  std::string start = {};
  Times times = {};
};

// Durations estimated from round-trip times may be negative and are clamped to 0.
Json latency_message(const Parts& parts, base::WallTime now) {
  Json json = Json::object({{"type", kType},
                            {"id", random_token(kIdLength)},
                            {"timestamp", base::format_time(now)},
                            {"status", parts.status}});
  if (parts.status != 200) json.set("description", status_description(parts.status));
  if (!parts.requestor.is_null()) json.set("requestor", parts.requestor);
  if (!parts.responder.is_null()) json.set("responder", parts.responder);
  if (!parts.headers.is_null()) json.set("header", parts.headers);
  json.set("start", parts.start);
  json.set("service", std::max<std::int64_t>(parts.times.service, 0));
  json.set("system", std::max<std::int64_t>(parts.times.system, 0));
  json.set("total", parts.times.total);
  return json;
}

Parts make_parts(const LatencySample& request) {
  Parts parts;
  parts.requestor = parse_or_null(request.requestor);
  parts.headers = parse_or_null(request.headers);
  parts.start =
      base::format_time(request.received - base::nanoseconds(client_rtt(parts.requestor)));
  return parts;
}

}  // namespace

std::optional<std::string> latency_sample_headers(const LatencySampling& latency,
                                                  std::string_view headers,
                                                  std::minstd_rand& random) {
  if (latency.percent >= kAllPercent) return std::string();
  const int random_percent = std::uniform_int_distribution<int>(0, kAllPercent - 1)(random);
  if (random_percent < latency.percent) return std::string();
  if (headers.empty()) return std::nullopt;
  return trace_headers(read_headers(headers));
}

// Source: nats-server server/raft.go (getHash)
std::string latency_hash(const std::string& server_name) {
  return name_hash(server_name, kHashLength);
}

bool is_sampled_reply(std::string_view reply) {
  return reply.ends_with(".T") && reply.starts_with("_R_.");
}

std::string latency_subject(std::string_view reply) {
  const auto tokens = base::split(reply, '.');
  return "$SYS.LATENCY.M2." + tokens[tokens.size() - 2];
}

Json latency_answered(const LatencySample& request,
                      std::string_view responder,
                      base::WallTime now) {
  Parts parts = make_parts(request);
  if (!responder.empty()) parts.responder = parse_or_null(responder);
  const std::int64_t elapsed = (now - request.received).count();
  parts.times.service = elapsed - client_rtt(parts.responder);
  parts.times.total = client_rtt(parts.requestor) + elapsed;
  return latency_message(parts, now);
}

Json latency_failed(const LatencySample& request, int status, base::WallTime now) {
  Parts parts = make_parts(request);
  parts.status = status;
  return latency_message(parts, now);
}

Json latency_merged(const Json& requester_half, const Json& half, base::WallTime now) {
  Parts parts{.requestor = requester_half["requestor"],
              .responder = half["responder"],
              .headers = requester_half["header"],
              .start = requester_half["start"].text()};
  parts.times.service = half["service"].integer();
  parts.times.system =
      requester_half["service"].integer() - (parts.times.service + client_rtt(parts.responder));
  parts.times.total = requester_half["total"].integer();
  return latency_message(parts, now);
}

Json latency_half(const std::string& account,
                  std::string_view reply,
                  std::string_view responder,
                  base::WallTime received,
                  base::WallTime now) {
  const Json client = parse_or_null(responder);
  const std::int64_t rtt = client_rtt(client);
  const std::int64_t service = std::max<std::int64_t>((now - received).count() - rtt, 0);
  Json half = Json::object({{"type", ""},
                            {"id", ""},
                            {"timestamp", "0001-01-01T00:00:00Z"},
                            {"status", 200},
                            {"responder", client},
                            {"start", base::format_time(received)},
                            {"service", service},
                            {"system", 0},
                            {"total", service + rtt}});
  return Json::object({{"account", account}, {"req_id", reply}, {"m2", std::move(half)}});
}

}  // namespace broker
