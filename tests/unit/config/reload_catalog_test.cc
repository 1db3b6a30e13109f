// SPDX-License-Identifier: Apache-2.0

// Checks the catalog's reload rules against every real server in $NATS_SERVERS.
#include "base/files.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "config/differences.h"
#include "config/key_paths.h"
#include "nats/config_writer.h"
#include "rules/rule_reader.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/server_config.h"
#include "tests/support/server_process.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

rules::ReloadPrediction predict(const std::string& version,
                                const config::ServerConfig& current,
                                const config::ServerConfig& next) {
  return rules::predict_reload(rules::built_in_rules(),
                               config::reload_facts(*nats::Version::parse(version),
                                                    current.jetstream().enabled,
                                                    next,
                                                    config::differences_between(current, next)));
}

// Returns whether the server has applied the config.
bool reload(const support::ServerProcess& server, const std::string& text) {
  const auto before = server.log().size();
  REQUIRE(base::write_file(server.config_file(), text));
  server.signal(SIGHUP);
  const auto has_logged = [&](const char* line) {
    return server.log().find(line, before) != std::string::npos;
  };
  support::eventually("the reload has an outcome", [&] {
    return has_logged("Reloaded server configuration") || has_logged("Failed to reload") ||
           has_logged("panic: ");
  });
  return has_logged("Reloaded server configuration");
}

// "KEY VALUE", applied one after the other. Omits the keys that redirect the log or need an operator.
constexpr const char* kEdits = R"(max_payload 2000000
write_deadline "3s"
tls.timeout 3
tls.cert_file DIR/copy.pem
tls.connection_rate_limit 100
accounts.A { users: [ { user: a } ] }
authorization.timeout 4
client_advertise "localhost:1"
connect_error_reports 7
reconnect_error_reports 7
debug true
trace true
trace_verbose true
trace_headers true
logtime_utc true
logtime false
mappings { a: b }
max_connections 100
max_control_line 9000
max_traced_msg_len 10
pid_file DIR/pid
ports_file_dir DIR
ping_interval "50s"
ping_max 4
server_tags [ x ]
server_metadata { a: b }
prof_block_rate 1
no_fast_producer_stall true
ocsp_cache false
max_pending 99000000
max_connect_line 9000
feature_flags { js_ack_fc_v2: true }
max_subscriptions 1000
max_closed_clients 7
lame_duck_duration "40s"
no_auth_user a
leafnodes.tls.cert_file DIR/copy.pem
leafnodes.compression s2_best
leafnodes.no_advertise true
leafnodes.remotes [ { url: "nats://127.0.0.1:1" } ]
websocket.tls.cert_file DIR/copy.pem
websocket.same_origin true
)";

constexpr const char* kClusterEdits = R"(cluster.advertise "localhost:2"
cluster.no_advertise true
cluster.authorization { user: r, password: p }
cluster.permissions { import: ">", export: ">" }
cluster.routes [ "nats://127.0.0.1:1" ]
cluster.compression s2_fast
cluster.tls.cert_file DIR/copy.pem
gateway.tls.cert_file DIR/copy.pem
gateway.connect_retries 3
)";

constexpr const char* kJetStreamEdits =
    R"(jetstream { store_dir: DIR, max_file_store: 10MB, max_memory_store: 10MB, domain: d }
jetstream { store_dir: DIR, max_file_store: 10MB, max_memory_store: 10MB }
jetstream.max_file_store "20M"
jetstream.max_memory_store 20MB
jetstream.max_file_store 5MB
jetstream.store_dir DIR/other
jetstream.meta_compact 100
jetstream.meta_compact_size 1MB
jetstream.meta_compact_sync true
jetstream.limits { max_ack_pending: 9 }
)";

constexpr const char* kMqttEdits = R"(mqtt.ack_wait "9s"
mqtt.max_ack_pending 9
mqtt.stream_replicas 1
mqtt.consumer_memory_storage true
mqtt.consumer_inactive_threshold "9m"
mqtt.tls.cert_file DIR/copy.pem
mqtt.js_domain d
)";

// In the texts, DIR is a directory, TLS a tls block, and each LISTEN a free address.
void compare_with_servers(std::string initial, const std::string& edits) {
  const support::Authority authority;
  const auto certificate = authority.issue("server", "server");
  while (initial.find("LISTEN") != std::string::npos)
    initial.replace(
        initial.find("LISTEN"), 6, fmt::format("listen: '127.0.0.1:{}'", support::free_port()));
  for (const auto& release : support::Release::installed()) {
    const support::TempDir dir;
    const auto directory =
        std::filesystem::path(dir.file("copy.pem", *base::read_file(certificate.cert)))
            .parent_path()
            .string();
    const auto parse = [&](const std::string& text) {
      return support::server_config(base::replace_all(
          base::replace_all(text, "DIR", directory), "TLS", authority.tls_block(certificate)));
    };
    auto current = parse("server_name: A\n" + initial);
    const support::ServerProcess server({.release = release, .config = current.text()});
    server.wait_for_log("Server is ready");
    for (const auto& edit : base::split(base::trim(edits), '\n')) {
      const auto space = edit.find(' ');
      auto tree = current.tree();
      config::put(
          tree, edit.substr(0, space), *parse("value:" + edit.substr(space)).tree().find("value"));
      const config::ServerConfig next(tree);
      const bool is_applied = reload(server, next.text());
      CHECK_MESSAGE(predict(release.version, current, next).restart_reasons.empty() == is_applied,
                    release.version << ": " << edit);
      if (is_applied) current = next;
    }
  }
}

}  // namespace

TEST_SUITE("config: reload catalog") {
  TEST_CASE("real servers reload exactly the keys that the catalog lists") {
    compare_with_servers("TLS\nleafnodes { LISTEN, TLS }\nwebsocket { LISTEN, TLS }", kEdits);
    compare_with_servers("cluster { name: c, LISTEN, TLS }\ngateway { name: c, LISTEN, TLS }",
                         kClusterEdits);
    compare_with_servers("", kJetStreamEdits);
    compare_with_servers("jetstream { store_dir: DIR }\nmqtt { LISTEN, max_ack_pending: 5, TLS }",
                         kMqttEdits);
  }

  TEST_CASE("leaf node remotes are added and removed by a reload where real servers can do that") {
    const std::string first = R"({ url: "nats://127.0.0.1:1" })";
    const std::string second = R"({ url: "nats://127.0.0.2:1" })";
    const std::string edited = R"({ urls: [ "nats://127.0.0.1:1" ], no_randomize: true })";
    const auto with = [](const std::string& remotes) {
      return "server_name: A\n" +
             (remotes.empty() ? "" : "leafnodes { remotes: [" + remotes + "] }");
    };
    const std::pair<std::string, std::string> changes[] = {
        {first + "," + second, first}, {first, ""}, {"", first}, {first, second}, {first, edited}};
    for (const auto& release : support::Release::installed()) {
      for (const auto& [before, after] : changes) {
        // Each change gets a new server, because 2.12 crashes if a remote is removed.
        const support::ServerProcess server({.release = release, .config = with(before)});
        server.wait_for_log("Server is ready");
        const auto prediction = predict(release.version,
                                        support::server_config(with(before)),
                                        support::server_config(with(after)));
        CHECK_MESSAGE(prediction.restart_reasons.empty() == reload(server, with(after)),
                      release.version << ": " << before << " to " << after);
      }
    }
  }

  TEST_CASE("a remote that was removed from an installed config needs no restart from 2.14.3 on") {
    const auto restarts = [](const nats::Version& version) {
      const auto removal = config::ChangedSetting{"leafnodes.remotes", "2", "1"}.to_difference();
      const auto facts = config::reload_facts(version, false, {}, {removal});
      return !rules::predict_reload(rules::built_in_rules(), facts).restart_reasons.empty();
    };
    CHECK(restarts({2, 12, 15}));
    CHECK(restarts({2, 14, 2}));
    CHECK_FALSE(restarts({2, 14, 3}));
  }

  TEST_CASE("exactly the servers that drop -js in a reload are restarted instead") {
    for (const auto& release : support::Release::installed()) {
      const support::TempDir dir;
      const std::vector<std::string> flags = {"-js", "-sd", dir / "store"};
      const support::ServerProcess server(
          {.release = release, .config = "server_name: A", .arguments = flags});
      const auto* next = "server_name: A, ping_max: 4";
      const bool is_intact =
          reload(server, next) && server.log().find("JetStream Shutdown") == std::string::npos;
      CHECK_MESSAGE(predict(release.version,
                            support::server_config("server_name: A", flags),
                            support::server_config(next, flags))
                            .restart_reasons.empty() == is_intact,
                    release.version);
    }
  }

  TEST_CASE("exactly the servers that reject a reload because of a flag are restarted instead") {
    const auto cluster = fmt::format("nats://127.0.0.1:{}", support::free_port());
    const std::pair<std::string, std::vector<std::string>> setups[] = {
        {"ping_max: 3", {"-n", "A"}},
        {"server_name: B", {"-n", "A"}},
        {"server_name: A", {"-n", "A"}},
        {"server_name: A", {"-n", "A", "--cluster", cluster}}};
    for (const auto& release : support::Release::installed()) {
      for (const auto& [text, flags] : setups) {
        const support::ServerProcess server(
            {.release = release, .config = text, .arguments = flags});
        server.wait_for_log("Server is ready");
        const auto next = text + ", max_connections: 9";
        const auto prediction = predict(release.version,
                                        support::server_config(text, flags),
                                        support::server_config(next, flags));
        CHECK_MESSAGE(prediction.restart_reasons.empty() == reload(server, next),
                      release.version << ": " << text << " with " << base::join(flags, " "));
      }
    }
    for (const auto* flag : {"-ms=8443", "--tlscert=cert.pem"}) {
      const auto next = support::server_config("ping_max: 3", {flag});
      CHECK(predict("2.14.5", support::server_config("", {flag}), next).restart_reasons.size() ==
            1);
    }
  }

  TEST_CASE("a relative certificate path in the file is not mistaken for a flag") {
    const std::string tls = "tls { cert_file: n1/cert.pem, key_file: n1/key.pem }";
    auto before = support::server_config(tls);
    auto next = support::server_config(tls + ", ping_max: 3");
    for (auto* one : {&before, &next})
      config::ConfigEditor(*one).replace_paths([](const auto& path) { return "/srv/" + path; });
    CHECK(predict("2.14.5", before, next).restart_reasons.empty());
  }

  TEST_CASE("unknown keys and changes that a reload would only seem to apply need a restart") {
    for (const auto* next : {"cluster { name: a }, unheard_of: 1",
                             "cluster { name: a }, max_payload_x: 1",
                             "cluster { name: b }",
                             "cluster { name: a, tls {} }"})
      CHECK_MESSAGE(
          predict(
              "2.15.1", support::server_config("cluster { name: a }"), support::server_config(next))
                  .restart_reasons.size() == 1,
          next);
  }

  TEST_CASE("before 2.11.4, a discovered gateway gets a new certificate only by a restart") {
    const auto restarts = [](const nats::Version& version, bool has_discovered_gateways) {
      const rules::ReloadFacts facts{.version = version,
                                     .changes = {{"gateway.tls.cert_file"}},
                                     .has_discovered_gateways = has_discovered_gateways};
      return !rules::predict_reload(rules::built_in_rules(), facts).restart_reasons.empty();
    };
    CHECK(restarts({2, 10, 27}, true));
    CHECK_FALSE(restarts({2, 10, 27}, false));
    CHECK_FALSE(restarts({2, 11, 4}, true));
  }

  TEST_CASE("before 2.10.8, leaf nodes learn of a new mapping only by a restart") {
    const auto restarts = [](const nats::Version& version, bool has_leaf_nodes) {
      const rules::ReloadFacts facts{
          .version = version, .changes = {{"mappings.orders"}}, .has_leaf_nodes = has_leaf_nodes};
      return !rules::predict_reload(rules::built_in_rules(), facts).restart_reasons.empty();
    };
    CHECK(restarts({2, 9, 10}, true));
    CHECK_FALSE(restarts({2, 9, 10}, false));
    CHECK_FALSE(restarts({2, 10, 8}, true));
  }

  TEST_CASE("the answer of the binary decides, except for a reload that is known to do harm") {
    const auto restarts = [](const char* key, std::optional<bool> answer) {
      const rules::ReloadFacts facts{
          .version = {2, 15, 4}, .changes = {{key}}, .can_reload = answer};
      return !rules::predict_reload(rules::built_in_rules(), facts).restart_reasons.empty();
    };
    CHECK(restarts("unheard_of", std::nullopt));
    CHECK_FALSE(restarts("unheard_of", true));
    CHECK_FALSE(restarts("ping_max", std::nullopt));
    CHECK(restarts("ping_max", false));
    CHECK(restarts("cluster.name", true));
  }

  TEST_CASE("a reload that would leak memory or stop a feature is a restart until its fix") {
    const std::string system = "jetstream {}, system_account: SYS, accounts { SYS {}";

    const struct {
      std::string exposed, healthy;
      const char *last_affected, *fixed;
    } bugs[] = {{system + " }", system + ", APP { jetstream: enabled } }", "2.14.7", "2.14.8"},
                {"mqtt { tls {} }", "mqtt { tls {}, max_ack_pending: 9 }", "2.15.0", "2.15.1"},
                {"resolver { type: cache }", "resolver { type: full }", "2.15.3", "2.15.4"}};

    const auto restarts = [](const char* version, const std::string& text) {
      const auto config = support::server_config(text);
      return !predict(version, config, config).restart_reasons.empty();
    };
    for (const auto& bug : bugs) {
      CAPTURE(bug.exposed);
      CHECK(restarts(bug.last_affected, bug.exposed));
      CHECK_FALSE(restarts(bug.last_affected, bug.healthy));
      CHECK_FALSE(restarts(bug.fixed, bug.exposed));
    }
  }

  TEST_CASE("the clients of auth callout are warned of until the fix") {
    const auto config = support::server_config("authorization { auth_callout { issuer: a } }");
    CHECK(predict("2.15.2", config, config).caveats.size() == 1);
    CHECK(predict("2.15.3", config, config).caveats.empty());
  }

  TEST_CASE("a route may be a list of addresses") {
    CHECK(support::server_config("cluster { routes: [[nats://a:1, nats://b:1], nats://c:1] }")
              .routes()
              .size() == 3);
  }

  TEST_CASE("only changes that affect connected clients have a caveat") {
    CHECK(predict("2.14.5", {}, support::server_config("max_payload: 8MB")).caveats.size() == 1);
    CHECK(predict("2.14.5", {}, support::server_config("ping_max: 3")).caveats.empty());
    auto facts = config::reload_facts({2, 14, 5}, false, support::server_config("operator: x"), {});
    facts.clients = {"go"};
    CHECK(rules::predict_reload(rules::built_in_rules(), facts).caveats.empty());
    facts.clients.emplace_back("nats.js");
    CHECK(rules::predict_reload(rules::built_in_rules(), facts).caveats.size() == 1);
  }
}
