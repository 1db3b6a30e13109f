// SPDX-License-Identifier: Apache-2.0
#include "config/server_config.h"

#include "config/authentication_cost.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "config/server_settings.h"
#include "tests/support/server_config.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using config::Listener;
using support::server_config;

TEST_SUITE("config: server config") {
  TEST_CASE("every spelling of a key has the same effect") {
    const auto usual = server_config(
        "host: a, http_port: 8222, system_account: OPS, log_file: /log\n"
        "leafnodes { port: 7422, advertise: hub, tls { handshake_first: true } }\n"
        "jetstream { store_dir: /data, max_file_store: 1K, key: k }\n"
        "accounts { App { users: [ { user: u, password: p } ], jetstream { max_file: 7 } } }\n");
    const auto other = server_config(
        "Net: a, monitor_port: 8222, SYSTEM: OPS, logfile: /log\n"
        "leaf { PORT: 7422, leafnode_advertise: hub, TLS { first: true } }\n"
        "JetStream { storedir: /data, max_file: 1K, ek: k }\n"
        "accounts { App { users: [ { username: u, pass: p } ], jetstream { disk: 7 } } }\n");
    CHECK(other.text() == usual.text());
    CHECK(other.http_address().text() == "a:8222");
    CHECK(other.advertised(Listener::leafnodes)->text() == "hub:7422");
    CHECK(other.jetstream().store_dir == "/data");
    CHECK(other.jetstream_accounts()->at("App").file == 7);
    CHECK(other.client_auth()->accounts.at("u") == "App");
  }

  TEST_CASE("certificate verification is off only if insecure is true") {
    CHECK(server_config("cluster { tls { insecure: true } }").tls(Listener::cluster)->insecure);
    CHECK_FALSE(
        server_config("cluster { tls { insecure: false } }").tls(Listener::cluster)->insecure);
  }

  TEST_CASE("authentication is costly with TLS, bcrypt or an auth callout") {
    const auto is_costly = [](const std::string& text) {
      return config::has_costly_authentication(server_config(text));
    };
    CHECK_FALSE(is_costly("port: 4222"));
    CHECK_FALSE(
        is_costly("authorization { user: u, password: p }, cluster { tls { cert_file: c } }"));
    CHECK(is_costly("authorization { user: u, password: '$2a$11$hash' }"));
    CHECK(is_costly("authorization { auth_callout { issuer: A } }"));
    CHECK(is_costly("tls { cert_file: c }"));
    CHECK(is_costly("mqtt { port: 1883, tls { cert_file: c } }"));
  }

  TEST_CASE("operator mode is recognized by each of its keys") {
    for (const std::string key : {"operator",
                                  "operators",
                                  "root",
                                  "roots",
                                  "root_operator",
                                  "root_operators",
                                  "trusted",
                                  "trusted_keys"}) {
      CAPTURE(key);
      const auto config = server_config(key + ": eyJ.o.s");
      CHECK(config.is_operator_mode());
      CHECK_FALSE(config.client_auth());
      CHECK_FALSE(config.jetstream_accounts());
    }
    CHECK_FALSE(server_config("accounts { root { } }").is_operator_mode());
  }

  TEST_CASE("names of accounts, subjects and variables are not taken for keys") {
    const auto config = server_config(
        "Word: w\n"
        "accounts { Shared: { user: u, password: $Word }, Leaf { users: [ $Shared ] }, maps { } }\n"
        "mappings { Net: b }\n");
    CHECK(config.accounts() == std::vector<std::string>{"Leaf", "maps"});
    CHECK(config.tree().find("mappings")->fields().front().key == "Net");
    CHECK(server_config(config.text()).tree() == config.tree());
    CHECK(server_config("accounts: [ ONE, TWO ]").accounts() ==
          std::vector<std::string>{"ONE", "TWO"});
  }

  TEST_CASE("the config and PID file are read from every argument form that nats-server accepts") {
    using Words = std::vector<std::string>;
    for (const auto& words : {Words{"n", "-c", "a.conf", "-P", "p", "-V"},
                              Words{"n", "--config", "a.conf", "-P", "p", "-V"},
                              Words{"n", "-config=a.conf", "-P", "p", "-V"}}) {
      const auto line = config::read_command_line(words, "/etc");
      CHECK(line.config == "/etc/a.conf");
      CHECK(line.pid_file == "/etc/p");
      CHECK(line.args == Words{"-P", "p", "-V"});
    }
  }

  TEST_CASE("server arguments are equivalent to config keys") {
    plan::Node node;
    node.args = {"-D",
                 "-p",
                 "4333",
                 "--user=ann",
                 "-pass",
                 "s",
                 "-cluster",
                 "nats://r:w@localhost:6333",
                 "-routes",
                 "nats://localhost:6222,nats://localhost:6333"};
    const auto config = config::read_server_config(node);
    REQUIRE(config);
    CHECK(config->tree().find("port")->as_integer() == 4333);
    CHECK(config->tree().find("authorization")->find("user")->as_text() == "ann");
    CHECK(config->tree().find("cluster")->find("listen")->as_text() == "localhost:6333");
    CHECK(config->tree().find("cluster")->find("authorization")->find("password")->as_text() ==
          "w");
    CHECK(config->tree().find("cluster")->find("routes")->items().size() == 2);
  }

  TEST_CASE("server arguments override the config, and the last occurrence wins") {
    const support::TempDir dir;
    plan::Node node;
    node.args = {"--config=old.conf",
                 "-c",
                 dir.file("a.conf",
                          "listen: \"0.0.0.0:4222\", http: 127.0.0.1:8222\n"
                          "authorization { token: t }\n"
                          "cluster { port: 6222, authorization { username: r, pass: w } }\n"),
                 "-p",
                 "4333",
                 "-p=4444",
                 "--addr",
                 "127.0.0.1",
                 "-m",
                 "8333",
                 "--user",
                 "ann",
                 "--pass",
                 "s",
                 "--cluster",
                 "nats://127.0.0.1:6333"};
    const auto config = config::read_server_config(node);
    REQUIRE(config);
    CHECK(config->tree().find("listen")->as_text() == "127.0.0.1:4444");
    CHECK(config->tree().find("port") == nullptr);
    CHECK(config->tree().find("http")->as_text() == "127.0.0.1:8333");
    // nats-server accepts only clients with the token.
    CHECK(config->tree().find("authorization")->find("token")->as_text() == "t");
    CHECK(config->tree().find("authorization")->find("user") == nullptr);
    CHECK(config->tree().find("cluster")->find("listen")->as_text() == "127.0.0.1:6333");
    CHECK(config->tree().find("cluster")->find("port") == nullptr);
    CHECK(config->tree().find("cluster")->find("authorization")->fields().empty());
  }

  TEST_CASE("naming a cluster whose name was generated, as check suggests, is no change") {
    cluster::Sample sample;
    auto& cluster = sample.varz.emplace().cluster;
    cluster.cluster_port = 6222;
    cluster.name = "shop";
    CHECK(config::settings_of(sample).contains("cluster.name"));
    cluster.name = "GDlTqGGtTMP9XC8T38nCkq";
    CHECK_FALSE(config::settings_of(sample).contains("cluster.name"));
  }

  TEST_CASE("/varz shows the advertised client address if there is one") {
    const auto listen = [](const std::string& text) {
      return config::settings_in(server_config(text)).at("listen");
    };
    CHECK(listen("port: 4333") == "0.0.0.0:4333");
    CHECK(listen("listen: \"127.0.0.1:4333\"") == "127.0.0.1:4333");
    CHECK(listen("port: 4333, client_advertise: \"10.0.0.1:14222\"") == "10.0.0.1:14222");
    CHECK(listen("port: 4333, client_advertise: \"10.0.0.1\"") == "10.0.0.1:4333");
  }
}
