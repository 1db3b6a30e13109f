// SPDX-License-Identifier: Apache-2.0

// Problems of the next server start must be detected while the servers still run: config files that
// changed since they were loaded, and hosts that lack required resources.
#include "base/process.h"
#include "net/nats_connection.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

TestbedOptions three_with_jetstream() {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
  options.accepted = {"no-rollback"};
  return options;
}

std::vector<std::string> urls_of(const Testbed& testbed) {
  std::vector<std::string> urls;
  for (const auto* node : {"A", "B", "D"})
    urls.push_back(fmt::format("nats://127.0.0.1:{}", testbed.client_port(node)));
  return urls;
}

void change_config(const Testbed& testbed,
                   const std::string& node,
                   const std::string& from,
                   const std::string& to) {
  auto text = testbed.config_of(node);
  const auto at = text.find(from);
  REQUIRE(at != std::string::npos);
  testbed.file(node + ".conf", text.replace(at, from.size(), to));
}

void restore_configs(const Testbed& testbed) {
  for (const std::string node : {"A", "B", "D"})
    testbed.file(node + ".conf", testbed.config_of(node));
}

// Returns the IDs and subjects of the problems that the command prints: "config-change:listen".
// Checks that it is refused before any server is changed.
support::Ids refusals_of(const Testbed& testbed, const std::vector<std::string>& words) {
  const auto ids = testbed.server_ids();
  const auto result = testbed.natsctl(words);
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(testbed.server_ids() == ids);
  support::Ids found;
  for (const auto& finding : support::printed_findings(result.text)) {
    if (finding.severity != findings::Severity::note)
      found.insert(finding.id + ":" + finding.subject);
  }
  return found;
}

// Starts the servers with a stream that reserves 50 MB, and waits until `check` passes: the
// replicas of a new stream take a moment to become current.
void start_with_stream(const Testbed& testbed) {
  testbed.up();
  JetStreamClient client(urls_of(testbed));
  client.make_stream("ORDERS", 3, R"({"max_bytes":50000000})");
  REQUIRE(client.publish("ORDERS.1"));
  testbed.accept({"duplicate-messages"});
  support::eventually(
      "check passes",
      [&] {
        return testbed.natsctl({"check", testbed.plan()}).exit_code == 0;
      },
      std::chrono::seconds(60));
}

}  // namespace

TEST_SUITE("e2e: next start") {
  TEST_CASE("slow: edited permissions and passwords in an included file do not pass unnoticed") {
    TestbedOptions options;
    options.from = Release::real("2.10");
    options.to = Release::real("newest");
    options.users = "include users.conf\nno_auth_user: app\n";
    const Testbed testbed(options);
    const auto write_user = [&](const std::string& fields) {
      return testbed.file(
          "users.conf",
          "authorization { users: [ { user: app }, { user: billing, " + fields + " } ] }\n");
    };
    const auto edit_user = [&](const std::string& fields) {  // times are compared in whole seconds
      std::filesystem::last_write_time(write_user(fields),
                                       std::chrono::file_clock::now() + std::chrono::seconds(1));
    };
    write_user("password: right");
    testbed.up();
    const auto billing = net::NatsConnection::open(
        {.servers = {fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))},
         .name = "billing",
         .auth = {.user = "billing", .password = {.file = testbed.file("password", "right\n")}},
         .events = {}});
    REQUIRE(billing);

    edit_user("password: right, permissions { publish { deny: '>' } }");
    const auto checked = testbed.natsctl({"--output", "json", "check", testbed.plan()});
    CHECK_MESSAGE(checked.has("config-maybe-edited"), checked.text);

    edit_user("password: typo");
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::step_failed));
    CHECK(result.has("reject the login of clients that were connected: billing"));
    const auto resumed = testbed.natsctl({"resume"});
    CHECK(support::ended_with(resumed, run::Reason::clients_missing));
    CHECK_MESSAGE(resumed.has("have not returned: billing"), resumed.text);
  }

  TEST_CASE("a relative store_dir is resolved in the server's working directory and is no change") {
    const Testbed testbed;
    const auto store = std::filesystem::relative(testbed.path("store"));
    support::ServerSettings settings{
        .release = Release::real("2.10"),
        .name = "A",
        .config = fmt::format("jetstream {{ store_dir: \"{}\" }}\n", store.string())};
    settings.monitored = true;
    const support::ServerProcess server(settings);
    const std::string plan = testbed.path("found.yaml");
    REQUIRE(
        testbed
            .natsctl(
                {"discover", fmt::format("http://127.0.0.1:{}", server.monitor_port()), "-o", plan})
            .exit_code == 0);
    const auto result = testbed.natsctl({"check", plan});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK_FALSE(support::finds(result.text, "harmless-config-change", "jetstream.store_dir"));
  }

  TEST_CASE("pending config changes are refused before the first stop") {
    const Testbed testbed(three_with_jetstream());
    start_with_stream(testbed);

    // One change per node. All are reported together.
    const support::WireListener busy;
    change_config(testbed, "A", "server_name: A", "server_name: Z");
    change_config(testbed, "B", "jetstream/B", "other/B");
    change_config(testbed,
                  "D",
                  "server_name",
                  fmt::format("websocket {{ listen: \"127.0.0.1:{}\", no_tls: true }}\nserver_name",
                              busy.port()));
    auto found = refusals_of(testbed, {"upgrade", "--yes", testbed.plan()});
    CHECK(found.contains("config-change:server_name"));
    CHECK(found.contains("config-change:jetstream.store_dir"));
    CHECK(found.contains("port-in-use:D"));

    // With new accounts, the existing streams would become inaccessible.
    for (const std::string node : {"A", "B", "D"}) {
      testbed.file(node + ".conf",
                   testbed.config_of(node) +
                       "accounts { APP { jetstream: enabled, users: [ { user: app, password: "
                       "hidden-word } ] } }\nno_auth_user: app\n");
    }
    found = refusals_of(testbed, {"reload", "--yes", testbed.before()});
    CHECK(found.contains("config-change:accounts"));
    const auto output = testbed.natsctl({"check", testbed.plan()});
    CHECK(output.has("(ORDERS)"));
    CHECK_FALSE(output.has("hidden-word"));
    restore_configs(testbed);

    // A limit below the storage that the streams reserve.
    change_config(testbed, "A", "jetstream {", "jetstream { max_file_store: 1000000,");
    CHECK(refusals_of(testbed, {"check", testbed.plan()}).contains("storage-limit:A"));

    // Harmless changes are notes, and accepted changes do not stop the upgrade.
    change_config(testbed, "A", "server_name", "max_pending: 100000000\nserver_name");
    change_config(testbed, "B", "jetstream/B", "other/B");
    testbed.accept({"config-change:jetstream.store_dir"});
    const auto accepted = testbed.natsctl({"check", testbed.plan()});
    CAPTURE(accepted.text);
    CHECK(accepted.exit_code == 0);
    CHECK(support::finds(accepted.text, "harmless-config-change", "max_pending"));
  }

  TEST_CASE("a store on a nearly full disk is refused") {
    const Testbed testbed(three_with_jetstream());
    const auto disk = faults::SmallDisk::mount(testbed.path("jetstream/D"), 160UL * 1024 * 1024);
    if (!disk) return support::skip(disk.error().what);
    start_with_stream(testbed);
    // On a completely full disk, the server would disable JetStream at its next write.
    const auto filled =
        base::run_command({{"fallocate", "-l", "150M", testbed.path("jetstream/D/filler")}});
    REQUIRE((filled && filled->ok()));
    const auto found = refusals_of(testbed, {"upgrade", "--yes", testbed.plan()});
    CHECK(found.contains("store-disk-full:D"));
    CHECK(found.contains("storage-limit:D"));
  }

  TEST_CASE("a server that cannot open enough files for the clients of another is refused") {
    auto options = three_with_jetstream();
    options.jetstream = false;
    const Testbed testbed(options);
    testbed.up();
    // B needs 100 more files when A restarts. The 50 that it may open leave room for natsctl's own
    // connections, and for the files that it opens and closes in the meantime.
    std::vector<support::Wire> clients;
    while (clients.size() < 200)
      clients.push_back(support::Wire::client(testbed.client_port("A")));
    const auto pid = testbed.pid_of("B");
    const std::filesystem::directory_iterator files("/proc/" + std::to_string(pid) + "/fd");
    const auto open = static_cast<rlim_t>(std::distance(begin(files), end(files)));
    const rlimit few{open + 50, open + 50};
    REQUIRE(::prlimit(pid, RLIMIT_NOFILE, &few, nullptr) == 0);
    CHECK(refusals_of(testbed, {"check", testbed.plan()}).contains("open-files-limit:B"));
  }
}
