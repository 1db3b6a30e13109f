// SPDX-License-Identifier: Apache-2.0
#include "tests/support/authorization_service.h"

#include "base/base64.h"
#include "base/text.h"
#include "nats/nkey.h"

namespace support {

using base::Json;

AuthorizationService::AuthorizationService(Wire wire, KeyPair issuer, std::string curve)
    : wire_(std::move(wire)), issuer_(std::move(issuer)), curve_(std::move(curve)) {
  wire_.send("SUB $SYS.REQ.USER.AUTH 1");
  wire_.sync();
}

// Parses "[H]MSG subject 1 reply [header size] size".
AuthorizationService::CalloutRequest AuthorizationService::next() {
  CalloutRequest callout;
  const auto words = base::split(wire_.line_with("MSG $SYS.REQ.USER.AUTH"), ' ');
  callout.reply = words.at(3);
  if (words.front() == "HMSG") {
    const std::string name = "Nats-Server-Xkey: ";
    callout.server_xkey = wire_.line_with(name).substr(name.size());
    wire_.line();
  }
  // Encrypted payloads may contain any bytes, including line breaks.
  const auto whole = static_cast<std::size_t>(*base::parse_int(words.back()));
  const std::size_t headers =
      words.size() > 5 ? static_cast<std::size_t>(*base::parse_int(words.at(4))) : 0;
  std::string text = wire_.bytes(whole - headers);
  if (!curve_.empty()) text = *nats::nkey_open(curve_, callout.server_xkey, text);
  callout.claims = *Json::parse(*base::from_base64(base::split(text, '.').at(1)));
  return callout;
}

std::string AuthorizationService::user_jwt(const CalloutRequest& callout, Json claims) const {
  Json body = claims["nats"].is_null() ? Json::object() : claims["nats"];
  for (const char* limit : {"subs", "data", "payload"})
    body.set(limit, -1);
  body.set("type", "user");
  body.set("version", 2);
  claims.set("nats", std::move(body));
  if (claims.find("sub") == nullptr) claims.set("sub", callout.claims["nats"]["user_nkey"]);
  return make_jwt(std::move(claims), issuer_);
}

void AuthorizationService::admit(const CalloutRequest& callout, Json claims) {
  answer(callout, Json::object({{"jwt", user_jwt(callout, std::move(claims))}}));
}

void AuthorizationService::refuse(const CalloutRequest& callout, const std::string& reason) {
  answer(callout, Json::object({{"error", reason}}));
}

void AuthorizationService::answer(const CalloutRequest& callout, Json body) {
  body.set("type", "authorization_response");
  body.set("version", 2);
  std::string text = make_jwt(Json::object({{"sub", callout.claims["nats"]["user_nkey"]},
                                            {"aud", callout.claims["nats"]["server_id"]["id"]},
                                            {"nats", std::move(body)}}),
                              issuer_);
  if (!curve_.empty()) text = *nats::nkey_seal(curve_, callout.server_xkey, text);
  answer_raw(callout, std::move(text));
}

void AuthorizationService::answer_raw(const CalloutRequest& callout, std::string bytes) {
  wire_.send("PUB " + callout.reply + " " + std::to_string(bytes.size()) + "\r\n" + bytes);
}

}  // namespace support
