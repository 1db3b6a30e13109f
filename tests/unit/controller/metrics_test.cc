// SPDX-License-Identifier: Apache-2.0
#include "controller/metrics.h"

#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/promtool.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

using controller::View;
using State = platform::ControllerState;

// Prometheus' clock starts at 0 in a test.
View healthy_view(std::chrono::minutes time) {
  controller::Workload workload{.set = {.name = "nats"},
                                .pods = {{.name = "nats-0", .running = true}}};
  workload.status.state = State::current;
  workload.history.servers["nats-0"].expiry = base::WallTime(30 * 24h);
  return {.workloads = {workload}, .is_leader = true, .last_success = base::WallTime(time)};
}

// Scrapes the real metrics for an hour, and returns whether exactly that alert is firing then.
bool fires_only(const std::string& promtool,
                const std::string& alert,
                const std::function<void(View&, int minute)>& change) {
  std::map<std::string, std::string> series;
  for (int minute = 0; minute <= 60; ++minute) {
    auto view = healthy_view(std::chrono::minutes(minute));
    change(view, minute);
    for (const auto& line : base::split(to_metrics(view), '\n')) {
      if (line.starts_with("natsctl"))
        series[line.substr(0, line.find(' '))] += line.substr(line.find(' '));
    }
  }
  auto test = fmt::format("rule_files: [{}]\ntests:\n- interval: 1m\n  input_series:\n",
                          support::in_project("examples/controller/alerts.yml"));
  for (const auto& [name, values] : series)
    test += fmt::format("  - {{ series: '{}', values: '{}' }}\n", name, base::trim(values));
  test += fmt::format(
      "  promql_expr_test:\n  - expr: count by (alertname) (ALERTS{{alertstate=\"firing\"}})\n    "
      "eval_time: 1h\n    exp_samples: [{}]\n",
      alert.empty() ? "" : "{ labels: '{alertname=\"" + alert + "\"}', value: 1 }");
  const support::TempDir directory;
  const auto result = base::run_command(
      {.argv = {promtool, "test", "rules", directory.file("test.yml", test)}, .timeout = 90s});
  if (result && !result->ok()) MESSAGE(result->output);
  return result && result->ok();
}

}  // namespace

TEST_SUITE("controller: metrics") {
  TEST_CASE("the controller's metrics pass promtool") {
    const auto promtool = support::find_promtool();
    if (!promtool) return;
    const auto checked = base::run_command({.argv = {*promtool, "check", "metrics"},
                                            .timeout = 90s,
                                            .input = to_metrics(healthy_view(1min))});
    REQUIRE(checked);
    CHECK_MESSAGE(checked->ok(), checked->output);
  }

  TEST_CASE("each example alert fires for its cause, and none for a healthy controller") {
    const auto promtool = support::find_promtool();
    if (!promtool) return;
    const auto fires = std::bind_front(fires_only, *promtool);
    const auto in_state = [](State state) {
      return [state](View& view, int) { view.workloads.front().status.state = state; };
    };
    CHECK(fires("", [](View& view, int minute) {
      view.failed_passes = minute > 55 ? 1 : 0;
      if (minute > 50) view.workloads.front().status.state = State::waiting;
    }));
    CHECK(fires("NatsUnhealthy", in_state(State::unhealthy)));
    CHECK(fires("NatsUnhealthy", in_state(State::failed)));
    CHECK(fires("NatsChangeRefused", in_state(State::refused)));
    CHECK(fires("NatsWaiting", in_state(State::waiting)));
    CHECK(fires("NatsUnpreparedDisruption",
                [](View& view, int minute) { view.unprepared["nats"] = minute / 55; }));
    CHECK(fires("NatsCertificateExpiring", [](View& view, int) {
      view.workloads.front().history.servers["nats-0"].expiry = base::WallTime(48h);
    }));
    CHECK(fires("NatsctlWebhookUnreachable",
                [](View& view, int) { view.is_webhook_unreachable = true; }));
    CHECK(fires("NatsctlNotReconciling", [](View& view, int) { view.last_success = {}; }));
    CHECK(fires("NatsctlNotReconciling", [](View& view, int) { view.is_leader = false; }));
    CHECK(fires("NatsctlReconcileErrors",
                [](View& view, int minute) { view.failed_passes = minute; }));
  }
}
