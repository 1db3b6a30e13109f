// SPDX-License-Identifier: Apache-2.0
#include "release/complete_releases.h"

#include "base/digest.h"
#include "nats/version.h"
#include "net/dialer.h"
#include "net/port_check.h"
#include "plan/image_reference.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "platform/temp_node_neighbor.h"
#include "platform/version_line.h"
#include "release/binary_version.h"
#include "release/kept_binary.h"

#include <algorithm>
#include <map>
#include <mutex>

#include <fmt/core.h>

namespace release {

const findings::Kind kReleaseUnavailable(
    {.id = "release-unavailable",
     .severity = findings::Severity::error,
     .why = "natsctl has no binary or image to upgrade to.",
     .explanation =
         "If the plan does not set release.binary and the version is not available from apt, "
         "natsctl downloads the official binary for each host's platform. Set release.mirror to "
         "download from a different location. If the plan does not set release.image, natsctl "
         "derives the image by replacing the version in the current image tag."});

const findings::Kind kMirrorUnencrypted(
    {.id = "mirror-unencrypted",
     .severity = findings::Severity::risk,
     .why = "An attacker on the network could replace the binary that runs locally and on the "
            "servers.",
     .explanation = "A mirror's checksums are downloaded over the same connection as its binaries, "
                    "so they offer no protection over plain HTTP. natsctl will not download "
                    "binaries from this mirror until you accept the risk. Setting release.sha256 "
                    "removes the risk for the target version, but not for intermediate versions."});

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Returns all nodes, including the temporary node if it runs the plan's release.
std::vector<plan::Node*> nodes_with_release(plan::Plan& plan, ReleaseFor who) {
  std::vector<plan::Node*> nodes;
  for (auto& node : plan.nodes) {
    if (who == ReleaseFor::all && gets_release(plan, node)) nodes.push_back(&node);
  }
  const auto& temp = plan.temp_node;
  if (temp && temp->use != plan::TempNode::Use::never && temp->binary.empty())
    nodes.push_back(&plan.temp_node->node);
  return nodes;
}

// Returns the name of the running image. If it has a digest but no tag, detects the Alpine variant
// from its files.
std::string name_with_variant(platform::Executor& executor, const platform::Facts& facts) {
  if (!facts.running) return {};
  const auto& image = facts.running->image;
  const auto name = plan::split_image(image);
  if (!name.tag.empty() || name.digest.empty()) return image;
  const auto alpine = executor.read_file("/etc/alpine-release");
  if (alpine) return name.repository + ":alpine";
  return alpine.error().code == ErrorCode::not_found ? name.repository : image;
}

// Derives a node's target image from its running image. A stopped container keeps its staged
// release.
void complete_image(plan::Node& node,
                    plan::Release release,
                    const std::string& running,
                    findings::Findings& found) {
  if (running.empty()) return;
  release.image = plan::image_with_version(running, release.version);
  if (release.image.empty()) {
    found.push_back(kReleaseUnavailable.at(
        node.name,
        fmt::format("Cannot derive the image for {1} from the current image {0}.",
                    running,
                    release.version),
        "Specify the new image with --image or release.image."));
    return;
  }
  node.release = std::move(release);
}

// Returns the version of a remote server, from monitoring or else by running its image on that
// host.
Result<std::string> remote_version(platform::Executor& executor,
                                   const platform::RunningServer& server,
                                   const cluster::Sample* sample) {
  if (sample && sample->varz) return sample->varz->version;
  const auto result = TRY(executor.run({{server.binary.string(), "-v"}, std::chrono::seconds(10)}));
  auto version = platform::parse_version_output(result.output);
  if (version.empty()) return Error(ErrorCode::protocol, "the image does not report its version");
  return version;
}

// Copies the binary of the member's running image into the cache. A binary from a remote host is
// only uploaded back to that host. It must not run locally (I30), so it is not executable.
Result<plan::Release> copy_from_image(platform::Executor& executor,
                                      const plan::Node& member,
                                      const cluster::Snapshot& now) {
  const auto facts = TRY(executor.facts());
  if (!facts.running) return Error(ErrorCode::not_found, "no server is running");

  plan::Release release;
  release.binary =
      TRY(cached_binary_of_image(member.executor.host, facts.running->binary.string()));
  std::error_code failed;
  if (!plan::fs::exists(release.binary, failed))
    TRY(platform::copy_server_binary(executor, member, release.binary));

  if (!platform::traits_of(member.executor).is_behind_ssh) {
    release.version = TRY(version_of(release.binary));
    return release;
  }
  plan::fs::permissions(release.binary, plan::fs::perms::owner_read, failed);
  release.version = TRY(remote_version(executor, *facts.running, now.find(member.name)));
  return release;
}

// Gives a temporary node that runs as a process the binary of a container on the same host, so that
// an image upgrade needs no download. Without such a container, it uses the official binary.
void complete_temp_binary(plan::Plan& plan,
                          const cluster::Snapshot& now,
                          platform::Executors& executors) {
  auto& temp = plan.temp_node;
  if (!temp || temp->use == plan::TempNode::Use::never || !temp->binary.empty() ||
      !plan.release_of(temp->node).binary.empty() ||
      platform::traits_of(temp->node.executor).uses_images)
    return;

  for (const auto& member : plan.nodes) {
    const auto traits = platform::traits_of(member.executor);
    if (!traits.uses_images || traits.has_ephemeral_address || !executors.contains(member.name))
      return;
    if (member.executor.host != temp->node.executor.host) continue;
    if (const auto release = copy_from_image(*executors.at(member.name), member, now)) {
      temp->node.release = *release;
      return;
    }
  }
}

bool is_staged(const platform::Facts& facts, const std::string& version) {
  return std::find(facts.releases.begin(), facts.releases.end(), version) != facts.releases.end();
}

// Returns whether the plan goes back from the version `running`, and pins no binary.
bool goes_back_from(const std::string& running, const plan::Plan& plan) {
  const auto from = nats::Version::parse(running);
  const auto to = nats::Version::parse(plan.release.version);
  return from && to && *to < *from && plan.release.sha256.empty();
}

// Returns whether the temporary node can use the binary of the server on the same host. A node that
// is already running only needs a binary if it exits.
bool can_borrow_binary(const plan::Plan& plan,
                       const plan::Node& temp,
                       const cluster::Snapshot& now) {
  const auto* neighbor = platform::neighbor_of_temp_node(plan);
  if (!neighbor || !plan.release.sha256.empty()) return false;
  const auto* own = now.find(temp.name);
  const auto version = running_version(*neighbor, now);
  // A neighbor that does not respond may be rebooting.
  return version.empty() || version == plan.release.version || (own && own->varz) ||
         (plan.policy.playbook == "downgrade" && goes_back_from(version, plan));
}

// Returns whether the staged binary has been taken from the release's package.
bool has_package(platform::Executor& executor, const plan::Release& release) {
  const auto binary = executor.binary_path(release.version);
  if (!binary) return false;
  const auto package = executor.read_file(binary->parent_path() / "package");
  return package && *package == release.package + "\n";
}

// The nodes of one platform.
struct Download {
  std::vector<plan::Node*> nodes;
  bool is_needed = false;  // the release is pinned, or not staged on all of them
};

}  // namespace

Result<plan::Release> with_download(plan::Release release,
                                    const Platform& platform,
                                    const findings::Acceptances& accepted,
                                    DownloadOptions options) {
  options.mirror = release.mirror;
  options.sha256 = release.sha256;
  options.allows_plain_http = accepted.covers(kMirrorUnencrypted.id);
  const auto binary = TRY(fetch_release(release.version, platform, options));
  release.binary = binary.file;
  release.sha256 = binary.sha256;
  return release;
}

findings::Finding download_failure(const Error& error) {
  if (error.code != ErrorCode::refused)
    return kReleaseUnavailable.at("", fmt::format("The download failed: {}.", error.what));
  return kMirrorUnencrypted.at("",
                               fmt::format("The download from {}.", error.what),
                               "Use https, or pin the binary with release.sha256.");
}

Result<plan::Release> release_of_temp(const plan::Plan& plan) {
  if (!plan.temp_node) return plan.release;
  if (plan.temp_node->binary.empty()) return plan.release_of(plan.temp_node->node);
  plan::Release release;
  release.binary = plan.temp_node->binary;
  release.version = TRY(version_of(release.binary));
  return release;
}

Result<std::string> stage_temp_node(const plan::Plan& plan,
                                    const cluster::Snapshot& now,
                                    platform::Executors& executors) {
  const auto& node = plan.temp_node->node;
  const auto release = TRY(release_of_temp(plan));
  const auto* neighbor =
      is_complete(release, node) ? nullptr : platform::neighbor_of_temp_node(plan);
  if (auto version = neighbor ? running_version(*neighbor, now) : ""; !version.empty()) {
    const auto facts = TRY(executors.at(neighbor->name)->facts());
    if (!facts.running)
      return Error(ErrorCode::not_found, neighbor->name + ": no server is running");
    TRY(platform::stage_binary_of_process(node, facts.running->id, version));
    return version;
  }

  auto& executor = *executors.at(node.name);
  auto staged = stage(executor, release, node);
  // A previous temporary node may have left another binary of the same version.
  if (!staged && staged.error().code == ErrorCode::refused) {
    TRY(executor.forget());
    staged = stage(executor, release, node);
  }
  TRY(staged);
  return release.version;
}

std::string running_version(const plan::Node& node, const cluster::Snapshot& now) {
  constexpr auto kInfoTimeout = std::chrono::seconds(2);
  if (const auto* sample = now.find(node.name); sample && sample->varz)
    return sample->varz->version;
  if (node.monitor) return {};
  const auto info = net::fetch_server_info(net::client_address(node), kInfoTimeout);
  return info ? info->version : "";
}

bool gets_release(const plan::Plan& plan, const plan::Node& node) {
  return plan.policy.playbook != "downgrade" || plan.is_selected(node.name);
}

bool is_complete(const plan::Release& release, const plan::Node& node) {
  return platform::traits_of(node.executor).uses_images
             ? !release.image.empty()
             : !release.binary.empty() || !release.package.empty();
}

findings::Findings complete_releases(plan::Plan& plan,
                                     const cluster::Snapshot& now,
                                     platform::Executors& executors,
                                     const DownloadOptions& options,
                                     ReleaseFor who) {
  complete_temp_binary(plan, now, executors);
  std::map<std::string, plan::Node*> incomplete;
  std::vector<const plan::Node*> inspected;
  for (auto* node : nodes_with_release(plan, who)) {
    if (is_complete(plan.release_of(*node), *node) || !executors.contains(node->name) ||
        running_version(*node, now) == plan.release.version)
      continue;
    // The caller has chosen the binary that the node keeps.
    if (node->release && !node->release->sha256.empty()) continue;
    if (!plan.is_member(node->name) && can_borrow_binary(plan, *node, now)) continue;
    incomplete[node->name] = node;

    if (!platform::traits_of(node->executor).inherits_release) inspected.push_back(node);
  }

  findings::Findings found;
  std::map<Platform, Download> downloads;
  std::mutex mutex;
  platform::for_each_node_parallel(inspected, [&](const plan::Node& node) {
    auto& executor = *executors.at(node.name);
    const auto facts = executor.facts();
    if (!facts) return;
    // A checksum pins a specific binary, so do not look for a package.
    const auto package =
        plan.release.sha256.empty() ? executor.find_package(plan.release.version) : std::string();
    const auto image = name_with_variant(executor, *facts);
    // The binary that ran before may be a custom build, and a rollback must not need the network.
    const bool reuses_binary =
        plan.is_member(node.name) && is_staged(*facts, plan.release.version) &&
        (!package.empty() || goes_back_from(running_version(node, now), plan));
    auto changed = reuses_binary ? check_kept_binary(executor, node, plan.release.version)
                                 : findings::Findings();

    const std::lock_guard guard(mutex);
    findings::append(found, std::move(changed));
    auto& own = *incomplete.at(node.name);
    if (platform::traits_of(node.executor).uses_images) {
      complete_image(own, plan.release, image, found);
      return;
    }
    if (!package.empty()) {
      own.release.emplace(plan.release).package = package;
      return;
    }
    if (reuses_binary) return;
    auto& download = downloads[{facts->os, facts->arch}];
    download.nodes.push_back(&own);
    download.is_needed |= !plan.release.sha256.empty() || !is_staged(*facts, plan.release.version);
  });
  std::ranges::stable_sort(found, {}, &findings::Finding::subject);

  for (auto& [name, node] : incomplete) {
    if (!platform::traits_of(node->executor).inherits_release) continue;
    if (const auto* model = plan.find(plan.temp_node->copy_from)) node->release = model->release;
  }

  for (const auto& [target, download] : downloads) {
    const auto release = with_download(plan.release, target, plan.policy.accept, options);
    for (auto* node : download.nodes) {
      if (release) node->release = *release;
    }
    if (!release && (download.is_needed || release.error().code == ErrorCode::refused))
      found.push_back(download_failure(release.error()));
  }
  return found;
}

Result<void> stage(platform::Executor& executor,
                   const plan::Release& release,
                   const plan::Node& node) {
  const auto& version = release.version;
  // Only a binary from this machine replaces a kept one that has changed.
  if (release.binary.empty() && release.image.empty() && executor.binary_path(version)) {
    TRY(verify_kept_binary(executor, node, version));
    if (!is_complete(release, node) &&
        (release.sha256.empty() || find_staged(executor, release, node)))
      return {};
  }
  return executor.stage(release);
}

std::optional<plan::fs::path> find_staged(platform::Executor& executor,
                                          const plan::Release& release,
                                          const plan::Node& node) {
  const auto binary = executor.binary_path(release.version);
  if (!binary) return std::nullopt;
  if (platform::traits_of(node.executor).uses_images) return *binary;
  if (!release.package.empty() && !has_package(executor, release)) return std::nullopt;
  if (!release.package.empty() || (release.sha256.empty() && release.binary.empty()))
    return verify_kept_binary(executor, node, release.version) ? std::optional(*binary)
                                                               : std::nullopt;
  const auto expected = release.sha256.empty() ? base::sha256_of_file(release.binary)
                                               : Result<std::string>(release.sha256);
  const auto found = executor.run({{"sh", "-c", R"(sha256sum <"$0")", binary->string()}});
  if (!expected || !found || !found->output.contains(*expected)) return std::nullopt;
  return *binary;
}

}  // namespace release
