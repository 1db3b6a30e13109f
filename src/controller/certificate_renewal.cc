// SPDX-License-Identifier: Apache-2.0
#include "controller/certificate_renewal.h"

#include "base/first_few.h"
#include "config/differences.h"
#include "controller/mounted_config.h"
#include "controller/pod_monitoring.h"
#include "rules/catalog.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using platform::Pod;
using Sources = std::vector<platform::ServerSource>;

constexpr auto kExecTimeout = std::chrono::seconds(5);  // the leader must renew its Lease meanwhile
constexpr auto kSyncTime = std::chrono::minutes(3);     // the kubelet updates mounted files by then
constexpr auto kQuickInterval = std::chrono::seconds(10);
constexpr auto kRetryInterval = std::chrono::minutes(5);
constexpr auto kWarningInterval = std::chrono::hours(1);

std::vector<const Pod*> find_pods_behind(const Workload& workload) {
  std::vector<const Pod*> pods;
  for (const auto& pod : workload.pods) {
    if (workload.certificates.expiry && pod.running && !pod.terminating &&
        workload.history.servers.at(pod.name).certificates != workload.certificates.digest)
      pods.push_back(&pod);
  }
  return pods;
}

// Returns the sources of the Pod, which may differ from the template's. Fails if a reload would apply
// anything that has not passed the checks.
Result<Sources> read_checked_sources(platform::Kubectl& kubectl,
                                     const Workload& workload,
                                     const Pod& pod) {
  if (!workload.certificates.are_valid)
    return Error(ErrorCode::refused, "the new one is not valid now");
  auto sources = TRY(platform::read_server_sources(kubectl, pod.object["spec"]));
  auto checked = workload.history.baseline.value_or(History::Baseline()).inputs.files;
  // Kubernetes adds volumes to a Pod, such as that of its service account.
  std::erase_if(sources, [&](const platform::ServerSource& source) {
    return !checked.contains(source.name) && !workload.inputs.files.contains(source.name);
  });
  if (read_certificates(sources).digest != workload.certificates.digest)
    return Error(ErrorCode::refused, "only the new Pod template mounts the new one");
  for (const auto& [object, digest] : read_inputs(pod.object["spec"], sources, {}).files) {
    if (checked[object] != digest)
      return Error(ErrorCode::refused, "a reload would also apply the pending change to " + object);
  }
  return sources;
}

// Fails if this version has a bug that would make any reload of this config harmful.
Result<void> check_reloadable(const config::ServerConfig& config, const Json& varz) {
  const auto version = TRY(nats::Version::parse(varz["version"].text()));
  const auto facts =
      config::reload_facts(version, varz["jetstream"].find("config") != nullptr, config, {});
  const auto reasons = rules::predict_reload(rules::catalog(), facts).restart_reasons;
  if (reasons.empty()) return {};
  return Error(ErrorCode::refused, "this version has " + reasons.front());
}

// Returns whether the kubelet has updated the files, and otherwise makes it do so.
Result<bool> sync_files(platform::Kubectl& kubectl, const Pod& pod, const Sources& sources) {
  std::vector<std::string> command = {"cat", "--"};
  std::string expected;
  for (const auto& source : sources) {
    for (const auto& [path, text] : source.files) {
      command.push_back(path);
      expected += text;
    }
  }
  const auto container = platform::server_container(pod.object["spec"]);
  const auto actual = kubectl.exec(pod.name, container, command, kExecTimeout);
  if (!actual) return Error(actual.error()).in("the files in the Pod cannot be read");
  if (*actual == expected) return true;
  platform::request_file_sync(kubectl, pod.name);
  return false;
}

}  // namespace

Result<bool> CertificateRenewal::advance(platform::Kubectl& kubectl,
                                         const Workload& workload,
                                         const Pod& pod,
                                         Attempt& attempt) {
  const auto sources = TRY(read_checked_sources(kubectl, workload, pod));
  const auto varz = TRY(fetch_endpoint(pod, "/varz"));
  const auto loaded = varz["config_load_time"].text();
  if (!attempt.loaded_before.empty() && attempt.loaded_before != loaded) return true;

  const auto config = TRY(read_mounted_config(kubectl, pod.object, sources));
  TRY(check_reloadable(config, varz));
  if (!TRY(sync_files(kubectl, pod, sources)))
    return Error(ErrorCode::inconclusive, "the kubelet has not updated the files in the Pod");
  const auto container = platform::server_container(pod.object["spec"]);
  const auto process =
      platform::signal_target(platform::container_in(pod.object["spec"], container), {});
  TRY(kubectl.exec(
      pod.name, container, {"nats-server", "--signal", "reload=" + process}, kExecTimeout));
  attempt.loaded_before = loaded;
  return false;
}

void CertificateRenewal::renew(platform::Kubectl& kubectl, Workload& workload) {
  const auto now = base::current_clock().now();
  for (const auto* pod : find_pods_behind(workload)) {
    auto& attempt = attempts_[pod->name];
    if (const auto id = pod->container_id + workload.versions; attempt.id != id)
      attempt = {id, now, now};
    if (now < attempt.due) continue;
    attempt.due = now - attempt.started < kSyncTime ? now + kQuickInterval : now + kRetryInterval;
    const auto is_loaded = advance(kubectl, workload, *pod, attempt);
    obstacle_ = is_loaded ? "the server does not complete the reload; check its log"
                          : is_loaded.error().what;
    if (!is_loaded || !*is_loaded) {
      if (!is_loaded && is_loaded.error().code == ErrorCode::refused)
        attempt.due = now + kRetryInterval;
      // One slow Pod per pass is all that the Lease allows.
      if (base::current_clock().now() - now >= kExecTimeout) return;
      continue;
    }
    auto& server = workload.history.servers.at(pod->name);
    server.certificates = workload.certificates.digest;
    server.expiry = workload.certificates.expiry;
    attempts_.erase(pod->name);
  }
}

bool CertificateRenewal::is_in_progress() const {
  const auto now = base::current_clock().now();
  return std::ranges::any_of(attempts_, [&](const auto& one) {
    return now - one.second.started < kSyncTime && one.second.due - now <= kQuickInterval;
  });
}

std::string CertificateRenewal::take_warning(const Workload& workload) {
  const auto now = base::current_clock().now();
  std::vector<std::string> names;
  auto expiry = base::WallTime::max();
  for (const auto* pod : find_pods_behind(workload)) {
    names.push_back(pod->name);
    expiry = std::min(expiry, workload.history.servers.at(pod->name).expiry.value_or(expiry));
  }
  if (names.empty()) *this = {};
  if (!names.empty() && !next_warning_) next_warning_ = now + kRetryInterval;
  if (names.empty() || now < *next_warning_) return {};
  next_warning_ = now + kWarningInterval;

  const auto left = std::chrono::floor<std::chrono::seconds>(expiry - base::wall_now());
  return fmt::format(
      "Resolve the state {} so that {} can load the renewed certificate. The old one {}, and {}.",
      name_of(workload.status.state),
      base::first_few(names, 5),
      expiry == base::WallTime::max() ? "may expire soon"
      : left.count() > 0              ? "expires in " + base::format_uptime(left)
                                      : "has expired",
      obstacle_.empty() ? "a run is in progress" : obstacle_);
}

}  // namespace controller
