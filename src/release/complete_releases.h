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

// Returns the release with its binary for a platform, from fetch_release() with the release's mirror
// and checksum. Returns ErrorCode::refused if that needs the acceptance of kMirrorUnencrypted.
base::Result<plan::Release> with_download(plan::Release release,
                                          const Platform& platform,
                                          const findings::Acceptances& accepted,
                                          DownloadOptions options);

// Returns the finding for an error of with_download().
findings::Finding download_failure(const base::Error& error);

enum class ReleaseFor { all, temp_node };

// Determines what a plan leaves open about the release, and sets Node::release accordingly:
// - without release.binary, the package that a host's apt offers, or else the official binary of the
//   version for the host's platform, downloaded if it is not in the cache yet;
// - without release.image, the image that each container or Pod runs, with the release's version;
// - for a temporary process next to containers, the release of one on its host, with a copy of its
//   binary. A binary of another host is never run here.
// Skips nodes that already run the version, can borrow it or have a complete release, so repeated calls are
// cheap. Does not change the cluster. Returns a finding for each binary or image that is needed and
// cannot be determined; unreachable hosts are skipped, because other checks report them.
findings::Findings complete_releases(plan::Plan& plan,
                                     const cluster::Snapshot& now,
                                     platform::Executors& executors,
                                     const DownloadOptions& options = {},
                                     ReleaseFor who = ReleaseFor::all);

// Returns whether the release has the binary, the package or the image that the node needs.
bool is_complete(const plan::Release& release, const plan::Node& node);

// Stages a release for a node. If the release is incomplete, it must be staged already, as it is on
// a node that runs it, or when a run is resumed without a network.
base::Result<void> stage(platform::Executor& executor,
                         const plan::Release& release,
                         const plan::Node& node);

// Returns the node's staged program of the release. Returns nothing if what is staged under its version
// may have other content than the plan asks for; stage() then decides. Read-only.
std::optional<plan::fs::path> find_staged(platform::Executor& executor,
                                          const plan::Release& release,
                                          const plan::Node& node);

}  // namespace release
