// SPDX-License-Identifier: Apache-2.0

// Containers that belong to an orchestrator, and the procedure in docs/how-to/upgrade-swarm.md.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/setup.h"
#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"
#include "tests/system/e2e/jetstream_client.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using containers::image_of;
using Words = std::vector<std::string>;

// Returns the how-to's code block in that language, without its indentation.
std::string how_to_block(const std::string& language) {
  const auto page = base::read_or_empty(support::in_project("docs/how-to/upgrade-swarm.md"));
  const auto start = page.find('\n', page.find("```" + language));
  REQUIRE(start != std::string::npos);
  return base::replace_all(page.substr(start, page.find("```", start) - start), "\n   ", "\n");
}

// A Docker with a server image, and an operator who is not root.
struct DockerHost {
  DockerHost() {
    engine.load(engine.archive_of(support::new_server(), image));
    natsctl.become_ordinary_user(engine.socket());
  }

  std::string shell(const std::string& line) {
    const auto result = natsctl.run_other({"/bin/sh", "-ec", line});
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    return result.text;
  }

  std::string running_containers() {
    return shell("docker ps --format '{{.ID}} {{.Names}}' | sort");
  }

  void wait_until_healthy(Words cluster) {
    cluster.insert(cluster.begin(), "status");
    support::eventually(
        "the cluster is healthy",
        [&] { return natsctl.run(cluster).exit_code == 0; },
        std::chrono::minutes(1));
  }

  const std::string image = image_of(support::new_server());
  containers::EngineLab engine{"docker", containers::EngineAccess::ssh};
  containers::Natsctl natsctl;
};

// Three services with one JetStream server each, as the how-to describes them. They share a host,
// so their ports differ. A bridge replaces the overlay network, which needs VXLAN support.
struct Swarm : DockerHost {
  Swarm() {
    const support::Setup setup;
    engine.init_swarm();
    std::filesystem::permissions(engine.socket(), std::filesystem::perms::all);  // a new socket
    const auto config = natsctl.dir().file("nats.conf", R"(
      port: $CLIENT, http_port: $MONITOR, jetstream { store_dir: /data }
      cluster { name: shop, port: $ROUTE, routes: [ nats://n1:16221, nats://n2:16222, nats://n3:16223 ] }
      accounts { $SYS { users: [ { user: sys, password: secret } ] } })");
    shell("printf secret >sys.password; docker config create nats " + config.string() +
          "; docker network create --driver bridge --scope swarm --attachable mesh");
    for (const int i : {1, 2, 3}) {
      shell(fmt::format(
          "docker service create --detach --no-resolve-image --name n{0} --hostname n{0} "
          "--network mesh "
          "--endpoint-mode dnsrr --mount source=n{0},target=/data --config nats "
          "-p mode=host,published=1422{0},target=1422{0} "
          "-p mode=host,published=1822{0},target=1822{0} "
          "-e CLIENT=1422{0} -e ROUTE=1622{0} -e MONITOR=1822{0} "
          "{1} -n n{0} -c /nats",
          i,
          image));
      urls.push_back(fmt::format("nats://127.0.0.1:1422{}", i));
    }
    const auto ssh = engine.container({}, {}).ssh_config;
    REQUIRE(base::run_command({{"chmod", "a+rX", ssh.parent_path(), ssh.parent_path() / "key"}}));
    natsctl.dir().file("prod.yaml",
                       base::replace_all(how_to_block("yaml"),
                                         "[h1, h2, h3]",
                                         fmt::format("[dock], ssh_config: {}, socket: {}",
                                                     ssh.string(),
                                                     engine.socket().string())));
    support::eventually(
        "all servers run",
        [&] { return shell("docker ps -q | wc -l") == "3\n"; },
        std::chrono::minutes(1));
    wait_until_healthy({"prod.yaml"});
    // A server that starts late can miss the first meta group. It joins when it is restarted.
    for (const std::string service : {"n3", "n2", "n1"}) {
      if (natsctl.output().find("(3 peers)") != std::string::npos) break;
      shell("docker service update --quiet --force " + service);
      wait_until_healthy({"prod.yaml"});
    }
  }

  Words urls;
};

}  // namespace

TEST_SUITE("containers: orchestrators") {
  TEST_CASE_FIXTURE(Swarm, "Swarm containers are refused, but can be inspected and drained") {
    const auto before = running_containers();
    const auto names =
        std::string(base::trim(shell("docker ps --format '{{.Names}}' | paste -sd,")));
    const auto run_on_containers = [&](Words words) {
      words.insert(words.end(), {"--container", names});
      return natsctl.run(words);
    };
    const auto next = support::Release::real("2.15");
    engine.load(engine.archive_of(next, image_of(next)));
    for (const auto& words : {Words{"upgrade", "--to", next.version, "--yes"},
                              Words{"restart", "--yes"},
                              Words{"restart", "--only", "n1", "--yes"},
                              Words{"reload", "--yes"},
                              Words{"replace", "n3", "--yes"},
                              Words{"runbook"}}) {
      const auto refused = run_on_containers(words);
      INFO(words.front(), ": ", refused.text);
      CHECK(refused.exit_code == run::kRefused);
      CHECK(refused.has("upgrade-swarm.md"));
      if (words.front() != "runbook")
        CHECK(support::problem_ids(refused.text) == support::Ids{"managed-container"});
    }

    const e2e::JetStreamClient client({urls.front(), urls.back()});
    for (const auto& words : {Words{"status"}, Words{"drain", "n1"}}) {
      const auto done = run_on_containers(words);
      CHECK_MESSAGE(done.exit_code == 0, done.text);
    }
    CHECK(running_containers() == before);

    // Another host may run the fourth service.
    const auto plan = base::read_or_empty(natsctl.dir() / "prod.yaml");
    natsctl.dir().file("four.yaml", base::replace_all(plan, "n3]", "n3, n4]"));
    CHECK(natsctl.run({"status", "four.yaml"}).exit_code == 0);
    CHECK(natsctl.run({"status", "--container", "n1,n2,n3,n4"}).has("no container named n4"));
  }

  TEST_CASE_FIXTURE(Swarm, "the commands of the Swarm how-to upgrade a cluster under traffic") {
    const auto next = support::Release::real("2.15");
    engine.load(engine.archive_of(next, image_of(next)));
    e2e::JetStreamClient(urls).make_stream("ORDERS", 3);
    e2e::Traffic traffic(urls, "ORDERS.new");
    natsctl.run_script(base::replace_all(how_to_block("sh"), "nats:2.15.4", image_of(next)));
    INFO(natsctl.output());
    for (const std::string server : {"n1", "n2", "n3"})
      CHECK(natsctl.output().find(server + " drained") != std::string::npos);
    const int acknowledged = traffic.finish();
    CHECK(acknowledged > 0);
    CHECK(e2e::JetStreamClient(urls).state("ORDERS")["messages"].integer() >= acknowledged);
    const auto line = image_of(next) + "\n";
    CHECK(shell("docker ps --format '{{.Image}}'") == line + line + line);
    CHECK(shell("docker service ls --format '{{.Image}}'") == line + line + line);

    // The loop relies on this.
    shell("docker service update --detach --args --no-such-option n3");
    support::eventually(
        "status fails",
        [&] { return natsctl.run({"status", "prod.yaml"}).exit_code != 0; },
        std::chrono::minutes(1));
  }

  TEST_CASE_FIXTURE(DockerHost,
                    "an unreachable container is refused with the name of its orchestrator") {
    shell(
        fmt::format("docker run -d --name sandbox --network none {0} -p 1; "
                    "docker run -d --name nats --network container:sandbox "
                    "--label io.kubernetes.pod.uid=5f0c {0} -m 8222",
                    image));
    const auto refused = natsctl.run({"restart", "--container", "nats", "--yes"});
    CHECK(refused.exit_code != 0);
    CHECK_MESSAGE((refused.has("Kubernetes") && refused.has("--statefulset")), refused.text);
  }
}
