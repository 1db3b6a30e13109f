// SPDX-License-Identifier: Apache-2.0

// Problems of the next server start must be detected while the servers still run: config files that
// changed since they were loaded, and hosts that lack required resources.
#include "net/nats_connection.h"
#include "tests/e2e/jetstream_client.h"
#include "tests/e2e/testbed.h"
#include "tests/faults/small_disk/small_disk.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <filesystem>
#include <memory>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

using rehearsal::CommandOutput;
using rehearsal::JetStreamClient;
using rehearsal::Testbed;
using rehearsal::TestbedOptions;
using support::Release;

namespace {

TestbedOptions three_with_jetstream() {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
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

// Checks that the command is refused with these messages before any server is changed.
void check_refused(const Testbed& testbed,
                   const std::vector<std::string>& words,
                   const std::vector<std::string>& expected) {
  const auto ids = testbed.server_ids();
  const auto result = testbed.natsctl(words);
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  for (const auto& part : expected) {
    CAPTURE(part);
    CHECK(result.has(part));
  }
  CHECK_FALSE(result.has("peer-remove"));
  CHECK(testbed.server_ids() == ids);
}

}  // namespace

TEST_SUITE("rehearsal: next start") {
  TEST_CASE("edited permissions and passwords in an included file do not pass unnoticed") {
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
    check_refused(testbed, {"check", testbed.plan()}, {"users.conf was modified", "permissions"});

    edit_user("password: typo");
    check_refused(testbed, {"check", testbed.plan()}, {"users.conf was modified", "credentials"});
    check_refused(testbed, {"check", testbed.plan(), "--playbook", "restart"}, {"credentials"});
    testbed.change_plan("policy: {", "policy: { accept_config_changes: [credentials],");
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
    CHECK_FALSE(result.has("the next start changes"));
  }

  TEST_CASE(
      "pending config changes and missing resources are rejected before the first stop: exit 3") {
    Testbed testbed(three_with_jetstream());
    const auto disk = faults::SmallDisk::mount(testbed.path("jetstream/D"), 160UL * 1024 * 1024);
    if (!disk) support::skip(disk.error().what);
    testbed.up();
    JetStreamClient client(urls_of(testbed));
    client.make_stream("ORDERS", 3, R"({"max_bytes":50000000})");
    REQUIRE(client.publish("ORDERS.1"));
    testbed.change_plan("policy: {", "policy: { accept_rules: [duplicate-messages],");
    const auto good = testbed.natsctl({"check", testbed.plan()});
    CAPTURE(good.text);
    REQUIRE(good.exit_code == 0);

    // One change per node. All are reported together, with the running value and the one on disk.
    const support::WireListener busy;
    change_config(testbed, "A", "server_name: A", "server_name: Z");
    change_config(testbed, "B", "jetstream/B", "other/B");
    change_config(testbed,
                  "D",
                  "server_name",
                  fmt::format("websocket {{ listen: \"127.0.0.1:{}\", no_tls: true }}\nserver_name",
                              busy.port()));
    std::vector<std::string> expected = {"server_name: running A, on disk Z",
                                         "policy.accept_config_changes: [server_name]",
                                         "jetstream.store_dir: running",
                                         "other/B",
                                         "port-in-use"};
    if (disk) {
      REQUIRE((*disk)->fill());
      expected.insert(expected.end(), {"without max_file_store", "$G/ORDERS reserve"});
    }
    check_refused(testbed, {"upgrade", "--yes", testbed.plan()}, expected);
    if (disk) (*disk)->free_space();
    restore_configs(testbed);

    // New accounts need explicit acceptance: the existing streams would become inaccessible.
    for (const std::string node : {"A", "B", "D"}) {
      testbed.file(node + ".conf",
                   testbed.config_of(node) +
                       "accounts { APP { jetstream: enabled, users: [ { user: app, password: "
                       "hidden-word } ] } }\nno_auth_user: app\n");
    }
    check_refused(testbed,
                  {"upgrade", "--yes", "--playbook", "config", testbed.before()},
                  {"A, B, D: ", "1 stream (ORDERS)", "policy.accept_config_changes: [accounts]"});
    CHECK_FALSE(testbed.natsctl({"check", testbed.plan()}).has("hidden-word"));
    restore_configs(testbed);

    // A limit below the storage that the streams reserve.
    change_config(testbed, "A", "jetstream {", "jetstream { max_file_store: 1000000,");
    check_refused(
        testbed, {"check", testbed.plan()}, {"max_file_store is", "max_file_store: 50000000"});
    restore_configs(testbed);

    // Harmless changes are reported; changes accepted in the plan do not stop the upgrade.
    change_config(testbed, "A", "server_name", "max_pending: 100000000\nserver_name");
    change_config(testbed, "B", "jetstream/B", "other/B");
    testbed.change_plan("policy: {", "policy: { accept_config_changes: [jetstream.store_dir],");
    const auto accepted = testbed.natsctl({"check", testbed.plan()});
    CAPTURE(accepted.text);
    CHECK(accepted.exit_code == 0);
    CHECK(accepted.has("max_pending: running 67108864, on disk 100000000"));
    restore_configs(testbed);

    // B can open only a few more files, and receives half of A's clients when A restarts.
    std::vector<std::unique_ptr<JetStreamClient>> clients;
    while (clients.size() < 20)
      clients.push_back(std::make_unique<JetStreamClient>(std::vector{urls_of(testbed).front()}));
    const auto pid = testbed.pid_of("B");
    const std::filesystem::directory_iterator files("/proc/" + std::to_string(pid) + "/fd");
    const auto open = static_cast<rlim_t>(std::distance(begin(files), end(files)));
    const rlimit few{open + 5, open + 5};
    REQUIRE(::prlimit(pid, RLIMIT_NOFILE, &few, nullptr) == 0);
    check_refused(testbed,
                  {"check", testbed.plan()},
                  {fmt::format("B: its limit of open files is {}", open + 5), "prlimit --nofile="});
  }
}
