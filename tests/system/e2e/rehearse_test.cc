// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/support/scripted_server.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <regex>
#include <set>

#include <doctest/doctest.h>
#include <elf.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Returns the line of a CI file that runs natsctl.
std::string command_in(const std::string& file) {
  const auto text = base::read_file(support::in_project("examples/ci/" + file));
  REQUIRE(text);
  const auto at = text->find("natsctl rehearse nats/");
  REQUIRE(at != std::string::npos);
  return text->substr(at, text->find('\n', at) - at);
}

TestbedOptions three_servers_with_jetstream() {
  TestbedOptions setup;
  setup.members = {"A", "B", "D"};
  setup.from = Release::real("2.10");
  setup.to = Release::real("newest");
  setup.jetstream = true;
  setup.users = e2e::two_accounts("jetstream: enabled, ");
  setup.gate_timeout = "60s";
  return setup;
}

void fill(const Testbed& testbed) {
  JetStreamClient client(base::split(testbed.urls(), ','));
  client.make_stream("ORDERS", 3);
  client.make_stream("WORK", 3, R"({"retention":"workqueue"})");
  client.make_stream("SINGLE", 1);
  client.make_stream("CACHE", 1, R"({"storage":"memory"})");
  client.make_consumer("CACHE", "READER");
  client.make_consumer("ORDERS", "READER");
  client.make_consumer("WORK", "WORKER");
  client.publish_many("ORDERS.1", 500, 200);
  client.publish_many("WORK.1", 100, 200);
}

// Returns the client URLs in the plan of a run below the directory; none if no run has begun.
std::vector<std::string> urls_of_run_in(const std::filesystem::path& directory) {
  static const std::regex client(R"(client: "?([\d.:]+))");
  std::vector<std::string> urls;
  std::error_code changed;
  for (std::filesystem::recursive_directory_iterator file(directory, changed); file != end(file);
       file.increment(changed)) {
    if (file->path().filename() != "journal.jsonl") continue;
    const auto plan = base::read_or_empty(file->path().parent_path() / "plan.yaml");
    for (std::sregex_iterator at(plan.begin(), plan.end(), client), last; at != last; ++at)
      urls.push_back("nats://" + at->str(1));
  }
  return urls;
}

// Checks that a rehearsal refuses with the words, and leaves nothing behind.
void check_rehearsal_refused(const Testbed& testbed,
                             std::vector<std::string> options,
                             const std::vector<std::string>& words,
                             const std::set<int>& exit_codes = {2, 3}) {
  std::filesystem::create_directories(testbed.path("tmp"));
  const support::ScopedVariable temporary("TMPDIR", testbed.path("tmp"));
  options.insert(options.begin(), {"rehearse", testbed.plan()});
  const auto result = testbed.natsctl(options);
  CAPTURE(result.text);
  CHECK(exit_codes.contains(result.exit_code));
  for (const auto& word : words)
    CHECK_MESSAGE(result.has(word), word);
  CHECK(std::filesystem::is_empty(testbed.path("tmp")));
}

// The same, with access to the cluster and with its snapshot.
void check_detected(const Testbed& testbed, const std::vector<std::string>& words) {
  check_rehearsal_refused(testbed, {}, words);
  const std::string snapshot = testbed.path("cluster.json");
  REQUIRE(testbed.natsctl({"discover", testbed.plan(), "--snapshot", snapshot}).exit_code == 0);
  check_rehearsal_refused(
      testbed,
      {"--snapshot", snapshot, "--from-binary", testbed.path("state/A/current/nats-server")},
      words);
}

}  // namespace

TEST_SUITE("e2e: rehearse") {
  TEST_CASE(
      "slow: a rehearsal detects a mirror with gaps and an R1 stream that is not in the plan") {
    const Testbed testbed(three_servers_with_jetstream());
    testbed.up();
    testbed.change_plan("use: always", "use: never");
    JetStreamClient client(base::split(testbed.urls(), ','));
    client.make_stream("ORDERS", 3);
    client.make_stream("SINGLE", 1);
    client.publish_many("ORDERS.1", 10, 20);
    client.api("STREAM.MSG.DELETE.ORDERS", base::Json::object({{"seq", 5}}));
    client.make_stream("COPY", 3, R"({"subjects":[],"mirror":{"name":"ORDERS"}})");
    check_detected(testbed, {"raft-delete-range", "APP/COPY", "short-outage  APP/SINGLE"});
    testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: [SINGLE] },");
    check_detected(testbed, {"stream-copied  APP/SINGLE"});
  }

  TEST_CASE("slow: a rehearsal fails if its sandbox loses messages") {
    const Testbed testbed(three_servers_with_jetstream());
    testbed.up();
    JetStreamClient client(base::split(testbed.urls(), ','));
    client.make_stream("ORDERS", 3);
    client.publish_many("ORDERS.1", 100, 20);
    std::filesystem::create_directories(testbed.path("tmp"));
    const support::ScopedVariable temporary("TMPDIR", testbed.path("tmp"));
    const auto running =
        testbed.start_natsctl({"rehearse", testbed.plan(), "--accept", "series-skipped"});
    std::vector<std::string> urls;
    support::eventually(
        "the upgrade of the sandbox begins",
        [&] {
          urls = urls_of_run_in(testbed.path("tmp"));
          return !urls.empty();
        },
        std::chrono::minutes(2));
    JetStreamClient(urls).api("STREAM.PURGE.ORDERS", base::Json::object());
    const auto result = running->wait();
    CAPTURE(result.text);
    CHECK(result.exit_code != 0);
    CHECK(support::finds(result.text, "sandbox-data-damaged"));
  }

  TEST_CASE("slow: r at the prompt rehearses the upgrade, shows the result, and asks again") {
    const auto setup = three_servers_with_jetstream();
    const Testbed testbed(setup);
    testbed.up();
    JetStreamClient(base::split(testbed.urls(), ',')).make_stream("ORDERS", 3);
    const auto ids = testbed.server_ids();
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", testbed.plan()});
    upgrade.expect("which takes about");
    upgrade.expect("accept 1 risk? [y/N/r] ");
    const auto asked = upgrade.output().size();
    upgrade.type("r\n");
    upgrade.expect("[y/N/r]", asked);
    upgrade.type("n\n");
    CHECK(upgrade.wait() == 3);
    CHECK_MESSAGE(upgrade.output().find("The rehearsal passed: the copy was upgraded to " +
                                        setup.to.version) != std::string::npos,
                  upgrade.output());
    CHECK(testbed.server_ids() == ids);
  }

  TEST_CASE("slow: --rehearse upgrades only after a rehearsal that has passed") {
    const TestbedOptions setup;
    const Testbed testbed(setup);
    testbed.up();
    const std::vector<std::string> command = {"upgrade", "--yes", "--rehearse", testbed.plan()};
    SUBCASE("it passes") {
      const auto result = testbed.natsctl(command);
      CHECK_MESSAGE(result.exit_code == 0, result.text);
      CHECK(result.has("The rehearsal passed"));
      CHECK(testbed.version("A") == setup.to.version);
      return;
    }
    std::string verdict = "The rehearsal could not run";
    std::optional<support::ScopedVariable> temporary;
    SUBCASE("the new release exits") {
      testbed.change_plan(setup.to.binary.string(),
                          e2e::fake_server_binary(testbed, setup.to.version, "exit 1"));
      testbed.change_plan("use: always", "use: never");
      verdict = "The rehearsal FAILED";
    }
    SUBCASE("the sandbox has no directory") {
      temporary.emplace("TMPDIR", testbed.file("no-directory", ""));
    }
    const auto ids = testbed.server_ids();
    const auto result = testbed.natsctl(command);
    CAPTURE(result.text);
    CHECK(support::ended_with(result,
                              temporary ? run::Reason::not_ready : run::Reason::rehearsal_failed));
    CHECK(result.has(verdict));
    CHECK_FALSE(result.has("--from-binary"));
    CHECK(testbed.server_ids() == ids);
  }

  TEST_CASE("slow: a config key that the plan's release rejects is found") {
    TestbedOptions setup;
    setup.from = Release::real("2.10");
    setup.to = Release::real("2.9");
    setup.users = "logtime_utc: true\n";
    const Testbed testbed(setup);
    testbed.up();
    testbed.change_plan("policy: {", "policy: { playbook: downgrade,");
    check_detected(testbed, {"logtime_utc"});
  }

  TEST_CASE("a rehearsal from a snapshot fails on a key that the sandbox omits") {
    TestbedOptions setup;
    setup.from = Release::real("2.10");
    setup.to = Release::real("newest");
    setup.accepted = {"series-skipped"};
    const Testbed testbed(setup);
    testbed.up();
    testbed.file("B.conf", testbed.config_of("B") + "max_paylod: 2MB\n");
    check_detected(testbed, {"config-rejected  B", "max_paylod"});
  }

  TEST_CASE("a rehearsal to the running version is skipped, and does not pass") {
    const Testbed testbed;
    testbed.up();
    const auto url = "http://127.0.0.1:" + std::to_string(testbed.monitor_port("A"));
    const auto without_version = testbed.file(
        "short.yaml",
        "apiVersion: natsctl/v1\nkind: ClusterPlan\ndiscover: { urls: '" + url + "' }\n");
    for (const auto& plan : {std::string(testbed.before()), std::string(without_version)}) {
      const auto result = testbed.natsctl({"rehearse",
                                           plan,
                                           "--summary",
                                           testbed.path("summary.md"),
                                           "--junit",
                                           testbed.path("result.xml")});
      CHECK_MESSAGE(result.exit_code == 0, result.text);
      CHECK(result.has("rehearsal: skipped"));
      CHECK(base::read_or_empty(testbed.path("summary.md")).find("**Skipped**") !=
            std::string::npos);
      CHECK(base::read_or_empty(testbed.path("result.xml"))
                .find(R"(tests="1" failures="0" errors="0" skipped="1")") != std::string::npos);
    }
  }

  TEST_CASE("a release that the catalog does not know is rehearsed without accepting a risk") {
    const Testbed testbed;
    testbed.up();
    const auto next = Release::broker_next();
    const auto unknown = base::replace_all(next.version, "2.10.", "2.99.");
    const auto binary = testbed.file(
        "future", base::replace_all(base::read_or_empty(next.binary), next.version, unknown));
    std::filesystem::permissions(binary, std::filesystem::perms::owner_all);
    std::vector<std::string> words = {"check", testbed.plan(), "--to", unknown, "--binary", binary};
    CHECK(testbed.natsctl(words).has("risk  unknown-release"));

    words.front() = "rehearse";
    words.insert(words.end(), {"--summary", testbed.path("summary.md")});
    const auto result = testbed.natsctl(words);
    CHECK_MESSAGE(result.exit_code == 0, result.text);
    const auto summary = base::read_or_empty(testbed.path("summary.md"));
    CHECK(summary.find(Release::broker().version + " → " + unknown) != std::string::npos);
    CHECK(summary.find("the known problems of 2.99") != std::string::npos);
  }

  TEST_CASE("slow: a short plan and a snapshot are enough to rehearse a config change") {
    TestbedOptions setup;
    setup.from = Release::real("2.10");
    setup.to = Release::real("newest");
    setup.users = e2e::two_accounts();
    const Testbed testbed(setup);
    testbed.up();
    const auto plan = testbed.file(
        "short.yaml",
        "apiVersion: natsctl/v1\nkind: ClusterPlan\ndiscover: { urls: 'http://127.0.0.1:" +
            std::to_string(testbed.monitor_port("A")) + "' }\n");
    const std::string snapshot = testbed.path("cluster.json");
    REQUIRE(testbed.natsctl({"discover", plan, "--snapshot", snapshot}).exit_code == 0);
    const auto rehearse = [&](const std::string& change, std::vector<std::string> words) {
      for (const auto& node : setup.members)
        testbed.file("new/" + node + ".conf", testbed.config_of(node) + change);
      words.insert(words.begin(),
                   {"rehearse",
                    plan,
                    "--config",
                    testbed.path("new/{node}.conf"),
                    "--from-binary",
                    setup.from.binary,
                    "--junit",
                    testbed.path("result.xml")});
      return testbed.natsctl(words);
    };

    const auto typo = rehearse("max_paylod: 2MB\n", {"--snapshot", snapshot});
    CHECK_MESSAGE(support::finds(typo.text, "config-rejected"), typo.text);
    CHECK(typo.exit_code == run::kRefused);
    CHECK(
        typo.has("A.conf:" + std::to_string(std::ranges::count(testbed.config_of("A"), '\n') + 1)));

    const auto change = "max_payload: 2MB\nlog_file: '" + testbed.path("new.log").string() + "'\n";
    const auto reloaded = rehearse(change, {"--snapshot", snapshot});
    CHECK_MESSAGE(reloaded.exit_code == 0, reloaded.text);
    CHECK(reloaded.has("B/reload-config"));
    CHECK(std::regex_search(reloaded.text, std::regex("changes +max_payload: ")));
    CHECK(std::regex_search(base::read_or_empty(testbed.path("result.xml")),
                            std::regex("<skipped [^>]*log_file")));

    // With access to the cluster, and followed by an upgrade.
    const auto upgraded =
        rehearse(change, {"--binary", setup.to.binary, "--accept", "series-skipped"});
    CHECK_MESSAGE(upgraded.exit_code == 0, upgraded.text);
    CHECK(upgraded.has("has loaded the new config"));
    CHECK(upgraded.has("is running " + setup.to.version));
    CHECK(testbed.varz("A")["max_payload"].integer() == 1024 * 1024);
    CHECK_FALSE(std::filesystem::exists(testbed.path("new.log")));
  }

  TEST_CASE("slow: a rehearsal skips user-defined commands, and reports what it has not tested") {
    const Testbed testbed;
    testbed.up();
    const support::ScriptedServer webhook;
    const support::ScopedVariable url("NATSCTL_NOTIFY", webhook.url());
    const auto touch = "touch " + testbed.path("touched").string();
    testbed.change_plan("policy:", "hooks: { before_node: '" + touch + "' }\npolicy:");
    auto text = *base::read_file(support::in_project("playbooks/upgrade.yaml"));
    text.insert(text.find("  - stage-release"), "  - run-command: { command: '" + touch + "' }\n");
    const auto result = testbed.natsctl(
        {"rehearse", testbed.plan(), "--playbook", testbed.file("mine.yaml", text)});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(result.has("not exercised: your applications, hooks and run-command steps"));
    CHECK_FALSE(std::filesystem::exists(testbed.path("touched")));
    CHECK(webhook.requests().empty());
  }

  TEST_CASE("slow: the JSON of a rehearsal names the listeners that it has not exercised") {
    const Testbed testbed;
    testbed.file("A.conf",
                 testbed.config_of("A") + "websocket { no_tls: true, listen: 127.0.0.1:" +
                     std::to_string(support::free_port()) + " }\n");
    testbed.up();
    const auto result = testbed.natsctl({"--output", "json", "rehearse", testbed.plan()});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(result.has("part-not-rehearsed"));
    CHECK(result.has("WebSocket clients"));
    CHECK_FALSE(result.has("MQTT clients"));
  }

  TEST_CASE("slow: a rehearsal does not claim to have tested a reload") {
    const Testbed testbed;
    testbed.up();
    const auto result = testbed.natsctl({"rehearse", testbed.before(), "--playbook", "reload"});
    CAPTURE(result.text);
    CHECK(result.has("rehearsal: not-rehearsed (exit code 6)"));
    CHECK(result.exit_code == 6);
    CHECK(result.has("[config-not-rehearsed]"));
  }

  TEST_CASE("a binary for another CPU, a newer snapshot and a missing include are refused") {
    const Testbed testbed;
    testbed.up();
    auto header = base::read_file(Release::broker().binary)->substr(0, sizeof(Elf64_Ehdr));
    header[offsetof(Elf64_Ehdr, e_machine)] = EM_386;
    check_rehearsal_refused(
        testbed,
        {"--from-binary", testbed.file("other-cpu", header), "--junit", testbed.path("result.xml")},
        {"not rehearsed", "built for 386"},
        {6});
    CHECK(base::read_or_empty(testbed.path("result.xml")).find("built for 386") !=
          std::string::npos);
    const auto newer =
        testbed.file("newer.json", R"({"apiVersion":"natsctl/v9","kind":"ClusterSnapshot"})");
    check_rehearsal_refused(testbed, {"--snapshot", newer}, {"update natsctl"});
    testbed.file("newer.json",
                 R"({"apiVersion":"natsctl/v1","kind":"ClusterSnapshot","natsctl":"99.0.0"})");
    check_rehearsal_refused(testbed, {"--snapshot", newer}, {"update natsctl"});
    const auto empty =
        testbed.file("empty.json", R"({"apiVersion":"natsctl/v1","kind":"ClusterSnapshot"})");
    check_rehearsal_refused(testbed, {"--snapshot", empty}, {"not-in-snapshot"});
    testbed.file("A.conf", testbed.config_of("A") + "include absent.conf\n");
    check_rehearsal_refused(testbed, {}, {"absent.conf", "config-unreadable"});
  }

  TEST_CASE("a rehearsal removes its sandbox even if its output pipe is closed") {
    const Testbed testbed;
    testbed.up();
    std::filesystem::create_directories(testbed.path("tmp"));
    const auto result = base::run_command({.argv = {"sh",
                                                    "-c",
                                                    R"("$0" rehearse "$1" --deadline 1ms | true)",
                                                    support::in_build("natsctl"),
                                                    testbed.plan()},
                                           .timeout = std::chrono::minutes(1),
                                           .environment = {{"TMPDIR", testbed.path("tmp")}}});
    REQUIRE(result);
    CHECK(std::filesystem::is_empty(testbed.path("tmp")));
  }

  TEST_CASE("slow: the CI examples rehearse a cluster with JetStream without access to it") {
    const auto setup = three_servers_with_jetstream();
    const auto dir = [&] {
      const Testbed testbed(setup);
      testbed.up();
      fill(testbed);
      testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: [] },");
      testbed.accept({"stream-offline:SINGLE", "memory-only-data:CACHE", "series-skipped"});
      testbed.change_plan("use: always", "use: never");
      const auto ids = testbed.server_ids();
      const auto taken =
          testbed.natsctl({"discover", testbed.plan(), "--snapshot", testbed.path("cluster.json")});
      CAPTURE(taken.text);
      REQUIRE(taken.exit_code == 0);
      CHECK(testbed.server_ids() == ids);
      auto kept = std::make_unique<support::TempDir>();
      std::filesystem::create_directories(*kept / "nats");
      std::filesystem::create_directories(*kept / "tmp");
      for (const auto* file : {"plan.yaml", "cluster.json"})
        std::filesystem::copy(testbed.path(file), *kept / "nats" / file);
      std::filesystem::create_directories(*kept / "nats/conf");
      for (const auto& file : std::filesystem::directory_iterator(testbed.path(""))) {
        if (file.path().extension() == ".conf") std::filesystem::copy(file, *kept / "nats/conf");
      }
      return kept;
    }();  // the cluster is gone now

    const auto snapshot = base::read_file(*dir / "nats/cluster.json");
    REQUIRE(snapshot);
    CHECK(snapshot->find("sesame") == std::string::npos);  // a password
    CHECK(command_in("github.yml") == command_in("gitlab.yml"));
    // The job downloads the running release, which a test cannot.
    const auto command = command_in("github.yml") + " --from-binary " + setup.from.binary.string();
    const auto result = base::run_command(
        {.argv = {"env", "-C", *dir / "", "sh", "-c", command},
         .timeout = std::chrono::minutes(5),
         .environment = {{"PATH", support::in_build("") + ":" + ::getenv("PATH")},
                         {"NATS_SERVERS", setup.from.binary.parent_path().parent_path()},
                         {"XDG_STATE_HOME", *dir / "state"},
                         {"GITHUB_STEP_SUMMARY", *dir / "summary.md"},
                         {"TMPDIR", *dir / "tmp"}}});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    CAPTURE(result->output);
    CHECK(result->status == 0);
    CHECK(result->output.find("not-checked") != std::string::npos);
    CHECK(result->output.find("4 streams and 3 consumers") != std::string::npos);
    CHECK(result->output.find("nothing was lost, changed or redelivered") != std::string::npos);
    CHECK(std::filesystem::is_empty(*dir / "tmp"));
    CHECK(std::filesystem::exists(*dir / "rehearsal.xml"));
    CHECK(base::read_or_empty(*dir / "summary.md").find("nothing was lost") != std::string::npos);
  }
}
