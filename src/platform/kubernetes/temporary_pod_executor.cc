// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/temporary_pod_executor.h"

#include "base/base64.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/reachability.h"
#include "platform/audit.h"
#include "platform/kubernetes/blocked_member.h"
#include "platform/kubernetes/permissions.h"
#include "platform/kubernetes/pod_differences.h"
#include "platform/kubernetes/pod_start_timeout.h"
#include "platform/kubernetes/trial_pod.h"
#include "platform/last_output.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kTemporaryPodPollInterval = std::chrono::milliseconds(100);
// Shortest grace period before the kubelet kills the process.
constexpr std::chrono::seconds kMinTemporaryPodGracePeriod(1);
constexpr base::nanoseconds kMinTemporaryPodLifetime = std::chrono::hours(12);
constexpr int kMaxSecretUpdateAttempts = 10;  // conflicts with other changes of the Secret
constexpr int kMaxTemporaryPodErrorLines = 15;

// Returns the Pod with the smallest requests that Kubernetes admits. If a run already depends on
// the temporary node (its Secret exists), also tries lower limits, because the members may use more
// resources by now.
Result<Json> admitted_pod(Kubectl& kubectl, const StatefulSet& set, TemporaryPod temporary) {
  const auto small = pod_of(set, temporary);
  const auto admitted = kubectl.try_create(small);
  if (admitted || admitted.error().code == ErrorCode::protocol) return small;
  temporary.uses_minimal_requests = false;
  const auto large = pod_of(set, temporary);
  if (kubectl.try_create(large)) return large;
  temporary.uses_minimal_requests = temporary.uses_minimal_limits = true;
  const auto limited = pod_of(set, temporary);
  if (!temporary.secret_uid.empty() && kubectl.try_create(limited)) return limited;
  return admitted.error();
}

plan::Node model_of(plan::Node node) {
  node.executor.pod = node.executor.copy_from;
  return node;
}

}  // namespace

TemporaryPodExecutor::TemporaryPodExecutor(const plan::Node& node)
    : node_(node),
      temporary_{.name = node.executor.pod,
                 .container = node.executor.container,
                 .dir = node.executor.dir},
      kubectl_(node.executor),
      model_(model_of(node)) {}

Error TemporaryPodExecutor::pod_error(const std::string& what) const {
  return {ErrorCode::refused, fmt::format("{}: Pod {}: {}", node_.name, temporary_.name, what)};
}

Result<StatefulSet> TemporaryPodExecutor::set() {
  const auto object = kubectl_.get("statefulset", stateful_set_of(node_.executor.copy_from));
  if (!object) return Error(object.error()).in(node_.name);
  return read_stateful_set(*object, temporary_.container);
}

Result<std::optional<Json>> TemporaryPodExecutor::find(const std::string& kind) {
  auto object =
      kubectl_.find_owned(kind, temporary_.name, stateful_set_of(node_.executor.copy_from));
  if (object) return object;
  return std::move(object).error().in(node_.name);
}

// Returns the Pod, or one without a name if it does not exist.
Result<Pod> TemporaryPodExecutor::current_pod() {
  const auto object = TRY(find("pod"));
  return object ? read_pod(*object, temporary_.container) : Pod();
}

Result<PodRecord> TemporaryPodExecutor::record() {
  const auto secret = TRY(find("secret"));
  return secret ? read_record(*secret, temporary_.name) : PodRecord();
}

Result<void> TemporaryPodExecutor::change_secret(const std::function<void(Json& secret)>& change) {
  for (int left = kMaxSecretUpdateAttempts;; --left) {
    const auto existing = TRY(find("secret"));
    auto updated = existing ? *existing : secret_of(TRY(set()), temporary_);
    change(updated);
    const auto changed = existing ? kubectl_.replace(updated) : kubectl_.create(updated);
    if (changed) return {};
    const auto code = changed.error().code;
    if ((code != ErrorCode::protocol && code != ErrorCode::not_found) || left == 0)
      return Error(changed.error()).in(node_.name);
  }
}

Result<void> TemporaryPodExecutor::write_record(const PodRecord& record) {
  return change_secret([&](Json& secret) {
    auto meta = secret["metadata"];
    auto annotations = meta["annotations"].is_null() ? Json::object() : meta["annotations"];
    annotations.set(record_key(temporary_.name), to_json(record).dump());
    meta.set("annotations", annotations);
    secret.set("metadata", meta);
  });
}

Result<Facts> TemporaryPodExecutor::facts() {
  const auto pod_record = TRY(record());
  const auto pod = TRY(current_pod());
  Facts facts;
  facts.os = "linux";
  facts.active_release = pod_record.active;
  for (const auto& [version, image] : pod_record.releases)
    facts.releases.push_back(version);
  facts.machine = pod.node_name;
  facts.is_restarting = pod.running && pod.terminating;

  if (!pod.running) return facts;
  RunningServer server{
      .id = process_of(pod),
      .binary = kImagePrefix + pod.image,
      .command = container_in(pod.object["spec"], temporary_.container)["args"].texts(),
      .listens = net::reachable_ports(node_),
      .release = release_of(pod_record, pod.image),
      .image = pod.image};
  facts.running = std::move(server);
  return facts;
}

Result<findings::Findings> TemporaryPodExecutor::audit(const ConfigSummary& /*config*/) {
  auto denied = TRY(check_permissions(
      kubectl_, temporary_pod_permissions(temporary_.name), "rbac-temp-node.yml"));
  if (!denied.empty() || !TRY(current_pod()).name.empty()) return denied;

  const auto stateful_set = TRY(set());
  auto model = temporary_;
  model.image = stateful_set.image;
  if (const auto secret = TRY(find("secret")))
    model.secret_uid = (*secret)["metadata"]["uid"].text();
  model.lifetime = std::chrono::ceil<std::chrono::seconds>(kMinTemporaryPodLifetime);

  const auto pod = admitted_pod(kubectl_, stateful_set, model);
  if (pod) return findings::Findings();
  if (pod.error().code != ErrorCode::refused) return pod.error();
  return findings::Findings{
      kTempNodeNotCreated.at(node_.name,
                             pod.error().what + ".",
                             "Make sure that quotas and admission policies allow one more Pod with "
                             "the same spec as the StatefulSet's Pods.")};
}

Result<void> TemporaryPodExecutor::stage(const plan::Release& release) {
  // An image that is staged for the copied Pod has already passed its trial.
  const auto image = release.image.empty() ? TRY(set()).image : release.image;
  const auto known = model_.binary_path(release.version);
  if (!known || known->string() != kImagePrefix + image) TRY(model_.stage(release));
  const auto staged = TRY(model_.binary_path(release.version)).string();
  auto pod_record = TRY(record());
  pod_record.releases[release.version] = staged.substr(std::string_view(kImagePrefix).size());
  return write_record(pod_record);
}

Result<void> TemporaryPodExecutor::adopt(const std::string&) {
  return {};
}

Result<void> TemporaryPodExecutor::activate(const std::string& version) {
  TRY(binary_path(version));
  auto pod_record = TRY(record());
  if (pod_record.active == version) return {};
  pod_record.active = version;
  return write_record(pod_record);
}

Result<void> TemporaryPodExecutor::restart(const RestartSpec&) {
  return pod_error("a temporary Pod cannot be restarted");
}

Result<plan::fs::path> TemporaryPodExecutor::binary_path(const std::string& version) {
  const auto pod_record = TRY(record());
  const auto staged = pod_record.releases.find(version);
  if (staged != pod_record.releases.end()) return plan::fs::path(kImagePrefix + staged->second);
  return Error(ErrorCode::not_found,
               fmt::format("{}: release {} is not staged", node_.name, version));
}

// Deletes a terminated Pod of the same name first.
Result<base::ProcessId> TemporaryPodExecutor::start(const StartSpec& spec) {
  if (const auto pod = TRY(current_pod()); pod.running && !pod.terminating) return process_of(pod);
  const auto pod_record = TRY(record());
  const auto staged = pod_record.releases.find(pod_record.active);
  if (staged == pod_record.releases.end())
    return Error(ErrorCode::not_found, node_.name + ": no nats-server version has been activated");

  auto server_pod = temporary_;
  server_pod.image = staged->second;
  server_pod.args = spec.args;
  server_pod.lifetime = std::chrono::ceil<std::chrono::seconds>(
      std::max(spec.ttl.value_or(kMinTemporaryPodLifetime), kMinTemporaryPodLifetime));
  const auto secret = TRY(find("secret"));
  if (!secret)
    return Error(ErrorCode::not_found, node_.name + ": the Secret with its config was deleted");
  for (const auto& [file, text] : (*secret)["data"].fields())
    server_pod.files.push_back(file);
  server_pod.secret_uid = (*secret)["metadata"]["uid"].text();
  const auto stateful_set = TRY(set());

  PodStartTimeout timeout;
  const auto is_deleted = [&]() -> Result<bool> {
    const auto existing = TRY(current_pod());
    if (existing.name.empty()) return true;
    if (existing.terminating && timeout.has_expired(existing))
      return pod_error("still being deleted after " + timeout.limit());
    if (!existing.terminating) TRY(kubectl_.remove(existing.object));
    return false;
  };
  TRY(base::wait_until({.progress = node_.name + ": waiting for the previous Pod to be deleted",
                        .interval = kTemporaryPodPollInterval},
                       is_deleted));

  const base::Wait members{
      node_.name + ": waiting for the StatefulSet's Pods to be scheduled first",
      std::chrono::minutes(1),
      std::chrono::seconds(1)};
  if (!TRY(base::wait_until(members, [&]() -> Result<bool> {
        return !TRY(has_blocked_member(kubectl_, stateful_set));
      })))
    return pod_error("not created, because a Pod of the StatefulSet is waiting for resources");

  // Recreate an existing Service: it may point elsewhere, and members would send their route
  // password there.
  if (const auto service = TRY(find("service"))) TRY(kubectl_.remove(*service));
  const auto pod = TRY(admitted_pod(kubectl_, stateful_set, server_pod));
  for (const auto& object : {service_of(stateful_set, server_pod), pod}) {
    const auto created = kubectl_.create(object);
    if (!created && created.error().code != ErrorCode::protocol)
      return Error(created.error()).in(node_.name);
  }
  return wait_until_running();
}

Result<base::ProcessId> TemporaryPodExecutor::wait_until_running() {
  PodStartTimeout timeout;
  Pod pod;
  const auto is_running = [&]() -> Result<bool> {
    pod = TRY(current_pod());
    if (pod.running) return true;
    if (pod.name.empty()) return pod_error("deleted during startup");
    if (timeout.has_expired(pod)) {
      const auto lines =
          pod.exited ? fetch_excerpt(*this, kMaxTemporaryPodErrorLines) : std::string();
      return pod_error(fmt::format("failed to start: {}{}", pod.message, format_last_lines(lines)));
    }
    return false;
  };
  TRY(base::wait_until({.progress = node_.name + ": waiting for the Pod to start",
                        .interval = kTemporaryPodPollInterval},
                       is_running));
  return process_of(pod);
}

// The server is PID 1, because the Pod does not share a process namespace.
Result<void> TemporaryPodExecutor::signal(Signal signal, const base::ProcessId& expected) {
  const auto pod = TRY(current_pod());
  if (!pod.running || process_of(pod) != expected)
    return Error(ErrorCode::not_found, node_.name + ": the server has exited or was replaced");
  const auto result =
      kubectl_.exec(pod.name,
                    temporary_.container,
                    {"nats-server", "--signal", fmt::format("{}=1", signal_name(signal))});
  const bool is_graceful = signal == Signal::lame_duck || !stops_server(signal);
  if (is_graceful) return result ? Result<void>() : Error(result.error()).in(node_.name);
  return kubectl_.remove(
      pod.object,
      signal == Signal::kill ? std::optional(kMinTemporaryPodGracePeriod) : std::nullopt);
}

Result<bool> TemporaryPodExecutor::runs(const base::ProcessId& id) {
  const auto pod = TRY(current_pod());
  return pod.running && process_of(pod) == id;
}

std::string TemporaryPodExecutor::read_output(int lines) {
  const auto text = kubectl_.logs(temporary_.name, temporary_.container, lines);
  return text ? std::string(base::trim(*text)) : std::string();
}

// Runs the command in a trial Pod, which does not have the files of the temporary node.
Result<base::CommandResult> TemporaryPodExecutor::run(const base::Command& command) {
  for (const auto& word : command.argv) {
    if (word.starts_with(temporary_.dir.string() + "/"))
      return pod_error(word + " exists only in the Pod");
  }
  return model_.run(command);
}

Result<void> TemporaryPodExecutor::remove_all() {
  for (const auto* kind : {"pod", "service", "secret"}) {
    if (const auto found = TRY(find(kind))) TRY(kubectl_.remove(*found));
  }
  return {};
}

Result<void> TemporaryPodExecutor::forget() {
  if (TRY(current_pod()).running) return pod_error("the server is still running");
  return remove_all();
}

// Returns ErrorCode::inconclusive for a file that only the Pods of the StatefulSet have.
Result<std::string> TemporaryPodExecutor::read_file(const plan::fs::path& file) {
  if (file.parent_path() != temporary_.dir) {
    const auto stateful_set = TRY(set());
    const auto difference =
        PodDifferences::fetch(
            kubectl_, stateful_set, temporary_.container, node_.executor.copy_from)
            .explain_file(file);
    if (difference.empty()) return model_.read_file(file);
    return Error(ErrorCode::inconclusive, difference + ", which the temporary Pod does not have");
  }
  const auto secret = TRY(find("secret"));
  const auto text = secret ? (*secret)["data"][file.filename().string()].text() : std::string();
  if (!text.empty()) return base::from_base64(text);
  return Error(
      ErrorCode::not_found,
      fmt::format("{}: the file was not found in Secret {}", file.string(), temporary_.name));
}

Result<void> TemporaryPodExecutor::write_file(const plan::fs::path& file,
                                              const std::string& text,
                                              bool /*secret*/) {
  if (file.parent_path() != temporary_.dir)
    return pod_error(file.string() + ": files can be written to " + temporary_.dir.string() +
                     " only");
  return change_secret([&](Json& secret) {
    auto data = secret["data"].is_null() ? Json::object() : secret["data"];
    data.set(file.filename().string(), base::to_base64(text));
    secret.set("data", data);
  });
}

Result<void> TemporaryPodExecutor::remove_file(const plan::fs::path& file) {
  const auto secret = TRY(find("secret"));
  if (!secret) return remove_all();
  auto left = Json::object();
  for (const auto& [name, text] : (*secret)["data"].fields()) {
    if (temporary_.dir / name != file) left.set(name, text);
  }
  if (left.fields().empty()) return remove_all();
  return change_secret([&](Json& updated) { updated.set("data", left); });
}

std::string TemporaryPodExecutor::network_advice() {
  return fmt::format(
      "A NetworkPolicy may be blocking the temporary Pod. Allow routes between the NATS Pods and "
      "Pods with the label {}.",
      kTemporaryLabel);
}

Result<ServerContext> TemporaryPodExecutor::context() {
  return model_.context();
}

}  // namespace platform
