// SPDX-License-Identifier: Apache-2.0

// What a user meets right after the installation: the version, completions, man pages, and a host
// that lacks ssh or kubectl.
#include "base/files.h"
#include "base/json.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <algorithm>
#include <regex>

#include <doctest/doctest.h>

namespace {

using Words = std::vector<std::string>;

// A host with an empty $PATH.
struct BareHost {
  support::TempDir dir;

  base::CommandResult natsctl(Words words) const {
    words.insert(words.begin(), support::in_build("natsctl"));
    const auto result = base::run_command(
        {.argv = words, .environment = {{"PATH", dir.path()}, {"XDG_STATE_HOME", dir.path()}}});
    REQUIRE(result);
    return *result;
  }

  // Returns what bash offers for the last word.
  Words completions(const Words& words) const {
    Words argv = {"bash",
                  "-c",
                  R"(cd "$XDG_STATE_HOME"; . <("$0" completion bash); COMP_WORDS=("$0" "$@"))"
                  R"(; COMP_CWORD=$#; _natsctl "$0" "${@: -1}"; echo "${COMPREPLY[@]}")",
                  support::in_build("natsctl")};
    argv.insert(argv.end(), words.begin(), words.end());
    const auto result =
        base::run_command({.argv = argv, .environment = {{"XDG_STATE_HOME", dir.path()}}});
    REQUIRE(result);
    return base::split(base::trim(result->output), ' ');
  }

  std::string plan_with(const std::string& executor) const {
    return dir.file("plan.yaml",
                    "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: c\n"
                    "release: { version: 2.10.27 }\nnodes:\n"
                    "  - { name: A, client: 127.0.0.1:1, route: 127.0.0.1:2, monitor: 127.0.0.1:3, "
                    "config: /a.conf, executor: { " +
                        executor + " } }\n");
  }
};

}  // namespace

TEST_SUITE("installed program") {
  TEST_CASE_FIXTURE(BareHost, "version prints the commit and the version of each library") {
    const auto json = base::Json::parse(natsctl({"version", "--output", "json"}).output);
    REQUIRE(json);
    const auto commit = (*json)["commit"].text();
    CHECK(std::regex_match(commit, std::regex("[0-9a-f]{12}(-modified)?|unknown")));
    const auto text = natsctl({"version"}).output;
    CHECK(text.find(commit) != std::string::npos);
    CHECK((*json)["libraries"].find("libnats"));
    for (const auto& library : (*json)["libraries"].fields()) {
      const auto& [name, version] = library;
      const auto line = name + " " + version.text();
      CAPTURE(line);
      CHECK(std::regex_match(version.text(), std::regex(R"(\d+(\.\d+)+)")));
      CHECK(text.find(line) != std::string::npos);
    }
  }

  TEST_CASE_FIXTURE(BareHost, "shell completion suggests commands, options and their values") {
    CHECK(completions({"upg"}) == Words{"upgrade"});
    CHECK(completions({"--output", "json", "upg"}) == Words{"upgrade"});
    CHECK(completions({"upgrade", "--dry"}) == Words{"--dry-run"});
    CHECK(completions({"upgrade", "--state-"}) == Words{"--state-dir"});
    CHECK(completions({"check", "--output", "j"}) == Words{"json", "jsonl"});
    CHECK(completions({"check", "--color", "=", "n"}) == Words{"never"});
    CHECK(completions({"schema", ""}) == Words{"plan", "playbook"});
    CHECK(natsctl({"__complete", "check", "--color=n"}).output == "--color=never\t\n");
  }

  TEST_CASE_FIXTURE(BareHost, "shell completion suggests plans, playbooks, runs and findings") {
    dir.file("plan.yaml", "");
    dir.file("natsctl/runs/20261123-071530-demo-5c0f1e/journal.jsonl", "");
    dir.file("other/runs/20261124-071530-demo-5c0f1e/journal.jsonl", "");
    CHECK(completions({"upgrade", "--yes", "pl"}) == Words{"plan.yaml"});
    CHECK(completions({"upgrade", "plan.yaml", "--playbook", "rest"}) == Words{"restart"});
    CHECK(completions({"resume", "2"}) == Words{"20261123-071530-demo-5c0f1e"});
    CHECK(completions({"resume", "pl"}) == Words{"plan.yaml"});
    CHECK(completions({"--state-dir", "other", "report", ""}) ==
          Words{"20261124-071530-demo-5c0f1e"});
    const auto risks = completions({"upgrade", "--accept", ""});
    const auto findings = completions({"explain", ""});
    CHECK(std::ranges::contains(findings, risks.front()));
    CHECK(risks.size() < findings.size());
    CHECK(std::ranges::contains(completions({"upgrade", "--accept", "first,"}),
                                "first," + risks.front()));
  }

  TEST_CASE_FIXTURE(BareHost, "each command has a man page with all its options") {
    REQUIRE(natsctl({"__man-pages", dir / "man"}).ok());
    const auto page = [&](const std::string& name) {
      auto text = base::read_or_empty(dir / "man" / (name + ".1"));
      std::erase(text, '\\');
      return text;
    };
    const std::regex option("--[a-z-]+");
    for (const auto& command : completions({""})) {
      CAPTURE(command);
      CHECK(page("natsctl").find("natsctl-" + command + "(1)") != std::string::npos);
      const auto help = natsctl({command, "--help-all"}).output;
      const auto pages = page("natsctl-" + command) + page("natsctl");
      for (std::sregex_iterator at(help.begin(), help.end(), option), end; at != end; ++at)
        CHECK(pages.find(at->str()) != std::string::npos);
    }
  }

  TEST_CASE_FIXTURE(BareHost, "a missing ssh or kubectl is reported before anything starts") {
    const auto names = [&](const Words& words, const std::string& program) {
      const auto result = natsctl(words);
      CAPTURE(result.output);
      CHECK(result.status == 2);
      CHECK(result.output.find(program + ": not found in $PATH") != std::string::npos);
      CHECK(std::ranges::count(result.output, '\n') == 1);
    };
    names({"discover", "--ssh", "h1,h2"}, "ssh");
    names({"discover", "--statefulset", "nats"}, "kubectl");
    names({"check", plan_with("type: ssh, host: h1")}, "ssh");
    names({"upgrade", "--yes", plan_with("type: ssh, host: h1")}, "ssh");
    names({"upgrade", "--yes", plan_with("type: kubernetes, pod: nats-0")}, "kubectl");
    CHECK_FALSE(std::filesystem::exists(dir / "natsctl/runs"));
    // status only reads the monitoring ports.
    CHECK(natsctl({"status", plan_with("type: ssh, host: h1")}).output.find("$PATH") ==
          std::string::npos);
  }
}
