// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_writer.h"
#include "tests/support/plan_fixture.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace plan_test;
using namespace std::chrono_literals;

TEST_SUITE("plan: plan reader") {
  TEST_CASE("a temporary node with addresses gets the default name") {
    const auto unnamed = read(with("  name: C\n", ""));
    REQUIRE_MESSAGE(unnamed.plan, unnamed.problems);
    CHECK(unnamed.plan->temp_node->node.name == "temp");
    CHECK(unnamed.plan->temp_node->node.executor.dir == "/cluster/state/temp");
  }

  TEST_CASE("a temporary node without addresses runs next to the first member") {
    const auto text =
        with("  name: C\n  client: 127.0.0.1:4444\n  route: 127.0.0.1:6444\n", "  use: auto\n");
    const auto process = read(with("127.0.0.1:4333", "127.0.0.1:4322", text));
    REQUIRE_MESSAGE(process.plan, process.problems);
    const auto& node = process.plan->temp_node->node;
    CHECK(node.name == "temp");
    CHECK(node.client.text() == "127.0.0.1:4323");
    CHECK(node.route.text() == "127.0.0.1:6322");
    CHECK(node.executor.dir == "/cluster/state/temp");

    const auto pod = read(with("name: A, client: 127.0.0.1:4222, route: 127.0.0.1:6222,",
                               "name: eu-0, client: eu-0.eu.shop.svc:4222, route: 6222, "
                               "executor: { type: kubernetes, namespace: shop },",
                               text));
    REQUIRE_MESSAGE(pod.plan, pod.problems);
    CHECK(pod.plan->temp_node->node.route.text() == "natsctl-eu-temp.shop.svc:6222");
    const auto again = read(plan::write_plan(*pod.plan));
    REQUIRE_MESSAGE(again.plan, again.problems);
    CHECK(again.plan->temp_node->node.executor == pod.plan->temp_node->node.executor);

    CHECK(read(with("  route: 127.0.0.1:6444\n", "")).problems.find("missing key 'route'") !=
          std::string::npos);
  }

  TEST_CASE("~ is the operator's home directory, and an error where it is ambiguous") {
    const auto read_with = [](const std::string& text) {
      const auto at_home = [](const std::string&) {
        return std::optional<std::string>("/home/ann");
      };
      base::Problems problems;
      const auto plan = plan::parse_plan("/cluster/plan.yaml", text, problems, at_home);
      if (!plan) return base::to_text(problems);
      const auto again = plan::parse_plan(plan->file, plan::write_plan(*plan), problems, at_home);
      REQUIRE(again);
      CHECK(again->release == plan->release);
      return plan->release.binary.string();
    };
    const auto binary_in = [&](const std::string& directory) {
      return read_with(with("releases/{release.version}", directory));
    };
    CHECK(binary_in("~/bin") == "/home/ann/bin/nats-server");
    CHECK(binary_in("$HOME/bin") == "/home/ann/bin/nats-server");
    CHECK(binary_in("./~") == "/cluster/~/nats-server");
    CHECK(binary_in("~bob").find("cannot tell which directory '~bob' is") != std::string::npos);
    CHECK(read_with(with("name: B,", "name: B, pid_file: ~/pid,")).find("pid_file: cannot tell") !=
          std::string::npos);
  }

  TEST_CASE("a valid plan is read completely") {
    const auto [plan, problems] = read(kRight);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->file == "/cluster/plan.yaml");
    CHECK(plan->cluster == "demo");
    CHECK(plan->release == plan::Release{"2.10.29", "/cluster/releases/2.10.29/nats-server", ""});
    REQUIRE(plan->nodes.size() == 2);
    CHECK(plan->nodes[1].name == "B");
    CHECK(plan->nodes[1].client.text() == "127.0.0.1:4333");
    CHECK(plan->nodes[1].line == 9);
    CHECK(plan->policy.drain.grace == 10s);
    CHECK(plan->policy.playbook == "upgrade");
    CHECK_FALSE(plan->probe);
  }

  TEST_CASE("nodes can be containers with an image, and the temporary node a process") {
    const auto text = with("  binary: releases/{release.version}/nats-server\nnodes:",
                           "  image: nats:{release.version}\n"
                           "defaults: { executor: { type: docker, container: 'shop-{node}' } }\n"
                           "nodes:");
    const auto without_c = with(
        "temp_node:\n  name: C\n  client: 127.0.0.1:4444\n"
        "  route: 127.0.0.1:6444\n",
        "",
        text);
    const auto [plan, problems] = read(without_c);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->release.image == "nats:2.10.29");
    CHECK(plan->release.binary.empty());
    CHECK(plan->nodes[1].executor.is_container());
    CHECK(plan->nodes[1].executor.container == "shop-B");
    CHECK(plan->nodes[1].executor.dir == "/cluster/state/B");
    const auto with_c = read(with("  name: C", "  name: C\n  binary: c/nats-server", text));
    REQUIRE_MESSAGE(with_c.plan, with_c.problems);
    CHECK(with_c.plan->temp_node->node.executor.is_plain_process());
  }

  TEST_CASE("a remote engine has natsctl's directory on its host") {
    const auto text =
        with("nodes:",
             "defaults: { executor: { type: docker, host: 'h-{node}', container: nats } }"
             "\nnodes:",
             with("  version: 2.10.29", "  version: 2.10.29\n  image: 'nats:2'"));
    const auto [plan, problems] = read(text);
    REQUIRE_MESSAGE(plan, problems);
    const auto& executor = plan->nodes[1].executor;
    CHECK(executor.is_container());
    CHECK(executor.is_remote());
    CHECK(executor.host == "h-B");
    CHECK(executor.dir == "/var/lib/natsctl/B");
    CHECK(plan->temp_node->node.executor.is_plain_process());  // on this host
    CHECK(plan->temp_node->node.executor.dir == "/cluster/state/C");
  }

  TEST_CASE("a Pod belongs to a StatefulSet and is named after its server by default") {
    const auto text = with("nodes:",
                           "defaults: { executor: { type: kubernetes, namespace: shop, pod: "
                           "'nats-{node}-0' } }\nnodes:",
                           with("  version: 2.10.29", "  version: 2.10.29\n  image: 'nats:2'"));
    const auto [plan, problems] = read(text);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->nodes[1].executor.is_pod());
    CHECK(plan->nodes[1].executor.pod == "nats-B-0");
    CHECK(plan->nodes[1].executor.container == "nats");
    CHECK(plan->nodes[1].executor.name_space == "shop");
    CHECK(plan->temp_node->node.executor.is_plain_process());
  }

  TEST_CASE("a temporary Pod uses the namespace and context of the member that it copies") {
    const auto image = with("  version: 2.10.29", "  version: 2.10.29\n  image: 'nats:2'");
    const auto member = with("monitor: 127.0.0.1:8333 }",
                             "monitor: 127.0.0.1:8333, executor: { type: kubernetes, pod: nats-0, "
                             "namespace: shop, context: prod, container: server } }",
                             image);
    const auto text = with("  name: C", "  name: C\n  executor: { type: kubernetes }", member);
    const auto [plan, problems] = read(text);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->temp_node->copy_from == "B");
    const auto& own = plan->temp_node->node.executor;
    CHECK(own.is_temporary_pod());
    CHECK(own.copy_from == "nats-0");
    CHECK(own.pod == "natsctl-c");
    CHECK(own.dir == "/etc/natsctl");
    CHECK(own.name_space == "shop");
    CHECK(own.context == "prod");
    CHECK(own.container == "server");
    // A StatefulSet would adopt it.
    CHECK(read(with("{ type: kubernetes }\n", "{ type: kubernetes, pod: nats-7 }\n", text))
              .problems.find("'nats-7' looks like the name of a StatefulSet Pod") !=
          std::string::npos);
  }

  TEST_CASE("by default a temporary node copies the first member and derives its monitoring port") {
    const auto [plan, problems] = read(kRight);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->temp_node->use == plan::TempNode::Use::automatic);
    CHECK(plan->temp_node->copy_from == "A");
    CHECK(plan->temp_node->node.monitor.text() == "127.0.0.1:8444");
    CHECK(plan->temp_node->node.executor.dir == "/cluster/state/C");
    CHECK(plan->temp_node->ttl == 4h);
    CHECK(plan->find("C") == &plan->temp_node->node);
    CHECK(plan->find("D") == nullptr);
  }

  TEST_CASE("defaults apply to every node, and a node can override them") {
    const auto text =
        with("nodes:\n",
             "defaults:\n"
             "  executor: { dir: 'run/{node}' }\n"
             "  config: conf/{node}.conf\n"
             "  monitor: { port: 8222 }\n"
             "nodes:\n"
             "  - { name: D, client: 10.0.0.4:4222, route: 10.0.0.4:6222, config: d.conf }\n"
             "  - { name: E, client: 10.0.0.5:4222, route: 10.0.0.5:6222 }\n");
    const auto [plan, problems] = read(text);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->nodes[0].config == "/cluster/d.conf");
    CHECK(plan->nodes[1].config == "/cluster/conf/E.conf");
    CHECK(plan->nodes[1].executor.dir == "/cluster/run/E");
    CHECK(plan->nodes[1].monitor.text() == "10.0.0.5:8222");
    CHECK(plan->nodes[2].monitor.text() == "127.0.0.1:8222");
    CHECK(plan->temp_node->node.executor.dir == "/cluster/run/C");
    CHECK(plan->temp_node->node.config.empty());
  }

  TEST_CASE("environment variables are expanded, and a missing one is reported with its location") {
    const auto [plan, problems] = read(with("releases/", "${HOME}/releases/"));
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->release.binary == "/home/ann/releases/2.10.29/nats-server");
    CHECK(read(with("releases/", "${RELEASES}/")).problems ==
          "/cluster/plan.yaml:6:3: release.binary: environment variable RELEASES is not set; "
          "export it, or use a literal value\n");
  }

  TEST_CASE("the optional sections of a plan are read") {
    const auto [plan, problems] =
        read(kRight + R"(  gates: { stable_for: 3s, timeout: 1m, max_sample_age: 4s }
  canary: { nodes: 1, soak: 2m }
  on_failure: rollback
  playbook: ./mine.yaml
probe: { rate: 10, max_gap: 1s, subscribers: 4, auth: { creds: probe.creds } }
auth: { user: ann, password_env: SECRET, ca: ca.pem }
hooks: { before_node: "echo ${X} {node}" }
)");
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->policy.gates.max_sample_age == 4s);
    CHECK(plan->policy.canary.soak == 2min);
    CHECK(plan->policy.on_failure == plan::OnFailure::rollback);
    CHECK(plan->policy.playbook == "/cluster/mine.yaml");
    CHECK(plan->probe->rate == 10);
    CHECK(plan->probe->subscribers == 4);
    CHECK(plan->probe->auth.creds == "/cluster/probe.creds");
    CHECK(plan->auth.password.variable == "SECRET");
    CHECK(plan->auth.ca == "/cluster/ca.pem");
    CHECK(plan->hooks.before_node == std::vector<std::string>{"echo ${X} {node}"});
  }

  TEST_CASE("an excluded server is no member, and is monitored if the plan has its address") {
    const auto both = read(with("temp_node:", "excluded_servers: [A, E, WEST/*]\ntemp_node:"));
    REQUIRE_MESSAGE(both.plan, both.problems);
    const auto& plan = *both.plan;
    REQUIRE(plan.nodes.size() == 1);
    CHECK(plan.nodes[0].name == "B");
    REQUIRE(plan.excluded_nodes.size() == 1);
    CHECK(plan.excluded_nodes[0].name == "A");
    CHECK(plan.temp_node->copy_from == "B");
    CHECK(plan.has_unmonitored_servers());  // because of E
    const auto again = read(plan::write_plan(plan));
    REQUIRE_MESSAGE(again.plan, again.problems);
    CHECK(again.plan->excluded_nodes.size() == 1);

    const auto closed = with(", monitor: 127.0.0.1:8222", "");
    CHECK(read(closed).plan);  // the temporary node can watch it
    CHECK(
        read(closed.substr(0, closed.find("temp_node:"))).problems.find("excluded_servers: [A]") !=
        std::string::npos);
    const auto apart = read(with("temp_node:", "excluded_servers: [A]\ntemp_node:", closed));
    REQUIRE_MESSAGE(apart.plan, apart.problems);
    CHECK(apart.plan->excluded_nodes.empty());
    CHECK(apart.plan->has_unmonitored_servers());
    CHECK(read(with("temp_node:", "excluded_servers: [A, B]\ntemp_node:"))
              .problems.find("every node is excluded") != std::string::npos);
  }

  TEST_CASE("the line that excludes servers can be copied into a plan, whatever their names are") {
    const std::vector<std::string> names = {"*", "c", "4222", "a, b", "it's", "#1", "WEST/*"};
    const auto line = plan::Plan().line_excluding(names);
    CAPTURE(line);
    const auto read_back = read(with("temp_node:", line + "\ntemp_node:"));
    REQUIRE_MESSAGE(read_back.plan, read_back.problems);
    CHECK(read_back.plan->excluded_servers == names);
  }

  TEST_CASE("a temporary node cannot copy an excluded server") {
    const auto excluded = with("temp_node:", "excluded_servers: [A]\ntemp_node:");
    const auto copies = with("  name: C\n", "  name: C\n  copy_from: A\n", excluded);
    CAPTURE(copies);
    CHECK(read(copies).problems.find("'A' is excluded") != std::string::npos);
  }

  TEST_CASE("a leading v is removed from the version in a plan") {
    CHECK(read(with("2.10.29", "v2.10.29")).plan->release.version == "2.10.29");
  }
}

TEST_SUITE("plan: short plans") {
  const std::string kShort =
      "apiVersion: natsctl/v1\nkind: ClusterPlan\n"
      "discover: { ssh: [h1, h2], ssh_config: ssh.conf, sudo: true }\n";

  TEST_CASE("a plan needs only the location of the servers") {
    const auto [plan, problems] = read(kShort + "hooks: { after_node: 'echo {release.version}' }");
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->release.version.empty());
    const support::TempDir dir;
    const auto discovery_in = [&](const std::string& text) {
      base::Problems found;
      return plan::read_plan_file(dir.file("plan.yaml", text), plan::NamedFiles::unchecked, found)
          .value()
          .discovery;
    };
    const auto where = discovery_in(kShort);
    REQUIRE(where);
    CHECK(where->hosts == std::vector<std::string>{"h1", "h2"});
    CHECK(where->ssh_config == dir / "ssh.conf");
    CHECK(where->sudo);
    CHECK_FALSE(discovery_in(kRight));
  }

  TEST_CASE("a plan has either the location or the nodes, and a checksum needs a release") {
    const auto reports = [](const std::string& text, const std::string& problem) {
      return read(text).problems.find(problem) != std::string::npos;
    };
    CHECK(reports("apiVersion: natsctl/v1\nkind: ClusterPlan\n",
                  "missing key 'discover' or 'nodes'"));
    CHECK(reports(kRight + "discover: { ssh: h1 }", "nodes: cannot be combined"));
    CHECK(reports(kShort + "defaults: { config: a.conf }", "defaults: cannot be combined"));
    CHECK(reports(kShort + "release: { sha256: " + std::string(64, 'a') + " }",
                  "requires release.version"));
    CHECK(read(kShort + "release: { binary: nats-server }").plan);
  }

  TEST_CASE("the keys of a short plan apply to the discovered plan, whose values stay literal") {
    auto discovered = *read(kRight).plan;
    discovered.nodes[0].args = {"${HOME}", "{node}"};
    const auto completed = [&](const std::string& keys) {
      base::Problems problems;
      const auto plan =
          plan::complete_plan("/cluster/plan.yaml", kShort + keys, discovered, problems);
      REQUIRE_MESSAGE(plan, base::to_text(problems));
      return *plan;
    };
    CHECK(completed("") == discovered);

    const auto changed = completed("policy: { drain: { grace: 5s } }\ntemp_node: { use: always }");
    CHECK(changed.nodes == discovered.nodes);
    CHECK(changed.policy.drain.grace == 5s);
    CHECK(changed.policy.drain.duration == 30s);
    CHECK(changed.temp_node->use == plan::TempNode::Use::always);
    CHECK(changed.temp_node->node == discovered.temp_node->node);

    const auto without_a = completed("excluded_servers: [A]");
    CHECK_FALSE(without_a.is_member("A"));
    CHECK(without_a.temp_node->copy_from == "B");
  }
}

TEST_SUITE("plan: plan errors") {
  TEST_CASE("all errors are reported at once with line, column and a suggestion") {
    const auto text = with(
        "  version: 2.10.29\n",
        "  versoin: 2.10.29\n",
        with("duration: 30s", "duration: soon", with("client: 127.0.0.1:4333", "client: here")));
    CHECK(read(text).problems ==
          "/cluster/plan.yaml:5:3: release: unknown key 'versoin'; did you mean 'version'?\n"
          "/cluster/plan.yaml:6:3: release.binary: {release.version} requires a full version in "
          "release.version, such as 2.15.4\n"
          "/cluster/plan.yaml:9:16: nodes[1].client: invalid address 'here'; expected HOST:PORT, "
          "for example 127.0.0.1:4222\n"
          "/cluster/plan.yaml:15:12: policy.drain.duration: invalid duration 'soon'; expected a "
          "value like 30s, 2m30s or 250ms\n");
  }

  TEST_CASE("each error is reported once with a helpful message") {
    struct Row {
      std::string from, to, problem;
    };

    const std::vector<Row> rows = {
        {"kind: ClusterPlan",
         "kind: Playbook",
         "2:1: kind: this file is a Playbook, not a ClusterPlan; pass the plan file instead, "
         "and "
         "set policy.playbook to this file"},
        {"natsctl/v1", "natsctl/v2", "1:1: apiVersion: expected 'natsctl/v1', got 'natsctl/v2'"},
        {"name: B",
         "name: A",
         "9:7: nodes[1].name: duplicate name 'A', already used by nodes[0]; servers with the same "
         "name close each other's routes; give each server a unique name"},
        {"name: B",
         "name: cluster",
         "9:7: nodes[1].name: the node name 'cluster' is reserved; natsctl uses this name for "
         "cluster-wide steps"},
        {"name: B",
         "name: B/2",
         "9:7: nodes[1].name: invalid node name 'B/2'; use letters, digits and _.:@+-, "
         "and do not start with '.' or '-'"},
        {"127.0.0.1:4333",
         "localhost:6222",
         "9:16: nodes[1].client: localhost:6222 is already used by A's route port; use a different "
         "port for each address"},
        {"127.0.0.1:4444",
         "0.0.0.0:8333",
         "12:3: temp_node.client: 0.0.0.0:8333 is already used by B's monitor port; use a "
         "different port for each address"},
        {"route: 127.0.0.1:6333, ",
         "",
         "9:5: nodes[1].route: missing; the other nodes in the cluster need this address to "
         "connect"},
        {"client: 127.0.0.1:4333, ", "", "9:5: nodes[1]: missing key 'client'"},
        {"client: 127.0.0.1:4333",
         "client: 4333",
         "9:16: nodes[1].client: expected HOST:PORT, got only a port; for example 127.0.0.1:4222"},
        {"  name: C",
         "  name: A",
         "11:3: temp_node.name: 'A' is already the name of a node; the temporary node is an "
         "additional server and needs a unique name"},
        {"  name: C",
         "  name: C\n  copy_from: AA",
         "12:3: temp_node.copy_from: unknown node 'AA'; did you mean 'A'?"},
        {"  name: C",
         "  name: C\n  use: maybe",
         "12:3: temp_node.use: invalid value 'maybe'; expected one of auto, always, never"},
        {"  name: C",
         "  name: C\n  config: c.conf",
         "12:3: temp_node: unknown key 'config'; known keys: use, name, client, route, monitor, "
         "executor, copy_from, binary, ttl"},
        {"grace: 10s",
         "grace: 30s",
         "15:27: policy.drain.grace: the grace period (30s) must be shorter than the duration "
         "(30s); these values correspond to lame_duck_duration and "
         "lame_duck_grace_period, and nats-server rejects this combination"},
        {"  drain:",
         "  on_failure: panic\n  drain:",
         "15:3: policy.on_failure: invalid value 'panic'; expected one of pause, rollback"},
        {"  drain:",
         "  max_unavailable: 2\n  drain:",
         "15:3: policy: unknown key 'max_unavailable'; known keys: playbook, drain, gates, canary, "
         "jetstream, rebalance, on_failure, accept"},
        {"  version: 2.10.29",
         "  version: newest",
         "5:3: release.version: 'newest' is not a version; expected a value such as 2.15.4, 2.15 "
         "or latest"},
        {"  version: 2.10.29",
         "  version: 2.10.29\n  sha256: abc",
         "6:3: release.sha256: expected a SHA-256 checksum (64 hex digits), got 3 characters; "
         "compute the "
         "checksum "
         "with `sha256sum FILE`"},
        {"releases/{release.version}",
         "https://example.com",
         "6:3: release.binary: expected a path on this host, got a URL; download the file and "
         "specify its path"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { type: nomad } }",
         "9:100: nodes[1].executor.type: unknown executor 'nomad'; expected process (servers on "
         "this host), ssh (on other hosts), docker or podman (in containers) or kubernetes (in "
         "Pods of a StatefulSet)"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { type: kubernetes } }",
         "9:88: nodes[1].executor: 'B' is not a Pod of a StatefulSet; expected a name like nats-0; "
         "set executor.pod to the Pod's name"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { context: prod } }",
         "9:88: nodes[1].executor: executor.pod, namespace, context, kubeconfig and kubectl "
         "require type: kubernetes; add type: kubernetes"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { type: docker } }",
         "9:88: nodes[1].executor: executor 'docker' requires `container`; add "
         "container: NAME to executor"},
        {"  name: C",
         "  name: C\n  executor: { type: podman, container: c }",
         "12:3: temp_node.executor: the temporary node must be a process or a Pod, not a "
         "container; use type: process, on a host that can reach the containers' networks"},
        {"  name: C",
         "  name: C\n  executor: { type: kubernetes }",
         "12:3: temp_node.executor: a temporary Pod can only be copied from a node that runs in a "
         "Pod; "
         "set temp_node.copy_from to a node that runs in a Pod, or use type: process"},
        {"  binary: releases",
         "  mirror: https://ann:secret@example.com\n  binary: releases",
         "6:3: release.mirror: expected an http or https URL without credentials; for example "
         "https://example.com/nats"},
        {"  binary: releases",
         "  image_archive: nats.tar\n  binary: releases",
         "4:1: release: image_id and image_archive require image; add image: NAME:TAG"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { type: ssh } }",
         "9:88: nodes[1].executor: executor 'ssh' requires `host`; add host: user@h1 to "
         "executor"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { service: nats-server, start: ./go } }",
         "9:88: nodes[1].executor: executor.service cannot be combined with start, stop or "
         "install; "
         "use either a systemd unit or custom commands"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { service: -Hevil } }",
         "9:100: nodes[1].executor.service: '-Hevil' must not start with '-', or it would be "
         "parsed as an option"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { type: ssh, host: -oProxyCommand=id } }",
         "9:111: nodes[1].executor.host: '-oProxyCommand=id' must not start with '-', or it would "
         "be parsed as an option"},
        {"monitor: 127.0.0.1:8333 }",
         "monitor: 127.0.0.1:8333, executor: { dir: \"a\\nUser=root\" } }",
         "9:100: nodes[1].executor.dir: values must not contain line breaks, tabs or other control "
         "characters; use a single line; put longer commands into a script"},
        {"cluster: demo",
         "cluster: demo\ncluster: other",
         "4:1: cluster: duplicate key 'cluster'; first defined on line 3"},
    };
    for (const auto& [from, to, problem] : rows) {
      CAPTURE(to);
      const auto [plan, problems] = read(with(from, to));
      CHECK_FALSE(plan);
      CHECK(problems == "/cluster/plan.yaml:" + problem + "\n");
    }
  }

  TEST_CASE("an error in defaults is reported once for all nodes") {
    const auto text = with("nodes:\n", "defaults: { clint: 1, pid_file: '{nod}.pid' }\nnodes:\n");
    CHECK(read(text).problems ==
          "/cluster/plan.yaml:7:13: defaults: unknown key 'clint'; did you mean 'client'?\n"
          "/cluster/plan.yaml:7:23: defaults.pid_file: unknown variable {nod}; known variables: "
          "{node}, {release.version}; double the braces to use them literally\n");
  }

  TEST_CASE("invalid YAML, a non-map or an empty file is a single error") {
    CHECK(read("nodes: [a, b").problems.find("invalid YAML") != std::string::npos);
    CHECK(read("just words\n").problems ==
          "/cluster/plan.yaml:1:1: expected a ClusterPlan: a map that starts with apiVersion "
          "and kind\n");
    CHECK(read("").problems == "/cluster/plan.yaml:1:1: the file is empty\n");
  }
}
