// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"
#include "release/release_download.h"

namespace release {

extern const findings::Kind kReleaseUnavailable;
extern const findings::Kind kMirrorUnencrypted;

// Fetches the binary for `platform`, using the release's mirror and checksum, and returns `release`
// with the binary filled in. Fails with ErrorCode::refused if the download requires accepting
// kMirrorUnencrypted.
base::Result<plan::Release> with_download(plan::Release release,
                                          const Platform& platform,
                                          const findings::Acceptances& accepted,
                                          DownloadOptions options);

// Converts an error from with_download() to a finding.
findings::Finding download_failure(const base::Error& error);

enum class ReleaseFor { all, temp_node };

// Resolves the binary, package or image for each node and stores it in Node::release:
// - Without release.binary, uses the host's apt package if available, otherwise the official binary
//   for the host's platform, downloading it if it is not cached.
// - Without release.image, uses each container's or Pod's current image at the target version.
// - A temporary process alongside containers uses a binary copied from a container on the same
//   host. Binaries from remote hosts are never executed locally.
// Skips nodes that already run the version, can borrow a neighbor's binary or are already resolved,
// so repeated calls are cheap. Does not change the cluster. Returns a finding for each required
// binary or image that cannot be resolved. Unreachable hosts are left for other checks to report.
findings::Findings complete_releases(plan::Plan& plan,
                                     const cluster::Snapshot& now,
                                     platform::Executors& executors,
                                     const DownloadOptions& options = {},
                                     ReleaseFor who = ReleaseFor::all);

// Returns whether the release has the binary, the package or the image that the node needs.
bool is_complete(const plan::Release& release, const plan::Node& node);

// Stages a release on a node. A release without a binary, package or image must already be staged,
// for example because the node is running it or because a run is being resumed offline.
base::Result<void> stage(platform::Executor& executor,
                         const plan::Release& release,
                         const plan::Node& node);

// Returns the path of the release's staged binary on the node. Returns nullopt if the version is
// not staged or its content may differ from what the plan specifies; call stage() in that case.
// Read-only.
std::optional<plan::fs::path> find_staged(platform::Executor& executor,
                                          const plan::Release& release,
                                          const plan::Node& node);

}  // namespace release
