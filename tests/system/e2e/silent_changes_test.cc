// SPDX-License-Identifier: Apache-2.0

// Changes on disk after which every server is healthy and every gate passes, although clients have
// lost something. Only `check` can find them.
#include "base/files.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>
#include <regex>
#include <sstream>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;

// Two running servers of a release. The tests edit the config of A.
struct RunningPair {
  e2e::Testbed testbed;

  explicit RunningPair(const std::string& config, const std::string& release = "2.10")
      : testbed(options(config, release)) {}

  explicit RunningPair(const e2e::TestbedOptions& options) : testbed(options) {}

  static e2e::TestbedOptions options(const std::string& config, const std::string& release) {
    e2e::TestbedOptions options;
    options.from = support::Release::real(release);
    options.to = support::Release::real("newest");
    options.users = config;
    return options;
  }

  void edit(const std::string& from,
            const std::string& to,
            const std::string& file = "A.conf") const {
    auto text = *base::read_file(testbed.path(file));
    const auto at = text.find(from);
    REQUIRE(at != std::string::npos);
    testbed.file(file, text.replace(at, from.size(), to));
  }

  e2e::CommandOutput check() const {
    return testbed.natsctl({"check", "--playbook", "restart", testbed.before()});
  }

  void passes() const {
    const auto result = check();
    CHECK_MESSAGE(result.exit_code == 0, result.text);
  }

  // Checks that there is a finding with this ID about each subject. Returns the output.
  e2e::CommandOutput refuses(const std::string& id,
                             const std::vector<std::string>& subjects = {"A"}) const {
    const auto result = check();
    CAPTURE(result.text);
    CHECK(result.exit_code == 3);
    for (const auto& subject : subjects)
      CHECK_MESSAGE(support::finds(result.text, id, subject), subject);
    return result;
  }
};

// Returns whether the output has the words, wherever its lines are broken.
bool mentions(const e2e::CommandOutput& result, const std::string& words) {
  std::string text;
  std::istringstream output(result.text);
  for (std::string word; output >> word;)
    text += word + " ";
  return text.find(words) != std::string::npos;
}

// Checks that `check` refuses a reload with this finding, which names the file and its defect.
void check_rotation_refused(const e2e::Testbed& testbed,
                            const std::string& id,
                            const std::string& defect) {
  const auto result = testbed.natsctl({"check", "--playbook", "reload", testbed.before()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(support::finds(result.text, id, "A"));
  CHECK_MESSAGE(mentions(result, defect), defect);
}

void check_rotation_passes(const e2e::Testbed& testbed) {
  const auto result = testbed.natsctl({"check", "--playbook", "reload", testbed.before()});
  CHECK_MESSAGE(result.exit_code == 0, result.text);
}

}  // namespace

TEST_SUITE_BEGIN("e2e: silent changes");

TEST_CASE("a changed route password is reported before the temporary node needs it") {
  for (const auto* release : {"2.9", "2.10"}) {
    CAPTURE(release);
    auto options = RunningPair::options("max_payload: 4096\n", release);
    options.cluster = "authorization { user: route, password: first }";
    const RunningPair pair(options);
    for (const std::string node : {"A", "B"}) {
      pair.testbed.file(
          node + ".conf",
          std::regex_replace(
              pair.testbed.config_of(node), std::regex("(nats[a-z-]*://)"), "$1route:first@"));
    }
    pair.testbed.up();
    pair.edit("max_payload: 4096", "max_payload: 8192");
    pair.refuses("config-edited");
    pair.edit("password: first", "password: second");
    const auto refused = pair.refuses("route-auth-rejected");
    CHECK_FALSE(refused.has("second"));
  }
}

TEST_CASE("imports and mappings are refused only if they differ in the config on disk") {
  for (const auto* release : {"2.9", "2.10"}) {
    CAPTURE(release);
    const RunningPair pair(R"(no_auth_user: app
        mappings { g: h, 'r.*': [ { dest: 'r.{{wildcard(1)}}', weight: 70% } ] }
        accounts {
          EDGE { exports: [ { stream: 'edge.>' }, { service: 'q.>' } ] }
          APP {
            users: [ { user: app } ]
            imports: [ { stream: { account: EDGE, subject: 'edge.a.>' }, prefix: p }
                       { stream: { account: EDGE, subject: 'edge.b.*' }, to: 'b.$1' }
                       { stream: { account: EDGE, subject: edge.c } }
                       { service: { account: EDGE, subject: q.1 }, to: ask }
                       { service: { account: EDGE, subject: 'q.2.*' }, to: 'two.*' }
                       { service: { account: EDGE, subject: 'q.3.*' } } ]
            mappings { 'old.*': 'new.{{wildcard(1)}}', 'w.*': [ { dest: 'x.$1', weight: 40% } ] }
          }
        })",
                           release);
    pair.testbed.up();
    pair.passes();
    pair.edit("{ stream: { account: EDGE, subject: edge.c } }", "");
    pair.edit("to: ask", "to: asks");
    pair.edit("'new.", "'newer.");
    auto result = pair.refuses("disruptive-config-change", {"imports_and_mappings"});
    for (const auto* flow : {"APP imports stream edge.c from EDGE",
                             "APP imports service q.1 from EDGE as ask",
                             "APP maps old.* to new.{{wildcard(1)}}"})
      CHECK_MESSAGE(mentions(result, flow), result.text);
    pair.edit("40% } ]", "10% } ], orders: v2.orders");
    result = pair.refuses("disruptive-config-change", {"imports_and_mappings"});
    for (const auto* flow : {"APP maps w.* to x.$1 (40 %)", "APP maps orders to v2.orders"})
      CHECK_MESSAGE(mentions(result, flow), result.text);
  }
}

TEST_CASE("an upgrade does not remove authentication, a leaf node remote or the client port") {
  const auto remote = fmt::format("leafnodes {{ remotes: [ {{ url: 'nats://127.0.0.1:{}' }} ] }}",
                                  support::free_port());
  const RunningPair pair("authorization { token: secret }\n" + remote, "2.9");
  const auto port = pair.testbed.client_port("A");
  pair.testbed.up();
  pair.edit("authorization { token: secret }", "log_file: /no/such/directory/log");
  pair.edit(remote, fmt::format("client_advertise: 'a.example:{}'", port));
  const auto result = pair.testbed.natsctl({"check", pair.testbed.plan()});
  CAPTURE(result.text);
  for (const auto* key : {"authorization", "client_advertise", "leafnodes.remotes"})
    CHECK_MESSAGE(support::finds(result.text, "disruptive-config-change", key), key);
  CHECK(support::finds(result.text, "config-rejected", "A"));
  CHECK_FALSE(support::finds(result.text, "disruptive-config-change", "listen"));
  CHECK_FALSE(support::finds(result.text, "client-port-changes"));

  // Monitoring shows only the advertised address.
  pair.edit("a.example", "127.0.0.1");
  pair.edit(fmt::format("listen: \"127.0.0.1:{}\"", port),
            fmt::format("listen: \"127.0.0.1:{}\"", support::free_port()));
  pair.refuses("client-port-changes");
}

TEST_CASE("slow: changed permissions and limits are detected even if the file has an older mtime") {
  const RunningPair pair("no_auth_user: app\ninclude current/users.conf", "newest");
  const auto& testbed = pair.testbed;
  const auto accounts = [](const std::string& limits) {
    return "accounts { APP { users: [ { user: app } ], " + limits + " } }\n";
  };
  testbed.file("first/users.conf", accounts(""));
  testbed.file("second/users.conf", accounts("limits { max_payload: 1 }"));
  testbed.file("other.conf", testbed.config_of("A") + "\n" + accounts("limits { max_subs: 1 }"));
  fs::create_symlink("first", testbed.path("current"));
  testbed.up();
  pair.passes();
  SUBCASE("a symbolic link") {
    fs::remove(testbed.path("current"));
    fs::create_symlink("second", testbed.path("current"));
    pair.refuses("config-edited");
  }
  SUBCASE("a directory that is moved into place") {
    fs::rename(testbed.path("first"), testbed.path("old"));
    fs::rename(testbed.path("second"), testbed.path("first"));
    pair.refuses("config-edited");
  }
  SUBCASE("a copy that keeps the modification time") {
    const auto file = testbed.file("first/users.conf", accounts("limits { max_payload: 1 }"));
    fs::last_write_time(file, fs::last_write_time(testbed.path("second/users.conf")));
    pair.refuses("config-edited");
  }
  SUBCASE("a plan with a different config than the server uses") {
    testbed.change_plan("A.conf", "other.conf");
    const auto result = testbed.natsctl({"check", testbed.plan()});
    CHECK_MESSAGE(support::finds(result.text, "command-line-changes", "A"), result.text);
  }
}

TEST_CASE("since 2.11, rewriting a config with the same content does not count as an edit") {
  const RunningPair pair("include limits.conf\n", "newest");
  pair.testbed.file("limits.conf", "TOKENS: 20\nmax_sub_tokens: $TOKENS\n");
  pair.testbed.up();
  pair.edit("include", "include");
  pair.edit("20", "20", "limits.conf");
  pair.passes();
  pair.edit("20", "10", "limits.conf");
  pair.refuses("config-edited");
}

TEST_CASE("a system account without users is no change of the authentication") {
  for (const auto* series : {"2.10", "newest"}) {
    const RunningPair pair("accounts { SYS {} }\nsystem_account: SYS\n", series);
    pair.testbed.up();
    pair.passes();
  }
}

TEST_CASE("a renewed certificate keeps its key usages and a valid chain") {
  const support::Authority root;
  const support::Authority intermediate(&root);
  const auto clients = root.issue("clients", "server");
  const auto routes = root.issue("routes", "server");
  const auto install =
      [](const support::Certificate& at, const support::Authority& issuer, bool with_chain = true) {
        const auto issued = issuer.issue("next", "server");
        REQUIRE(base::write_file(
            at.cert,
            *base::read_file(issued.cert) + (with_chain ? *base::read_file(issuer.file()) : "")));
        fs::copy_file(issued.key, at.key, fs::copy_options::overwrite_existing);
      };
  install(clients, intermediate);
  auto options =
      RunningPair::options(fmt::format("tls {{ certs: [ {{ cert_file: {}, key_file: {} }} ] }}\n",
                                       clients.cert.string(),
                                       clients.key.string()),
                           "2.10");
  options.cluster = root.tls_block(routes);
  const e2e::Testbed testbed(options);
  testbed.up();
  const support::Authority successor(&root, "serverAuth");
  install(clients, successor);
  check_rotation_passes(testbed);
  install(clients, successor, false);
  check_rotation_refused(testbed, "certificate-invalid", "or is missing its chain");
  install(routes, successor);
  check_rotation_refused(
      testbed, "certificate-invalid", "routes.pem is missing the key usage clientAuth");
  root.shorten({successor.file(), successor.key_file()}, std::chrono::seconds(-1));
  install(clients, successor);
  check_rotation_refused(testbed, "certificate-invalid", "clients.pem expired on");
}

TEST_CASE("a certificate that clients or other servers would reject is not loaded") {
  const support::Authority authority;
  const support::Authority stranger;
  const auto clients = authority.issue("clients", "server");
  const auto routes = authority.issue("routes", "server");
  auto options = RunningPair::options(authority.tls_block(clients), "2.10");
  options.cluster = authority.tls_block(routes);
  const e2e::Testbed testbed(options);
  testbed.up();
  const auto refused = [&](const std::string& part) {
    const auto result = testbed.natsctl({"reload", "--yes", testbed.before()});
    CAPTURE(result.text);
    CHECK(result.exit_code == 3);
    CHECK(support::finds(result.text, "certificate-invalid", "A"));
    CHECK_MESSAGE(mentions(result, part), part);
  };
  const auto replace_by_stranger = [&](const support::Certificate& certificate) {
    const auto other = stranger.issue("other", "server");
    fs::copy_file(other.cert, certificate.cert, fs::copy_options::overwrite_existing);
    fs::copy_file(other.key, certificate.key, fs::copy_options::overwrite_existing);
  };
  authority.shorten(clients, std::chrono::seconds(-1));
  refused("clients.pem expired on");
  authority.issue("clients", "server", {}, "elsewhere");
  refused("is missing DNS:localhost");
  replace_by_stranger(clients);
  replace_by_stranger(routes);
  testbed.file("before.yaml",
               *base::read_file(testbed.before()) +
                   fmt::format("auth: {{ ca: {} }}\n", authority.file().string()));
  refused("clients.pem is not signed by a CA in");
  refused("routes.pem is not signed by a CA in");
}

TEST_CASE("certificates of the other listeners are compared with those in use") {
  const support::Authority authority;
  const support::Authority stranger;
  const auto block = [&](const std::string& key, const std::string& more = {}) {
    return fmt::format("{} {{ listen: 127.0.0.1:{}\n{}{}}}\n",
                       key,
                       support::free_port(),
                       more,
                       authority.tls_block(authority.issue(key, "server")));
  };
  auto options = RunningPair::options("", "2.10");
  options.cluster = authority.tls_block(authority.issue("cluster", "server"));
  const e2e::Testbed testbed(options);
  testbed.file("A.conf", testbed.config_of("A") + block("leafnodes") + block("websocket"));
  testbed.up();
  for (const std::string key : {"cluster", "leafnodes", "websocket"}) {
    authority.issue(key, "server", {}, "elsewhere");
    check_rotation_refused(testbed, "certificate-invalid", key + ".pem is missing DNS:localhost");
    authority.issue(key, "renewed");
    check_rotation_passes(testbed);
  }
  const auto own = authority.issue("leafnodes", "server");
  const auto other = stranger.issue("other", "server");
  fs::copy_file(other.cert, own.cert, fs::copy_options::overwrite_existing);
  fs::copy_file(other.key, own.key, fs::copy_options::overwrite_existing);
  check_rotation_refused(
      testbed, "certificate-invalid", "leafnodes.pem is signed by a different CA");
}

TEST_CASE("a client CA can be added, but removing one is a risk that must be accepted") {
  const support::Authority authority;
  const support::Authority second;
  const auto client = authority.issue("client", "client");
  auto options = RunningPair::options(
      authority.tls_block(authority.issue("server", "server"), "verify: true"), "2.10");
  options.plan = fmt::format("auth: {{ ca: {}, cert: {}, key: {} }}\n",
                             authority.file().string(),
                             client.cert.string(),
                             client.key.string());
  const e2e::Testbed testbed(options);
  testbed.up();
  const auto rotate_to = [&](const std::string& authorities) {
    REQUIRE(base::write_file(authority.file(), authorities));
    return testbed.natsctl({"reload", "--yes", testbed.before()});
  };
  const auto first = *base::read_file(authority.file());
  auto result = rotate_to(first + *base::read_file(second.file()));
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  REQUIRE(base::write_file(authority.file(), *base::read_file(authority.file())));
  check_rotation_passes(testbed);  // the same authorities in a new file
  result = rotate_to(first);
  CHECK(result.exit_code == 3);
  CHECK_MESSAGE(support::problem_ids(result.text) == support::Ids{"certificate-change"},
                result.text);
}

TEST_CASE("a CA bundle that no longer includes the CA of the clients is not loaded") {
  const support::Authority authority;
  const support::Authority of_clients;
  const auto server = authority.issue("server", "server");
  const auto client = of_clients.issue("client", "client");
  auto options = RunningPair::options(of_clients.tls_block(server, "verify: true"), "2.10");
  options.plan = fmt::format("auth: {{ ca: {}, cert: {}, key: {} }}\n",
                             authority.file().string(),
                             client.cert.string(),
                             client.key.string());
  const e2e::Testbed testbed(options);
  testbed.up();
  check_rotation_passes(testbed);
  fs::copy_file(authority.file(), of_clients.file(), fs::copy_options::overwrite_existing);
  check_rotation_refused(testbed, "certificate-invalid", "client.pem is not signed by a CA");
}

TEST_CASE("a store that is no longer at its path is refused") {
  auto options = RunningPair::options("", "2.10");
  options.members = {"A"};
  options.jetstream = true;
  const e2e::Testbed testbed(options);
  const auto config = testbed.config_of("A");
  testbed.file("A.conf", config.substr(0, config.find("cluster {")));
  testbed.up();
  e2e::JetStreamClient({testbed.urls()}).make_stream("ORDERS", 1);
  fs::rename(testbed.path("jetstream/A"), testbed.path("jetstream/moved"));
  const auto result = testbed.natsctl({"check", testbed.before()});
  CHECK_MESSAGE(support::finds(result.text, "store-missing", "A"), result.text);
}

TEST_SUITE_END();
