// SPDX-License-Identifier: Apache-2.0
#include "broker/claims/authorization.h"

#include "base/digest.h"
#include "broker/claims/json_writer.h"
#include "nats/json_reader.h"
#include "nats/nkey.h"

namespace broker {

namespace {

using base::Json;
using nats::NkeyKind;

constexpr int kVersion = 2;

Json to_json(const AuthorizationRequest::Server& server) {
  return JsonWriter()
      .always("name", server.name)
      .always("host", server.host)
      .always("id", server.id)
      .omit_empty("version", server.version)
      .omit_empty("cluster", server.cluster)
      .omit_empty("tags", server.tags)
      .omit_empty("xkey", server.xkey)
      .done();
}

Json to_json(const AuthorizationRequest::Client& client) {
  return JsonWriter()
      .omit_empty("host", client.host)
      .omit_empty("id", client.id)
      .omit_empty("user", client.user)
      .omit_empty("name", client.name)
      .omit_empty("tags", client.tags)
      .omit_empty("name_tag", client.name_tag)
      .omit_empty("kind", client.kind)
      .omit_empty("type", client.type)
      .omit_empty("nonce", client.nonce)
      .done();
}

Json to_json(const AuthorizationRequest::Connect& connect) {
  return JsonWriter()
      .omit_empty("jwt", connect.jwt)
      .omit_empty("nkey", connect.nkey)
      .omit_empty("sig", connect.signature)
      .omit_empty("auth_token", connect.token)
      .omit_empty("user", connect.user)
      .omit_empty("pass", connect.password)
      .omit_empty("name", connect.name)
      .omit_empty("lang", connect.lang)
      .omit_empty("version", connect.version)
      .always("protocol", connect.protocol)
      .done();
}

Json to_json(const AuthorizationRequest::Tls& tls) {
  Json json = JsonWriter()
                  .omit_empty("version", tls.version)
                  .omit_empty("cipher", tls.cipher)
                  .omit_empty("certs", tls.certificates)
                  .done();
  if (tls.verified_chains.empty()) return json;
  Json chains = Json::array();
  for (const auto& chain : tls.verified_chains)
    chains.push(chain);
  json.set("verified_chains", std::move(chains));
  return json;
}

}  // namespace

std::string encode(const AuthorizationRequest& request,
                   const std::string& subject,
                   std::string_view server_seed,
                   std::int64_t now,
                   std::int64_t expires) {
  Json body = Json::object({{"server_id", to_json(request.server)},
                            {"user_nkey", request.user_nkey},
                            {"client_info", to_json(request.client)},
                            {"connect_opts", to_json(request.connect)}});
  if (request.tls) body.set("client_tls", to_json(*request.tls));
  body.set("type", "authorization_request");
  body.set("version", kVersion);

  Json claims = Json::object({{"aud", "nats-authorization-request"},
                              {"exp", expires},
                              {"iat", now},
                              {"iss", request.server.id},
                              {"sub", subject}});
  claims.set("jti", nats::base32(base::sha512_256(claims.dump())));
  claims.set("nats", std::move(body));
  return sign_token(claims, server_seed);
}

base::Result<AuthorizationResponse> decode_authorization_response(std::string_view token) {
  AuthorizationResponse response{TRY(decode_token(token))};
  if (response.claims.kind != ClaimKind::authorization_response) {
    return base::Error(base::ErrorCode::invalid, "not an authorization request claim");
  }
  nats::JsonReader in(response.claims.body);
  in.with("nats", [&](nats::JsonReader& nats) {
    nats.get("jwt", response.user_jwt)
        .get("error", response.error)
        .get("issuer_account", response.issuer_account);
  });
  TRY(in.done());
  return response;
}

Issues check(const AuthorizationResponse& response, std::int64_t now) {
  Issues issues;
  if (!nats::is_nkey(response.claims.subject, NkeyKind::user)) {
    issues.error("Subject must be a user public key");
  }
  if (!nats::is_nkey(response.claims.audience, NkeyKind::server)) {
    issues.error("Audience must be a server public key");
  }
  const bool refused = !response.error.empty();
  const bool allowed = !response.user_jwt.empty();
  if (!refused && !allowed) issues.error("Error or Jwt is required");
  if (refused && allowed) issues.error("Only Error or Jwt can be set");
  if (!response.issuer_account.empty() &&
      !nats::is_nkey(response.issuer_account, NkeyKind::account)) {
    issues.error("issuer_account is not an account public key");
  }
  check_times(response.claims, now, issues);
  return issues;
}

}  // namespace broker
