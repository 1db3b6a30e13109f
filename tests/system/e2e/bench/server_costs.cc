// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/bench/server_costs.h"

#include "net/http_client.h"
#include "net/listeners.h"

#include <algorithm>
#include <chrono>

namespace e2e {

namespace {

using namespace std::chrono_literals;

// Returns 0 if the process has ended.
double seconds_of(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

// Returns the share of a CPU that the process takes while `work` is repeated for `duration`, and the
// repetitions per second.
std::pair<double, double> load_during(clockid_t process,
                                      double duration,
                                      const std::function<void()>& work) {
  const auto start = seconds_of(CLOCK_MONOTONIC);
  const auto cpu = seconds_of(process);
  int count = 0;
  for (; seconds_of(CLOCK_MONOTONIC) - start < duration; ++count)
    work();
  const auto elapsed = seconds_of(CLOCK_MONOTONIC) - start;
  return {(seconds_of(process) - cpu) / elapsed, count / elapsed};
}

// What a counted request stands for: the most expensive variant that natsctl sends often. It lists the
// subscriptions of the routes at most once for each request of those of an account.
const std::multimap<std::string, std::string> kRequests = {
    {"/varz", "/varz"},
    {"/connz", "/connz?auth=1&subs=1"},
    {"/routez", "/routez"},
    {"/healthz", "/healthz"},
    {"/accountz", "/accountz?acc=$G"},
    {"/jsz", "/jsz?accounts=1&streams=1&consumers=1&config=1"},
    {"/subsz", "/subsz?subs=1&acc=$G&limit=100000"},
    {"/subsz", "/routez?subs=detail"}};

}  // namespace

ServerCostMeter::ServerCostMeter(const Testbed& cluster, std::vector<std::string> nodes)
    : cluster_(cluster), nodes_(std::move(nodes)) {
  sample();
  at_start_ = total();
  sampler_ = std::jthread([this](const std::stop_token& stop) {
    for (; !stop.stop_requested(); sample())
      std::this_thread::sleep_for(250ms);
  });
}

void ServerCostMeter::sample() {
  for (const auto& node : nodes_) {
    const auto varz = cluster_.varz(node);
    const auto id = varz["server_id"].text();
    if (id.empty()) continue;
    peak_mib_ = std::max(peak_mib_, varz["mem"].real() / (1U << 20U));
    if (!processes_.contains(id)) {
      const auto pid = net::listener_on({"127.0.0.1", cluster_.monitor_port(node)});
      clockid_t clock{};
      if (!pid || ::clock_getcpuclockid(*pid, &clock) != 0) continue;
      processes_[id].clock = clock;
    }
    auto& process = processes_[id];
    for (const auto& [endpoint, count] : varz["http_req_stats"].fields())
      process.used[endpoint] = count.real();
    process.used["/varz"] -= ++process.own_requests;
    process.used["cpu"] = std::max(process.used["cpu"], seconds_of(process.clock));
  }
}

std::map<std::string, double> ServerCostMeter::total() const {
  std::map<std::string, double> sum;
  for (const auto& [id, process] : processes_) {
    for (const auto& [what, amount] : process.used)
      sum[what] += amount;
  }
  return sum;
}

ServerCosts ServerCostMeter::stop() {
  sampler_ = {};
  return {.total = total()["cpu"] - at_start_["cpu"], .peak_mib = peak_mib_};
}

ServerCosts ServerCostMeter::finish() {
  auto costs = stop();
  auto used = total();
  const auto& node = nodes_.front();
  const auto clock = processes_.at(cluster_.varz(node)["server_id"].text()).clock;
  net::HttpClient http(
      {.host = "127.0.0.1", .port = cluster_.monitor_port(node), .max_response_bytes = 1U << 28U});
  const auto idle = load_during(clock, 1, [] { std::this_thread::sleep_for(100ms); }).first;
  for (const auto& request : kRequests) {
    const auto [load, rate] =
        load_during(clock, 0.5, [&] { http.request({.path = request.second}); });
    costs.monitoring +=
        (used[request.first] - at_start_[request.first]) * std::max(load - idle, 0.0) / rate;
  }
  return costs;
}

}  // namespace e2e
