// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/certificates.h"
#include "tests/unit/manifests/release_fixture.h"

using namespace release_fixture;  // NOLINT(google-build-using-namespace)

namespace {

const Edits::value_type kNewChecksum = {"config: first", "config: second"};
const Edits::value_type kLargerPayload = {"max_payload: 1MB", "max_payload: 2MB"};
const Edits::value_type kMoreCpu = {"cpu: 500m", "cpu: 1"};
const Edits::value_type kPrefix = {"value: $(POD)", "value: eu-$(POD)"};
const Edits::value_type kInclude = {"max_payload: 1MB",
                                    "max_payload: 1MB\n    include logins/users.conf"};

struct Case {
  Edits edits;
  std::string verdict;
};

void check_cases(const Release& release, const std::vector<Case>& cases) {
  for (const auto& [edits, expected] : cases) {
    const auto review = release.review(edits);
    INFO((edits.empty() ? "no edit" : edits.front().second), "\n", text_of(review));
    CHECK(verdict(review) == expected);
  }
}

void check_with_each_access(const std::vector<Case>& cases) {
  for (const auto access : {Access::all, Access::no_secrets, Access::snapshot}) {
    CAPTURE(static_cast<int>(access));
    check_cases({.access = access}, cases);
  }
}

Edits::value_type with_variable(const std::string& definition) {
  return {"        lifecycle:", "        - " + definition + "\n        lifecycle:"};
}

}  // namespace

TEST_SUITE_BEGIN("manifests: review");

TEST_CASE("a harmless change has its effect and no risk") {
  check_with_each_access({
      {{}, "nothing by nobody"},
      {{{"team: core", "team: edge"}}, "nothing by nobody"},
      {{{"max_payload: 1MB", "max_payload: 1048576 # the default"}}, "nothing by nobody"},
      {{{"cpu: 500m", "cpu: 0.5"}}, "nothing by nobody"},
      {{{"replicas: 3", "replicas: 5"}}, "nothing by nobody"},
      {{{"  replicas: 3\n", ""}}, "nothing by nobody"},
      {{kLargerPayload}, "reload by reloader"},
      {{kLargerPayload, kNewChecksum}, "restart by kubernetes"},
      {{kMoreCpu}, "restart by kubernetes"},
      {{{"Seconds: 60", "Seconds: 30"}}, "restart by kubernetes"},
      {{{"args: [-c,", "args: [-DV, -c,"}}, "restart by kubernetes"},
      {{with_variable("{ name: GOMEMLIMIT, value: 1GiB }")}, "restart by kubernetes"},
      {{{"/store }", "/data }"}}, "restart by kubernetes"},
      {{{"500m } }", "500m }, limits: { memory: 1Gi } }"}}, "restart by kubernetes"},
      {{{"2.14.5-alpine", "2.14.11-alpine"}}, "upgrade by kubernetes"},
  });
}

TEST_CASE("a harmful change is found, whatever natsctl may read") {
  check_with_each_access({
      {{kPrefix}, "restart by kubernetes: disruptive-config-change"},
      {{{"args: [-c,", "args: [-n, one, -c,"}}, "restart by kubernetes: disruptive-config-change"},
      {{{"name: bus\n", "name: nats\n"}}, "restart by kubernetes: statefulset-replaced"},
      {{{"  replicas: 3", "  replicas: 3\n  ordinals: { start: 1 }"}},
       "restart by kubernetes: statefulset-replaced"},
      {{{"mountPath: /store", "mountPath: /store, subPath: js"}},
       "restart by kubernetes: store-left-behind"},
      {{{"mountPath: /store", "mountPath: /other"}}, "restart by kubernetes: store-left-behind"},
      {{{"store_dir: /store", "store_dir: /store/v2"}, kNewChecksum},
       "restart by kubernetes: disruptive-config-change, store-left-behind"},
      {{{"replicas: 3", "replicas: 2"}}, "nothing by nobody: too-few-replicas"},
      {{{"replicas: 3", "replicas: 0"}}, "nothing by nobody: scaled-to-zero"},
      {{{"Seconds: 60", "Seconds: 29"}}, "restart by kubernetes: drain-cut-short"},
      {{{"duration: 30s", "duration: 2m"}, kNewChecksum}, "restart by kubernetes: drain-cut-short"},
      {{{"lifecycle: { preStop", "lifecycle: { postStart"}},
       "restart by kubernetes: drain-cut-short"},
      {{{"args: [-c,", "args: [--jetsream=true, -c,"}}, "restart by kubernetes: unknown-flag"},
      {{{"2.14.5-alpine", "2.14.4-alpine"}}, "upgrade by kubernetes: defective-release, downgrade"},
      {{{"2.14.5-alpine", "latest"}}, "restart by kubernetes: image-version-unknown"},
      {{{"500m } }", "500m }, limits: { memory: 32Mi } }"}},
       "restart by kubernetes: memory-below-use"},
      {{{"max_payload: 1MB", "max_payload: 1KB"}}, "reload by reloader: disruptive-config-change"},
      {{{"max_payload: 1MB", "max_payload: $UNSET"}}, "reload by reloader: config-rejected"},
      {{{"/conf/bus.conf", "/conf/typo.conf"}}, "restart by kubernetes: config-rejected"},
      {{{"duration: 30s", "duration: 40s"}}, "restart by nobody: change-not-applied"},
  });
}

TEST_CASE("during an upgrade in stages, each Pod is compared with the image") {
  check_cases({.versions = {{"bus-2", "2.14.11"}}},
              {{{kMoreCpu}, "upgrade by kubernetes: downgrade"}});
  CHECK(Release{.versions = {{"bus-0", "2.14.4"}}}.review({kMoreCpu}).effect ==
        manifests::Effect::upgrade);
}

TEST_CASE("an expired certificate in the manifests is a risk, and a renewed one is not") {
  const support::Authority authority;
  const auto secret_valid_for = [&](std::chrono::seconds validity) {
    const auto issued = authority.issue("leaf", "server");
    authority.shorten(issued, validity);
    return fmt::format("{}  leaf.pem: {}\n  leaf.key: {}\n",
                       kSecret,
                       base::Json(base::read_or_empty(issued.cert)).dump(),
                       base::Json(base::read_or_empty(issued.key)).dump());
  };
  const Edits tls = {{"max_payload: 1MB",
                      "max_payload: 1MB\n    leafnodes { tls { cert_file: /conf/logins/leaf.pem, "
                      "key_file: /conf/logins/leaf.key } }"}};
  const Release release{.manifests = edited(Release().manifests, tls),
                        .secrets = secret_valid_for(std::chrono::days(60)),
                        .time = base::wall_now() + std::chrono::hours(1)};
  CHECK(verdict(release.review({}, secret_valid_for(std::chrono::days(90)))) ==
        "reload by reloader");
  CHECK(verdict(release.review({}, secret_valid_for(std::chrono::minutes(1)))) ==
        "reload by reloader: certificate-invalid");
}

TEST_CASE("a scale-down names the streams that fit, but would lose a replica") {
  Release release;
  release.streams.push_back(
      {.name = "LOGS", .copies = {"bus-2"}, .leader = "bus-2", .replicas = 1});
  check_cases(release,
              {{{{"replicas: 3", "replicas: 2"}},
                "nothing by nobody: scale-down-loses-streams, too-few-replicas"}});
}

TEST_CASE("the controller reloads for a checksum, and takes its risks from annotations") {
  const Release release{.manifests = edited(Release().manifests, kController)};
  const Edits::value_type accept = {
      "  namespace: shop", "  namespace: shop\n  annotations: { natsctl/accept: config-edited }"};
  const Edits::value_type slower = {"duration: 30s", "duration: 40s"};
  check_cases(release,
              {{{kLargerPayload, kNewChecksum}, "reload by controller"},
               {{slower}, "restart by controller: config-edited"},
               {{slower, accept}, "restart by controller"}});
}

TEST_CASE("a change that nothing applies is a risk, unless the strategy is OnDelete") {
  const auto without = edited(Release().manifests, {{"name: reloader", "name: exporter"}});
  check_cases({.manifests = without}, {{{kLargerPayload}, "reload by nobody: change-not-applied"}});
  check_cases({.manifests = edited(without, {kController.back()})},
              {{{kLargerPayload}, "reload by nobody"}, {{kMoreCpu}, "restart by nobody"}});
}

TEST_CASE(
    "a rolling update by Kubernetes erases an R1 memory stream, and only pauses one on disk") {
  Release release{.streams = {{.copies = {"bus-1"}, .leader = "bus-1", .replicas = 1}}};
  check_cases(release, {{{kMoreCpu}, "restart by kubernetes"}});
  release.streams.front().storage = "memory";
  check_cases(release,
              {{{kMoreCpu}, "restart by kubernetes: memory-only-data"},
               {{kLargerPayload}, "reload by reloader"}});
}

TEST_CASE("a scale-down is refused for the streams on its Pods, and is a risk without any") {
  Release release{.streams = {{.copies = {"bus-2"}, .leader = "bus-2", .replicas = 1}}};
  const Edits two = {{"replicas: 3", "replicas: 2"}};
  check_cases(release, {{two, "nothing by nobody: scale-down-loses-streams"}});
  CHECK(text_of(release.review(two))
            .contains("natsctl replace bus-2 --statefulset bus --namespace shop"));
  release.streams = {{.copies = {"bus-0"}, .leader = "bus-0", .replicas = 1}};
  check_cases(release, {{two, "nothing by nobody: scale-down-leaves-peers"}});
}

TEST_CASE("an immutable field is named, with steps that keep the data") {
  const std::string orphan = "kubectl -n shop delete statefulset bus --cascade=orphan";
  const std::vector<std::tuple<Edits::value_type, std::string, std::string>> cases = {
      {{"10Gi", "20Gi"}, "volumeClaimTemplates", "patch pvc store-bus-0 store-bus-1 store-bus-2"},
      {{"10Gi", "5Gi"}, "volumeClaimTemplates", "can only grow"},
      {{"spec: { resources", "spec: { storageClassName: fast, resources"},
       "volumeClaimTemplates",
       "natsctl backup"},
      {{"name: store", "name: js"}, "volumeClaimTemplates", "Keep the claim template store"},
      {{"app: bus", "app: nats"}, "selector", "label --overwrite pod bus-0 bus-1 bus-2 app=nats"},
      {{"bus-pods", "bus-all"}, "serviceName", "keep Service bus-pods"},
      {{"  replicas: 3", "  replicas: 3\n  podManagementPolicy: Parallel"},
       "podManagementPolicy",
       "Parallel"}};
  for (const auto& [edit, field, step] : cases) {
    const auto review = Release{.access = Access::snapshot}.review({edit});
    INFO(text_of(review));
    CHECK(support::finds(review.findings, "immutable-field", field));
    CHECK(text_of(review).contains(orphan));
    CHECK(text_of(review).contains(step));
  }
  CHECK(verdict(Release().review({{"10Gi", "10240Mi"}})) == "nothing by nobody");

  const Release frozen{.manifests = edited(Release().manifests,
                                           {{"data:\n  bus", "immutable: true\ndata:\n  bus"}})};
  check_cases(
      frozen,
      {{{}, "nothing by nobody"}, {{kLargerPayload}, "reload by reloader: immutable-field"}});
}

TEST_CASE("a Secret is missing, unreadable or yet to be generated") {
  const Edits other = {{"name: logins, key", "name: vault, key"}};
  check_cases({},
              {{other, "restart by kubernetes: source-missing"},
               {{{"key: app", "key: typo"}}, "restart by kubernetes: source-missing"}});
  const auto generated =
      Release().review(other, "kind: ExternalSecret\nmetadata: { name: vault }\n");
  const auto unreadable = Release{.access = Access::no_secrets}.review(other);
  for (const auto& review : {generated, unreadable}) {
    CHECK(verdict(review) == "restart by kubernetes");
    CHECK(support::finds(review.findings, "not-checked", "Secret vault"));
  }
  CHECK_FALSE(support::finds(Release().review({}).findings, "not-checked"));
}

TEST_CASE("a rendered Secret that changes a variable is a risk") {
  CHECK(verdict(Release().review({}, kSecret)) == "nothing by nobody");
  CHECK(verdict(Release().review({}, edited(kSecret, {{"canary-two", "unused"}}))) ==
        "nothing by nobody");
  CHECK(verdict(Release().review({}, edited(kSecret, {{"canary-one", "canary-new"}}))) ==
        "restart by nobody: change-not-applied, variables-changed");
}

TEST_CASE("a password that natsctl cannot compare is a risk if its origin changes") {
  for (const auto access : {Access::no_secrets, Access::snapshot})
    check_cases({.access = access},
                {{{{"$APP_PW", "plain"}}, "reload by reloader: password-may-change"}});
  check_cases({}, {{{{"$APP_PW", "canary-one"}}, "nothing by nobody"}});
}

TEST_CASE("an include from a Secret that natsctl cannot read raises no false alarm") {
  const auto accounts =
      "accounts { APP { jetstream: enabled, users: [{ user: app, password: $APP_PW }] } }";
  for (const auto access : {Access::all, Access::no_secrets, Access::snapshot}) {
    CAPTURE(static_cast<int>(access));
    check_cases(
        {.manifests = edited(Release().manifests, {{accounts, "include logins/users.conf"}}),
         .secrets = kSecret + "    " + accounts + "\n",
         .access = access},
        {{{}, "nothing by nobody"},
         {{kLargerPayload}, "reload by reloader"},
         {{kPrefix}, "restart by kubernetes: disruptive-config-change"}});
  }
}

TEST_CASE("a changed encryption key is refused, and an unchanged one is not doubted") {
  const Release release{.manifests =
                            edited(Release().manifests,
                                   {{"/store }\n    acc", "/store, key: first-key }\n    acc"}})};
  check_cases(
      release,
      {{{kLargerPayload, kNewChecksum}, "restart by kubernetes"},
       {{{"first-key", "second-key"}, kNewChecksum}, "restart by kubernetes: wrong-store-key"},
       {{{", key: first-key", ""}, kNewChecksum}, "restart by kubernetes: wrong-store-key"}});
}

TEST_CASE("no manifest brings a secret into the output") {
  const auto other =
      with_variable("{ name: X, valueFrom: { secretKeyRef: { name: logins, key: other } } }");
  const std::vector<Edits> attempts = {
      {{"server_name: $NAME", "server_name: $APP_PW"}},
      {{"value: $(POD)", "value: x"}, with_variable("{ name: NAME, value: \"a$(APP_PW)\" }")},
      {other, {"max_payload: 1MB", "server_tags: [$X]"}},
      {other, {"user: app", "user: $X"}},
      {other, {"password: $APP_PW", "password: $X"}},
      {other, {"args: [-c,", "args: [-n, $(X), -c,"}},
      {{"args: [-c,", "args: [--pass, canary-flag, -c,"}},
      {with_variable("{ name: PLAIN, value: canary-plain }")},
      {{"password: $APP_PW", "password: canary-literal"}},
      {{"config: first", "config: first, note: canary-note"}},
      {kInclude},
      {{"max_payload: 1MB", "include logins/app"}},
      {{"/conf/bus.conf", "/conf/logins/users.conf"}},
      {kInclude, {"port: 6222", "port: 6222, advertise: $SHARED"}}};
  for (const auto access : {Access::all, Access::snapshot}) {
    for (const auto& edits : attempts) {
      for (const auto& rendered : {std::string(), kSecret}) {
        const auto text = text_of(Release{.access = access}.review(edits, rendered));
        CHECK_MESSAGE(!text.contains("canary"), edits.back().second, "\n", text);
      }
    }
  }

  const Release including{.manifests = edited(Release().manifests, {kInclude})};
  for (const auto& review :
       {including.review({{"server_name: $NAME\n", "\n"},
                          {"    cluster {", "    server_name: $SHARED\n    cluster {"}}),
        including.review({}, edited(kSecret, {{"canary-four", "canary-five"}})),
        including.review({}, kSecret + "    canary-six canary-seven canary-eight\n")})
    CHECK_MESSAGE(!text_of(review).contains("canary"), text_of(review));
}

TEST_SUITE_END();
