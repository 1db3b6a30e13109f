// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/config_validation.h"

#include "base/files.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "nats/config_parser.h"
#include "nats/nkey.h"
#include "tests/support/findings.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

config::ServerConfig config_from(const std::string& text) {
  auto tree = nats::parse_config(text, "a.conf");
  REQUIRE_MESSAGE(tree, (tree ? "" : tree.error().what));
  return config::ServerConfig(*std::move(tree));
}

rehearsal::ConfigValidation validate_with(const support::Release& release,
                                          const std::string& text) {
  const plan::Release target{release.version, release.binary, ""};
  const auto result =
      rehearsal::validate_configs({.nodes = {{.name = "A", .config = config_from(text)}}},
                                  {.before = {{"A", target}}, .path = {target}});
  REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
  return *result;
}

}  // namespace

TEST_SUITE("rehearsal: config validation") {
  TEST_CASE("a tester without the placeholder certificate says what it could not test") {
    const support::TempDir pod;
    const auto release = support::Release::real("newest");
    const auto test = [&](const std::string& text) {
      const auto found = rehearsal::find_rejection(
          "A", config_from(text), release.version, [&](const std::string& tested) {
            REQUIRE(base::write_file(pod / rehearsal::kTestedFile, tested));
            return base::run_command({{release.binary, "-t", "-c", pod / rehearsal::kTestedFile}});
          });
      REQUIRE(found);
      return found->empty() ? "" : found->front().id;
    };
    const std::string tls = "tls { cert_file: a.pem, key_file: a.key }\n";
    CHECK(test("port: 4222") == "");
    CHECK(test(tls) == "not-checked");
    CHECK(test(tls + "max_payloads: 1") == "config-rejected");
  }

  TEST_CASE("a valid config passes without its files and secrets, which are reported as untested") {
    const support::TempDir host;
    const auto text = base::replace_all(R"(
      log_file: "HOST/server.log"
      remote_syslog: "udp://logs:514"
      CERT: "HOST/cert.pem"
      tls { cert_file: $CERT, key_file: "../key.pem", ca_file: ca.pem }
      jetstream { store_dir: "HOST/store", key: secret }
      operator: "HOST/operator.jwt"
      resolver { type: full, dir: "HOST/accounts" }
      proxies { trusted: [ { key: PUBLIC } ] }
      leafnodes { remotes: [
        { url: "nats://hub:7422", credentials: "HOST/a.creds" }
        { url: "nats://hub:7422", credentials: "HOST/b.creds" }
        { url: "nats://hub:7422", nkey: SEED }
        { url: "ws://user:secret@hub:80", proxy { url: "http://proxy:3128" } } ] })",
                                        "HOST",
                                        (host / "x").string());
    const auto key = nats::make_nkey(nats::NkeyKind::user);
    const auto result = validate_with(
        support::Release::real("newest"),
        base::replace_all(base::replace_all(text, "SEED", key.seed), "PUBLIC", key.public_key));
    CHECK_MESSAGE(result.rejections.empty(), findings::to_line(result.rejections.at(0)));
    REQUIRE(result.untested.size() == 1);
    for (const auto* name : {"tls.cert_file", "operator", "credentials", "nkey", "resolver.dir"})
      CHECK_MESSAGE(result.untested[0].find(name) != std::string::npos, name);
    CHECK(std::filesystem::is_empty(host / ""));
  }

  TEST_CASE(
      "misspelled keys and duplicate remotes are rejected, and a plain config is fully tested") {
    const auto release = support::Release::real("newest");
    for (const auto* text :
         {"max_paylod: 2MB",
          "jetstream { stor_dir: /data }",
          R"(leafnodes { remotes: [ { url: "nats://hub:7422" }, { url: "nats://hub:7422" } ] })"})
      CHECK_MESSAGE(support::finds(validate_with(release, text).rejections, "config-rejected", "A"),
                    text);
    const auto plain = validate_with(release, "max_payload: 2MB");
    CHECK(plain.rejections.empty());
    CHECK(plain.untested.empty());
  }

  TEST_CASE("a key that only a newer server knows cannot make it read a file on this host") {
    const support::TempDir dir;
    const auto secret = dir.file("secret", "sesame");
    // Prints the file that the key names, or else fails as Go does.
    const auto binary =
        dir.file("nats-server",
                 "#!/bin/sh\nfile=$(sed -n 's/^new_file: \"\\(.*\\)\"/\\1/p' \"$3\")\n"
                 "cat \"$file\" 2>/dev/null || echo \"open $file: no such file\"\nexit 1\n");
    std::filesystem::permissions(binary, std::filesystem::perms::owner_all);
    for (const auto& path : {std::string(secret), "../../../../.." + std::string(secret)}) {
      const auto result = validate_with({"2.99.0", binary}, "new_file: '" + path + "'");
      CHECK(result.rejections.empty());
      CHECK(result.untested == std::vector<std::string>{"the real values of new_file"});
    }
  }

  TEST_CASE("without the host, a new config takes its variables from the recorded one") {
    const support::TempDir dir;
    const plan::Node node{.name = "A", .config = "/etc/nats/nats.conf"};
    const auto recorded = config_from("server_name: n1, port: 4333");
    const auto read = [&](const std::string& text) {
      dir.file("nats.conf", text);
      return config::read_offline_config(node, dir / "", recorded);
    };
    dir.file("users.conf", "authorization { user: a, password: $PASSWORD }");
    const auto config = read("server_name: $HOME, port: $PORT\ninclude users.conf");
    REQUIRE_MESSAGE(config, (config ? "" : config.error().what));
    CHECK(config->name() == "n1");
    CHECK(config->address(config::Listener::clients).port == 4333);
    CHECK(config->client_auth()->passwords.at("a") == config::kRemovedSecret);
    CHECK_FALSE(read("max_payload: $LIMIT"));
    CHECK_FALSE(read("include ../../etc/hostname"));
    const auto incomplete = read("include accounts.conf");
    REQUIRE_FALSE(incomplete);
    CHECK(incomplete.error().what.starts_with("accounts.conf is missing; with a snapshot, pass"));
  }
}
