// SPDX-License-Identifier: Apache-2.0
#include "config/known_keys.h"

#include "base/process.h"
#include "config/config_editor.h"
#include "tests/support/server_config.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

using KeyNames = std::set<std::string>;

config::Confinement confine_to_box(config::ServerConfig& config) {
  return config::ConfigEditor(config).confine("/box", config::TlsFiles::remove);
}

// It has a key of each kind of block.
constexpr const char* kRichConfig = R"(
  server_name: a, listen: "127.0.0.1:4222", http: 8222, max_payload: 2MB, debug: false, ocsp: false
  server_tags: [ "az:1" ], server_metadata { rack: "7" }, default_js_domain { APP: hub }
  mappings { "old.>": "new.>" }
  jetstream { store_dir: /box/store, domain: hub, sync_interval: "2m", max_mem: 1G
              limits { max_ha_assets: 9, default_max_consumers: 5, batch { max_msgs: 10 } } }
  cluster { name: c, port: 6222, routes: [ "nats://b:6222" ], pool_size: 3, accounts: [ APP ]
            compression { mode: s2_auto, rtt_thresholds: [ "10ms", "20ms" ] }
            authorization { user: r, password: p, timeout: 2 }
            permissions { import { deny: "x.>" }, export: ">" } }
  gateway { name: c, port: 7222, gateways: [ { name: d, url: "nats://d:7222" } ] }
  leafnodes { port: 7422, authorization { users: [ { user: l, password: p, account: APP } ] }
              remotes: [ { url: "nats://h:7422", account: APP, deny_exports: [ x ]
                           jetstream_cluster_migrate { leader_migrate_delay: "5s" } } ] }
  websocket { port: 8080, no_tls: true, compression: true, headers { X-Rack: "7" } }
  mqtt { port: 1883, ack_wait: "1m", stream_replicas: 1 }
  system_account: SYS
  accounts {
    SYS {}
    "team/a" { imports: [ { service { account: APP, subject: q }, to: r, share: true } ] }
    APP {
      jetstream { max_file: 1G, max_streams: 5 }, limits { max_conn: 9 }
      msg_trace { dest: t, sampling: 50 }
      mappings { a: [ { dest: b, weight: "50%", cluster: c } ] }
      exports: [ { service: q, response_type: singleton, latency { sampling: 9, subject: l } } ]
      users: [ { user: u, password: p, allowed_connection_types: [ STANDARD ]
                 permissions { pub { allow: a, deny: b }, allow_responses { max: 1, ttl: "1s" } } } ]
    }
  }
)";

}  // namespace

TEST_SUITE_BEGIN("config: known keys");

TEST_CASE("a confined config keeps all harmless keys, and a real server accepts it") {
  auto config = support::server_config(kRichConfig);
  const auto before = config.text();
  CHECK(confine_to_box(config).removed_keys == KeyNames{});
  CHECK(config.text() == before);
  const support::TempDir dir;
  const auto outcome = base::run_command({{support::Release::real("newest").binary.string(),
                                           "-t",
                                           "-c",
                                           dir.file("a.conf", config.text()).string()}});
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->ok(), outcome->output);
}

TEST_CASE("confining a config removes keys that reach outside the sandbox, in any spelling") {
  const std::pair<const char*, const char*> kCases[] = {
      {"LogFile: /evil", "log_file"},
      {"\"log_f\u0130le\": /evil", "log_file"},
      {"LOG_FILE: /evil, log_file: $LOG_FILE", "log_file"},
      {"pidfile: /evil", "pid_file"},
      {"ports_file_dir: /evil", "ports_file_dir"},
      {"remote_syslog: 'udp://evil:514'", "remote_syslog"},
      {"prof_port: 6060", "prof_port"},
      {"store_dir: /box/../evil", "store_dir"},
      {"store_dir: /box-evil", "store_dir"},
      {"jetstream { store: /box/a }, JetStream { StoreDir: /evil }", "jetstream.store_dir"},
      {"jetstream { tpm { keys_file: /evil } }", "jetstream.tpm"},
      {"tls { \"\u212Aey_file\": /evil }", "tls.key_file"},
      {"mqtt { tls { certs: [ { cert_file: /evil } ] } }", "mqtt.tls.certs.cert_file"},
      {"resolver_tls { ca_file: /evil }", "resolver_tls.ca_file"},
      {"tls { ocsp_peer: true }", "tls.ocsp_peer"},
      {"ocsp { url: 'http://evil' }", "ocsp"},
      {"ocsp_cache { local_store: /evil }", "ocsp_cache"},
      {"leaf { remotes: [ { creds: /evil } ] }", "leafnodes.remotes.creds"},
      {"leaf { remotes: [ { proxy { url: 'http://evil' } } ] }", "leafnodes.remotes.proxy"},
      {"roots: [ eyJ.a.b, /evil ]", "operator"},
      {"resolver: 'URL(http://evil)'", "resolver"},
      {"resolver { type: mem, dir: /evil }", "resolver.dir"},
      {"accounts: [ '../../evil' ]", "accounts.../../evil"},
      {"key_of_tomorrow: /evil", "key_of_tomorrow"},
      {"accounts { A { users: [ { tomorrow: /evil } ] } }", "accounts.A.users.tomorrow"}};
  for (const auto& [text, key] : kCases) {
    auto config = support::server_config(text);
    CHECK(confine_to_box(config).removed_keys == KeyNames{key});
    CHECK_MESSAGE(config.text().find("evil") == std::string::npos, config.text());
  }
}

TEST_CASE("confining a config expands its variables without reporting them as removed") {
  auto config = support::server_config(
      "SECRET: p\naccounts { ALL: { publish: '>' }\n"
      "  APP { users: [ { user: u, password: $SECRET, permissions: $ALL } ] } }");
  CHECK(confine_to_box(config).removed_keys == KeyNames{});
  CHECK(config.text().find('$') == std::string::npos);
  CHECK(config.accounts() == std::vector<std::string>{"APP"});
  CHECK(config.client_auth()->passwords.at("u") == "p");
}

TEST_CASE("a confined server does not contact the account server in its operator JWT") {
  auto without = support::server_config("operator: eyJ.a.b");
  confine_to_box(without);
  CHECK(without.tree().find("resolver")->as_text() == "MEMORY");
  auto own = support::server_config("operator: eyJ.a.b, resolver { type: full, dir: /box/jwt }");
  CHECK(confine_to_box(own).removed_keys == KeyNames{});
  CHECK(own.account_directory() == "/box/jwt");
}

TEST_CASE("blocks with the same key in different spellings are one block") {
  const auto config =
      support::server_config("leaf { port: 1, no_advertise: true }, LeafNodes { Port: 7422 }");
  CHECK(config.text() == "leafnodes {\n  port: 7422\n  no_advertise: true\n}\n");
}

TEST_SUITE_END();
