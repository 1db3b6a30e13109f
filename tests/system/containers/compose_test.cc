// SPDX-License-Identifier: Apache-2.0

// Upgrades of projects of the real Compose by an ordinary user, and the everyday commands afterwards.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/containers/compose_project.h"
#include "tests/system/e2e/runbook_operator.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using containers::ComposeProject;
using containers::image_of;
using support::new_server;
using support::old_server;

// Each service has its own image. `more` is added to the keys of b.
std::string file_with(const std::string& image,
                      const std::string& more = "",
                      const std::string& arguments = "") {
  std::string text = "services:  # of the shop\n";
  for (const std::string name : {"a", "b", "c"}) {
    text += "  " + name + ":\n    image: " + image + "  # pinned\n" +
            ComposeProject::server(name, arguments) + (name == "b" ? more : "");
  }
  return text;
}

std::string anonymous_volume(ComposeProject& project, const std::string& service) {
  return project.engine.inspect("shop-" + service + "-1")["Mounts"].items().at(0)["Name"].text();
}

void run_with_success(ComposeProject& project, const std::vector<std::string>& words) {
  const auto done = project.natsctl.run(words);
  REQUIRE_MESSAGE(done.exit_code == 0, done.text);
}

void roll_back(ComposeProject& project) {
  const auto back = project.natsctl.run({"rollback", "--yes"});
  REQUIRE_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
}

bool is_restarting(ComposeProject& project) {
  return std::ranges::any_of(project.engine.notes(),
                             [](const auto& name) { return name.ends_with("-restart"); });
}

// Deletes the state of the killed natsctl, and waits until all servers run, some with the new release.
void lose_state(ComposeProject& project, int upgraded) {
  INFO(project.natsctl.output());
  std::filesystem::remove_all(project.natsctl.dir() / "state");
  const auto is_new = [](const auto& container) {
    return container.second == image_of(new_server());
  };
  support::eventually(
      "every server is up without help",
      [&] { return !is_restarting(project) && project.count_running() == 3; },
      std::chrono::minutes(1));
  CHECK(std::ranges::count_if(project.images(), is_new) == upgraded);
  for (const auto& [id, image] : project.images())
    CHECK(project.engine.inspect(id)["HostConfig"]["RestartPolicy"]["Name"].text() == "always");
}

}  // namespace

TEST_SUITE("containers: runbook") {
  TEST_CASE("an unprivileged user follows the Compose runbook to upgrade and roll back") {
    if (!containers::has_compose()) return;
    const auto file = [](const support::Release& release) {
      return file_with(image_of(release), "", "-js -sd /data");
    };
    ComposeProject project({{"compose.yaml", file(old_server())}});
    e2e::RunbookOperator person(
        {"nats://127.0.0.1:14222", "nats://127.0.0.1:14232", "nats://127.0.0.1:14242"},
        [&](const auto& script) { project.natsctl.run_script(script); });
    const auto runbook = project.natsctl.run({"runbook", project.write_plan(new_server())});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    person.upgrade(runbook.text);
    CHECK(project.text_of("compose.yaml") == file(new_server()));
    project.check_is_settled_on(new_server());
    person.go_back(runbook.text, "b");
    CHECK(project.engine.inspect("shop-b-1")["Config"]["Image"].text() == image_of(old_server()));
  }

  TEST_CASE("the runbook of root runs Compose as the user who owns the project") {
    if (!containers::has_compose()) return;
    ComposeProject project({{"compose.yaml", file_with(image_of(old_server()))}});
    // Root refuses the state directories in the owner's plan.
    const support::TempDir home;
    const auto plan =
        home.file("plan.yaml",
                  base::replace_all(*base::read_file(project.write_plan(new_server())),
                                    (project.natsctl.dir() / "state").string(),
                                    (home / "state").string()));
    // Compose is a plugin in the owner's home directory, which root looks up in /etc/passwd.
    const auto users =
        home.file("passwd",
                  fmt::format("root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::{}:/bin/sh\n",
                              project.natsctl.dir().path().string()));
    const auto run_as_root = [&](std::vector<std::string> argv) {
      argv.insert(argv.begin(),
                  {"unshare",
                   "--mount",
                   "sh",
                   "-c",
                   R"(mount --bind "$0" /etc/passwd && exec "$@")",
                   users});
      return base::run_command({argv, std::chrono::minutes(5)});
    };
    const auto runbook = run_as_root({support::in_build("natsctl"), "runbook", plan});
    REQUIRE(runbook);
    CAPTURE(runbook->output);
    REQUIRE(runbook->ok());
    for (const auto& line : base::split(runbook->output, '\n')) {
      if (line.find(" compose -p ") != std::string::npos)
        CHECK_MESSAGE(line.find("--reuid=65534") != std::string::npos, line);
    }
    CHECK(runbook->output.find("compose-unavailable") == std::string::npos);
    const auto followed = run_as_root({"bash", "-ec", support::script_of_upgrade(runbook->output)});
    REQUIRE(followed);
    CHECK_MESSAGE(followed->ok(), followed->output);
    project.check_is_settled_on(new_server());
  }
}

TEST_SUITE("rehearsal: Compose") {
  // As in "NATS and Docker" of the NATS documentation: no names, no tag, and one monitoring port.
  TEST_CASE("the Compose file of the NATS documentation is upgraded unedited") {
    if (!containers::has_compose()) return;
    const std::string member = R"(
    image: nats
    command: "--cluster_name NATS --cluster nats://0.0.0.0:6222 --routes=nats://ruser:T0pS3cr3t@nats:6222"
    networks: ["nats"]
    depends_on: ["nats"]
)";
    const auto file = R"(version: "3.5"
networks: { nats: { name: nats } }
services:
  nats:
    image: nats
    ports: ["8222:8222"]
    command: "--cluster_name NATS --cluster nats://0.0.0.0:6222 --http_port 8222 "
    networks: ["nats"]
  nats-1:)" + member +
                      "  nats-2:" + member;
    ComposeProject project;
    const auto image = "nats:" + new_server().version;
    project.engine.load(project.engine.archive_of(old_server(), "nats:latest"));
    project.engine.load(project.engine.archive_of(new_server(), image));
    project.natsctl.dir().file("compose.yaml", file);
    project.natsctl.become_ordinary_user(project.engine.socket());
    project.compose({"up", "-d"});
    support::eventually("the first server has routes to the others", [] {
      return support::http_get(8222, "/varz").json()["remotes"].integer() == 2;
    });
    run_with_success(project,
                     {"upgrade", "--compose", "shop", "--to", new_server().version, "--yes"});
    const auto upgraded = project.images();
    CHECK(std::ranges::count(upgraded, image, &decltype(upgraded)::value_type::second) == 3);
    project.compose({"up", "-d"});
    CHECK(project.images() == upgraded);
  }

  TEST_CASE("a Compose project is upgraded from 2.9 to 2.10, and keeps 2.10 after a restart") {
    if (!containers::has_compose()) return;
    const auto file = [](const support::Release& release) {
      return file_with(image_of(release), "    depends_on: [a]\n");
    };
    ComposeProject project({{"compose.yaml", file(old_server())}});
    const auto volume = anonymous_volume(project, "b");
    project.natsctl.start({"upgrade", "--to", new_server().version, "--compose", "shop", "--yes"});
    INFO(project.natsctl.output());
    support::eventually(
        "the file is edited for the first member, which Compose then recreates",
        [&] { return project.text_of("compose.yaml") != file(old_server()); },
        std::chrono::minutes(5));
    project.natsctl.kill();
    CHECK(project.natsctl.output().find("compose.yaml: image " + image_of(old_server()) + " → " +
                                        image_of(new_server())) != std::string::npos);
    run_with_success(project, {"resume"});
    CHECK(project.text_of("compose.yaml") == file(new_server()));
    CHECK(anonymous_volume(project, "b") == volume);
    project.check_is_settled_on(new_server());
    project.compose({"restart"});
    project.check_is_settled_on(new_server());
    project.compose({"down"});
    CHECK(project.images().empty());
  }

  TEST_CASE("the same command finishes a run that loses its local state in each phase of a node") {
    if (!containers::has_compose()) return;
    // With JetStream, each lost run also leaves a temporary node behind.
    const auto file = [](const support::Release& release) {
      return file_with(image_of(release), "", "-js -sd /data");
    };
    ComposeProject project({{"compose.yaml", file(old_server())}});
    const std::vector<std::string> upgrade = {"upgrade",
                                              "--to",
                                              new_server().version,
                                              "--compose",
                                              "shop",
                                              "--yes",
                                              "--take-over",
                                              "--accept",
                                              "no-rollback,duplicate-messages"};
    project.natsctl.run_until("before step_started */activate-release", upgrade);
    lose_state(project, 0);
    project.natsctl.run_until("before step_started */restart-node", upgrade);
    lose_state(project, 0);
    project.natsctl.start(upgrade);
    support::eventually(
        "a server is being stopped",
        [&] { return is_restarting(project); },
        std::chrono::minutes(2));
    project.natsctl.kill();
    lose_state(project, 1);
    project.natsctl.run_until("before step_finished */restart-node", upgrade);
    lose_state(project, 2);
    run_with_success(project, upgrade);
    CHECK(project.text_of("compose.yaml") == file(new_server()));
    project.check_is_settled_on(new_server());
  }

  TEST_CASE("a takeover finds and starts a member that an abandoned run left stopped") {
    if (!containers::has_compose()) return;
    ComposeProject project({{"compose.yaml", file_with(image_of(old_server()))}});
    const std::vector<std::string> upgrade = {
        "upgrade", "--to", new_server().version, "--compose", "shop", "--yes", "--take-over"};
    project.natsctl.run_until("after step_started */restart-node", upgrade);
    lose_state(project, 0);
    const auto note = project.engine.notes().at(0);
    project.engine.post("/containers/" + note.substr(0, note.find('.')) + "/stop");
    run_with_success(project, upgrade);
    project.check_is_settled_on(new_server());
  }

  TEST_CASE("the image is edited where Compose reads it, after a byte order mark and a `---`") {
    if (!containers::has_compose()) return;
    const auto file = file_with("natsctl-lab:unused") + "---\nx-tag: &tag { image: " +
                      "'natsctl-lab:${TAG:-unused}' }\nservices: { a: *tag, b: *tag, c: *tag }\n";
    const auto variables = [](const support::Release& release) {
      return "\uFEFFTAG=" + release.version + "\r\n";
    };
    ComposeProject project({{"compose.yaml", file}, {".env", variables(old_server())}});
    run_with_success(project, {"upgrade", project.write_plan(new_server()), "--yes"});
    CHECK(project.text_of("compose.yaml") == file);
    CHECK(project.text_of(".env") == variables(new_server()));
    project.check_is_settled_on(new_server());
  }

  TEST_CASE("a shared image tag variable is updated in its env file, and a rollback restores it") {
    if (!containers::has_compose()) return;
    const auto file = file_with("natsctl-lab:${TAG}", "    profiles: [more]\n");
    ComposeProject project(
        {{"base.yaml", file},
         {"prod.yaml", "services: { a: { env_file: [prod.env] }, c: { depends_on: [a] } }\n"},
         {"prod.env", "SHOP=open\n"},
         {"tag.env", "TAG=" + old_server().version + "\n"}},
        {"-f", "base.yaml", "-f", "prod.yaml", "--env-file", "tag.env", "--profile", "more"});
    run_with_success(project, {"upgrade", project.write_plan(new_server()), "--yes"});
    CHECK(project.text_of("base.yaml") == file);
    CHECK(project.text_of("tag.env") == "TAG=" + new_server().version + "\n");
    project.check_is_settled_on(new_server());
    roll_back(project);
    CHECK(project.text_of("tag.env") == "TAG=" + old_server().version + "\n");
    project.check_is_settled_on(old_server());
  }

  TEST_CASE("a read-only Compose file is a risk, and natsctl prints the command to edit it") {
    if (!containers::has_compose()) return;
    ComposeProject project({{"compose.yaml", file_with(image_of(old_server()))}});
    const auto file = project.natsctl.dir() / "compose.yaml";
    std::filesystem::permissions(file, std::filesystem::perms::owner_read);
    const auto plan = project.write_plan(new_server());
    const auto before = project.images();
    const auto refused = project.natsctl.run({"upgrade", plan, "--yes"});
    CHECK_MESSAGE(support::finds(refused.text, "compose-image"), refused.text);
    CHECK(project.images() == before);
    const auto done = project.natsctl.run({"upgrade", plan, "--yes", "--accept", "compose-image"});
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    CHECK_MESSAGE(done.has("sudo sed -i"), done.text);
    project.natsctl.dir().file("compose.yaml", file_with(image_of(new_server())));
    project.check_is_settled_on(new_server());
  }

  TEST_CASE("a pending change in the Compose file is a risk, and a restart applies it") {
    if (!containers::has_compose()) return;
    ComposeProject project({{"compose.yaml", file_with(image_of(old_server()))}});
    const auto plan = project.write_plan(old_server());
    project.natsctl.dir().file("compose.yaml",
                               file_with(image_of(old_server()), "    environment: [SHOP=open]\n"));
    const auto refused = project.natsctl.run({"restart", plan, "--yes"});
    CHECK_MESSAGE(support::finds(refused.text, "compose-pending"), refused.text);
    CHECK(refused.exit_code != 0);
    run_with_success(project, {"restart", plan, "--yes", "--accept", "compose-pending"});
    project.check_is_settled_on(old_server());
  }

  TEST_CASE("without Compose, the containers are cloned and the Compose file is still updated") {
    if (!containers::has_compose()) return;
    ComposeProject project({{"compose.yaml", file_with(image_of(old_server()))}});
    project.natsctl.dir().file(".docker/cli-plugins/docker-compose", "#!/bin/sh\nexit 1\n");
    const auto plan = project.write_plan(new_server());
    CHECK(support::finds(project.natsctl.run({"check", plan}).text, "compose-unavailable"));
    run_with_success(project, {"upgrade", plan, "--yes", "--accept", "compose-unavailable"});
    CHECK(project.text_of("compose.yaml") == file_with(image_of(new_server())));
    CHECK(project.images().size() == 3);
  }

  TEST_CASE("the file and the container are restored if the new image does not start") {
    if (!containers::has_compose()) return;
    std::string file = "x-image: &image " + image_of(old_server()) + "\nservices:\n";
    for (const std::string name : {"a", "b", "c"})
      file += "  " + name + ":\n    image: *image\n" + ComposeProject::server(name, "-l /tmp/log");
    ComposeProject project({{"compose.yaml", file}});
    // The server cannot open its log file, which is a directory in this image.
    project.engine.load(
        project.engine.archive_of(new_server(), image_of(new_server()), {"tmp/log"}));
    const auto failed = project.natsctl.run({"upgrade", project.write_plan(new_server()), "--yes"});
    CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
    CHECK(project.text_of("compose.yaml") == file);
    project.check_is_settled_on(old_server());
  }
}
