// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/jwt_issuer.h"

#include <map>
#include <string>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace support {

// An operator with the accounts red and blue, which have JetStream, and a user of each.
struct OperatorSetup {
  // `expiries` has the "exp" claims of the accounts that expire, such as "@now+60@".
  explicit OperatorSetup(const std::map<std::string, std::string>& expiries = {}) {
    const auto define = [&](const std::string& line) { REQUIRE(issuer.define(line)); };
    define("key| op operator");
    define(R"(jwt| op_jwt by op {"sub":"@op@","iat":1,"nats":{"type":"operator","version":2}})");
    config = "operator: @op_jwt@\nsystem_account: @sys@\nresolver: MEMORY\nresolver_preload {\n";
    for (const std::string name : {"sys", "red", "blue"}) {
      define(fmt::format("key| {} account", name));
      define(fmt::format("key| {}_user user", name));
      define(fmt::format(
          R"(jwt| {0}_jwt by op {{"sub":"@{0}@","iat":1,{2}"name":"{0}","nats":{{"type":"account",)"
          R"("version":2,"limits":{{"subs":-1,"data":-1,"payload":-1,"conn":-1{1}}}}}}})",
          name,
          name == "sys" ? "" : R"(,"disk_storage":-1,"streams":-1,"consumer":-1)",
          expiries.contains(name) ? R"("exp":)" + expiries.at(name) + "," : ""));
      define(fmt::format(
          R"(jwt| {0}_login by {0} {{"sub":"@{0}_user@","iat":1,"nats":{{"type":"user","version":2,)"
          R"("subs":-1,"data":-1,"payload":-1}}}})",
          name));
      config += fmt::format("  @{0}@: @{0}_jwt@\n", name);
    }
    config = issuer.filled(config + "}\n");
  }

  std::string creds_of(const std::string& account) const {
    return make_creds(issuer.filled("@" + account + "_login@"),
                      KeyPair::named(nats::NkeyKind::user, account + "_user"));
  }

  JwtIssuer issuer;
  std::string config;
};

}  // namespace support
