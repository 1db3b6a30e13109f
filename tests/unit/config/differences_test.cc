// SPDX-License-Identifier: Apache-2.0
#include "config/differences.h"

#include "base/text.h"
#include "config/server_settings.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

std::string lines_between(const std::string& present, const std::string& next) {
  std::string lines;
  for (const auto& [key, text, edit] :
       config::differences_between(support::server_config(present), support::server_config(next)))
    lines += key + ": " + text + "\n";
  return lines;
}

}  // namespace

TEST_SUITE("config: differences") {
  TEST_CASE("configs that differ only in spelling or order are equal") {
    CHECK(lines_between("max_conn: 5 # five\nauthorization { users: [ { user: a }, { user: b } ] "
                        "}, server_tags: [x, y]",
                        "N: 5, Max_Connections: $N, server_tags: [y, x], authorization { users: [ "
                        "{ username: b }, { user: a } ] }") == "");
  }

  TEST_CASE("a config difference names the key and its values, or the user") {
    CHECK(lines_between("max_payload: 10, debug: true", "max_payload: 20, ping_max: 3") ==
          "debug: true → unset\nmax_payload: 10 → 20\nping_max: unset → 3\n");
    CHECK(lines_between("accounts { A { users: [ { user: a } ] } }",
                        "accounts { A { users: [ { user: b } ] } }") ==
          "accounts.A.users.a: removed { user: a }\naccounts.A.users.b: added { user: b }\n");
    CHECK(lines_between("server_tags: [x]", "server_tags: [x, y]") == "server_tags: added y\n");
  }

  TEST_CASE("a changed secret is named, and never shown") {
    const std::string with_secrets = R"x(
      P: SECRET, authorization { users: [ { user: a, pass: $P }, { user: b, pasword: SECRET } ] }
      U: { user: c, password: SECRET }, accounts { A { users: [ $U ] } }
      jetstream { ek: SECRET }, websocket { authorization { token: SECRET } }
      cluster { routes: [ "nats://r:SECRET@h:1" ] }, leafnodes { remotes: [ { url: "nats://SECRET@h:2" } ] }
      resolver: "URL(https://h/jwt?token=SECRET)" )x";
    const auto first = base::replace_all(with_secrets, "SECRET", "hidden-one");
    const auto changed =
        lines_between(first, base::replace_all(with_secrets, "SECRET", "hidden-two"));
    CHECK_MESSAGE(std::ranges::count(changed, '\n') == 8, changed);
    for (const auto& lines : {changed, lines_between("", first), lines_between(first, "")})
      CHECK_MESSAGE(lines.find("hidden") == std::string::npos, lines);
  }

  TEST_CASE("effective settings are derived from a config in the same way as by the server") {
    const auto settings = [](const std::string& text) {
      return config::settings_in(support::server_config(text));
    };
    CHECK(
        settings("cluster { port: 6222 }, gateway { name: east, port: 7222 }").at("cluster.name") ==
        "east");
    CHECK(settings("no_sys_acc: true").at("system_account") == "");
    CHECK_FALSE(settings("cluster { listen: \"127.0.0.1:-1\" }").contains("cluster.listen"));
  }
}
