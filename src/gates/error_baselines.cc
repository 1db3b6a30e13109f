// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/snapshot_summary.h"
#include "gates/evaluation.h"

#include <cmath>

#include <fmt/core.h>

// Checks that clients and error rates are back at their baseline. Errors are compared with the
// cluster's usual rate over the last seconds, so that errors from before the change do not block a
// gate and new ones do.
namespace gates {

namespace {

void check_connections(ConditionResults& results,
                       const GateContext& context,
                       const std::string& cluster) {
  int before = 0;
  bool has_baseline = false;
  for (const auto& [node, baseline] : context.before) {
    const bool is_relevant =
        context.step.node.empty()
            ? node != cluster::kWholeCluster && context.plan.cluster_of(node) == cluster
            : node == context.step.node;
    if (!is_relevant) continue;
    before = std::max(before, baseline.cluster_clients);
    has_baseline = true;
  }
  const auto expected = min_expected_clients(before);
  const auto expected_text = fmt::format("at least {} of the previous {}", expected, before);
  int clients = 0;
  bool is_complete = !context.plan.has_unmonitored_servers();
  for (const auto* node : expected_nodes(context)) {
    if (context.plan.cluster_of(node->name) != cluster) continue;
    if (is_ignored_node(context, node->name)) {
      is_complete = false;
      continue;
    }
    const auto now = fresh_sample(context, node->name);
    if (!now) results.unknown(node->name, now.missing, expected_text);
    if (now) clients += cluster::client_count(*now.sample);
  }
  const auto subject = context.plan.clusters().size() > 1 ? cluster : std::string();
  if (!is_complete) {
    // The total is unknown: a node is ignored because it does not respond (is_ignored_node), or
    // servers are excluded from monitoring.
    results.met(subject,
                base::count_of(static_cast<std::size_t>(clients), "client") +
                    ", without those of unmonitored or unresponsive servers");
  } else if (!has_baseline) {
    results.unknown(
        subject, "the number of clients before the change is unknown", "the same number");
  } else {
    results.add(subject,
                clients >= expected,
                base::count_of(static_cast<std::size_t>(clients), "client"),
                expected_text);
  }
}

std::vector<ConditionResult> clients_reconnected(const GateContext& context) {
  ConditionResults results("clients-reconnected");
  for (const auto& cluster : context.plan.clusters()) {
    if (context.step.node.empty() || context.plan.cluster_of(context.step.node) == cluster)
      check_connections(results, context, cluster);
  }
  return results.take();
}

// An error counter that servers keep from their start.
struct ErrorCounter {
  std::string condition;
  std::string name;  // "slow consumer"
  std::function<double(const cluster::EarlierSample&)> earlier;
  std::function<double(const cluster::NodeBaseline&)> before;
};

// Returns the number of errors of all servers expected in `seconds` at the baseline rate.
double expected_errors(const GateContext& context, const ErrorCounter& counter, double seconds) {
  double rate = 0;
  for (const auto& [node, baseline] : context.before) {
    const auto uptime = std::chrono::duration<double>(baseline.up).count();
    if (uptime > 0) rate += counter.before(baseline) / uptime;
  }
  return rate * seconds;
}

// Tolerates random variation of the rate.
constexpr double kToleranceFactor = 2;

std::vector<ConditionResult> check_counter(const ErrorCounter& counter,
                                           const GateContext& context) {
  ConditionResults results(counter.condition);
  double new_errors = 0;
  double seconds = 0;
  bool is_complete = true;
  const auto expected = fmt::format("no more {}s than before", counter.name);
  for (const auto* node : responsive_nodes(context)) {
    const auto now = fresh_sample(context, node->name);
    if (!now) {
      results.unknown(node->name, now.missing, expected);
      is_complete = false;
      continue;
    }
    if (!now.sample->oldest_poll) continue;  // the server has just started
    const auto& varz = *now.sample->varz;
    cluster::EarlierSample current;
    current.slow_consumers = varz.slow_consumers.value_or(0);
    current.api_errors = varz.jetstream["stats"]["api"]["errors"].unsigned_integer();
    new_errors += counter.earlier(current) - counter.earlier(*now.sample->oldest_poll);
    seconds = std::max(
        seconds,
        std::chrono::duration<double>(now.sample->taken - now.sample->oldest_poll->taken).count());
  }
  if (!is_complete) return results.take();
  const auto max_errors = std::ceil(kToleranceFactor * expected_errors(context, counter, seconds));
  results.add(
      "",
      new_errors <= max_errors,
      fmt::format("{} in the last {:.1f}s",
                  base::count_of(static_cast<std::size_t>(std::max(new_errors, 0.0)), counter.name),
                  seconds),
      max_errors > 0 ? fmt::format("at most {} in that time", max_errors) : "none");
  return results.take();
}

std::vector<ConditionResult> slow_consumers_at_baseline(const GateContext& context) {
  return check_counter(
      {.condition = "slow-consumers-at-baseline",
       .name = "slow consumer",
       .earlier = [](const auto& sample) { return static_cast<double>(sample.slow_consumers); },
       .before = [](const auto& baseline) { return static_cast<double>(baseline.slow_consumers); }},
      context);
}

std::vector<ConditionResult> api_errors_at_baseline(const GateContext& context) {
  return check_counter(
      {.condition = "api-errors-at-baseline",
       .name = "JetStream API error",
       .earlier = [](const auto& sample) { return static_cast<double>(sample.api_errors); },
       .before = [](const auto& baseline) { return static_cast<double>(baseline.api_errors); }},
      context);
}

}  // namespace

std::vector<Condition> baseline_conditions() {
  return {{"clients-reconnected",
           "the cluster has as many clients as before, except for at most one or 10 %",
           clients_reconnected,
           "if clients were removed on purpose: natsctl resume takes the current number as the new "
           "baseline"},
          {"slow-consumers-at-baseline",
           "the rate of new slow consumers is back at its baseline",
           slow_consumers_at_baseline},
          {"api-errors-at-baseline",
           "the rate of JetStream API errors is back at its baseline",
           api_errors_at_baseline}};
}

}  // namespace gates
