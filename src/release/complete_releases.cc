// SPDX-License-Identifier: Apache-2.0
#include "release/complete_releases.h"

#include "plan/image_reference.h"
#include "platform/for_each_node_parallel.h"

#include <algorithm>
#include <map>
#include <mutex>

#include <fmt/core.h>

namespace release {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Returns all nodes, including the temporary node if it runs the plan's release.
std::vector<plan::Node*> nodes_with_release(plan::Plan& plan) {
  std::vector<plan::Node*> nodes;
  for (auto& node : plan.nodes)
    nodes.push_back(&node);
  const auto& temp = plan.temp_node;
  if (temp && temp->use != plan::TempNode::Use::never && temp->binary.empty())
    nodes.push_back(&plan.temp_node->node);
  return nodes;
}

// Sets the image of a node from the one that it runs. A stopped container keeps its staged release.
void complete_image(plan::Node& node,
                    plan::Release release,
                    const platform::Facts& facts,
                    std::vector<checks::Finding>& findings) {
  if (!facts.running) return;
  const auto& image = facts.running->image;
  release.image = plan::image_with_version(image, release.version);
  if (release.image.empty()) {
    findings.push_back({node.name,
                        fmt::format("the name of its image {} contains no version", image),
                        "set release.image to the image of the new release"});
    return;
  }
  node.release = std::move(release);
}

bool is_staged(const platform::Facts& facts, const std::string& version) {
  return std::find(facts.releases.begin(), facts.releases.end(), version) != facts.releases.end();
}

// The nodes of one platform.
struct Download {
  std::vector<plan::Node*> nodes;
  bool is_needed = false;  // the release is not staged on all of them
};

Result<plan::Release> fetch(plan::Release release,
                            const Platform& platform,
                            const DownloadOptions& options) {
  const auto binary = TRY(fetch_release(release.version, platform, options));
  if (!release.sha256.empty() && release.sha256 != binary.sha256) {
    return Error(ErrorCode::invalid,
                 fmt::format("{}: SHA-256 is {}, expected {}; correct or remove release.sha256",
                             binary.file.string(),
                             binary.sha256,
                             release.sha256));
  }
  release.binary = binary.file;
  release.sha256 = binary.sha256;
  return release;
}

}  // namespace

bool is_complete(const plan::Release& release, const plan::Node& node) {
  return node.executor.runs_image() ? !release.image.empty() : !release.binary.empty();
}

std::vector<checks::Finding> complete_releases(plan::Plan& plan,
                                               const cluster::Snapshot& now,
                                               checks::Executors& executors,
                                               DownloadOptions options) {
  std::map<std::string, plan::Node*> incomplete;
  std::vector<const plan::Node*> inspected;
  for (auto* node : nodes_with_release(plan)) {
    const auto* sample = now.find(node->name);
    const bool runs_it = sample && sample->varz && sample->varz->version == plan.release.version;
    if (runs_it || is_complete(plan.release_of(*node), *node) || !executors.contains(node->name))
      continue;
    incomplete[node->name] = node;
    // The Pod of the temporary node is a copy of a member's, which is queried instead.
    if (!node->executor.is_temporary_pod()) inspected.push_back(node);
  }
  std::vector<checks::Finding> findings;
  std::map<Platform, Download> downloads;
  std::mutex mutex;
  platform::for_each_node_parallel(inspected, [&](const plan::Node& node) {
    const auto facts = executors.at(node.name)->facts();
    if (!facts) return;
    const std::lock_guard guard(mutex);
    auto& own = *incomplete.at(node.name);
    if (node.executor.runs_image()) {
      complete_image(own, plan.release, *facts, findings);
      return;
    }
    auto& download = downloads[{facts->os, facts->arch}];
    download.nodes.push_back(&own);
    download.is_needed |= !is_staged(*facts, plan.release.version);
  });
  for (auto& [name, node] : incomplete) {
    if (!node->executor.is_temporary_pod()) continue;
    if (const auto* model = plan.find(plan.temp_node->copy_from)) node->release = model->release;
  }
  options.mirror = plan.release.mirror;
  for (const auto& [platform, download] : downloads) {
    const auto release = fetch(plan.release, platform, options);
    for (auto* node : download.nodes) {
      if (release) node->release = *release;
    }
    if (!release && download.is_needed) findings.push_back({"", release.error().what});
  }
  return findings;
}

Result<void> stage(platform::Executor& executor,
                   const plan::Release& release,
                   const plan::Node& node) {
  if (!is_complete(release, node) && is_staged(TRY(executor.facts()), release.version)) return {};
  return executor.stage(release);
}

}  // namespace release
