// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/kubernetes_executor.h"

#include "base/files.h"
#include "base/first_few.h"
#include "base/lease_check.h"
#include "base/log.h"
#include "base/text.h"
#include "base/wait.h"
#include "findings/not_checked.h"
#include "net/dialer.h"
#include "net/reachability.h"
#include "plan/image_reference.h"
#include "platform/audit.h"
#include "platform/config_test_arguments.h"
#include "platform/exit_evidence.h"
#include "platform/kubernetes/blocked_member.h"
#include "platform/kubernetes/controller_status.h"
#include "platform/kubernetes/follow_ups.h"
#include "platform/kubernetes/helm_values.h"
#include "platform/kubernetes/owner.h"
#include "platform/kubernetes/partition.h"
#include "platform/kubernetes/permissions.h"
#include "platform/kubernetes/pod_audit.h"
#include "platform/kubernetes/pod_exit.h"
#include "platform/kubernetes/pod_start_timeout.h"
#include "platform/kubernetes/pod_tunnel.h"
#include "platform/kubernetes/template_sources.h"
#include "platform/kubernetes/trial_pod.h"
#include "platform/last_output.h"
#include "platform/version_line.h"

#include <algorithm>
#include <mutex>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kPodPollInterval = std::chrono::milliseconds(100);
// After an outage of the API server, a controller backs off for up to a minute before each attempt
// to watch or list. Source: kubernetes/client-go tools/cache/reflector.go
constexpr base::nanoseconds kControllerTimeout = std::chrono::minutes(3);
// The server is already healthy when this wait begins; only its probes lag behind.
constexpr base::nanoseconds kReadinessTimeout = std::chrono::minutes(5);
constexpr base::nanoseconds kReadinessPollInterval = std::chrono::milliseconds(250);
// Shortest grace period before the kubelet kills the process.
constexpr std::chrono::seconds kMinGracePeriod(1);
constexpr base::nanoseconds kDrainPollInterval = std::chrono::milliseconds(20);
// `kubectl exec` addresses a Pod by name, so a delayed signal could reach the replacement Pod.
constexpr base::nanoseconds kLateSignalTimeout = std::chrono::seconds(2);
constexpr base::nanoseconds kMaxPortAge = std::chrono::seconds(5);
constexpr base::nanoseconds kStatusDelay = std::chrono::seconds(5);  // until a Pod shows an exit
// The kubelet updates mounted files once a minute, and may cache their source for another minute.
constexpr base::nanoseconds kFileSyncTimeout = std::chrono::minutes(3);
constexpr int kMaxDeletionAttempts = 20;  // conflicts with the kubelet's updates of the Pod
constexpr int kMaxPodErrorLines = 15;

// Returns whether the output is the error message that the kubelet sends instead of a deleted log.
// Source: kubernetes pkg/kubelet/kuberuntime/kuberuntime_container.go, GetContainerLogs
bool is_log_deleted(const std::string& output) {
  return output.contains("unable to retrieve container logs for") ||
         output.starts_with("rpc error:");
}

// These functions classify the error of a command in a container.
bool is_file_missing(const Error& error) {
  return error.what.contains("No such file");
}

bool is_command_missing(const Error& error) {
  return error.what.contains("executable file");
}

// If the current image is pinned by digest, the new image must be pinned too.
bool needs_pin(const StatefulSet& set, const std::string& image) {
  return !plan::split_image(set.image).digest.empty() && plan::split_image(image).digest.empty();
}

// Returns the image pinned to the digest already staged for any Pod of the StatefulSet, so that a
// moved tag has no effect. Returns release.image if no digest is known.
std::string with_known_pin(const StatefulSet& set, const plan::Release& release) {
  if (set.image.starts_with(release.image + "@")) return set.image;
  for (int index = 0; index < set.replicas && needs_pin(set, release.image); ++index) {
    auto record = read_record(set, set.pod_name(index));
    if (record && record->releases[release.version].starts_with(release.image + "@"))
      return record->releases[release.version];
  }
  return release.image;
}

}  // namespace

KubernetesExecutor::KubernetesExecutor(const plan::Node& node)
    : node_(node),
      dir_(node.executor.dir),
      pod_(node.executor.pod),
      container_(node.executor.container),
      kubectl_(node.executor),
      client_(kubectl_, node_) {}

// Caches results, because probing a port through a tunnel takes five round trips. A server never
// closes its monitoring port. It closes its client port in lame duck mode, which normally follows
// the deletion of its Pod.
std::vector<int> KubernetesExecutor::open_ports(const Pod& pod) {
  const auto server = process_of(pod);
  const auto now = base::current_clock().now();
  if (monitored_ == server && !pod.terminating && now < accepts_clients_until_)
    return {node_.client.port, node_.monitor.port};
  auto probed = node_;
  if (monitored_ == server) probed.monitor = {};
  auto ports = net::reachable_ports(probed);
  if (monitored_ == server) ports.push_back(node_.monitor.port);
  if (std::ranges::contains(ports, node_.monitor.port)) monitored_ = server;
  accepts_clients_until_ =
      std::ranges::contains(ports, node_.client.port) ? now + kMaxPortAge : now;
  return ports;
}

Result<std::pair<StatefulSet, std::optional<Pod>>> KubernetesExecutor::read_next_template() {
  auto [stateful_set, found] = TRY(client_.set_and_pod());
  return std::pair(with_next_template(std::move(stateful_set), pod_, found), found);
}

Result<Facts> KubernetesExecutor::facts() {
  const auto [stateful_set, found] = TRY(read_next_template());
  const auto record = TRY(read_record(stateful_set, pod_));

  Facts facts;
  facts.os = "linux";
  TRY(base::create_directory(dir_));
  facts.free_bytes = TRY(base::free_space(dir_));
  facts.active_release = active_release(stateful_set, record);
  facts.next_image = stateful_set.image;
  // An outdated Pod may be unschedulable because of its template, and then has to be replaced.
  facts.is_restarting =
      stateful_set.has_pod(pod_) &&
      (!found || found->terminating || is_starting(*found) ||
       (is_pending(*found) && !is_image_error(*found) && found->revision == stateful_set.revision));
  for (const auto& [version, image] : record.releases)
    facts.releases.push_back(version);
  if (found)
    facts.persistent_directories = persistent_directories(*found, node_.executor.container);
  if (found) facts.machine = found->node_name;
  facts.is_outdated = found && is_outdated(stateful_set, *found);
  facts.is_ready = found && found->ready;

  if (!found || !found->running) return facts;
  RunningServer server{.id = process_of(*found),
                       .binary = kImagePrefix + found->image,
                       .command = container_in(found->object["spec"], container_)["args"].texts(),
                       .listens = open_ports(*found),
                       .release = {},
                       .image = found->image};
  if (!record.active.empty()) server.release = release_of(record, found->image);
  facts.running = std::move(server);
  return facts;
}

Result<std::string> KubernetesExecutor::ask_server_id() {
  return ask_pod_for_server_id(node_);
}

Result<void> KubernetesExecutor::adopt(const std::string& running_version) {
  const auto found = TRY(client_.pod());
  if (!found || !found->running) return {};
  return client_.write_record([&](PodRecord& record) {
    if (!release_of(record, found->image).empty() && !record.active.empty()) return;
    if (release_of(record, found->image).empty()) record.stage(running_version, found->image);
    record.active = running_version;
  });
}

Result<std::string> KubernetesExecutor::staged_image(const std::string& version) {
  const auto stateful_set = TRY(client_.set());
  const auto record = TRY(read_record(stateful_set, pod_));
  const auto staged = record.releases.find(version);
  if (staged != record.releases.end()) return staged->second;
  return Error(ErrorCode::not_found,
               fmt::format("{}: release {} is not staged", node_.name, version));
}

Result<void> KubernetesExecutor::activate(const std::string& version) {
  const auto image = TRY(staged_image(version));
  TRY(client_.update_template_image(image));
  return client_.write_record([&](PodRecord& record) { record.active = version; });
}

Result<plan::fs::path> KubernetesExecutor::binary_path(const std::string& version) {
  return plan::fs::path(kImagePrefix + TRY(staged_image(version)));
}

// Depending on the container runtime, a repository or a scheme precedes the digest.
std::string KubernetesExecutor::digest(const std::string&) {
  const auto found = client_.pod();
  if (!found || !*found) return {};
  const auto id = container_status((*found)->object, container_)["imageID"].text();
  return id.substr(std::min(id.rfind("sha256:"), id.size()));
}

Result<bool> KubernetesExecutor::runs(const base::ProcessId& id) {
  const auto found = TRY(client_.pod());
  return found && process_of(*found) == id && termination_.is_server_running(*found);
}

Result<ServerExit> KubernetesExecutor::find_exit(const base::ProcessId& id) {
  std::optional<Pod> found;
  const auto shows_exit = [&]() -> Result<bool> {
    found = TRY(client_.pod());
    return !found || !found->running || process_of(*found) != id;
  };
  TRY(base::wait_until({.timeout = kStatusDelay}, shows_exit));
  return find_pod_exit(found, container_, id, [this](Kubectl::Instance instance) {
    const auto text = kubectl_.logs(pod_, container_, kExitLogLines, instance);
    return text && !is_log_deleted(*text) ? *text : std::string();
  });
}

std::string KubernetesExecutor::read_output(int lines) {
  for (const auto instance : {Kubectl::Instance::current, Kubectl::Instance::previous}) {
    const auto text = kubectl_.logs(pod_, container_, lines, instance);
    if (text && !base::trim(*text).empty() && !is_log_deleted(*text))
      return std::string(base::trim(*text));
  }
  return {};
}

// ---- the owner of the StatefulSet

std::vector<std::string> KubernetesExecutor::describe_change(const plan::Release& release) {
  const auto stateful_set = client_.set(Age::recent);
  if (!stateful_set || release.image.empty()) return {};
  if (stateful_set->image == with_known_pin(*stateful_set, release))
    return {fmt::format("each Pod is replaced; the template already uses {}", release.image)};
  const auto owner = owner_of(*stateful_set).name;
  return {fmt::format("StatefulSet {} is updated to {}{}, and each Pod is replaced{}",
                      stateful_set->name,
                      release.image,
                      needs_pin(*stateful_set, release.image) ? " (pinned by digest)" : "",
                      owner.empty() ? "" : "; afterwards, update " + owner)};
}

RecordStore* KubernetesExecutor::records() {
  return &client_;
}

Result<void> KubernetesExecutor::begin_change() {
  return client_.begin_run();
}

// After a failure, manual_follow_ups() warns of the Pods that are not held.
void KubernetesExecutor::hold_change() {
  if (const auto held = client_.hold_pods(); !held)
    base::log::warn("{}: cannot hold the Pod on its version: {}", node_.name, held.error().what);
}

// Errors are ignored: the StatefulSet's annotations still record what the next run must restore.
void KubernetesExecutor::end_change() {
  static_cast<void>(client_.end_run());
}

// A failed request does not count as a change. The next step reports the failure.
std::string KubernetesExecutor::find_external_change() {
  const auto stateful_set = client_.set();
  if (!stateful_set) return {};
  const auto unchanged = client_.check_unchanged(*stateful_set);
  return unchanged ? "" : unchanged.error().what;
}

Result<void> KubernetesExecutor::wait_until_ready() {
  const auto is_ready = [&]() -> Result<bool> {
    const auto found = TRY(client_.pod());
    if (found) return found->ready && !found->terminating;
    return !TRY(client_.set()).has_pod(pod_);
  };
  const base::Wait wait{fmt::format("{}: waiting for Pod {} to be ready", node_.name, pod_),
                        kReadinessTimeout,
                        kReadinessPollInterval};
  if (TRY(base::wait_until(wait, is_ready))) return {};
  return Error(ErrorCode::timeout,
               fmt::format("Pod {0} is not ready after {1}, so Services are not routing clients to "
                           "it. To find out why, run: {2} describe pod {0}",
                           pod_,
                           base::format_duration(kReadinessTimeout),
                           Kubectl::command_prefix(node_.executor)));
}

Result<void> KubernetesExecutor::finish_change() {
  TRY(wait_until_ready());
  const auto [stateful_set, found] = TRY(client_.set_and_pod());
  const bool awaits_later_run = TRY(read_rollout(stateful_set)).image == stateful_set.image &&
                                !is_activated(stateful_set, pod_);
  if (!found || found->image == stateful_set.image || awaits_later_run ||
      is_held(stateful_set, pod_))
    return client_.finish_run();
  return Error(ErrorCode::refused,
               fmt::format("Pod {} runs {}, but the template of StatefulSet {} specifies {}. Set "
                           "the new image in your deployment tool before you continue.",
                           pod_,
                           found->image,
                           stateful_set.name,
                           stateful_set.image));
}

std::vector<std::string> KubernetesExecutor::manual_follow_ups() {
  const auto stateful_set = client_.set();
  const auto rollout = stateful_set ? read_rollout(*stateful_set) : stateful_set.error();
  const auto pods = rollout ? client_.find_pods(*stateful_set) : rollout.error();
  if (!pods) return {};

  // Reading the release takes a list of Secrets, so only a run that has changed the spec does.
  const bool has_changed = !rollout->image.empty() || !rollout->former_strategy.is_null();
  return describe_follow_ups(
      {.set = *stateful_set,
       .rollout = *rollout,
       .pods = *pods,
       .helm_release = has_changed ? read_helm_release(kubectl_, *stateful_set) : Json(),
       .has_drifted = !client_.check_unchanged(*stateful_set)},
      node_.executor);
}

Result<std::optional<Removal>> KubernetesExecutor::removal_by_owner() {
  return std::optional(removal_of(TRY(client_.set()), pod_));
}

std::string KubernetesExecutor::describe_controller() {
  const auto stateful_set = client_.set(Age::recent);
  if (!stateful_set || !is_managed_by_controller(*stateful_set)) return {};
  return "Controller: " + read_controller_status(*stateful_set).text();
}

Result<void> KubernetesExecutor::forget() {
  const auto found = TRY(client_.pod());
  if (found && found->running) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: the server is still running in Pod {}", node_.name, pod_));
  }
  TRY(client_.remove_record());
  base::remove_stale_files(dir_);
  std::error_code not_empty;
  plan::fs::remove(dir_, not_empty);
  return {};
}

// ---- lifecycle: deleting the Pod stops the server, and the next Pod of that name starts it

// Readiness lags behind the server's health, by ten seconds in the official chart. Pods that no run
// has changed are left to the health gates, because the plan may exclude them. Kubernetes decides
// whether minReadySeconds have passed, because this machine's clock may differ.
// Source: kubernetes pkg/controller/statefulset/stateful_set_control.go, computeReplicaStatus
Result<std::string> KubernetesExecutor::find_unready_peers() {
  const auto stateful_set = TRY(client_.set(Age::recent));
  std::vector<std::string> names;
  const auto pods = TRY(client_.find_pods(stateful_set));
  for (const auto& pod : pods) {
    if (pod.name != pod_ && !pod.ready && !TRY(read_record(stateful_set, pod.name)).active.empty())
      names.push_back(pod.name);
  }
  if (!names.empty()) {
    return fmt::format("Pod {} {} not ready and not receiving Service traffic",
                       base::first_few(names, 3),
                       names.size() == 1 ? "is" : "are");
  }

  const auto seconds = stateful_set.object["spec"]["minReadySeconds"].integer();
  const auto available = stateful_set.object["status"]["availableReplicas"].integer();
  if (seconds == 0 || available >= std::ranges::count_if(pods, &Pod::is_serving))
    return std::string();
  return fmt::format("a Pod has not yet been ready for minReadySeconds ({}s)", seconds);
}

Result<Pod> KubernetesExecutor::pod_of_server(const base::ProcessId& server) {
  auto found = TRY(client_.pod());
  if (found && found->running && process_of(*found) == server) return *std::move(found);
  return Error(
      ErrorCode::not_found,
      fmt::format("{}: the server in Pod {} has exited or was replaced", node_.name, pod_));
}

std::vector<std::string> KubernetesExecutor::signal_command(const Pod& pod, Signal signal) const {
  const auto process = signal_target(container_in(pod.object["spec"], container_), node_.pid_file);
  return {"nats-server", "--signal", fmt::format("{}={}", signal_name(signal), process)};
}

Result<void> KubernetesExecutor::signal_server(const Pod& pod, Signal signal) {
  TRY(base::confirm_lease());
  const auto result = kubectl_.exec(pod_, container_, signal_command(pod, signal));
  if (!result) return Error(result.error()).in(fmt::format("{}: Pod {}", node_.name, pod_));
  return {};
}

// Starts lame duck mode and waits until the server has closed its client port. From then on it
// ignores the SIGTERM that follows.
Result<void> KubernetesExecutor::start_lame_duck(const Pod& pod) {
  TRY(signal_server(pod, Signal::lame_duck));
  const auto has_closed_port = [this] { return !net::is_reachable(node_.client); };
  TRY(base::wait_until(
      {node_.name + ": waiting for lame duck mode", kMinGracePeriod, kDrainPollInterval},
      has_closed_port));
  return {};
}

// Drains a server whose Pod has no preStop hook for it. Lame duck mode must start before the Pod is
// deleted, because a SIGTERM before it disconnects all clients at once. But if the server exits
// before the Pod is deleted, the kubelet restarts it with the old release, and without clients it
// exits as soon as lame duck mode starts. Therefore this function keeps an idle client connected
// and deletes the Pod within lame_duck_grace_period. If the server was restarted nevertheless,
// because the API server was unavailable at that moment, the new process is drained too.
// Source: nats-server server/server.go, lameDuckMode ("If there is no client", then the grace
// period); server/const.go, AUTH_TIMEOUT: an unauthenticated client counts for two seconds.
Result<void> KubernetesExecutor::drain_without_prestop(const Pod& pod, std::chrono::seconds grace) {
  std::optional<net::OpenConnection> idle_client;
  std::optional<base::ProcessId> drained;
  auto current = pod;
  for (int attempts_left = kMaxDeletionAttempts;; --attempts_left) {
    if (current.terminating) return {};
    if (current.running && drained != process_of(current)) {
      idle_client.emplace(node_.client);
      TRY(start_lame_duck(current));
      drained = process_of(current);
    }

    const auto removed = kubectl_.remove_unchanged(current.object, grace);
    if (removed) return {};
    if (removed.error().code != ErrorCode::protocol || attempts_left == 0)
      return Error(removed.error()).in(node_.name);
    const auto refreshed = TRY(client_.pod());
    if (!refreshed || refreshed->uid != pod.uid) return {};
    current = *refreshed;
  }
}

// Overrides the Pod's grace period, which may be too short for lame duck mode.
Result<void> KubernetesExecutor::delete_pod(const Pod& pod,
                                            Signal signal,
                                            base::nanoseconds timeout) {
  const auto grace = std::max(kMinGracePeriod, std::chrono::floor<std::chrono::seconds>(timeout));
  if (signal == Signal::lame_duck &&
      !has_lame_duck_prestop(container_in(pod.object["spec"], container_)))
    return drain_without_prestop(pod, grace);
  if (!pod.terminating) TRY(kubectl_.remove(pod.object, grace));
  // Best effort: cut the drain short. Without exec permission, the drain runs to completion.
  if (signal != Signal::lame_duck && base::confirm_lease())
    static_cast<void>(
        kubectl_.exec(pod_, container_, signal_command(pod, signal), kLateSignalTimeout));
  return {};
}

Result<void> KubernetesExecutor::restart(const RestartSpec& spec) {
  const auto observed = TRY(wait_for_controller());
  const auto pod = TRY(pod_of_server(spec.server));
  const auto stateful_set = with_next_template(observed, pod_, pod);
  TRY(delete_pod(pod, spec.signal, spec.stop_timeout));
  if (!pod.terminating) {
    add_event(
        kubectl_,
        stateful_set,
        {"ReplacingPod", fmt::format("Replacing Pod {} using image {}", pod_, stateful_set.image)});
  }
  // Best effort. If the template's owner has changed the image, nothing has activated its release.
  static_cast<void>(client_.write_record([&](PodRecord& record) {
    if (auto next = active_release(stateful_set, record); !next.empty()) record.active = next;
  }));
  return {};
}

Result<void> KubernetesExecutor::signal(Signal signal, const base::ProcessId& expected) {
  const auto pod = TRY(pod_of_server(expected));
  if (!stops_server(signal)) return signal_server(pod, signal);
  TRY(delete_pod(pod, signal, signal == Signal::kill ? kMinGracePeriod : pod.grace_period));
  if (signal != Signal::kill || !pod.terminating) return {};
  const auto has_exited = [&]() -> Result<bool> { return !TRY(runs(expected)); };
  TRY(base::wait_until({node_.name + ": waiting for the server to exit within its grace period",
                        deletion_grace_period(pod)},
                       has_exited));
  return {};
}

Error KubernetesExecutor::start_error(const Pod& pod) {
  auto lines = pod.exited ? fetch_excerpt(*this, kMaxPodErrorLines) : std::string();
  const auto exit = find_pod_exit(pod, container_, {}, [&](Kubectl::Instance) { return lines; });
  return {ErrorCode::io,
          fmt::format("{}: Pod {} failed to start{}: {}{}",
                      node_.name,
                      pod_,
                      exit_status_suffix(exit),
                      pod.message,
                      format_last_lines(lines))};
}

// Waits until the controller has observed the latest spec. Until then, it could create the next Pod
// from the previous template.
Result<StatefulSet> KubernetesExecutor::wait_for_controller() {
  StatefulSet stateful_set;
  const auto is_observed = [&]() -> Result<bool> {
    stateful_set = TRY(client_.set());
    return stateful_set.is_observed;
  };
  const base::Wait wait{node_.name + ": waiting for the StatefulSet controller",
                        kControllerTimeout,
                        kPodPollInterval};
  if (!TRY(base::wait_until(wait, is_observed))) {
    return Error(ErrorCode::inconclusive,
                 fmt::format("{}: the Kubernetes controller is not reconciling StatefulSet {}; "
                             "check kube-controller-manager",
                             node_.name,
                             stateful_set.name));
  }
  return stateful_set;
}

// Starts the Pod from the current template, even if another client has changed it or removed
// natsctl's annotations, because the server must not stay down (I7).
Result<base::ProcessId> KubernetesExecutor::start(const StartSpec&) {
  const auto stateful_set = TRY(wait_for_controller());
  if (!stateful_set.has_pod(pod_)) TRY(client_.scale_up());
  if (const auto found = TRY(client_.pod()); found && !found->terminating) {
    // A server that is running but not ready may be recovering its store.
    const bool is_down_or_crashing = !found->running || (!found->ready && found->restarts > 0);
    // Recreating the Pod also resets the kubelet's restart backoff, which may be long.
    const auto next_revision = with_next_template(stateful_set, pod_, found).revision;
    if (found->exited || (is_down_or_crashing && found->revision != next_revision))
      TRY(kubectl_.remove(found->object));
  }
  return wait_for_next_pod();
}

Result<base::ProcessId> KubernetesExecutor::wait_for_next_pod() {
  PodStartTimeout timeout;
  BlockedMemberWatch blocked;
  base::Wait wait{.interval = kPodPollInterval};
  std::optional<Pod> found;
  const auto is_running = [&]() -> Result<bool> {
    found = TRY(client_.pod());
    const bool is_next = found && !found->terminating;
    if (is_next && found->running) return true;

    const auto stateful_set = TRY(client_.set(Age::recent));
    if (found) TRY(termination_.force_if_overdue(stateful_set, *found));
    const auto* awaited = is_next ? "start" : found ? "be deleted" : "be created";
    const auto rejection =
        blocked.update(kubectl_, stateful_set, found.value_or(Pod{.name = pod_}));
    const auto& cause = is_next ? found->message : rejection;
    const auto state =
        fmt::format("waiting for Pod {} to {}{}", pod_, awaited, cause.empty() ? "" : ": " + cause);
    wait.progress = node_.name + ": " + state;
    if (!timeout.has_expired(found.value_or(Pod()))) return false;
    if (is_next && !is_pending(*found)) return start_error(*found);
    return Error(ErrorCode::inconclusive, "timed out " + state);
  };

  TRY(base::wait_until(wait, is_running));
  return process_of(*found);
}

// ---- images: their availability on the Pod's Kubernetes node, and the output of their binaries

Result<findings::Findings> KubernetesExecutor::audit_release(const plan::Release& release) {
  const auto stateful_set = TRY(client_.set(Age::recent));
  const auto record = TRY(read_record(stateful_set, pod_));
  const auto staged = record.releases.find(release.version);
  const auto image = with_known_pin(stateful_set, release);
  findings::Findings found;
  if (staged == record.releases.end() || staged->second != image) {
    found.push_back(findings::kNotChecked.at(
        node_.name,
        fmt::format("Image {} has not been tested on the Pod's Kubernetes node yet.",
                    release.image)));
  }
  if (!has_own_on_delete(stateful_set)) return found;
  if (const auto pod = TRY(client_.pod()); pod && pod->image != image) {
    found.push_back(
        kPodNotHeld.at(node_.name,
                       "While a run is paused, an eviction can change the Pod's version.",
                       "Avoid node drains until all Pods are updated."));
  }
  return found;
}

Result<void> KubernetesExecutor::stage(const plan::Release& planned) {
  auto release = planned;
  const auto recent = TRY(client_.set(Age::recent));
  if (release.image.empty() || !needs_pin(recent, release.image)) return stage_image(release);

  // The first Pod to be staged resolves the digest for all Pods.
  static std::mutex first;
  std::unique_lock lock(first);
  const auto stateful_set = TRY(client_.set());
  release.image = with_known_pin(stateful_set, planned);
  if (release.image != planned.image) {
    lock.unlock();
    return stage_image(release);
  }

  const auto image_id = TRY(verify_image(planned, {{"-v"}}));
  const auto digest = plan::split_image(image_id).digest;
  if (digest.empty()) {
    return Error(ErrorCode::refused,
                 fmt::format("StatefulSet {} pins its image, but Kubernetes reports no digest for "
                             "{}; include the digest in --image or release.image",
                             stateful_set.name,
                             planned.image));
  }
  release.image += "@" + digest;
  return stage_image(release);
}

// Repeats the trial even for a staged release, because the rest of the template may have changed.
// Skips the repeat while the server is down.
Result<void> KubernetesExecutor::stage_image(plan::Release release) {
  const auto [stateful_set, found] = TRY(read_next_template());
  const auto record = TRY(read_record(stateful_set, pod_));
  if (release.image.empty()) release.image = stateful_set.image;  // the plan keeps the image
  const auto existing = record.releases.find(release.version);
  const bool same = existing != record.releases.end() && existing->second == release.image;
  if (same && found && !found->running) return {};
  if (stateful_set.image != release.image &&
      active_release(stateful_set, record) == release.version) {
    return Error(ErrorCode::refused,
                 fmt::format("release {} is already active with the image {}, not {}",
                             release.version,
                             stateful_set.image,
                             release.image));
  }

  std::vector<std::vector<std::string>> arguments = {version_arguments(stateful_set, container_)};
  // Include the config test, whose result is needed next.
  if (!node_.config.empty()) arguments.push_back(config_test_arguments(node_));
  if (const auto verified = verify_image(release, arguments); !verified) {
    // Tolerate an inconclusive trial if the config test will report it as a risk. A required image
    // ID cannot be waived that way.
    const bool is_risk = verified.error().code == ErrorCode::inconclusive &&
                         !node_.config.empty() && release.image_id.empty();
    if (!is_risk) return verified.error();
  }

  return client_.write_record(
      [&](PodRecord& latest) { latest.stage(release.version, release.image); });
}

Result<std::string> KubernetesExecutor::verify_image(
    const plan::Release& release, const std::vector<std::vector<std::string>>& arguments) {
  const auto tried = try_image(release.image, arguments);
  if (!tried) return Error(tried.error()).in("cannot test image " + release.image);
  const auto version = parse_version_output(tried->output);
  if (!tried->ok()) {
    return Error(ErrorCode::refused,
                 fmt::format("{} failed in a trial Pod based on the StatefulSet's template: {}",
                             release.image,
                             first_line_of(*tried)));
  }

  if (version != release.version) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: {} reports version '{}', expected {}; check release.version and "
                             "release.image (the image must match the host's architecture)",
                             node_.name,
                             release.image,
                             base::trim(tried->output).substr(0, 200),
                             release.version));
  }

  // `errors` ends with the image ID reported by the kubelet.
  if (!release.image_id.empty() && !tried->errors.ends_with(release.image_id)) {
    return Error(ErrorCode::refused,
                 fmt::format("{} has image ID {}, expected sha256:{}",
                             release.image,
                             tried->errors,
                             release.image_id));
  }
  return tried->errors;
}

Result<base::CommandResult> KubernetesExecutor::run(const base::Command& command) {
  if (command.argv.empty() || !command.argv.front().starts_with(kImagePrefix))
    return Error(ErrorCode::invalid,
                 node_.name + ": only images can be run on Kubernetes, not arbitrary commands");
  return try_image(command.argv.front().substr(std::string_view(kImagePrefix).size()),
                   {std::vector<std::string>(std::next(command.argv.begin()), command.argv.end())});
}

Result<base::CommandResult> KubernetesExecutor::run_in_server_pod(
    const Pod& pod, const std::vector<std::string>& arguments) {
  std::vector<std::string> words = {"exec", pod_, "--container", container_, "--", "nats-server"};
  words.insert(words.end(), arguments.begin(), arguments.end());
  const auto key = pod.container_id + base::join(words, " ");
  if (passed_in_pod_.contains(key)) return passed_in_pod_.at(key);
  const auto argv = TRY(kubectl_.command_line(words));
  auto result = TRY(base::run_command({argv}));
  if (!result.ok()) return Error(ErrorCode::io, result.output);
  for (const auto& status : pod.object["status"]["containerStatuses"].items()) {
    if (status["name"].text() == container_) result.errors = status["imageID"].text();
  }
  return passed_in_pod_[key] = result;
}

Result<base::CommandResult> KubernetesExecutor::try_image(
    const std::string& image, const std::vector<std::vector<std::string>>& arguments) {
  const auto [stateful_set, server_pod] = TRY(client_.set_and_pod());
  // Use the running Pod if a trial Pod would be identical. On failure, fall back to a trial Pod to
  // get the cause.
  if (server_pod && server_pod->image == image &&
      has_current_sources(kubectl_, stateful_set, *server_pod, container_) &&
      TRY(kubectl_.is_allowed({"create", "pods/exec", pod_}))) {
    if (auto result = run_in_server_pod(*server_pod, arguments.front())) return result;
  }

  // Use the Pod's Kubernetes node only if the Pod is ready. Otherwise that node may be down.
  std::vector<Trial> trials;
  for (const auto& args : arguments) {
    trials.push_back({.target_pod = pod_,
                      .container = container_,
                      .image = image,
                      .args = args,
                      .node_name = server_pod && server_pod->ready ? server_pod->node_name : "",
                      .target_uid = server_pod ? server_pod->uid : ""});
  }
  return trials_.run(stateful_set, trials);
}

// ---- audit: collects the input for pod_audit.h

Result<findings::Findings> KubernetesExecutor::audit(const ConfigSummary& config) {
  const auto [stateful_set, server_pod] = TRY(client_.set_and_pod());
  auto needed = member_permissions(stateful_set, node_);
  if (!net::tunnel_status(std::vector{node_}).failure.empty())
    needed.push_back(tunnel_permission(pod_));
  auto denied = TRY(check_permissions(kubectl_, needed, "rbac.yml"));
  if (!denied.empty()) return denied;
  PodAuditContext audit_context;
  audit_context.pods = TRY(client_.find_pods(stateful_set));
  audit_context.is_reachable =
      server_pod && std::ranges::contains(open_ports(*server_pod), node_.client.port);
  audit_context.config = config;
  return audit_pod(stateful_set, server_pod, node_, audit_context);
}

// ---- files

bool KubernetesExecutor::is_local_file(const plan::fs::path& file) const {
  return base::is_below(file, dir_);
}

Result<base::WallTime> KubernetesExecutor::change_time(const plan::fs::path& file) {
  const auto stateful_set = TRY(client_.set(Age::recent));
  const auto mounted = TRY(read_mounted_file(kubectl_, stateful_set, node_.executor, file));
  if (!mounted)
    return Error(ErrorCode::io,
                 file.string() + ": the file is not mounted from a ConfigMap or Secret");
  const auto current = TRY(client_.pod());
  if (!current || !current->running ||
      is_unchanged_since_creation(kubectl_, mounted->source, *current))
    return kubectl_.change_time(mounted->source);

  // The source's time also moves with its labels, and the kubelet updates mounted files with a delay
  // (never with subPath). Only the file in the Pod shows what a reload could have seen.
  if (TRY(kubectl_.exec(pod_, container_, {"cat", "--", file.string()})) != mounted->text)
    return base::WallTime::max();
  // Not rounded up, because a reloader signals the server within the same second.
  const auto written = TRY(kubectl_.exec(pod_, container_, {"stat", "-Lc", "%Y", file.string()}));
  return base::WallTime(std::chrono::seconds(TRY(base::parse_int(base::trim(written)))));
}

Result<std::string> KubernetesExecutor::read_file(const plan::fs::path& file) {
  if (is_local_file(file)) return base::read_file(file);
  const auto stateful_set = TRY(client_.set(Age::recent));
  auto mounted = read_mounted_file(kubectl_, stateful_set, node_.executor, file);
  if (!mounted) return std::move(mounted).error().in(file.string());
  if (*mounted) {
    const std::lock_guard lock(mutex_);
    first_read_.try_emplace(file, (*mounted)->text);
    return std::move((*mounted)->text);
  }

  auto read = kubectl_.exec(pod_, container_, {"cat", "--", file.string()});
  if (read) return read;
  // An image without `cat` has almost no files, so treat the file as missing.
  const bool is_missing = is_file_missing(read.error()) || is_command_missing(read.error());
  return Error(is_missing ? ErrorCode::not_found : read.error().code, read.error().what)
      .in(fmt::format("{}: the file is not in a ConfigMap or Secret of Pod {} and cannot be read "
                      "from the container",
                      file.string(),
                      pod_));
}

Result<bool> KubernetesExecutor::sync_files(const std::vector<std::string>& files) {
  const auto stateful_set = TRY(client_.set());
  const auto& container = container_in(stateful_set.object["spec"]["template"]["spec"], container_);
  const auto pod = TRY(client_.pod()).value_or(Pod());
  std::vector<std::string> command = {"cat", "--"};
  std::string expected;
  bool has_sub_path = false;
  for (const auto& file : files) {
    const auto mounted = TRY(read_mounted_file(kubectl_, stateful_set, node_.executor, file));
    if (!mounted) continue;
    if (const std::lock_guard lock(mutex_);
        first_read_.try_emplace(file, mounted->text).first->second != mounted->text)
      return Error(ErrorCode::refused, file + " was changed after the preflight checks");
    if (is_unchanged_since_creation(kubectl_, mounted->source, pod)) continue;
    command.push_back(file);
    expected += mounted->text;
    has_sub_path |=
        find_mount(container, plan::fs::path(file).lexically_normal())->find("subPath") != nullptr;
  }
  if (expected.empty()) return true;

  request_file_sync(kubectl_, pod_);
  bool is_synced = false;
  const auto is_decided = [&]() -> Result<bool> {
    const auto actual = kubectl_.exec(pod_, container_, command);
    if (!actual && is_command_missing(actual.error())) return true;
    if (!actual && !is_file_missing(actual.error())) return actual.error();
    is_synced = actual && *actual == expected;
    return is_synced || has_sub_path;  // the kubelet never updates a subPath mount
  };
  const base::Wait wait{"waiting for Kubernetes to update the files in Pod " + pod_,
                        kFileSyncTimeout,
                        std::chrono::seconds(1)};
  if (TRY(base::wait_until(wait, is_decided))) return is_synced;
  return Error(ErrorCode::inconclusive, "timed out " + wait.progress + "; check its kubelet");
}

// Runs the command in the Pod, where PID 1 is the server or its parent. Without a shell in the
// image, all values are absent.
Result<Identities> KubernetesExecutor::identify(const base::ProcessId&, const Store& store) {
  const auto [stateful_set, pod] = TRY(client_.set_and_pod());
  if (!pod) return Identities();
  return identify_in_pod(
      pod->object, container_in(pod->object["spec"], container_), store.directory);
}

Result<Resources> KubernetesExecutor::resources(const base::ProcessId&,
                                                const plan::fs::path& directory,
                                                const plan::fs::path&) {
  // The usual Role does not grant this permission, and kubectl takes about ten round trips to find
  // that out.
  if (!TRY(kubectl_.is_allowed({"create", "pods/exec", pod_}))) return Resources();
  const auto command = resources_command(1, directory, "/");
  return read_resources(TRY(kubectl_.exec(pod_, container_, command.argv)));
}

Result<void> KubernetesExecutor::write_file(const plan::fs::path& file,
                                            const std::string& text,
                                            bool secret) {
  if (!is_local_file(file)) {
    return Error(
        ErrorCode::refused,
        fmt::format("{}: cannot write {}: natsctl does not change a Pod's ConfigMaps or Secrets",
                    node_.name,
                    file.string()));
  }
  TRY(base::create_directory(file.parent_path()));
  return base::write_file(file, text, secret ? base::FileMode::secret : base::FileMode::shared);
}

Result<void> KubernetesExecutor::remove_file(const plan::fs::path& file) {
  if (!is_local_file(file))
    return Error(ErrorCode::refused,
                 file.string() + ": cannot be removed: natsctl does not change files inside a Pod");
  std::error_code failed;
  plan::fs::remove(file, failed);
  if (failed)
    return Error(ErrorCode::io, file.string() + ": cannot be removed: " + failed.message());
  return {};
}

Result<ServerContext> KubernetesExecutor::context() {
  const auto stateful_set = TRY(client_.set(Age::recent));
  return read_template_context(kubectl_, stateful_set, node_.executor);
}

}  // namespace platform
