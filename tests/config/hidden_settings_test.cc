// SPDX-License-Identifier: Apache-2.0
#include "config/hidden_settings.h"

#include "base/text.h"
#include "nats/config_parser.h"

#include <doctest/doctest.h>

namespace {

std::string changed_by(const std::string& before, const std::string& after) {
  const auto settings_of = [](const std::string& text) {
    const auto config = nats::parse_config(text, "nats.conf");
    REQUIRE_MESSAGE(config, config.error().what);
    return config::hidden_settings_in(*config);
  };
  const auto names = config::find_differences(settings_of(before), settings_of(after));
  return base::join({names.begin(), names.end()}, " ");
}

}  // namespace

TEST_SUITE("actions: hidden settings") {
  TEST_CASE("a hidden setting is named if it is added, changed or removed") {
    CHECK(changed_by("", "tls { min_version: '1.3' }") == "tls.min_version");
    CHECK(changed_by("mqtt { ack_wait: 1m }", "mqtt { ack_wait: 1s }") == "mqtt.ack_wait");
    CHECK(changed_by("websocket { tls { cert_file: a } }", "websocket { no_tls: true }") ==
          "websocket.no_tls websocket.tls");
    CHECK(changed_by("", "a_key_of_a_later_release: 1") == "a_key_of_a_later_release");
    CHECK(changed_by("max_sub_tokens: 9, debug: true", "max_payload: 1, max_sub_tokens: 9") == "");
  }

  TEST_CASE("so are addresses and options that nothing else compares") {
    const auto account = [](const std::string& text) { return "accounts { A { " + text + " } }"; };
    CHECK(changed_by("", account("exports: [ { service: q } ]")) == "");
    CHECK(changed_by(account("exports: [ { service: q, response_type: stream } ]"),
                     account("exports: [ { service: q } ]")) == "accounts.exports");
    CHECK(changed_by(account("imports: [ { stream: {}, to: 'a.$1.$2' } ]"),
                     account("imports: [ { stream: {}, to: 'a.$2.$1' } ]")) == "accounts.imports");
    CHECK(changed_by("", "leafnodes { advertise: a, remotes: [ { url: 'nats://b' } ] }") ==
          "leafnodes.advertise leafnodes.remotes.url");
  }

  TEST_CASE("permissions and limits count with their owner") {
    const auto users = [](const std::string& list) {
      return "P: { publish: a }, default_permissions: $P, accounts { A { users: [" + list + "] } }";
    };
    const auto before = users("{ user: a, permissions: $P }, { user: b }");
    CHECK(changed_by(before, users("{ user: c }, { user: a, permissions: $P }")) == "");
    CHECK(changed_by(before, users("{ user: a }, { user: b, permissions: $P }")) == "permissions");
    CHECK(changed_by("accounts { A { jetstream: enabled } }",
                     "accounts { A { jetstream { max_streams: 1 } } }") == "permissions");
  }

  TEST_CASE("no digest is derived from a secret, so that it counts as changed") {
    for (const std::string config : {"cluster { authorization { user: r, password: secret } }",
                                     "cluster { routes: [ 'nats://r:secret@a:6222' ] }",
                                     "leafnodes { remotes: [ { url: 'nats://secret@a' } ] }",
                                     "T: secret, authorization { token: $T }",
                                     "jetstream { key: secret }"}) {
      CAPTURE(config);
      CHECK(config::hidden_settings_in(*nats::parse_config(config, "nats.conf")) ==
            config::HiddenSettings{{config::kCredentials, config::kUnknownDigest}});
      CHECK(changed_by(config, config) == "credentials");
    }
  }
}
