// SPDX-License-Identifier: Apache-2.0
#include "commands/stored_paths.h"

#include "run/state_owner.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/other_user.h"
#include "tests/support/temp_dir.h"

#include <functional>

namespace {

// A run that was started in a directory like /tmp, and has commands.
struct PausedRun {
  PausedRun() {
    support::set_mode(dir.path(), 01777);
    plan.nodes.push_back({.name = "A"});
    support::make_directory(job, 0755);
    support::set_mode(dir.file("file", ""), 0644);
  }

  commands::Paths paths() const { return commands::paths_of_run(target, plan, {}, controls); }

  void begin() { commands::record_writers(target, paths()); }

  std::vector<std::string> untrusted() const {
    std::vector<std::string> subjects;
    for (const auto& finding : commands::check_writers(target, paths())) {
      CHECK(finding.id == "untrusted-path");
      subjects.push_back(finding.subject);
    }
    return subjects;
  }

  support::TempDir dir;
  std::string job = dir / "job";
  std::string file = dir / "file";
  commands::StoredTarget target{.directory = job, .contexts = commands::StoredTarget::Contexts()};
  plan::Plan plan;
  run::RunControls controls;
};

}  // namespace

TEST_SUITE("commands: stored paths") {
  TEST_CASE("each path of a run is a risk once another user can write it") {
    const std::vector<std::function<void(PausedRun&)>> uses = {
        [](auto& run) { run.target.variables["KUBECONFIG"] = "/nonexistent:" + run.file; },
        [](auto& run) { run.target.variables["KUBECONFIG"] = "../file"; },
        [](auto& run) { run.target.variables["DOCKER_CONFIG"] = run.file; },
        [](auto& run) { run.target.variables["DOCKER_HOST"] = "unix://" + run.file; },
        [](auto& run) { run.plan.nodes[0].executor.ssh_config = run.file; },
        [](auto& run) { run.plan.nodes[0].executor.kubeconfig = run.file; },
        [](auto& run) { run.plan.nodes[0].executor.kubectl = run.file; },
        [](auto& run) { run.plan.nodes[0].executor.dir = run.file; },
        [](auto& run) { run.plan.nodes[0].executor.start = run.file + " start"; },
        [](auto& run) { run.plan.release.binary = run.file; },
        [](auto& run) { run.plan.policy.playbook = run.file; },
        [](auto& run) { run.plan.auth.ca = run.file; },
        [](auto& run) { run.plan.auth.token.command = "sh '" + run.file + "'"; },
        [](auto& run) { run.plan.hooks.before_node = {"true&&tool --script=../file;true"}; },
        [](auto& run) {
          run.plan.hooks.after_node = {"\"$SCRIPTS\"/file"};
          run.target.fingerprints["SCRIPTS"] = "";
        },
        [](auto& run) { run.controls.notify_file = run.file; },
        [](auto& run) {
          run.controls.hold_while = "./file";
          run.controls.hold_directory = run.dir.path();
        }};
    for (std::size_t i = 0; i < uses.size(); ++i) {
      CAPTURE(i);
      PausedRun run;
      const support::ScopedVariable scripts("SCRIPTS", run.dir.path());
      uses[i](run);
      run.begin();
      CHECK(run.untrusted().empty());
      support::set_mode(run.file, 0666);
      CHECK(run.untrusted() == std::vector{run.file});
    }
  }

  TEST_CASE_FIXTURE(PausedRun, "a working directory that another user has made anew is a risk") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    plan.hooks.before_node = {"./check.sh"};
    begin();
    support::give_away(job);
    CHECK(untrusted() == std::vector{job});

    plan.hooks = {};
    target.contexts.reset();
    CHECK(untrusted().empty());
    CHECK(!commands::is_trusted(target, job));
  }

  TEST_CASE_FIXTURE(PausedRun, "whoever controlled a directory at the start stays trusted in it") {
    if (::geteuid() != 0) return support::skip(support::kNeedsRoot);
    support::give_away(job);
    plan.hooks.before_node = {"./later.sh " + file};
    begin();
    support::give_away(dir.file("job/later.sh", ""));
    support::set_mode(dir / "job/later.sh", 0755);
    CHECK(untrusted().empty());

    support::give_away(file);
    CHECK(untrusted() == std::vector{file});
    support::give_away(job, support::kOtherUser + 1);
    CHECK(untrusted().size() == 2);
  }

  TEST_CASE_FIXTURE(PausedRun, "a deleted file is a risk only if a tool would read it again") {
    plan.release.binary = file;
    plan.hooks.after_node = {"date >" + file + " 2>/dev/stderr"};
    target.variables["KUBECONFIG"] = file;
    begin();
    std::filesystem::remove(file);
    CHECK(untrusted().empty());
    target.variables["DOCKER_CONFIG"] = file;
    CHECK(untrusted() == std::vector{file});
  }

  TEST_CASE_FIXTURE(PausedRun, "a run without recorded writers trusts those of the workplace") {
    support::set_mode(job, 0777);
    CHECK(untrusted() == std::vector{job});
    const support::ScopedVariable home("HOME", job);
    CHECK(untrusted().empty());
  }

  TEST_CASE("a state directory is refused for what natsctl reads in it, and for nothing else") {
    const support::TempDir dir;
    const run::RunStore store(dir.path());
    const auto share = [&](const std::string& name) {
      const auto file = dir.file(name, "");
      for (auto at = file.parent_path(); at != dir.path().parent_path(); at = at.parent_path())
        support::set_mode(at, 0755);
      support::set_mode(file, 0666);
      return file;
    };
    share("notes.txt");
    share("clusters/demo/state/A/server.log");
    CHECK(run::check_state_owner(store));
    for (const auto* name :
         {"runs/1/target.json", "locks/5f0c", "edits/5f0c/nats.conf", "clusters/demo/plan.yaml"}) {
      const auto file = share(name);
      const auto checked = run::check_state_owner(store);
      CHECK((!checked && checked.error().what.contains(name)));
      CHECK(!store.lock("demo", {}));
      std::filesystem::remove(file);
    }
    CHECK(store.lock("demo", {}));
  }
}
