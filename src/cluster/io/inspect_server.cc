// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/inspect_server.h"

#include "net/certificate.h"
#include "net/dialer.h"
#include "platform/platform.h"

namespace cluster {

namespace {

// A Pod that was replaced has no earlier exit. Within one Pod, a server that has neither crashed nor been
// evicted was stopped by the kubelet or by a signal.
std::optional<platform::ServerExit> find_stop_by_probe(const Sample& sample,
                                                       platform::Executor& executor) {
  constexpr auto kMaxProbeCycle = std::chrono::minutes(3);  // the official chart's takes 2m20s
  if (sample.varz->now - sample.varz->start > kMaxProbeCycle) return std::nullopt;
  const auto exit = executor.find_exit({});
  if (!exit || exit->cause != platform::ExitCause::unknown || exit->status.empty())
    return std::nullopt;
  return *exit;
}

}  // namespace

Inspection inspect_process(const plan::Node& node,
                           const Snapshot& now,
                           platform::Executor& executor) {
  const auto* sample = now.find(node.name);
  if (sample != nullptr && sample->varz) return {};
  const auto facts = executor.facts();
  if (!facts) return {};
  // Kubernetes keeps reporting the last state of a Pod whose node has failed.
  const bool may_be_stale = platform::uses_pod_template(node) &&
                            (sample == nullptr || sample->contact == Contact::no_access);
  if (facts->running) return may_be_stale ? Inspection() : Inspection{.is_running = true};

  // A process is looked up by its address, so a mistake in the plan can hide it.
  const bool is_down = (sample != nullptr && sample->contact != Contact::silent) ||
                       platform::traits_of(node.executor).has_own_network;
  if (!is_down) return {};
  Inspection inspection{.is_running = false, .is_pod = platform::uses_pod_template(node)};
  if (const auto exit = executor.find_exit({}); exit && *exit != platform::ServerExit())
    inspection.last_exit = *exit;
  return inspection;
}

Inspection inspect_server(const plan::Node& node,
                          const Snapshot& now,
                          platform::Executor& executor) {
  auto inspection = inspect_process(node, now, executor);
  const auto* sample = now.find(node.name);
  if (sample == nullptr || !sample->varz) return inspection;
  if (platform::uses_pod_template(node))
    inspection.last_exit = find_stop_by_probe(*sample, executor);
  if (!sample->varz->tls_required) return inspection;

  const auto served = net::served_client_tls(net::client_address(node));
  if (served && !served->certificate.is_current)
    inspection.invalid_certificate = served->certificate.expires_at;
  return inspection;
}

}  // namespace cluster
