// SPDX-License-Identifier: Apache-2.0
#include "broker/websocket/upgrade.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/text.h"

#include <algorithm>
#include <ctime>

#include <arpa/inet.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

namespace broker {

namespace {

constexpr std::string_view kAcceptSuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
constexpr std::size_t kKeyBytes = 16;
constexpr std::string_view kDeflate = "permessage-deflate";

// Path suffixes of leaf node and MQTT connections.
constexpr std::string_view kLeafnodePath = "/leafnode";
constexpr std::string_view kMqttPath = "/mqtt";

struct Status {
  int code;
  std::string_view text;
};

constexpr Status kBadRequest{400, "Bad Request"};
constexpr Status kForbidden{403, "Forbidden"};
constexpr Status kNotFound{404, "Not Found"};
constexpr Status kMethodNotAllowed{405, "Method Not Allowed"};

// Splits "www.example.com:80" into host and port; `secure` selects the default port.
base::Result<std::pair<std::string, std::string>> host_and_port(bool secure,
                                                                std::string_view text) {
  const auto bracket = text.find(']');
  const auto colon = text.rfind(':');
  const bool has_port =
      colon != std::string_view::npos && (bracket == std::string_view::npos || colon > bracket);
  std::string_view host = text.substr(0, has_port ? colon : text.size());
  if (bracket == std::string_view::npos && host.contains(':')) {
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("address {}: too many colons in address", text));
  }
  // Without a port, Go keeps the brackets.
  if (has_port && host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  const std::string port(has_port ? text.substr(colon + 1) : secure ? "443" : "80");
  return std::pair(base::lower(host), port);
}

bool is_ip_address(const std::string& text) {
  in6_addr address{};
  return ::inet_pton(AF_INET, text.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, text.c_str(), &address) == 1;
}

UpgradeError reject(Status status, std::string reason) {
  const std::time_t now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  return {.answer = fmt::format("HTTP/1.1 {} {}\r\n"
                                "Content-Type: text/plain; charset=utf-8\r\n"
                                "Sec-Websocket-Version: 13\r\n"
                                "X-Content-Type-Options: nosniff\r\n"
                                "Date: {:%a, %d %b %Y %H:%M:%S} GMT\r\n"
                                "Content-Length: {}\r\n\r\n{}\n",
                                status.code,
                                status.text,
                                fmt::gmtime(now),
                                status.text.size() + 1,
                                status.text),
          .reason = std::move(reason)};
}

// Errors that Go's HTTP server handles before nats-server sees the request; they are not logged.
UpgradeError reject_early(std::string_view text) {
  return {.answer = fmt::format("HTTP/1.1 {0}\r\nContent-Type: text/plain; charset=utf-8\r\n"
                                "Connection: close\r\n\r\n{0}",
                                text),
          .closes = true};
}

std::optional<std::string> check_origin(const HttpRequest& request,
                                        const UpgradeSettings& settings) {
  if (!settings.same_origin && settings.allowed_origins.empty()) return std::nullopt;
  std::string origin_header = request.header("origin");
  if (origin_header.empty()) origin_header = request.header("sec-websocket-origin");
  if (origin_header.empty()) return std::nullopt;  // not sent by a browser
  const auto origin = Origin::parse(origin_header);
  if (!origin) return origin.error().what;

  if (settings.same_origin) {
    const auto own = host_and_port(settings.tls, request.header("host"));
    if (!own) return own.error().what;
    const std::string scheme = settings.tls ? "https" : "http";
    if (!(*origin == Origin{scheme, own->first, own->second})) return "not same origin";
  }

  const auto& allowed = settings.allowed_origins;
  if (allowed.empty() || std::ranges::contains(allowed, *origin)) {
    return std::nullopt;
  }
  return "not in the allowed list";
}

bool offers_compression(const HttpRequest& request) {
  const auto offers = request.list("sec-websocket-extensions");
  return std::any_of(offers.begin(), offers.end(), [](const std::string& offer) {
    const auto words = base::split(offer, ';');
    return std::any_of(words.begin(), words.end(), [](const std::string& word) {
      return base::equals_ignoring_case(base::trim(word), kDeflate);
    });
  });
}

std::optional<UpgradeError> check_upgrade_request(const HttpRequest& request,
                                                  const UpgradeSettings& settings) {
  if (request.path.ends_with(kMqttPath)) {
    return reject(kNotFound, "mqtt websocket endpoint not enabled");
  }
  if (request.method != "GET") return reject(kMethodNotAllowed, "request method must be GET");
  if (request.header("host").empty()) return reject(kBadRequest, "'Host' missing in request");
  if (!request.lists("upgrade", "websocket")) {
    return reject(kBadRequest, "invalid value for header 'Upgrade'");
  }
  if (!request.lists("connection", "Upgrade")) {
    return reject(kBadRequest, "invalid value for header 'Connection'");
  }

  const std::string key = request.header("sec-websocket-key");
  if (key.empty()) return reject(kBadRequest, "key missing");
  const auto decoded = base::from_base64(key);
  if (!decoded || decoded->size() != kKeyBytes) return reject(kBadRequest, "invalid websocket key");

  if (!request.lists("sec-websocket-version", "13")) return reject(kBadRequest, "invalid version");
  if (const auto reason = check_origin(request, settings)) {
    return reject(kForbidden, "origin not allowed: " + *reason);
  }
  return std::nullopt;
}

std::string accept_response(const HttpRequest& request,
                            const Upgrade& upgrade,
                            const UpgradeSettings& settings) {
  std::string text =
      "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
      "Sec-WebSocket-Accept: " +
      accept_key(request.header("sec-websocket-key")) + "\r\n";
  if (upgrade.compression) {
    text +=
        "Sec-WebSocket-Extensions: permessage-deflate; server_no_context_takeover; "
        "client_no_context_takeover\r\n";
  }
  if (!upgrade.masked) text += "Nats-No-Masking: true\r\n";
  for (const auto& [name, value] : settings.headers)
    text += name + ": " + value + "\r\n";
  return text + "\r\n";
}

}  // namespace

std::string accept_key(const std::string& key) {
  return base::to_base64(base::sha1(key + std::string(kAcceptSuffix)));
}

base::Result<Origin> Origin::parse(std::string_view text) {
  const auto parse_error = [&](std::string_view what) {
    return base::Error(base::ErrorCode::invalid, fmt::format("parse \"{}\": {}", text, what));
  };
  const auto colon = text.find("://");
  if (text.empty()) return parse_error("empty url");
  if (colon == std::string_view::npos || colon == 0) return parse_error("invalid URI for request");
  Origin origin;
  origin.scheme = base::lower(text.substr(0, colon));
  const std::string_view rest = text.substr(colon + 3);
  const std::string_view authority = rest.substr(0, rest.find_first_of("/?#"));
  auto parts =
      TRY(host_and_port(origin.scheme == "https", authority.substr(authority.rfind('@') + 1)));
  origin.host = std::move(parts.first);
  origin.port = std::move(parts.second);
  return origin;
}

std::variant<Upgrade, UpgradeError> handle_upgrade(std::string_view head,
                                                   const UpgradeSettings& settings) {
  const auto request = HttpRequest::parse(head);
  if (!request) return reject_early("400 Bad Request");
  if (!request->is_1_0 && request->header("host").empty()) {
    return reject_early("400 Bad Request: missing required Host header");
  }
  if (auto refusal = check_upgrade_request(*request, settings)) {
    refusal->closes =
        request->has_body() || request->is_1_0 || request->lists("connection", "close");
    return *std::move(refusal);
  }

  Upgrade upgrade;
  if (request->path.ends_with(kLeafnodePath)) upgrade.kind = Upgrade::Kind::leafnode;
  upgrade.compression = settings.compression && offers_compression(*request);
  upgrade.masked = request->header("nats-no-masking") != "true";
  if (const std::string from = request->header("x-forwarded-for"); is_ip_address(from)) {
    upgrade.forwarded_for = from;
  }

  if (upgrade.kind == Upgrade::Kind::client) {
    const std::string agent = request->header("user-agent");
    upgrade.small_frames = agent.starts_with("Mozilla/");
    // Only Safari sends both "Version/" and "Safari/"; other browsers send just "Safari/".
    upgrade.whole_messages = upgrade.small_frames && upgrade.compression &&
                             agent.contains("Version/") && agent.contains("Safari/");
    upgrade.cookies = request->cookies();
  }

  upgrade.answer = accept_response(*request, upgrade, settings);
  return upgrade;
}

}  // namespace broker
