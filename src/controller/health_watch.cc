// SPDX-License-Identifier: Apache-2.0
#include "controller/health_watch.h"

#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using cluster::Diagnosis;
using enum platform::ControllerState;

constexpr std::chrono::seconds kCheckInterval(60);
constexpr std::chrono::seconds kRecheckInterval(10);  // longer than a leader election
constexpr std::chrono::minutes kRecheckDuration(2);
constexpr std::chrono::minutes kCheckTimeout(2);
constexpr std::size_t kMaxProblemBytes = 600;  // an Event message is limited to 1,024 bytes

std::string identify(const Workload& workload) {
  auto text = workload.desired() + " " + workload.set.object["metadata"]["generation"].dump();
  for (const auto& pod : workload.pods)
    text += fmt::format(" {} {} {} {}", pod.uid, pod.container_id, pod.running, pod.is_serving());
  return text;
}

const platform::Pod* find_pod(const Workload& workload, const std::string& name) {
  const auto pod = std::ranges::find(workload.pods, name, &platform::Pod::name);
  return pod == workload.pods.end() ? nullptr : &*pod;
}

// Kubernetes knows of an exit even if `natsctl status` finds no server at all.
std::vector<Diagnosis> list_problems(const RunOutput& output, const Workload& workload) {
  auto problems = output.servers;
  std::erase_if(problems, [&](const Diagnosis& one) {
    // Such a server belongs to another cluster, or was scaled away.
    return one.is_healthy() ||
           (one.health == cluster::Health::down && !find_pod(workload, one.node));
  });
  for (const auto& pod : workload.pods) {
    const auto is_down = [&](const Diagnosis& one) {
      return one.node == pod.name && one.health == cluster::Health::down;
    };
    if ((!pod.exited && !is_crash_looping(pod, base::wall_now())) ||
        std::ranges::any_of(problems, is_down))
      continue;
    problems.insert(problems.begin(),
                    {pod.name,
                     cluster::Health::down,
                     pod.name + (pod.exited ? " is down: " + pod.message : " keeps crashing"),
                     "Look for the cause in its log and its Events."});
  }
  return problems;
}

// Silence alone is not evidence (I35), and a Pod that has yet to start is not the server's fault.
bool is_fault(const Diagnosis& problem, const Workload& workload, bool has_lasted) {
  const auto* pod = problem.is_about_server() ? find_pod(workload, problem.node) : nullptr;
  if (pod != nullptr && is_crash_looping(*pod, base::wall_now())) return true;
  if (pod != nullptr && (pod->terminating || !pod->running))
    return pod->exited && !pod->terminating;
  if (problem.health == cluster::Health::down || problem.is_unknown())
    return has_lasted && pod != nullptr && !pod->ready;
  return !problem.is_transient();
}

// `kubectl describe` shows only the beginning, so the remedy comes first.
std::string describe_fault(const Diagnosis& fault, const Workload& workload) {
  auto text = fmt::format("{}{} Cause: {}.",
                          fault.is_about_server() ? fault.node + ": " : "",
                          fault.remedy,
                          base::shortened(fault.cause, kMaxProblemBytes));
  if (!fault.command) return text;
  auto words = fault.command->arguments;
  words.insert(words.begin(), "natsctl");
  words.insert(words.end(),
               {"--statefulset",
                workload.set.name,
                "--namespace",
                workload.set.object["metadata"]["namespace"].text()});
  return text + " Once fixed, run: " + base::printed_command(std::move(words));
}

}  // namespace

bool HealthWatch::poll() {
  const auto now = base::current_clock().now();
  if (!child_ && !output_ && now >= due_) {
    due_ = now + kCheckTimeout;
    if (auto started = start_())
      child_ = *std::move(started);
    else
      output_ = {.text = started.error().what};
  }
  if (child_ && child_->read([](const std::string&) {}))
    output_ = child_->output();
  else if (child_ && now >= due_)
    output_ = {.text = "natsctl status has timed out."};
  if (output_) child_.reset();
  return output_.has_value();
}

std::optional<Health> HealthWatch::update(const Workload& workload) {
  if (auto observed = identify(workload); observed != observed_) {
    observed_ = std::move(observed);
    is_fresh_ = false;
    child_.reset();
    output_.reset();
    due_ = {};
  }
  if (poll()) evaluate(*std::exchange(output_, {}), workload);
  return is_fresh_ ? std::optional(health_) : std::nullopt;
}

void HealthWatch::evaluate(const RunOutput& output, const Workload& workload) {
  const auto now = base::current_clock().now();
  const auto problems = list_problems(output, workload);
  const bool is_healthy = !output.servers.empty() && problems.empty();
  problem_since_ = is_healthy ? std::nullopt : std::optional(problem_since_.value_or(now));
  const bool has_lasted = now - problem_since_.value_or(now) >= kRecheckDuration;
  const auto fault = std::ranges::find_if(
      problems, [&](const Diagnosis& one) { return is_fault(one, workload, has_lasted); });
  const bool has_fault = fault != problems.end();
  fault_since_ = has_fault ? std::optional(fault_since_.value_or(now)) : std::nullopt;

  const bool was_current = std::exchange(is_fresh_, true) && health_.state == current;
  const auto is_looping = [](const auto& pod) { return is_crash_looping(pod, base::wall_now()); };
  if (has_fault &&
      (now - *fault_since_ >= kRecheckInterval || std::ranges::any_of(workload.pods, is_looping))) {
    health_ = {unhealthy, describe_fault(*fault, workload)};
  } else if (is_healthy || (was_current && *problem_since_ == now)) {
    health_ = {current};  // a leader election looks like a problem
  } else if (problems.empty()) {
    health_ = {waiting,
               "Cannot check the health of the servers: " +
                   base::shortened(output.text, kMaxProblemBytes)};
  } else {
    health_ = {waiting, base::shortened(problems.front().cause, kMaxProblemBytes) + "."};
  }
  health_.logins = output.logins;
  std::erase_if(health_.logins, [&](const auto& one) { return !find_pod(workload, one.first); });
  const bool is_unconfirmed = has_fault && health_.state != unhealthy;
  due_ = now + (is_unconfirmed || (!is_healthy && !has_lasted) ? kRecheckInterval : kCheckInterval);
}

}  // namespace controller
