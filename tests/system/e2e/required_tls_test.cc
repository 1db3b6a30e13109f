// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "tests/support/certificates.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Two servers that also accept clients without TLS, and log each CONNECT. The system trusts their CA.
struct OptionalTlsCluster {
  void start() const {
    for (const auto* node : {"A", "B"})
      testbed.manual_start(node, support::Release::broker().binary);
    for (const auto* node : {"A", "B"})
      support::eventually("a route", [&] { return testbed.varz(node)["remotes"].integer() == 1; });
  }

  void remove_tls(const std::string& node) const {
    testbed.file(node + ".conf", base::replace_all(testbed.config_of(node), tls, ""));
  }

  std::string url(const std::string& scheme, const std::string& node) const {
    return fmt::format("{}://127.0.0.1:{}", scheme, testbed.client_port(node));
  }

  // Counts the logins to the members with or without TLS.
  std::size_t logins(bool has_tls) const {
    std::size_t count = 0;
    for (const auto* node : {"A", "B"}) {
      for (const auto& line : base::split(base::read_or_empty(testbed.manual_log(node)), '\n')) {
        count += line.contains("cid:") && line.contains("[CONNECT {") &&
                 line.contains(R"("tls_required":true)") == has_tls;
      }
    }
    return count;
  }

  e2e::CommandOutput run(const std::vector<std::string>& words) const {
    auto result = testbed.natsctl(words);
    CHECK_MESSAGE(result.exit_code == 0, result.text);
    return result;
  }

  support::Authority authority;
  support::ScopedVariable system_cas{"SSL_CERT_FILE", authority.file().string()};
  support::ScopedVariable password{"NATS_SYSTEM_PASSWORD", "sesame"};
  std::string tls = authority.tls_block(authority.issue("s", "s")) + "allow_non_tls: true\n";
  e2e::Testbed testbed{{.users = e2e::two_accounts() + tls + "trace: true\n"}};
};

}  // namespace

TEST_SUITE("e2e: required TLS") {
  TEST_CASE_FIXTURE(OptionalTlsCluster, "one tls:// URL protects every login of an upgrade") {
    start();
    const auto target = support::Release::broker_next();
    run({"upgrade",
         url("nats", "A") + "," + url("tls", "B"),
         "--system-user=sys",
         "--binary=" + target.binary.string(),
         "--yes"});
    CHECK(testbed.version("A") == target.version);
    CHECK(base::read_or_empty(testbed.newest_run() / "plan.yaml").contains("tls_required: true"));
    CHECK(logins(true) > 0);
    CHECK(logins(false) == 0);

    run({"status", url("nats", "A"), "--system-user=sys"});
    CHECK(logins(false) > 0);
  }

  TEST_CASE_FIXTURE(OptionalTlsCluster,
                    "a plan requires TLS for credentials that replace its own") {
    start();
    const auto saved = testbed.path("saved.yaml").string();
    run({"discover", url("tls", "A"), "-o", saved});
    const auto short_plan =
        testbed.file("short.yaml",
                     fmt::format("apiVersion: natsctl/v1\nkind: ClusterPlan\ndiscover: {{ urls: "
                                 "[\"{}\"] }}\nprobe: {{}}\n",
                                 url("tls", "A")));
    const support::ScopedVariable app_password("NATS_PASSWORD", "app");
    for (const auto& plan : {saved, short_plan})
      run({"check", plan, "--system-user=sys", "--user=app"});
    CHECK(logins(true) > 0);
    CHECK(logins(false) == 0);
  }

  TEST_CASE_FIXTURE(OptionalTlsCluster, "a discovered member without TLS blocks a change") {
    remove_tls("B");
    start();
    CHECK(run({"status", url("tls", "A"), "--system-user=sys"}).has("TLS is not enabled"));
    const auto refused = testbed.natsctl({"restart", url("tls", "A"), "--yes"});
    CHECK_MESSAGE(refused.exit_code == 3, refused.text);
    CHECK(refused.has("cannot-connect  B"));
    CHECK(logins(false) == 0);
  }

  TEST_CASE_FIXTURE(OptionalTlsCluster, "a tls:// URL of a cluster without TLS is refused") {
    remove_tls("A");
    remove_tls("B");
    start();
    const auto refused = testbed.natsctl({"status", url("tls", "A"), "--system-user=sys"});
    CHECK_MESSAGE(refused.exit_code == 3, refused.text);
    CHECK(refused.has("TLS is not enabled"));
    CHECK(logins(false) == 0);
  }
}
