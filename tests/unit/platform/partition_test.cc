// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/partition.h"

#include "platform/kubernetes/follow_ups.h"
#include "platform/kubernetes/rollout.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using base::Json;

// A StatefulSet with Pods from nats-5 on, whose template natsctl has changed from "old" to "new".
struct HalfUpgraded {
  Json metadata = *Json::parse(R"({"name":"nats"})");
  Json annotations = Json::object({{"natsctl/rollout", to_annotation(rollout())}});
  Json helm_release;

  static platform::Rollout rollout() {
    return {.former_strategy = *Json::parse(R"({"type":"RollingUpdate"})"),
            .former_image = "nats:old",
            .image = "nats:new"};
  }

  platform::StatefulSet set() const {
    auto object = *Json::parse(R"({"status":{"currentRevision":"old","updateRevision":"new"},
        "spec":{"replicas":3,"ordinals":{"start":5},
                "updateStrategy":{"type":"RollingUpdate","rollingUpdate":{"partition":2}},
                "template":{"spec":{"containers":[{"name":"nats","image":"nats:new"}]}}}})");
    auto meta = metadata;
    meta.set("annotations", annotations);
    object.set("metadata", meta);
    return platform::read_stateful_set(object, "nats");
  }

  // An empty revision stands for a missing Pod.
  static std::vector<platform::Pod> pods(const std::vector<std::string>& revisions) {
    std::vector<platform::Pod> found;
    int ordinal = 5;
    for (const auto& revision : revisions) {
      const auto name = fmt::format("nats-{}", ordinal++);
      if (!revision.empty()) found.push_back({.name = name, .revision = revision});
    }
    return found;
  }

  int partition(const std::vector<platform::Pod>& found) const {
    return find_partition(set(), found).value_or(-1);
  }

  std::vector<std::string> follow_ups() const {
    return platform::describe_follow_ups(
        {.set = set(), .rollout = rollout(), .helm_release = helm_release}, {});
  }
};

}  // namespace

TEST_SUITE("platform: the partition of a StatefulSet") {
  TEST_CASE_FIXTURE(HalfUpgraded, "a partition exists only if it changes no Pod") {
    CHECK(partition(pods({"old", "old", "new"})) == 2);
    CHECK(partition(pods({"old", "old", "old"})) == 3);
    CHECK(partition(pods({"new", "new", "new"})) == 0);
    CHECK(partition(pods({"new", "old", "new"})) == -1);
    CHECK(partition(pods({"other", "other", "new"})) == -1);
    CHECK(partition(pods({"old", "old", "other"})) == -1);
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "a Pod that is being replaced is held unless it was activated") {
    auto terminating = pods({"old", "old", "new"});
    terminating[1].terminating = true;
    CHECK(partition(terminating) == 2);
    CHECK(partition(pods({"old", "", "new"})) == 2);
    annotations.set("natsctl/nats-6", R"({"releases":{"2.15.4":"nats:new"},"active":"2.15.4"})");
    CHECK(partition(terminating) == 1);
    CHECK(partition(pods({"old", "", "new"})) == 1);
    CHECK(partition(pods({"old", "old", "new"})) == 2);
  }

  TEST_CASE_FIXTURE(HalfUpgraded,
                    "a partition counts from the first ordinal, and may be the owner's") {
    CHECK(is_held(set(), "nats-6"));
    CHECK_FALSE(is_held(set(), "nats-7"));
    annotations = Json::object();
    CHECK_FALSE(is_held(set(), "nats-6"));
  }

  TEST_CASE("the owner's settings survive a hold") {
    const auto former = *Json::parse(
        R"({"type":"RollingUpdate","rollingUpdate":{"partition":0,"maxUnavailable":2}})");
    CHECK(platform::strategy_that_holds(former, 1)["rollingUpdate"].dump() ==
          R"({"partition":1,"maxUnavailable":2})");
    CHECK(platform::strategy_that_restores(former) == former);
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "a hold names the command that would release the Pods") {
    std::string expected = "`kubectl replace` would remove the partition";
    SUBCASE("a manifest without a partition") {}
    SUBCASE("a release without a partition") {
      annotations.set("meta.helm.sh/release-name", "nats");
      expected = "`helm upgrade --force-replace` would remove the partition";
    }
    SUBCASE("a release with a partition") {
      annotations.set("meta.helm.sh/release-name", "nats");
      helm_release.set("manifest", "  rollingUpdate:\n    partition: 0\n");
      expected = "`helm upgrade` would reset it";
    }
    SUBCASE("a client-side apply") {
      annotations.set("kubectl.kubernetes.io/last-applied-configuration",
                      R"({"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}})");
      expected = "`kubectl apply` would reset it";
    }
    SUBCASE("a server-side apply") {
      metadata.set("managedFields",
                   *Json::parse(R"([{"manager":"argocd-controller","operation":"Apply",
          "fieldsV1":{"f:spec":{"f:updateStrategy":{"f:rollingUpdate":{"f:partition":{}}}}}}])"));
      expected = "the next sync would reset it";
    }
    const auto hold = follow_ups().back();
    CHECK_MESSAGE(hold.contains(expected), hold);
    CHECK(hold.contains("keeps nats-5, nats-6 "));
    CHECK(hold.contains(R"("rollingUpdate":null)"));
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "there is no warning of a revert once Helm has the new image") {
    annotations.set("meta.helm.sh/release-name", "nats");
    helm_release = *Json::parse(R"({"config":{"image":{"repository":"nats","tag":"old"}}})");
    CHECK(follow_ups().front().contains("would revert to nats:old"));
    helm_release = *Json::parse(R"({"config":{"image":{"repository":"nats","tag":"new"}}})");
    CHECK_FALSE(follow_ups().front().contains("would revert"));
  }
}
