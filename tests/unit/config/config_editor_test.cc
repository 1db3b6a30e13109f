// SPDX-License-Identifier: Apache-2.0
#include "config/config_editor.h"

#include "tests/support/server_config.h"

#include <doctest/doctest.h>

TEST_SUITE_BEGIN("config: editor");

TEST_CASE("a config without secrets has the same structure and none of its passwords") {
  auto config = support::server_config(
      "WORD: s3cret-word\n"
      "authorization { users: [ { user: app, password: $WORD, permissions: { publish: \"a.>\" } }\n"
      "                         { nkey: UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK } "
      "] }\n"
      "cluster { routes: [ \"nats://route:s3cret-route@b:6222\" ], authorization { token: "
      "123456789 } }\n"
      "gateway { gateways: [ { url: \"nats://g:s3cret/x@c:7222\" } ] }\n"
      "jetstream { key: s3cret-key, store_dir: /data,\n"
      "  tpm { encryption_password: s3cret-1, srk_password: s3cret-2 } }\n"
      "leafnodes { remotes: [ { url: \"nats-leaf://hub:7422\",\n"
      "  nkey: SUAAAAICAMCAKBQHBAEQUCYMBUHA6EARCIJRIFIWC4MBSGQ3DQOR4H776Y } ] }\n"
      "tls { cert_file: /etc/a.pem, key_file: /etc/a.key }\n");
  config::ConfigEditor(config).remove_secrets();
  const auto text = config.text();
  CAPTURE(text);
  for (const auto* secret : {"s3cret", "123456789", "SUAAAA"})
    CHECK(text.find(secret) == std::string::npos);
  for (const auto* kept : {"app", "a.>", "UAB2CB576", "route:", "@b:6222", "/data", "/etc/a.key"})
    CHECK(text.find(kept) != std::string::npos);
  CHECK(nats::parse_config(text, "again.conf"));
}

TEST_CASE("adding a user preserves existing password or anonymous access") {
  auto single = support::server_config("authorization { username: ann, pass: p }");
  CHECK(config::ConfigEditor(single).add_user("$G", "natsctl", "q"));
  CHECK(single.client_auth()->accounts ==
        std::map<std::string, std::string>{{"ann", "$G"}, {"natsctl", "$G"}});
  CHECK_FALSE(config::ConfigEditor(single).add_user("ABSENT", "other", "q"));

  config::ServerConfig open;
  CHECK_FALSE(config::ConfigEditor(open).add_user("$G", "natsctl", "q"));
  CHECK_FALSE(open.client_auth()->needed);
}

TEST_SUITE_END();
