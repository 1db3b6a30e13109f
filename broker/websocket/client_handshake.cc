// SPDX-License-Identifier: Apache-2.0
#include "broker/websocket/client_handshake.h"

#include "base/text.h"
#include "broker/websocket/upgrade.h"

#include <algorithm>

namespace broker {

namespace {

constexpr char kExtension[] =
    "permessage-deflate; server_no_context_takeover; client_no_context_takeover";

// The parameters of the accepted compression extension; empty: no compression.
std::vector<std::string> compression_offer(const HttpResponse& response) {
  for (const std::string& extension : response.list("sec-websocket-extensions")) {
    auto words = base::split(extension, ';');
    for (std::string& word : words)
      word = base::lower(base::trim(word));
    if (std::ranges::contains(words, "permessage-deflate")) return words;
  }
  return {};
}

}  // namespace

std::string format_websocket_request(const WebsocketRequest& request, const std::string& key) {
  std::string text = "GET " + request.path + " HTTP/1.1\r\nHost: " + request.host +
                     "\r\nConnection: Upgrade\r\nSec-WebSocket-Key: " + key +
                     "\r\nSec-WebSocket-Version: 13\r\nUpgrade: websocket\r\n";
  if (request.compression) text += std::string("Sec-WebSocket-Extensions: ") + kExtension + "\r\n";
  if (request.no_masking) text += "Nats-No-Masking: true\r\n";
  return text + "\r\n";
}

base::Result<WebsocketResponse> parse_websocket_response(std::string_view head,
                                                         const WebsocketRequest& request,
                                                         const std::string& key) {
  constexpr int kSwitchingProtocols = 101;
  const HttpResponse response = TRY(HttpResponse::parse(head));
  if (response.status != kSwitchingProtocols ||
      !base::equals_ignoring_case(response.header("upgrade"), "websocket") ||
      !base::equals_ignoring_case(response.header("connection"), "upgrade") ||
      response.header("sec-websocket-accept") != accept_key(key)) {
    return base::Error(base::ErrorCode::invalid, "invalid websocket connection");
  }

  WebsocketResponse options;
  if (request.compression) {
    const auto offer = compression_offer(response);
    const auto has_parameter = [&](const char* word) { return std::ranges::contains(offer, word); };
    options.compression = !offer.empty();
    const bool no_context =
        has_parameter("server_no_context_takeover") && has_parameter("client_no_context_takeover");
    if (options.compression && !no_context) {
      return base::Error(base::ErrorCode::invalid, "compression negotiation error");
    }
  }
  options.masks = !request.no_masking || response.header("nats-no-masking") != "true";
  return options;
}

}  // namespace broker
