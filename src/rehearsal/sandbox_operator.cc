// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_operator.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/file_name.h"
#include "base/files.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "nats/jwt.h"
#include "nats/nkey.h"

#include <fmt/format.h>

namespace rehearsal {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using nats::NkeyKind;
using nats::NkeyPair;

constexpr int kClaimsVersion = 2;

// Source: github.com/nats-io/jwt/v2, claims.go.
Result<std::string> sign_jwt(Json claims, const NkeyPair& signer) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  claims.set("iat", std::chrono::duration_cast<std::chrono::seconds>(now).count());
  claims.set("iss", signer.public_key);
  claims.set("jti", nats::base32(base::sha512_256(claims.dump())));
  const auto text = base::to_base64url(R"({"typ":"JWT","alg":"ed25519-nkey"})") + "." +
                    base::to_base64url(claims.dump());
  return text + "." + base::to_base64url(TRY(nats::nkey_sign(signer.seed, text)));
}

// Signs an account again, with an additional signing key.
Result<std::string> adopt_account(const std::string& jwt,
                                  const NkeyPair& own_operator,
                                  const NkeyPair& signing_key) {
  auto claims = TRY(nats::decode_claims(jwt));
  auto account = claims["nats"];
  auto keys = Json(account["signing_keys"].items());
  keys.push(signing_key.public_key);
  account.set("signing_keys", std::move(keys));
  claims.set("nats", std::move(account));
  return sign_jwt(std::move(claims), own_operator);
}

// Keeps the original system account, which may be set only in the operator JWT.
Json operator_claims(const config::ServerConfig& config) {
  auto own = Json::object({{"type", "operator"}, {"version", kClaimsVersion}});
  const auto claims = nats::decode_claims(config.operator_jwt());
  const auto system = claims ? (*claims)["nats"]["system_account"].text() : std::string();
  if (!system.empty()) own.set("system_account", system);
  return own;
}

Result<std::string> make_creds_text(const std::string& account, const NkeyPair& signing_key) {
  const auto user = nats::make_nkey(NkeyKind::user);
  const auto jwt = TRY(sign_jwt(Json::object({{"name", "natsctl"},
                                              {"sub", user.public_key},
                                              {"nats",
                                               Json::object({{"type", "user"},
                                                             {"version", kClaimsVersion},
                                                             {"issuer_account", account},
                                                             {"pub", Json::object()},
                                                             {"sub", Json::object()},
                                                             {"subs", -1},
                                                             {"data", -1},
                                                             {"payload", -1}})}}),
                                signing_key));
  return fmt::format(
      "-----BEGIN NATS USER JWT-----\n{}\n------END NATS USER JWT------\n\n"
      "-----BEGIN USER NKEY SEED-----\n{}\n------END USER NKEY SEED------\n",
      jwt,
      user.seed);
}

}  // namespace

Result<std::map<std::string, plan::Auth>> replace_operator(std::vector<SandboxServer>& servers,
                                                           const std::set<std::string>& accounts,
                                                           const std::filesystem::path& directory) {
  std::map<std::string, plan::Auth> credentials;
  const auto own_operator = nats::make_nkey(NkeyKind::root);
  const auto signing_key = nats::make_nkey(NkeyKind::account);
  const auto operator_jwt =
      TRY(sign_jwt(Json::object({{"name", "natsctl rehearse"},
                                 {"sub", own_operator.public_key},
                                 {"nats", operator_claims(servers.front().original_config)}}),
                   own_operator));

  std::map<std::string, std::string> adopted;  // by public key
  for (auto& server : servers) {
    config::ConfigEditor editor(server.original_config);
    editor.set_operator(operator_jwt);
    for (const auto& [account, original] : server.original_config.preloaded_accounts()) {
      auto& jwt = adopted[account];
      if (jwt.empty()) {
        auto signed_again = adopt_account(original, own_operator, signing_key);
        if (!signed_again) return std::move(signed_again).error().in("account " + account);
        jwt = *std::move(signed_again);
      }
      editor.preload_account(account, jwt);
    }
  }

  for (const auto& account : accounts) {
    if (!adopted.contains(account)) {
      return Error(ErrorCode::not_found,
                   fmt::format("account {}: JWT not found in the resolver on {}",
                               account,
                               servers.front().node.name));
    }
    const auto file = directory / (base::to_file_name(account) + ".creds");
    const auto content = TRY(make_creds_text(account, signing_key));
    TRY(base::write_file(file, content, base::FileMode::secret));
    credentials[account] = {.creds = file};
  }
  return credentials;
}

}  // namespace rehearsal
