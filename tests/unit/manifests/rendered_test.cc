// SPDX-License-Identifier: Apache-2.0
#include "manifests/template_changes.h"
#include "tests/unit/manifests/release_fixture.h"

using release_fixture::edited;
using release_fixture::kStatefulSet;
using release_fixture::parse;

namespace {

std::string differences(const std::string& current, const std::string& next) {
  const auto spec = [](const std::string& text) {
    return manifests::normalized_spec(parse(text).objects.front());
  };
  std::string lines;
  for (const auto& [path, text] : manifests::compare_fields(spec(current), spec(next)))
    lines += fmt::format("{}: {}\n", path, text);
  return lines;
}

}  // namespace

TEST_SUITE_BEGIN("manifests: reading");

TEST_CASE("comments, empty documents, messages of Helm and large foreign objects are skipped") {
  const auto definition = "kind: CustomResourceDefinition\nspec: " + std::string(2 << 20, 'x');
  const auto rendered = parse("Pulled: example.com/chart:1\n---\n# Source: a.yaml\n--- # b\n" +
                              definition + "\n---\n" + kStatefulSet + "---\n");
  REQUIRE(rendered.objects.size() == 1);
  CHECK(rendered.servers().front().replicas == 3);
  CHECK(rendered.find("StatefulSet", "bus", "other") == nullptr);
}

TEST_CASE("a List in JSON is read") {
  const auto list = base::Json::object({{"kind", "List"}, {"items", parse(kStatefulSet).objects}});
  CHECK(parse(list.dump_pretty()).servers().front().image == "nats:2.14.5-alpine");
  CHECK(manifests::looks_like_manifests(list.dump_pretty()));
  CHECK_FALSE(
      manifests::looks_like_manifests("kind: ClusterPlan\ndiscover: { statefulset: bus }\n"));
}

TEST_CASE("an error names the line in the whole file, and no value") {
  const auto broken =
      manifests::parse_manifests("all.yaml", "a: b\n---\nkind: Secret\ndata: { a: 'canary }\n");
  REQUIRE_FALSE(broken);
  CHECK(broken.error().what.starts_with("all.yaml:4:"));
  const auto plain = manifests::parse_manifests("all.yaml", "kind: Secret\ndata: { a: canary! }\n");
  REQUIRE_FALSE(plain);
  CHECK(plain.error().what.contains("stringData"));
  CHECK_FALSE((broken.error().what + plain.error().what).contains("canary"));
}

TEST_CASE("what the API server adds to a StatefulSet is no difference") {
  const auto stored =
      edited(kStatefulSet,
             {{"    metadata:\n", "    metadata:\n      creationTimestamp: null\n"},
              {"config: first", "config: first, kubectl.kubernetes.io/restartedAt: today"},
              {"      containers:",
               "      dnsPolicy: ClusterFirst\n      securityContext: {}\n      containers:"},
              {"        args:", "        imagePullPolicy: IfNotPresent\n        args:"},
              {"fieldRef: {", "fieldRef: { apiVersion: v1,"},
              {"name: bus-config", "name: bus-config, defaultMode: 0644"},
              {"  - metadata: { name: store }",
               "  - metadata: { name: store }\n    kind: PersistentVolumeClaim\n    status: { "
               "phase: Pending }"},
              {"spec: { resources", "spec: { volumeMode: Filesystem, resources"}});
  CHECK(differences(stored, kStatefulSet).empty());
  CHECK(
      differences(stored,
                  edited(kStatefulSet,
                         {{"        args:", "        imagePullPolicy: Always\n        args:"}})) ==
      "template.spec.containers[nats].imagePullPolicy: unset → Always\n");
}

TEST_CASE("a snapshot's StatefulSet has no variable, argument or annotation") {
  const auto text =
      edited(kStatefulSet,
             {{"value: $(POD)", "value: canary"},
              {"args: [-c,", "args: [--pass, canary, -c,"},
              {"config: first", "config: canary"},
              {"  namespace: shop", "  namespace: shop\n  annotations: { last: canary }"},
              {"[nats-server, -sl", "[sh, -c, canary -sl"}});
  const auto recorded = manifests::without_secrets(parse(text).objects.front());
  CHECK_FALSE(recorded.dump().contains("canary"));
  const auto set = platform::read_stateful_set(recorded, "nats");
  CHECK(set.image == "nats:2.14.5-alpine");
  CHECK(platform::prestop_pid_file(
            recorded["spec"]["template"]["spec"]["containers"].items().front()) == "/run/bus/pid");
}

TEST_SUITE_END();
