// SPDX-License-Identifier: Apache-2.0
#include "controller/health_watch.h"

#include "base/printable.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

constexpr std::chrono::seconds kCheckInterval(60);
constexpr std::chrono::seconds kRecheckInterval(10);
constexpr int kMaxQuickChecks = 12;
constexpr std::size_t kMaxProblemBytes = 600;  // an Event message is limited to 1,024 bytes

}  // namespace

const std::optional<HealthWatch::Verdict>& HealthWatch::update(
    const std::function<base::Result<std::unique_ptr<ChildRun>>()>& start) {
  if (!child_ && base::current_clock().now() >= due_) {
    if (auto started = start())
      child_ = *std::move(started);
    else
      evaluate({.text = started.error().what});
  }
  if (child_ && child_->read([](const std::string&) {})) {
    evaluate(child_->output());
    child_.reset();
  }
  return verdict_;
}

void HealthWatch::evaluate(const RunOutput& output) {
  using enum platform::ControllerState;
  // All Pods are ready, so a server that is down belongs to another cluster or was scaled away.
  auto problems = output.servers;
  std::erase_if(problems, [](const cluster::Diagnosis& server) {
    return server.is_healthy() || server.health == cluster::Health::down;
  });
  const bool is_healthy = !output.servers.empty() && problems.empty();
  problems_ = is_healthy ? 0 : problems_ + 1;
  due_ = base::current_clock().now() +
         (is_healthy || problems_ > kMaxQuickChecks ? kCheckInterval : kRecheckInterval);

  if (is_healthy) {
    verdict_ = {current};
  } else if (problems_ == 1) {
    return;  // keep the previous verdict, because a leader election looks the same
  } else if (problems.empty()) {
    verdict_ = {waiting,
                "Cannot check the health of the servers: " +
                    base::shortened(output.text, kMaxProblemBytes)};
  } else {
    // Silence is not evidence (I35), and a server that hangs also fails its probes.
    const auto fault = std::ranges::find_if(problems, [](const cluster::Diagnosis& server) {
      return !server.is_transient() && server.health != cluster::Health::not_responding;
    });
    const auto& worst = fault == problems.end() ? problems.front() : *fault;
    auto reason = base::shortened(cluster::describe(worst), kMaxProblemBytes);
    if (problems.size() > 1)
      reason += fmt::format(" natsctl status lists {} problems.", problems.size());
    verdict_ = {fault == problems.end() ? waiting : unhealthy, reason};
  }
}

}  // namespace controller
