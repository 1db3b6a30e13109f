// SPDX-License-Identifier: Apache-2.0

// Containers whose config comes neither from the image nor from a mount.
#include "base/text.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/runbook_script.h"
#include "tests/system/containers/compose_project.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using containers::ComposeProject;
using containers::image_of;
using support::new_server;
using support::old_server;

// The config sets max_payload, and the secret that it includes sets max_connections.
std::string project_with_inline_files(const std::string& image, int max_payload = 2000) {
  auto text = fmt::format(
      "configs: {{ nats: {{ content: \"max_payload: {}\\ninclude ../../run/secrets/limits\" }} }}\n"
      "secrets: {{ limits: {{ environment: LIMITS }} }}\nservices:\n",
      max_payload);
  for (const std::string name : {"a", "b", "c"}) {
    text += fmt::format(
        "  {}:\n    image: {}\n{}    configs: [{{ source: nats, target: /etc/nats/nats.conf }}]\n"
        "    secrets: [limits]\n    post_start: [{{ command: [/bin/nats-server, -v] }}]\n",
        name,
        image,
        ComposeProject::server(name, "-c /etc/nats/nats.conf"));
  }
  return text;
}

ComposeProject::Files inline_project_files() {
  return {{"compose.yaml", project_with_inline_files(image_of(old_server()))},
          {".env", "LIMITS='max_connections: 77'\n"}};
}

nats::Varz varz_at(int port) {
  std::optional<nats::Varz> varz;
  support::eventually("the server responds", [&] {
    cluster::HttpMonitoringClient server({"127.0.0.1", port});
    cluster::SampleHistory history;
    varz = cluster::take_sample(server, "", history, base::current_clock()).varz;
    return varz.has_value();
  });
  return *varz;
}

void check_limits(int max_payload) {
  for (const int port : {18222, 18232, 18242}) {
    CHECK(varz_at(port).max_payload == max_payload);
    CHECK(varz_at(port).max_connections == 77);
  }
}

// Returns how often a hook has run since the service's last start. Docker keeps only recent events.
std::size_t count_hooks(ComposeProject& project, const std::string& service) {
  const auto container = project.engine.inspect("shop-" + service + "-1");
  const auto events = project.natsctl.run_other({"docker",
                                                 "events",
                                                 "--since",
                                                 container["State"]["StartedAt"].text(),
                                                 "--until",
                                                 "-1s",
                                                 "--filter",
                                                 "event=exec_start",
                                                 "--filter",
                                                 "container=" + container["Id"].text()});
  return static_cast<std::size_t>(std::ranges::count(events.text, '\n'));
}

void require_exit_0(containers::Natsctl& natsctl, const std::vector<std::string>& words) {
  const auto done = natsctl.run(words);
  REQUIRE_MESSAGE(done.exit_code == 0, done.text);
}

// One server, nats, whose ports are published. `create` is a script that starts it.
struct LoneContainer {
  LoneContainer(const std::string& type, const std::string& create) : engine(type) {
    for (const auto* release : {&old_server(), &new_server()})
      engine.load(engine.archive_of(*release, image_of(*release)));
    natsctl.dir().file("nats.conf", "server_name: n, http: 8222, include limits.conf\n");
    natsctl.dir().file("limits.conf", "max_payload: 2000\n");
    natsctl.run_script(
        fmt::format("cd {0}; engine() {{ {1} {2}=unix://{3} \"$@\"; }}\n"
                    "server='--name nats -p 127.0.0.1:14222:4222 -p 127.0.0.1:18222:8222 {4}'\n{5}",
                    natsctl.dir().path().string(),
                    type,
                    type == "podman" ? "--url" : "--host",
                    engine.socket().string(),
                    image_of(old_server()),
                    create));
    REQUIRE(varz_at(18222).max_payload == 2000);
  }

  containers::Natsctl::CommandOutput run(std::vector<std::string> words) {
    words.insert(words.end(), {"--container", "nats", "--socket", engine.socket().string()});
    if (engine.type() == "podman") words.emplace_back("--podman");
    return natsctl.run(words);
  }

  containers::Natsctl::CommandOutput upgrade() {
    return run({"upgrade", "--to", new_server().version, "--yes", "--accept", "single-server"});
  }

  containers::Natsctl natsctl;
  containers::EngineLab engine;
};

// The server's user can read the copied files only as their owner.
constexpr const char* kCopyConfig = R"(engine create --user 7 $server -c /etc/nats/nats.conf
mkdir -p root/etc/nats && cp *.conf root/etc/nats
tar -cC root --owner=7 --mode=400 etc/nats/nats.conf etc/nats/limits.conf | engine cp - nats:/
engine start nats)";

}  // namespace

TEST_SUITE("containers: added files") {
  TEST_CASE("inline configs, secrets and hooks apply after an upgrade, a rollback and a restart") {
    if (!containers::has_compose()) return;
    ComposeProject project(inline_project_files());
    require_exit_0(project.natsctl, {"upgrade", project.write_plan(new_server()), "--yes"});
    project.check_is_settled_on(new_server());
    check_limits(2000);
    CHECK(count_hooks(project, "c") == 1);

    const auto back = project.natsctl.run({"rollback", "--yes"});
    REQUIRE_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
    project.check_is_settled_on(old_server());
    check_limits(2000);

    require_exit_0(project.natsctl, {"restart", "--compose", "shop", "--only", "c", "--yes"});
    CHECK(count_hooks(project, "c") == 1);
  }

  TEST_CASE("an edit of an inline config is tested, and applied by a restart") {
    if (!containers::has_compose()) return;
    ComposeProject project(inline_project_files());
    const auto image = image_of(old_server());
    const auto before = project.images();
    const auto edit = [&](const std::string& text) {
      project.natsctl.dir().file("compose.yaml", text);
    };
    edit(base::replace_all(project_with_inline_files(image), "max_payload", "max_paylod"));
    const auto broken = project.natsctl.run({"restart", "--compose", "shop", "--yes"});
    CHECK_MESSAGE(support::finds(broken.text, "config-rejected"), broken.text);

    edit(project_with_inline_files(image, 3000));
    const auto pending = project.natsctl.run({"restart", "--compose", "shop", "--yes"});
    CHECK_MESSAGE(support::finds(pending.text, "compose-pending"), pending.text);
    CHECK(project.images() == before);
    check_limits(2000);
    require_exit_0(
        project.natsctl,
        {"restart", "--compose", "shop", "--yes", "--accept", "compose-pending,config-edited"});
    check_limits(3000);
  }

  TEST_CASE("without the variable of a secret, no container with hooks is stopped") {
    if (!containers::has_compose()) return;
    ComposeProject project(inline_project_files());
    const auto started = varz_at(18222).server_id;
    project.natsctl.dir().file(".env", "");
    const auto refused =
        project.natsctl.run({"upgrade", project.write_plan(new_server()), "--yes"});
    CHECK_MESSAGE(support::finds(refused.text, "container-start"), refused.text);
    CHECK(refused.has("LIMITS"));
    CHECK(varz_at(18222).server_id == started);
  }

  TEST_CASE("copied files stay in an upgrade, by natsctl and by its runbook") {
    std::string type;
    SUBCASE("Docker") {
      type = "docker";
    }
    SUBCASE("Podman") {
      type = "podman";
    }
    LoneContainer server(
        type, base::replace_all(kCopyConfig, "cp -", type == "podman" ? "cp -a=false -" : "cp -"));
    const auto done = server.upgrade();
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    CHECK(varz_at(18222).version == new_server().version);
    CHECK(varz_at(18222).max_payload == 2000);

    const auto back = server.natsctl.run({"rollback", "--yes"});
    REQUIRE_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
    const auto runbook = server.run({"runbook", "--to", new_server().version});
    REQUIRE_MESSAGE(runbook.exit_code == 0, runbook.text);
    server.natsctl.run_script(support::script_of_upgrade(runbook.text));
    CHECK(varz_at(18222).version == new_server().version);
    CHECK(varz_at(18222).max_payload == 2000);
  }

  TEST_CASE("a Podman container keeps its user namespace in an upgrade") {
    LoneContainer server(
        "podman",
        "chmod -R a+rX .; engine run -d --uidmap 0:100000:65536 --gidmap "
        "0:100000:65536 -v $PWD/nats.conf:/nats.conf -v $PWD/limits.conf:/limits.conf "
        "$server -c /nats.conf");
    const auto done = server.upgrade();
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    const auto host = server.engine.get("/v4.0.0/libpod/containers/nats/json")["HostConfig"];
    CHECK(host["IDMappings"]["UidMap"].texts() == std::vector<std::string>{"0:100000:65536"});
  }

  TEST_CASE("a Podman container with secrets is restarted, and its upgrade is refused for them") {
    LoneContainer server("podman",
                         "for file in *.conf; do engine secret create $file $file; done\n"
                         "engine run -d --secret nats.conf --secret limits.conf $server "
                         "-c /run/secrets/nats.conf");
    const auto started = varz_at(18222).server_id;
    const auto refused = server.upgrade();
    CHECK_MESSAGE(support::finds(refused.text, "container-start"), refused.text);
    CHECK_FALSE(support::finds(refused.text, "config-rejected"));
    CHECK(varz_at(18222).server_id == started);
    const auto restarted = server.run({"restart", "--yes", "--accept", "single-server"});
    REQUIRE_MESSAGE(restarted.exit_code == 0, restarted.text);
    CHECK(varz_at(18222).server_id != started);
  }
}
