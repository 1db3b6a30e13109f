// SPDX-License-Identifier: Apache-2.0

// `natsctl reload` and its rollback, with real servers on this host.
#include "base/files.h"
#include "base/text.h"
#include "net/certificate.h"
#include "tests/support/certificates.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

namespace {

namespace fs = std::filesystem;
using e2e::CommandOutput;
using support::Release;

constexpr const char* kUsers = "authorization { users: [ { user: app, password: first-word } ] }\n";

e2e::TestbedOptions options_for(const Release& release, const std::string& config = {}) {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = options.to = release;
  options.users = config;
  return options;
}

// Three servers whose configs are edited in place, or as copies in the directory "new".
struct Servers {
  e2e::TestbedOptions options;
  e2e::Testbed testbed{options};

  std::string config(const std::string& node) const {
    return *base::read_file(testbed.path(node + ".conf"));
  }

  // `from` may be empty, to append. `directory`: "" or "new/".
  void edit(const std::string& directory, const std::string& from, const std::string& to) const {
    for (const auto& node : options.members) {
      testbed.file(
          directory + node + ".conf",
          from.empty() ? config(node) + to + "\n" : base::replace_all(config(node), from, to));
    }
  }

  CommandOutput reload(std::vector<std::string> words = {}) const {
    words.insert(words.begin(), {"reload", "--yes", testbed.before()});
    return testbed.natsctl(words);
  }

  std::string new_configs() const { return testbed.path("new/{node}.conf"); }

  CommandOutput reload_new() const { return reload({"--config", new_configs()}); }

  bool all_have(const std::string& key, std::int64_t value) const {
    return std::ranges::all_of(options.members, [&](const auto& node) {
      return testbed.varz(node)[key].integer() == value;
    });
  }

  std::unique_ptr<net::NatsConnection> connect(const std::string& login,
                                               const std::string& node) const {
    net::ConnectSettings settings;
    settings.servers = {fmt::format("nats://{}@127.0.0.1:{}", login, testbed.client_port(node))};
    settings.name = "till";
    auto connection = net::NatsConnection::open(settings);
    return connection ? *std::move(connection) : nullptr;
  }

  std::map<std::string, std::string> load_times() const {
    std::map<std::string, std::string> times;
    for (const auto& node : options.members)
      times[node] = testbed.varz(node)["config_load_time"].text();
    return times;
  }
};

// Their routes have TLS and the password first-word.
struct SecuredRoutes {
  support::Authority authority;
  Servers servers{secured(authority)};

  SecuredRoutes() {
    servers.edit("", "nats://", "nats://route:first-word@");
    servers.testbed.up();
  }

  // After rejected logins, the route pool of 2.10.27 stayed incomplete in 2 of 15 trials without natsctl.
  static e2e::TestbedOptions secured(const support::Authority& authority) {
    auto options = options_for(Release::real("newest"));
    options.cluster = "authorization { user: route, password: first-word }\n" +
                      authority.tls_block(authority.issue("routes", "server"));
    return options;
  }
};

e2e::TestbedOptions single_server(const std::string& config = {}, bool jetstream = false) {
  auto options = options_for(Release::real("newest"), config);
  options.members = {"A"};
  options.jetstream = jetstream;
  return options;
}

void check_succeeded(const CommandOutput& result) {
  CHECK_MESSAGE(result.exit_code == 0, result.text);
}

void check_refused(const CommandOutput& result, const std::string& id) {
  CHECK_MESSAGE(result.exit_code == 3, result.text);
  CHECK_MESSAGE(support::finds(result.text, id), result.text);
}

}  // namespace

TEST_SUITE_BEGIN("e2e: reload");

TEST_CASE("slow: in-place edits are applied by reload or else by restart, and refused if invalid") {
  for (const auto& release : {Release::broker(), Release::real("2.10")}) {
    CAPTURE(release.version);
    const Servers servers{options_for(release)};
    const auto& testbed = servers.testbed;
    testbed.up();
    const auto first = testbed.server_ids();
    CHECK(servers.reload().has("Nothing to do"));
    servers.edit("", "", "max_payload: 2000000");
    const auto reloaded = servers.reload();
    check_succeeded(reloaded);
    CHECK_MESSAGE(reloaded.has("max_payload: 1048576 → 2000000"), reloaded.text);
    CHECK(reloaded.has("undo     none"));
    CHECK_FALSE(reloaded.has("add-temp-node"));
    CHECK(testbed.server_ids() == first);
    CHECK(servers.all_have("max_payload", 2000000));
    CHECK(testbed.natsctl({"rollback", "--yes"}).has("did not back up the old files"));

    // Monitoring does not show this key, so only the server knows that it needs a restart.
    testbed.file("B.conf", servers.config("B") + "max_closed_clients: 77\n");
    const auto stopped = servers.reload();
    CHECK_MESSAGE(support::ended_with(stopped, run::Reason::step_failed), stopped.text);
    CHECK(stopped.has("--accept restart-required"));
    CHECK(testbed.server_ids() == first);
    check_succeeded(servers.reload({"--accept", "restart-required"}));
    CHECK(testbed.server_ids().at("A") == first.at("A"));
    CHECK(testbed.server_ids().at("B") != first.at("B"));

    const auto times = servers.load_times();
    servers.edit("", "", "max_playload: 1024");
    check_refused(servers.reload(), "config-rejected");
    CHECK(servers.load_times() == times);
  }
}

TEST_CASE("new files keep the mode of the old ones, which a rollback restores") {
  const Servers servers{options_for(Release::real("newest"), "include users.conf")};
  const auto& testbed = servers.testbed;
  const auto users = testbed.file("users.conf", kUsers);  // of all three servers
  const auto mode = fs::perms::owner_read | fs::perms::group_read;
  fs::permissions(users, mode);
  testbed.up();
  const auto ids = testbed.server_ids();
  const std::vector<std::string> directory = {"--config", testbed.path("new")};
  testbed.file("new/user.conf", kUsers);
  check_refused(servers.reload(directory), "file-not-used");
  fs::remove(testbed.path("new/user.conf"));
  testbed.file("new/users.conf", "authorisation { user: app }");
  check_refused(servers.reload(directory), "config-rejected");
  CHECK(*base::read_file(users) == kUsers);

  testbed.file("new/users.conf",
               base::replace_all(kUsers, "[", "[ { user: bob, password: second-word },"));
  const auto applied = servers.reload(directory);
  check_succeeded(applied);
  CHECK(applied.has("authorization.users.bob: added"));
  CHECK_FALSE(applied.has("-word"));
  CHECK(base::read_or_empty(testbed.newest_run() / "journal.jsonl").find("-word") ==
        std::string::npos);
  CHECK(fs::status(users).permissions() == mode);
  for (const auto& node : servers.options.members)
    CHECK(servers.connect("bob:second-word", node));
  CHECK(servers.reload(directory).has("Nothing to do"));

  check_succeeded(testbed.natsctl({"rollback", "--yes"}));
  CHECK(*base::read_file(users) == kUsers);
  for (const auto& node : servers.options.members)
    CHECK_FALSE(servers.connect("bob:second-word", node));
  CHECK(testbed.natsctl({"rollback", "--yes"}).has("Nothing to do"));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE("slow: a server that fails with its new config gets the old one back") {
  const Servers servers{options_for(Release::real("2.10"))};
  const auto& testbed = servers.testbed;
  testbed.up();
  // The address is valid, but not one of this host.
  servers.edit("new/", "", "max_pending: 99000000");
  testbed.file("new/D.conf",
               servers.config("D") +
                   fmt::format("leafnodes {{ listen: '192.0.2.1:{}' }}\n", support::free_port()));
  const auto failed = servers.reload_new();
  CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  CHECK(servers.config("D") == testbed.config_of("D"));
  CHECK(testbed.answers("D"));
  CHECK(testbed.varz("A")["max_pending"].integer() == 99000000);
  CHECK(failed.has("natsctl rollback"));
  // A later change does not cost the copies of this one.
  const auto run = testbed.newest_run().filename().string();
  servers.edit("new/", "", "debug: false");
  check_succeeded(servers.reload_new());
  CHECK(testbed.natsctl({"rollback", run, "--yes"}).has("changed-since"));
  check_succeeded(testbed.natsctl({"rollback", run, "--yes", "--accept", "changed-since"}));
  CHECK(servers.all_have("max_pending", 64 << 20));
}

TEST_CASE("a client lockout is reported in advance, or stops the run after the first server") {
  const Servers servers{options_for(Release::real("2.10"), kUsers)};
  servers.testbed.up();
  const auto client = servers.connect("app:first-word", "A");
  const auto second = servers.connect("app:first-word", "B");
  const auto third = servers.connect("app:first-word", "D");
  servers.edit("new/", "first-word", "second-word");
  const auto named = servers.reload_new();
  check_refused(named, "disruptive-config-change");
  CHECK(named.has("till"));
  servers.edit("", "first-word", "second-word");
  const auto times = servers.load_times();
  check_refused(servers.reload(), "disruptive-config-change");
  servers.edit("", "second-word", "'$2a$11$" + std::string(53, 'a') + "'");  // cannot be tried
  const auto stopped = servers.reload();
  CHECK_MESSAGE(support::ended_with(stopped, run::Reason::step_failed), stopped.text);
  CHECK(stopped.has("till"));
  const auto now = servers.load_times();
  CHECK(std::ranges::count_if(
            now, [&](const auto& node) { return node.second != times.at(node.first); }) == 1);
}

TEST_CASE("slow: a rehearsal raises every risk of the reload, or says that it skips that change") {
  struct Change {
    std::string from;
    std::string to;
    std::string skipped = {};  // what the rehearsal says instead of raising the risk
  };

  auto options = options_for(Release::real("newest"), R"(accounts {
    APP { jetstream: enabled, users: [ { user: app, password: first-word } ], exports: [ { stream: news } ] }
    LOG { users: [ { user: log, password: log-word } ], imports: [ { stream: { account: APP, subject: news } } ] }
  }
)");
  options.jetstream = true;
  const Servers servers{options};
  const auto& testbed = servers.testbed;
  testbed.up();
  const auto client = servers.connect("app:first-word", "A");
  REQUIRE(client->subscribe("news", "", [](const auto&) {}));
  for (const auto& [subject, data] :
       {std::pair("$JS.API.STREAM.CREATE.ORDERS", R"({"name":"ORDERS"})"), {"ORDERS", "1"}})
    support::eventually(subject, [&, &subject = subject, &data = data] {
      const auto response = client->request(subject, data, std::chrono::seconds(2));
      return response && response->data.find("error") == std::string::npos;
    });
  const std::string snapshot = testbed.path("cluster.json");
  check_succeeded(testbed.natsctl({"discover", testbed.before(), "--snapshot", snapshot}));
  CHECK(base::read_or_empty(snapshot).find("-word") == std::string::npos);

  for (const auto& change :
       std::vector<Change>{{"user: app", "user: ap"},
                           {"APP", "SHOP"},
                           {"first-word", "first-word, permissions: { sub: '_INBOX.>' }"},
                           {"first-word", "first-word, permissions: { pub: other }"},
                           {"jetstream: enabled, users", "users"},
                           {"subject: news }", "subject: news }, prefix: old"},
                           {"", "max_payload: 1KB"},
                           {"", "max_paylod: 2MB"},
                           {"first-word", "second-word", "secrets"},
                           {"jetstream {", "jetstream { key: a-word,", ""},
                           {"/jetstream/", "/other/", "paths"},
                           {"user: log", "user: unused"}}) {
    CAPTURE(change.to);
    servers.edit("new/", change.from, change.to);
    const auto reload = servers.reload({"--config", servers.new_configs(), "--dry-run"});
    const auto rehearsal = testbed.natsctl({"rehearse",
                                            testbed.before(),
                                            "--snapshot",
                                            snapshot,
                                            "--config",
                                            servers.new_configs(),
                                            "--from-binary",
                                            options.from.binary});
    CAPTURE(reload.text);
    CAPTURE(rehearsal.text);
    if (change.skipped.empty()) {
      CHECK(support::problem_ids(rehearsal.text) == support::problem_ids(reload.text));
      CHECK(rehearsal.exit_code == reload.exit_code);
    } else {
      CHECK(reload.exit_code == run::kRefused);
      CHECK(rehearsal.text.find(change.skipped, rehearsal.text.find("not exercised:")) !=
            std::string::npos);
    }
  }
}

TEST_CASE("slow: a leaf node that would be locked out is reported") {
  for (const auto* release : {"2.9", "2.10", "newest"}) {
    CAPTURE(release);
    auto options = options_for(Release::real(release), kUsers);
    options.members = {"A"};
    const Servers servers{options};
    const auto port = support::free_port();
    servers.edit("", "", fmt::format("leafnodes {{ listen: '127.0.0.1:{}' }}", port));
    servers.testbed.up();
    support::ServerSettings settings;
    settings.release = options.from;
    settings.config = fmt::format(
        "leafnodes {{ remotes: [ {{ url: 'nats://app:first-word@127.0.0.1:{}' }} ] }}\n", port);
    const support::ServerProcess leaf(std::move(settings));
    support::eventually("it is connected", [&] { return servers.all_have("leafnodes", 1); });
    servers.edit("new/", "[", "[ ");
    check_succeeded(servers.reload_new());
    servers.edit("new/", "first-word", "second-word");
    check_refused(servers.reload_new(), "disruptive-config-change");
    servers.edit("", "user: app", "user: other");
    check_refused(servers.reload(), "disruptive-config-change");
  }
}

TEST_CASE_FIXTURE(
    SecuredRoutes,
    "slow: a new route password is reloaded on all servers at once, never one at a time") {
  const auto& testbed = servers.testbed;
  const auto ids = testbed.server_ids();
  servers.edit("", "", "debug: false");
  CHECK_FALSE(servers.reload().has("all at once"));
  servers.edit("new/", "password: first-word", "password: second-word");
  check_refused(servers.reload_new(), "route-credentials-differ");
  servers.edit("new/", "first-word", "second-word");
  testbed.file("new/D.conf", base::replace_all(servers.config("D"), "first-word", "third-word"));
  const auto undone =
      servers.reload({"--config", servers.new_configs(), "--accept", "route-credentials-differ"});
  CHECK_MESSAGE(support::ended_with(undone, run::Reason::step_failed), undone.text);
  CHECK(servers.all_have("remotes", 2));
  CHECK(servers.config("A").find("second-word") == std::string::npos);

  servers.edit("", "first-word", "second-word");
  check_refused(testbed.natsctl({"restart", "--yes", testbed.before()}), "route-auth-rejected");
  const auto applied = servers.reload();
  check_succeeded(applied);
  CHECK(applied.has("all at once"));
  CHECK(servers.all_have("remotes", 2));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE_FIXTURE(SecuredRoutes,
                  "slow: the mesh recovers if natsctl is killed during a route password reload") {
  const auto& testbed = servers.testbed;
  const auto times = servers.load_times();
  servers.edit("", "first-word", "second-word");
  // natsctl runs its host script as: sh -c SCRIPT natsctl RIGHTS DIR VERB.
  const auto shell = testbed.file("bin/sh", R"(#!/bin/sh
[ "$6" = signal ] || exec /bin/sh "$@"
case $5 in */A) /bin/sh "$@"; kill -9 $PPID ;; *) while kill -0 $PPID; do sleep 0.1; done ;; esac
)");
  fs::permissions(shell, fs::perms::owner_all);
  {
    const support::ScopedVariable path("PATH", testbed.path("bin").string() + ":/usr/bin:/bin");
    const auto killed = servers.reload();
    REQUIRE_MESSAGE(killed.exit_code == 128 + 9, killed.text);
  }
  support::eventually("all servers have reloaded, and have their routes", [&] {
    const auto now = servers.load_times();
    return now.at("B") != times.at("B") && now.at("D") != times.at("D") &&
           servers.all_have("remotes", 2);
  });
  check_succeeded(servers.reload());
}

TEST_CASE("slow: a CA is rotated in three steps without a risk") {
  const support::Authority first;
  const support::Authority second;
  auto options = options_for(Release::real("2.10"));
  Servers servers{options};
  const auto& testbed = servers.testbed;
  const auto issue = [&](const support::Authority& authority, const std::string& directory) {
    const auto issued = authority.issue("server", "server");
    testbed.file(directory + "cert.pem", *base::read_file(issued.cert));
    testbed.file(directory + "key.pem", *base::read_file(issued.key));
    return *net::certificate_in(*base::read_file(issued.cert));
  };
  const auto trust = [&](const std::string& authorities, const std::string& directory) {
    testbed.file(directory + "ca.pem", authorities);
  };
  const auto tls = fmt::format(
      "tls {{ cert_file: '{0}cert.pem', key_file: '{0}key.pem', ca_file: '{0}ca.pem' }}\n",
      testbed.path("").string());
  issue(first, "");
  trust(*base::read_file(first.file()), "");
  servers.edit("", "cluster {", tls + "cluster { " + tls);
  testbed.up();
  const auto ids = testbed.server_ids();
  const std::vector<std::string> directory = {"--config", testbed.path("new")};
  issue(second, "new/");
  check_refused(servers.reload(directory), "certificate-invalid");
  fs::remove_all(testbed.path("new"));

  trust(*base::read_file(first.file()) + *base::read_file(second.file()), "new/");
  check_succeeded(servers.reload(directory));
  const auto expected = issue(second, "new/");
  const auto result = servers.reload(directory);
  check_succeeded(result);
  CHECK(result.has("file key.pem: changed"));
  CHECK(result.has("certificate expires on " + expected.expires_at));
  trust(*base::read_file(second.file()), "new/");
  check_succeeded(servers.reload(directory));
  CHECK(net::served_tls(plan::Address{"127.0.0.1", testbed.client_port("D")})->certificate ==
        expected);
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE("slow: an encryption change is an error only if the store could not be opened") {
  for (const std::string cipher : {"aes", "chacha"}) {
    CAPTURE(cipher);
    auto options = options_for(Release::real("newest"));
    options.jetstream = true;
    const Servers servers{options};
    const auto& testbed = servers.testbed;
    servers.edit("", "jetstream {", "jetstream { key: first-word, cipher: " + cipher + ",");
    testbed.up();
    e2e::JetStreamClient(base::split(testbed.urls(), ',')).make_stream("ORDERS", 3);
    const auto ids_with = [&](const std::string& from, const std::string& to) {
      servers.edit("new/", from, to);
      return support::problem_ids(
          servers.reload({"--config", servers.new_configs(), "--dry-run"}).text);
    };
    CHECK_FALSE(ids_with("cipher: " + cipher, cipher == "aes" ? "cipher: chacha" : "cipher: aes")
                    .contains("wrong-store-key"));
    if (cipher == "chacha") continue;  // it has been opened, and the rest does not depend on it
    CHECK(ids_with("first-word", "second-word").contains("wrong-store-key"));
    CHECK(ids_with("first-word", "second-word, prev_key: first-word").contains("wrong-store-key"));
    CHECK(ids_with("key: first-word,", "").contains("wrong-store-key"));
    CHECK(ids_with("cluster {", "# cluster {").contains("streams-orphaned"));
    servers.edit("", "first-word", "second-word");
    const auto refused =
        testbed.natsctl({"restart", "--yes", "--accept", "config-edited", testbed.before()});
    check_refused(refused, "wrong-store-key");
    CHECK_FALSE(refused.has("-word"));
    const auto unreadable = testbed.path("jetstream/A/jetstream/$G/streams/ORDERS/meta.key");
    fs::remove(unreadable);
    fs::create_directory(unreadable);
    const auto unknown = testbed.natsctl({"check", testbed.before(), "--playbook", "restart"});
    CHECK_MESSAGE(support::finds(unknown.text, "store-key-unverified", "A"), unknown.text);
  }
}

TEST_CASE("a standalone server with streams is not allowed to join a cluster or change its store") {
  auto options = options_for(Release::real("2.10"));
  options.members = {"A"};
  options.jetstream = true;
  const Servers servers{options};
  const auto& testbed = servers.testbed;
  servers.edit("", "cluster {", "# cluster {");
  testbed.up();
  e2e::JetStreamClient({testbed.urls()}).make_stream("ORDERS", 1);
  servers.edit("new/", "jetstream/A", "other/A");
  check_refused(servers.reload_new(), "store-not-persistent");
  servers.edit("", "# cluster {", "cluster {");
  check_refused(servers.reload(), "streams-orphaned");
  check_refused(testbed.natsctl({"restart", "--yes", testbed.before()}), "streams-orphaned");
}

TEST_CASE("a reload that is still in progress pauses the run, and restarts nothing") {
  auto options = single_server();
  options.gate_timeout = "6s";
  const Servers servers{options};
  const auto& testbed = servers.testbed;
  testbed.up();
  const auto ids = testbed.server_ids();
  // The server blocks until someone reads its new PID file.
  const auto pipe = testbed.path("pid").string();
  REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
  servers.edit("new/", "", "pid_file: " + pipe);
  const auto paused = servers.reload_new();
  CHECK_MESSAGE(paused.has("neither applied nor rejected"), paused.text);
  const base::Descriptor reader(::open(pipe.c_str(), O_RDWR | O_CLOEXEC));
  check_succeeded(testbed.natsctl({"resume"}));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE("a server that crashes in a reload is reported, and started with its previous config") {
  const Servers servers{single_server()};
  const auto& testbed = servers.testbed;
  testbed.manual_start("A", servers.options.from.binary);
  support::eventually("it runs", [&] { return testbed.answers("A"); });
  servers.edit("new/", "", "log_file: /");
  const auto failed = servers.reload_new();
  CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  CHECK(failed.has("A crashed during the reload"));
  CHECK(failed.has("error opening file"));
  CHECK(servers.config("A") == testbed.config_of("A"));
  CHECK(testbed.answers("A"));
}

TEST_CASE("a change that a reload cannot undo is undone by a restart") {
  auto options = options_for(Release::real("newest"), kUsers);
  options.jetstream = true;
  const Servers servers{options};
  const auto& testbed = servers.testbed;
  servers.edit("", "", "jetstream { max_file_store: 100MB }");
  for (const auto& node : options.members)
    testbed.file(node + ".conf",
                 base::replace_all(servers.config(node),
                                   "100MB",
                                   "100MB, store_dir: " + testbed.path("store" + node).string()));
  testbed.up();
  const auto ids = testbed.server_ids();
  const auto client = servers.connect("app:first-word", "A");
  servers.edit("new/", "first-word", "'$2a$04$" + std::string(53, 'a') + "'");
  for (const auto& node : options.members) {
    const auto file = "new/" + node + ".conf";
    testbed.file(file, base::replace_all(*base::read_file(testbed.path(file)), "100MB", "200MB"));
  }
  // No check can compare the hash, and no reload can lower the limit again.
  const auto failed = servers.reload_new();
  CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  CHECK(testbed.server_ids().at("A") != ids.at("A"));
  CHECK(testbed.server_ids().at("B") == ids.at("B"));
  CHECK(servers.connect("app:first-word", "A"));
}

TEST_CASE("a rollback fails if the hosts have pruned its backup") {
  const Servers servers{single_server()};
  const auto& testbed = servers.testbed;
  testbed.up();
  std::string first;
  for (const auto* line : {"ping_max: 3", "ping_max: 4", "ping_max: 5"}) {
    servers.edit("new/", "", line);
    // This plan names the next version.
    check_succeeded(
        testbed.natsctl({"reload",
                         "--yes",
                         testbed.file("next.yaml",
                                      base::replace_all(*base::read_file(testbed.before()),
                                                        "version: " + servers.options.from.version,
                                                        "version: 2.99.0")),
                         "--config",
                         servers.new_configs()}));
    if (first.empty()) first = testbed.newest_run().filename();
  }
  CHECK(testbed.natsctl({"report"}).has("ping_max: 4 → 5"));
  const auto failed = testbed.natsctl({"rollback", first, "--yes"});
  CHECK_MESSAGE((failed.exit_code != 0 && failed.has("no backup")), failed.text);
  check_succeeded(testbed.natsctl({"rollback", "--yes"}));
  CHECK(testbed.natsctl({"runs"}).has("rollback"));
}

TEST_CASE("a subscription that a server removes unexpectedly stops the run after that server") {
  Servers servers{options_for(Release::real("2.10"), kUsers)};
  auto& testbed = servers.testbed;
  testbed.up();
  servers.edit("", "first-word", "first-word, permissions: { sub: other }");
  const auto times = servers.load_times();
  testbed.kill_at("suspend step_started A/reload-config");
  const auto natsctl = testbed.start_natsctl({"reload", "--yes", testbed.before()});
  natsctl->wait_until_suspended();
  const auto client = servers.connect("app:first-word", "A");
  REQUIRE(client->subscribe("news", "", [](const auto&) {}));
  REQUIRE(client->flush(std::chrono::minutes(1)));
  natsctl->signal(SIGCONT);
  const auto stopped = natsctl->wait();
  CHECK_MESSAGE(support::ended_with(stopped, run::Reason::step_failed), stopped.text);
  CHECK(stopped.has("till"));
  CHECK(servers.load_times().at("B") == times.at("B"));
}

// These releases leave out the service imports of a new account until the next reload.
TEST_CASE("the service import of an added account works after one command") {
  const std::string bank =
      "BANK { users: [{ user: bank, password: p }], exports: [{ service: pay }] }";
  Servers servers{options_for(Release::real("2.10"), "accounts { " + bank + " }\n")};
  servers.testbed.up();
  const auto service = servers.connect("bank:p", "A");
  REQUIRE(service->subscribe("pay", "", [&](const net::Message& request) {
    static_cast<void>(service->publish(request.reply, "paid"));
  }));
  REQUIRE(service->flush(std::chrono::minutes(1)));

  servers.edit("new/",
               bank,
               bank +
                   ", SHOP { users: [{ user: shop, password: p }], imports: [{ service: { account: "
                   "BANK, subject: pay } }] }");
  const auto added = servers.reload_new();
  check_succeeded(added);
  for (const auto& node : servers.options.members)
    CHECK(servers.connect("shop:p", node)->request("pay", "", std::chrono::seconds(30)));

  servers.edit("new/", "", "max_connections: 70000");
  const auto unrelated = servers.reload_new();
  check_succeeded(unrelated);
  CHECK_FALSE(unrelated.has("second reload"));
}

TEST_CASE("JetStream is enabled on a running cluster, even if the first run is killed") {
  Servers servers{options_for(Release::real("newest"))};
  auto& testbed = servers.testbed;
  testbed.up();
  for (const auto& node : servers.options.members)
    testbed.file(
        node + ".conf",
        servers.config(node) + fmt::format("jetstream {{ store_dir: '{}', max_file: 1GB }}\n",
                                           testbed.path(node).string()));
  check_refused(testbed.natsctl({"restart", "--yes", testbed.before()}), "jetstream-needs-reload");
  e2e::run_until(testbed, {"reload", "--yes", testbed.before()}, "after step_started B/wait");
  check_succeeded(servers.reload());
  e2e::JetStreamClient client(base::split(testbed.urls(), ','));
  client.make_stream("ORDERS", 3);

  servers.edit("", "jetstream {", "# jetstream {");
  check_refused(servers.reload({"--accept", "disruptive-config-change"}), "jetstream-in-use");
  client.api("STREAM.DELETE.ORDERS");
  check_succeeded(servers.reload({"--accept", "disruptive-config-change"}));
  CHECK(testbed.varz("A")["jetstream"].fields().empty());
}

TEST_CASE("a certificate outside the config directory is found by its name") {
  const support::Authority authority;
  const auto old = authority.issue("server", "server");
  const Servers servers{single_server(authority.tls_block(old))};
  const auto& testbed = servers.testbed;
  testbed.up();
  const auto renewed = authority.issue("renewed", "server");
  testbed.file("new" / old.cert.filename(), *base::read_file(renewed.cert));
  testbed.file("new" / old.key.filename(), *base::read_file(renewed.key));
  check_succeeded(servers.reload({"--config", testbed.path("new")}));
  CHECK(*base::read_file(old.cert) == *base::read_file(renewed.cert));
}

TEST_CASE("--edit opens shared files once, keeps a failed edit, and detects a conflict") {
  const support::Authority authority;
  const Servers servers{options_for(
      Release::real("newest"),
      "include shared.conf\n" + authority.tls_block(authority.issue("server", "server")))};
  const auto& testbed = servers.testbed;
  const auto shared = testbed.file("shared.conf", "ping_max: 3\n");
  testbed.up();
  const auto edit = [&](const std::string& script) {
    const support::ScopedVariable editor("VISUAL", "sh " + testbed.file("editor", script));
    return servers.reload({"--edit"});
  };
  const auto untouched =
      edit(R"sh(echo "$# files:" $(stat -c %a "$@" "${1%/*}"); echo "${1%/*}" >"$0.draft")sh");
  CHECK_MESSAGE(untouched.has("4 files: 600 600 600 600 700"), untouched.text);
  const fs::path draft(base::trim(*base::read_file(testbed.path("editor.draft"))));
  CHECK_FALSE(fs::exists(draft));

  check_refused(edit(R"(sed -i 's/ping_max: 3/pong_max: 4/' "$@")"), "config-rejected");
  check_succeeded(edit(R"(sed -i s/pong_max/ping_max/ "$@")"));
  CHECK(servers.all_have("ping_max", 4));
  CHECK_FALSE(fs::exists(draft));

  const auto conflict =
      edit(R"(sed -i 's/ping_max: 4/ping_max: 5/' "$@"; echo '# theirs' >>)" + shared);
  CHECK_MESSAGE((conflict.exit_code == 3 && conflict.has("conflict")), conflict.text);
  check_succeeded(edit(R"(sed -i 's/ping_max: 4/ping_max: 6/' "$@")"));
  CHECK(*base::read_file(shared) == "ping_max: 6\n# theirs\n");
  check_succeeded(testbed.natsctl({"rollback", "--yes"}));
  CHECK(servers.all_have("ping_max", 4));
}

TEST_SUITE_END();
