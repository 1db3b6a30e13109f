// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/process.h"
#include "base/user_name.h"
#include "run/journal.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/scripted_server.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>
#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

constexpr const char* kFiringAlerts = R"([{"labels":{"alertname":"DiskFull"}}])";

std::string alertmanager_example() {
  return support::in_project("examples/alertmanager/alerts-are-firing");
}

// Returns the events of one kind in the newest run.
template <class Data>
std::vector<Data> journaled(const e2e::Testbed& testbed) {
  std::vector<Data> found;
  const auto events = run::load_journal(testbed.newest_run() / "journal.jsonl");
  for (const auto& event : events ? *events : std::vector<run::Event>()) {
    if (const auto* data = event.as<Data>()) found.push_back(*data);
  }
  return found;
}

template <class Data>
void wait_until_journaled(const e2e::Testbed& testbed,
                          std::size_t count,
                          e2e::NatsctlProcess& natsctl) {
  support::eventually(
      std::string(Data::kName),
      [&] { return natsctl.ended() || journaled<Data>(testbed).size() >= count; },
      std::chrono::seconds(90));
  if (natsctl.ended()) FAIL(natsctl.wait().text);
}

}  // namespace

TEST_SUITE("e2e: approvals, holds and notifications") {
  TEST_CASE("resume approves a waiting run, and approval and webhook settings survive kill -9") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    e2e::Testbed testbed(options);
    testbed.up();
    support::ScriptedServer webhook;
    webhook.respond({500, 200});
    const auto file = testbed.file("webhook", webhook.url() + "/s3cret\n");
    auto first = testbed.start_natsctl({"upgrade",
                                        "--yes",
                                        testbed.plan(),
                                        "--approve",
                                        "each-node",
                                        "--notify-file",
                                        file,
                                        "--log-level",
                                        "debug"});
    wait_until_journaled<run::ApprovalRequested>(testbed, 1, *first);
    support::eventually("the question is posted",
                        [&] { return webhook.accepted("event").size() == 2; });
    CHECK(testbed.natsctl({"runs"}).has("waiting for approval"));
    CHECK(testbed.natsctl({"status", testbed.plan()}).has("natsctl resume"));
    CHECK(support::ended_with(testbed.natsctl({"resume", "--approve", "never"}),
                              run::Reason::locked));
    {
      const support::ScopedVariable sudo("SUDO_USER", "carol");
      CHECK(testbed.natsctl({"resume"}).exit_code == 0);
    }
    wait_until_journaled<run::ApprovalRequested>(testbed, 2, *first);
    support::eventually("the question is posted",
                        [&] { return webhook.accepted("event").size() == 4; });
    first->signal(SIGKILL);
    CHECK_FALSE(first->wait().has("s3cret"));

    auto second = testbed.start_natsctl({"resume"});
    wait_until_journaled<run::ApprovalRequested>(testbed, 3, *second);
    CHECK(testbed.natsctl({"abort"}).exit_code == 0);
    const auto aborted = second->wait();
    CHECK(support::ended_with(aborted, run::Reason::aborted_elsewhere));
    CHECK(aborted.has("To approve from another terminal"));
    CHECK(std::ranges::count_if(options.members, [&](const auto& node) {
            return testbed.version(node) == options.to.version;
          }) == 2);
    CHECK(journaled<run::RunStarted>(testbed).at(0).user == base::user_at_host());
    CHECK(journaled<run::ApprovalGiven>(testbed).at(0).by.starts_with("carol@"));
    CHECK(journaled<run::RequestReceived>(testbed).at(0).by == base::user_at_host());
    CHECK(webhook.accepted("event") == std::vector<std::string>{"run_started",
                                                                "approval_requested",
                                                                "approval_given",
                                                                "approval_requested",
                                                                "run_resumed",
                                                                "approval_requested",
                                                                "run_finished"});
    for (const auto& entry : std::filesystem::directory_iterator(testbed.newest_run()))
      CHECK_MESSAGE(base::read_file(entry.path())->find("s3cret") == std::string::npos,
                    entry.path());
  }

  TEST_CASE("the approval prompt continues on y, pauses on n, and ignores earlier keystrokes") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    e2e::Testbed testbed(options);
    testbed.up();
    const support::ScriptedServer webhook;
    const support::ScopedVariable url("NATSCTL_NOTIFY", webhook.url());
    auto terminal =
        testbed.natsctl_on_terminal({"upgrade", "--yes", testbed.plan(), "--approve", "each-node"});
    terminal.type("n\n");
    // If the state of the server changes meanwhile, natsctl discards the answer and asks again.
    auto answered = std::string::npos;
    const auto answer = [&](const std::string& keys) {
      const auto prompt = terminal.output().rfind("[y/n]");
      if (std::exchange(answered, prompt) != prompt) terminal.type(keys);
    };
    terminal.expect("[y/n]");
    support::eventually("the approval", [&] {
      if (!journaled<run::ApprovalGiven>(testbed).empty()) return true;
      answer("y\n");
      return false;
    });
    terminal.expect("Continue with D?");
    support::eventually("the pause", [&] {
      if (!journaled<run::RunPaused>(testbed).empty()) return true;
      answer("n\n");
      return false;
    });
    CHECK_MESSAGE(terminal.wait() == run::kPaused, terminal.output());
    CHECK(journaled<run::ApprovalGiven>(testbed).size() == 1);
    CHECK(webhook.accepted("event").back() == "run_paused");
    CHECK(testbed.natsctl({"resume"}).exit_code == 0);
    e2e::check_each_upgraded(testbed, options);
  }

  TEST_CASE("the Alertmanager example exits with 1 only for an empty list of alerts") {
    support::ScriptedServer alertmanager;
    const auto exit_code_for = [&](int status, const std::string& body) {
      alertmanager.respond({status}, body);
      return base::run_command({.argv = {alertmanager_example(), alertmanager.url(), "team=a b"}})
          ->status;
    };
    CHECK(exit_code_for(200, "[]") == 1);
    CHECK(alertmanager.requests().at(0).target.starts_with("/api/v2/alerts?active=true&"));
    CHECK(alertmanager.requests().at(0).target.find("&filter=team%3") != std::string::npos);
    CHECK(exit_code_for(200, kFiringAlerts) == 0);
    CHECK(exit_code_for(503, "[]") == 2);
    for (const auto* body : {"", "{}", "<html>Log in</html>"})
      CHECK(exit_code_for(200, body) == 2);
  }
}
