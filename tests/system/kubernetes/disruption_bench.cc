// SPDX-License-Identifier: Apache-2.0

// Compares Kubernetes' own rolling update of a Helm release with natsctl.
// `make bench SUITE=disruption` runs it. $ROUNDS is 3 by default.
// `make bench SUITE=distance-helm` measures a distant API server.
#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/system/kubernetes/helm_release.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <functional>
#include <regex>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using Seconds = std::chrono::duration<double>;

constexpr int kBenchClients = 12;
constexpr auto kPublishInterval = std::chrono::milliseconds(20);
constexpr auto kPublishTimeout = std::chrono::milliseconds(250);

struct Measurements {
  std::vector<double> seconds;
  std::vector<double> gaps;
};

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

double forecast_in(const std::string& output) {
  std::smatch match;
  REQUIRE(std::regex_search(output, match, std::regex(R"(, about (\w+))")));
  return Seconds(*base::parse_duration(match.str(1))).count();
}

bool is_acknowledged(net::NatsConnection& client,
                     const std::string& subject,
                     const std::string& data) {
  const auto response = client.request(subject, data, kPublishTimeout);
  return response && response->data.find("\"error\"") == std::string::npos;
}

// A Pod may be ready before its server has joined the meta group, and 2.10.27 sometimes never joins
// (actions/jetstream/lost_raft_responses.h). natsctl refuses such a cluster.
void complete_meta_group(const kubernetes::HelmRelease& release) {
  const auto is_complete = [&] {
    const auto pods = release.uids();
    auto missing = pods;
    for (const auto& [pod, uid] : pods) {
      const auto path = fmt::format("/api/v1/namespaces/shop/pods/{}:8222/proxy/jsz", pod);
      const auto jsz = base::Json::parse(release.lab.kubectl({"get", "--raw", path}));
      if (!jsz || (*jsz)["meta_cluster"]["leader"].text() != pod) continue;
      missing.erase(pod);
      for (const auto& peer : (*jsz)["meta_cluster"]["replicas"].items()) {
        if (peer["current"].boolean()) missing.erase(peer["name"].text());
      }
    }
    if (missing.size() == 1) release.lab.kubectl({"delete", "pod", missing.begin()->first});
    release.wait_until_ready();
    return missing.empty();
  };
  support::eventually("all servers are in the meta group", is_complete, std::chrono::minutes(3));
}

// The time ends when all Pods are ready, whoever has replaced them.
void measure(Measurements& results,
             const std::function<void(const kubernetes::HelmRelease&)>& upgrade) {
  using Clock = std::chrono::steady_clock;
  const auto to = support::Release::real("newest");
  kubernetes::require_private_cluster();
  const kubernetes::HelmRelease release(
      {.from = support::new_server(), .to = to, .is_quick = false});
  complete_meta_group(release);
  release.allow("rbac.yml");
  net::ConnectSettings settings;
  settings.servers = {release.lab.service_url()};
  settings.name = "shop";
  settings.reconnect = net::ConnectSettings::Reconnect::forever;
  std::vector<std::unique_ptr<net::NatsConnection>> clients;
  support::eventually("the clients are connected", [&] {
    if (auto client = net::NatsConnection::open(settings)) clients.push_back(*std::move(client));
    return clients.size() == kBenchClients;
  });
  auto& publisher = *clients.front();
  support::eventually("the stream exists", [&] {
    return is_acknowledged(publisher, "$JS.API.STREAM.CREATE.ORDERS", R"({"name":"ORDERS"})");
  });

  Seconds longest_gap{};
  const auto start = Clock::now();
  std::jthread traffic([&](const std::stop_token& stop) {
    for (auto last = start; !stop.stop_requested(); std::this_thread::sleep_for(kPublishInterval)) {
      const bool is_stored = is_acknowledged(publisher, "ORDERS", "order");
      longest_gap = std::max<Seconds>(longest_gap, Clock::now() - last);
      if (is_stored) last = Clock::now();
    }
  });
  upgrade(release);
  release.wait_until_ready();
  results.seconds.push_back(Seconds(Clock::now() - start).count());
  traffic = {};
  results.gaps.push_back(longest_gap.count());
  CHECK(release.images() == std::vector(3, kubernetes::image_of(to)));
}

struct Durations {
  double check = 0;
  double upgrade = 0;
};

Durations measure_at(std::chrono::milliseconds round_trip) {
  Durations durations;
  Measurements unused;
  measure(unused, [&](const kubernetes::HelmRelease& release) {
    const auto proxy = release.lab.move_laptop(round_trip);
    const auto seconds_of = [&](kubernetes::Words words) {
      const auto log = support::in_build(
          fmt::format("distance-helm-{}-{}.log", words.front(), round_trip.count()));
      words.insert(words.begin(), {"--log-level", "debug"});
      const auto start = std::chrono::steady_clock::now();
      const auto done = release.natsctl(words);
      const Seconds took = std::chrono::steady_clock::now() - start;
      REQUIRE(base::write_file(log, done.text));
      REQUIRE_MESSAGE(done.exit_code == 0, log);
      return took.count();
    };
    auto check = release.upgrade_command();
    check.front() = "check";
    std::erase(check, "--yes");
    durations = {seconds_of(check), seconds_of(release.upgrade_command())};
  });
  return durations;
}

}  // namespace

TEST_CASE("distance-helm" * doctest::skip()) {
  const auto far = measure_at(std::chrono::milliseconds(100));
  const auto near = measure_at({});
  std::string table =
      "| seconds | no delay | 100 ms | difference | target | |\n|---|--:|--:|--:|---|---|\n";
  const auto row = [&](const char* name, double Durations::* of, const char* target, double limit) {
    CHECK(far.*of <= limit);
    table += fmt::format("| `{}` | {:.2f} | {:.2f} | {:+.2f} ({:.2f} ×) | {} | {} |\n",
                         name,
                         near.*of,
                         far.*of,
                         far.*of - near.*of,
                         far.*of / near.*of,
                         target,
                         far.*of <= limit ? "met" : "**missed**");
  };
  row("check", &Durations::check, "at most 8 s longer", near.check + 8);
  row("upgrade", &Durations::upgrade, "at most 1.5 ×", near.upgrade * 1.5);
  table += fmt::format("\nMeasured in one round, at a load average of {}.\n",
                       base::split(base::read_or_empty("/proc/loadavg"), ' ').at(1));
  MESSAGE(table);
  fmt::print("{}:\n{}\n", "distant helm", table);
}

TEST_CASE("helm" * doctest::skip()) {
  constexpr double kMaxDurationRatio = 1.2;
  const auto rounds = support::number_from("ROUNDS", 3);
  Measurements manual;
  Measurements natsctl;
  std::vector<double> forecasts;
  while (manual.seconds.size() < rounds) {
    measure(manual, [](const auto& release) {
      REQUIRE(release.helm_upgrade_to(support::Release::real("newest")).exit_code == 0);
      release.lab.kubectl({"rollout", "status", "statefulset/nats"});
    });
    measure(natsctl, [&](const auto& release) {
      const auto done = release.natsctl(release.upgrade_command());
      MESSAGE(done.text);
      REQUIRE(done.exit_code == 0);
      forecasts.push_back(forecast_in(done.text));
    });
  }
  const auto ratio = median(natsctl.seconds) / median(manual.seconds);
  const auto table = fmt::format(
      "| method | seconds | in each run | forecast | longest gap of a single-replica stream, "
      "seconds |\n"
      "|---|--:|--:|--:|--:|\n"
      "| rolling update | {:.0f} | {:.0f} | | {:.1f} |\n"
      "| natsctl | {:.0f} ({:.2f} ×) | {:.0f} | {:.0f} | {:.1f} |\n\n"
      "Measured with {}, in {}.\n",
      median(manual.seconds),
      fmt::join(manual.seconds, ", "),
      median(manual.gaps),
      median(natsctl.seconds),
      ratio,
      fmt::join(natsctl.seconds, ", "),
      median(forecasts),
      median(natsctl.gaps),
      base::environment_variable("NATS_CHART").empty() ? "the chart of the tests"
                                                       : "the official chart",
      base::count_of(manual.seconds.size(), "round"));
  MESSAGE(table);
  fmt::print("{}:\n{}\n", "helm", table);
  CHECK(ratio <= kMaxDurationRatio);
  CHECK(std::abs(median(forecasts) / median(natsctl.seconds) - 1) <= 0.3);
}
