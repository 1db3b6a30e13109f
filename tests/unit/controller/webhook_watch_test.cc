// SPDX-License-Identifier: Apache-2.0
#include "controller/webhook_watch.h"

#include <doctest/doctest.h>

namespace {

struct WatchedWebhook {
  WatchedWebhook() {
    const auto set = *base::Json::parse(R"({
        "metadata":{"name":"nats","labels":{"natsctl/controller":"true"}},
        "spec":{"replicas":3,"updateStrategy":{"type":"OnDelete"},
                "template":{"spec":{"containers":[{"name":"nats","image":"nats:2.12.3"}]}}}})");
    view.workloads = {controller::read_workload(set, {}, {}, {})};
  }

  void poll(int times) {
    for (int i = 0; i < times; ++i)
      watch.poll(view);
  }

  const base::Error invalid{base::ErrorCode::refused,
                            "spec.updateStrategy.rollingUpdate: Invalid value: only allowed for "
                            "updateStrategy 'RollingUpdate'"};
  controller::View view{.is_leader = true};
  base::Result<base::Json> response = base::Json();
  int requests = 0;
  int warnings = 0;
  controller::WebhookWatch watch{8443,
                                 [this](const auto&, const auto&) {
                                   ++requests;
                                   return response;
                                 },
                                 [this](const auto&, const auto&) { ++warnings; }};
};

}  // namespace

TEST_SUITE("controller: webhook watch") {
  TEST_CASE_FIXTURE(WatchedWebhook, "a webhook that is not called is reported once per outage") {
    response = invalid;
    poll(10);
    CHECK(watch.is_unreachable());
    CHECK(warnings == 1);
    response = base::Json();
    poll(1);
    CHECK_FALSE(watch.is_unreachable());
    response = invalid;
    poll(10);
    CHECK(warnings == 2);
  }

  TEST_CASE_FIXTURE(WatchedWebhook,
                    "a short gap and other errors of the API server are no outage") {
    response = invalid;
    poll(2);
    response = base::Error(base::ErrorCode::refused, "statefulsets.apps \"nats\" is forbidden");
    poll(10);
    CHECK_FALSE(watch.is_unreachable());
    CHECK(warnings == 0);
  }

  TEST_CASE_FIXTURE(WatchedWebhook,
                    "only the leader tests a webhook, and once a minute if it works") {
    poll(6);
    CHECK(requests == 2);
    view.is_leader = false;
    poll(6);
    CHECK(requests == 2);
  }
}
