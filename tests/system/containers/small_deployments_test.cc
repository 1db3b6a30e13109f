// SPDX-License-Identifier: Apache-2.0

// Typical small container deployments: the discovered plan passes check, and the upgrade works.
#include "base/files.h"
#include "platform/platform.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using base::Json;
using containers::image_of;
using containers::Natsctl;
using support::new_server;
using support::old_server;

// Checks the discovered plan unchanged, then shortens its gate times.
void discover_and_check(Natsctl& natsctl, std::vector<std::string> words) {
  const auto plan = (natsctl.dir() / "plan.yaml").string();
  words.insert(words.end(),
               {"--to", new_server().version, "--image", image_of(new_server()), "-o", plan});
  const auto found = natsctl.run(words);
  REQUIRE_MESSAGE(found.exit_code == 0, found.text);
  auto text = *base::read_file(plan);
  INFO(text);
  const auto check = natsctl.run({"check", plan});
  REQUIRE_MESSAGE(check.exit_code == 0, check.text);
  text = text.substr(0, text.find("\npolicy:")) +
         "\npolicy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: "
         "500ms, "
         "timeout: 60s } }\n";
  REQUIRE(base::write_file(plan, text));
}

void upgrade(Natsctl& natsctl) {
  const auto done = natsctl.run({"upgrade", (natsctl.dir() / "plan.yaml").string(), "--yes"});
  REQUIRE_MESSAGE(done.exit_code == 0, done.text);
}

// The containers know each other by name, and the engine assigns the network and the addresses.
class PlainProject {
 public:
  PlainProject() {
    for (const auto* release : {&old_server(), &new_server()})
      engine.load(engine.archive_of(*release, image_of(*release)));
    engine.post("/networks/create",
                Json::object({{"Name", "plain_default"}, {"CheckDuplicate", true}}));
    // This container frees the first address for the next container that starts.
    make("init", {"-c", "/etc/nats.conf"}, "init");
    for (const std::string name : {"a", "b"})
      make(name, {"-c", "/etc/nats.conf"}, name);
    engine.post("/containers/plain-init-1/stop");
  }

  std::string address_of(const std::string& service) {
    const auto reported = engine.inspect("plain-" + service + "-1");
    return reported["NetworkSettings"]["Networks"]["plain_default"]["IPAddress"].text();
  }

  std::string image_now(const std::string& service) {
    return engine.inspect("plain-" + service + "-1")["Config"]["Image"].text();
  }

  Natsctl natsctl;
  containers::EngineLab engine{"docker"};

 private:
  void make(const std::string& service,
            const std::vector<std::string>& command,
            const std::string& cluster) {
    const auto config = natsctl.dir().file(
        service + ".conf",
        fmt::format("server_name: {}\nport: 4222\nhttp: 8222\nlame_duck_duration: 30s\n"
                    "lame_duck_grace_period: 1s\ncluster {{ name: {}, port: 6222, routes: [ "
                    "nats-route://a:6222, nats-route://b:6222 ] }}\n",
                    service,
                    cluster == "init" ? cluster : "plain"));
    const auto name = "plain-" + service + "-1";
    const auto endpoint = Json::object({{"Aliases", Json(std::vector<std::string>{service})}});
    engine.post(
        "/containers/create?name=" + name,
        Json::object(
            {{"Image", image_of(old_server())},
             {"Cmd", Json(command)},
             {"HostConfig",
              Json::object(
                  {{"NetworkMode", "plain_default"},
                   {"Binds",
                    Json(std::vector<std::string>{config.string() + ":/etc/nats.conf:ro"})}})},
             {"NetworkingConfig",
              Json::object({{"EndpointsConfig", Json::object({{"plain_default", endpoint}})}})}}));
    engine.post("/containers/" + name + "/start");
  }
};

// Two servers on a host with Podman; a systemd unit recreates each container at every start.
class PodmanUnits {
 public:
  PodmanUnits() {
    hosts.put_podman("h1");
    hosts.on("h1",
             "rm -rf /var/lib/natsctl");  // of the lab's user, while this test logs in as root
    for (const auto* release : {&old_server(), &new_server()})
      hosts.load_image("h1", *release, image_of(*release));
    for (const auto& [name, base] : {std::pair("a", 4000), std::pair("b", 5000)}) {
      hosts.on("h1",
               fmt::format(
                   "cat >/etc/{0}.conf <<'END'\n"
                   "server_name: {0}\nlisten: 0.0.0.0:{1}\nhttp: 127.0.0.1:{2}\n"
                   "lame_duck_duration: 30s\nlame_duck_grace_period: 1s\n"
                   "cluster {{ name: units, listen: 0.0.0.0:{3}, routes: [ "
                   "nats-route://127.0.0.1:4622, nats-route://127.0.0.1:5622 ] }}\n"
                   "END\n"
                   "podman create --name {0} --network host -v /etc/{0}.conf:/etc/nats.conf:ro {4} "
                   "-c /etc/nats.conf && podman generate systemd --new --name {0} "
                   ">/etc/systemd/system/{0}.service && podman rm {0} && "
                   "systemctl daemon-reload && systemctl enable --now {0}",
                   name,
                   base + 222,
                   base + 822,
                   base + 622,
                   image_of(old_server())));
    }
  }

  std::string image_now(const std::string& name) const {
    return hosts.on("h1", "podman inspect --format '{{.ImageName}}' " + name);
  }

  lab::Lab hosts{1};
  Natsctl natsctl;
};

}  // namespace

TEST_SUITE("rehearsal: small deployments in containers") {
  TEST_CASE("containers without published ports or fixed addresses are upgraded") {
    PlainProject project;
    const auto before = project.address_of("a");
    discover_and_check(project.natsctl,
                       {"discover",
                        "--container",
                        "plain-a-1,plain-b-1",
                        "--socket",
                        project.engine.socket().string()});
    upgrade(project.natsctl);
    for (const std::string service : {"a", "b"})
      CHECK(project.image_now(service) == image_of(new_server()));
    CHECK(project.address_of("a") != before);  // precondition of the test
  }

  TEST_CASE("if all containers crash at their start, the error gives the cause") {
    PlainProject project;
    for (const std::string service : {"a", "b"}) {
      const auto name = "/containers/plain-" + service + "-1";
      project.natsctl.dir().file(service + ".conf", "max_paylod: 1MB\n");
      project.engine.post(name + "/update",
                          Json::object({{"RestartPolicy", Json::object({{"Name", "always"}})}}));
      project.engine.post(name + "/restart");
    }
    std::string text;
    CAPTURE(text);
    support::eventually("status names the crash", [&] {
      const std::string socket = project.engine.socket();
      const auto status =
          project.natsctl.run({"status", "--container", "plain-a-1,plain-b-1", "--socket", socket});
      text = status.text;
      return status.has("plain-a-1 crashed (exit code 1)") && status.has("max_paylod");
    });
  }

  TEST_CASE(
      "containers on the host's network with one address and a relative config are upgraded") {
    containers::EngineLab engine("docker");
    Natsctl natsctl;
    natsctl.become_ordinary_user(engine.socket());
    // Unlike the lab's images, an imported one has no working directory.
    for (const auto* release : {&old_server(), &new_server()})
      engine.load(engine.archive_of(*release, "base:" + release->version));
    natsctl.run_script(fmt::format(R"(
for version in {0} {1}; do
  docker export $(docker create base:$version) | docker import -c 'ENTRYPOINT ["/bin/nats-server"]' - natsctl-lab:$version
done
for i in 2 3; do
  echo "server_name: n$i, host: 127.0.0.$i, port: 4222, http_port: 8222
    cluster {{ name: shop, listen: 127.0.0.$i:6222, routes: [ nats://127.0.0.2:6222, nats://127.0.0.3:6222 ] }}" >n$i.conf
  docker run -d --name n$i --network host -v $PWD/n$i.conf:/nats.conf:ro natsctl-lab:{0} -c nats.conf
done)",
                                   old_server().version,
                                   new_server().version));
    REQUIRE(engine.inspect("n2")["Config"]["WorkingDir"].text().empty());
    support::eventually("the cluster is healthy", [&] {
      return natsctl.run({"status", "--container", "n2,n3"}).exit_code == 0;
    });
    const auto done =
        natsctl.run({"upgrade", "--to", new_server().version, "--container", "n2,n3", "--yes"});
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    CHECK_MESSAGE(!(done.has("config-unreadable") || done.has("container-arguments")), done.text);
    for (const auto* name : {"n2", "n3"})
      CHECK(engine.inspect(name)["Config"]["Image"].text() == image_of(new_server()));
  }

  TEST_CASE("containers created by systemd units are upgraded through their units") {
    PodmanUnits cluster;
    discover_and_check(cluster.natsctl,
                       {"discover",
                        "--ssh",
                        "root@h1",
                        "--ssh-config",
                        (cluster.hosts.dir() / "ssh_config").string(),
                        "--podman",
                        "--container",
                        "a,b"});
    upgrade(cluster.natsctl);
    for (const std::string name : {"a", "b"}) {
      CAPTURE(name);
      INFO(cluster.hosts.on("h1", "journalctl --no-pager -o short-precise -n 80"));
      CHECK(cluster.image_now(name).find(image_of(new_server())) != std::string::npos);
      CHECK(cluster.hosts.on("h1", "systemctl is-active " + name) == "active\n");
      // The unit still owns the container: a crash and a manual restart start the new release.
      cluster.hosts.on("h1", "systemctl restart " + name);
      CHECK(cluster.image_now(name).find(image_of(new_server())) != std::string::npos);
    }
    const auto back = cluster.natsctl.run({"rollback", "--yes"});
    CHECK_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
    for (const std::string name : {"a", "b"})
      CHECK(cluster.image_now(name).find(image_of(old_server())) != std::string::npos);
  }

  TEST_CASE("a container is restarted through a unit only if that has started it") {
    PodmanUnits cluster;
    // a has the label of a unit that does not exist. b has no label, but a unit that starts it.
    cluster.hosts.on(
        "h1",
        fmt::format(R"(set -e; systemctl disable --now a b; cd /etc/systemd/system; rm a.service
podman run -d --name a -l PODMAN_SYSTEMD_UNIT=a.service --network host -v /etc/a.conf:/etc/nats.conf:ro {0} -c /etc/nats.conf
podman create --name b --network host -v /etc/b.conf:/etc/nats.conf:ro {0} -c /etc/nats.conf
podman generate systemd --name b >b.service; systemctl daemon-reload; systemctl start b)",
                    image_of(old_server())));
    const auto run = [&](std::vector<std::string> words) {
      words.insert(words.end(),
                   {"--ssh",
                    "root@h1",
                    "--ssh-config",
                    (cluster.hosts.dir() / "ssh_config").string(),
                    "--podman",
                    "--container",
                    "a,b"});
      return cluster.natsctl.run(words);
    };
    support::eventually("the cluster is healthy", [&] { return run({"status"}).exit_code == 0; });
    const auto refused = run({"upgrade", "--to", new_server().version, "--yes"});
    CHECK_MESSAGE(support::finds(refused.text, "container-start", "b"), refused.text);
    CHECK_FALSE(support::finds(refused.text, "container-start", "a"));
    const auto restarted = run({"restart", "--yes"});
    REQUIRE_MESSAGE(restarted.exit_code == 0, restarted.text);
    CHECK(cluster.hosts.on("h1", "systemctl is-active b") == "active\n");
  }

  TEST_CASE("the unit of a Podman container distinguishes a crash from a restart") {
    const PodmanUnits cluster;
    plan::Node node{.name = "a", .executor = cluster.hosts.ssh("h1")};
    node.executor.type = "podman";
    node.executor.host = "root@h1";
    node.executor.container = "a";
    node.executor.service = "a.service";
    const auto executor = platform::make_executor(node);
    const auto exit_after = [&](const std::string& command) {
      std::optional<platform::RunningServer> server;
      support::eventually("the server listens", [&] {
        const auto facts = executor->facts();
        server = facts ? facts->running : std::nullopt;
        return server && executor->last_output(20).find("Server is ready") != std::string::npos;
      });
      cluster.hosts.on("h1", fmt::format("pid={}; {}", server->id.pid, command));
      support::eventually("the server exits", [&] { return !*executor->runs(server->id); });
      return describe(*executor->find_exit(server->id));
    };
    CHECK(exit_after("systemctl restart a") == "was shut down");
    CHECK(exit_after("kill -KILL $pid") == "crashed (SIGKILL)");
  }
}
