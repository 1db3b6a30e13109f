// SPDX-License-Identifier: Apache-2.0

// Each directory here is a case: plan.yaml, the cluster view (view.json), and the expected output.
// The files steps.txt, plan.txt, plan.json and runbook.md are compared if they
// exist. `GOLDEN_UPDATE=1 playbook_tests` rewrites them; review the diff before you commit it.
#include "base/files.h"
#include "base/text.h"
#include "gates/conditions.h"
#include "plan/plan_reader.h"
#include "playbook/playbook_reader.h"
#include "playbook/preview.h"
#include "playbook/render.h"
#include "playbook/runbook.h"
#include "tests/project_paths.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace fs = std::filesystem;

std::string text_of(const fs::path& file) {
  auto text = base::read_file(file);
  REQUIRE_MESSAGE(text, file.string());
  return *std::move(text);
}

plan::ClusterView view_of(const base::Json& json) {
  plan::ClusterView view;
  for (const auto& [name, node] : json.fields()) {
    view.nodes[name] = {.reachable = node["reachable"].boolean(true),
                        .unreachable_reason = node["why_not"].text(),
                        .server_id = node["server_id"].text(),
                        .version = node["version"].text(),
                        .server_name = name,
                        .cluster = node["cluster"].text(),
                        .clients = static_cast<int>(node["clients"].integer()),
                        .remotes = static_cast<int>(node["remotes"].integer()),
                        .healthy = node["healthy"].boolean(true),
                        .meta_leader = node["meta_leader"].boolean(),
                        .jetstream = node["jetstream"].boolean()};
  }
  return view;
}

std::string format_table(const playbook::Steps& steps) {
  std::string text;
  for (const auto& step : steps.list)
    text += playbook::to_line(step) + "\n";
  for (const auto& [node, list] : steps.recovery) {
    for (const auto& step : list)
      text += playbook::to_line(step) + "\n";
  }
  for (const auto& skipped : steps.skipped)
    text += "skipped: " + skipped.reason + "\n";
  return steps.temp_node.empty() ? text : text + steps.temp_node + "\n";
}

std::vector<std::string> manual_commands(const playbook::Step& step) {
  if (step.action == "soak") return {"sleep 120"};
  if (!step.type().changes()) return {};
  return {fmt::format("ssh {} 'by-hand {}'", step.node, step.action)};
}

std::string manual_request(const plan::Node& node, const std::string& path) {
  return "curl -s http://" + node.monitor.text() + path;
}

const findings::Findings kGoldenFindings = {
    {"stream-offline",
     findings::Severity::risk,
     "APP/A",
     "It has one replica.",
     "It is offline.",
     "Scale it."},
    {"stream-offline",
     findings::Severity::risk,
     "APP/B",
     "It has one replica.",
     "It is offline.",
     "Scale it."},
    {"disk-full",
     findings::Severity::error,
     "B",
     "3 MiB are free.",
     "The release does not fit.",
     "Free some."},
    {"old-clients", findings::Severity::note, "", "This is no risk.", "", ""}};

struct Case {
  plan::Plan plan;
  playbook::Playbook playbook;
  plan::ClusterView view;

  explicit Case(const fs::path& dir) {
    base::Problems problems;
    const auto here = [](const std::string& name) -> std::optional<std::string> {
      return "/" + base::lower(name);
    };
    const auto read =
        plan::parse_plan("/cluster/plan.yaml", text_of(dir / "plan.yaml"), problems, here);
    REQUIRE_MESSAGE(read, base::to_text(problems));
    plan = *read;
    const auto book =
        playbook::load_playbook(plan.policy.playbook, gates::condition_words(), problems);
    REQUIRE_MESSAGE(book, base::to_text(problems));
    playbook = *book;
    const auto json = base::Json::parse(text_of(dir / "view.json"));
    REQUIRE(json);
    view = view_of(*json);
  }

  std::map<std::string, std::string> renderings() const {
    const auto preview = playbook::make_preview(plan, playbook, view);
    return {{"steps.txt", format_table(preview.steps)},
            {"plan.txt", playbook::to_text(plan, preview)},
            {"plan.json", playbook::to_json(plan, preview).dump_pretty() + "\n"},
            {"runbook.md",
             playbook::to_runbook({plan,
                                   playbook,
                                   view,
                                   preview,
                                   kGoldenFindings,
                                   {},
                                   manual_commands,
                                   manual_request})}};
  }
};

std::vector<fs::path> cases() {
  std::vector<fs::path> directories;
  for (const auto& entry :
       fs::directory_iterator(support::in_project("tests/unit/playbook/golden"))) {
    if (entry.is_directory()) directories.push_back(entry.path());
  }
  std::sort(directories.begin(), directories.end());
  return directories;
}

// The renderings that each case compares.
const std::map<std::string, std::vector<std::string>> kGoldenFiles = {
    {"all-done", {"steps.txt", "plan.txt"}},
    {"all-done-but-temp-node-left", {"steps.txt"}},
    {"always-without-clients", {"steps.txt"}},
    {"auto-without-clients", {"steps.txt"}},
    {"half-done-with-temp-node-running", {"steps.txt"}},
    {"never", {"steps.txt"}},
    {"no-temp-node-in-the-plan", {"steps.txt"}},
    {"three-nodes-with-canary-and-hooks", {"steps.txt", "plan.txt", "runbook.md"}},
    {"three-nodes-with-jetstream", {"steps.txt"}},
    {"twelve-nodes", {"plan.txt"}},
    {"two-nodes", {"steps.txt", "plan.txt", "plan.json", "runbook.md"}},
    {"unready-node", {"steps.txt"}}};

}  // namespace

TEST_SUITE("golden") {
  TEST_CASE("a plan, a playbook and a cluster view compile to the golden steps") {
    const bool update = std::getenv("GOLDEN_UPDATE") != nullptr;  // NOLINT(concurrency-mt-unsafe)
    for (const auto& dir : cases()) {
      CAPTURE(dir.filename());
      const auto renderings = Case(dir).renderings();
      REQUIRE(kGoldenFiles.contains(dir.filename()));
      for (const auto& name : kGoldenFiles.at(dir.filename())) {
        CAPTURE(name);
        const auto& text = renderings.at(name);
        if (update) CHECK(base::write_file(dir / name, text));
        CHECK(text_of(dir / name) == text);
      }
    }
  }

  TEST_CASE("compiled twice, the steps are the same byte by byte") {
    for (const auto& dir : cases())
      CHECK(Case(dir).renderings() == Case(dir).renderings());
  }

  TEST_CASE("steps round-trip through the journal") {
    for (const auto& dir : cases()) {
      const Case at(dir);
      const auto steps = playbook::make_preview(at.plan, at.playbook, at.view).steps;
      const auto stored = base::Json::parse(playbook::to_json(steps).dump());
      REQUIRE(stored);
      const auto back = playbook::steps_from_json(*stored);
      REQUIRE(back);
      CHECK(*back == steps);
    }
  }
}
