// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"
#include "release/release_download.h"

// Decides where the binary or image of each server comes from, including the temporary node's.
namespace release {

extern const findings::Kind kReleaseUnavailable;
extern const findings::Kind kMirrorUnencrypted;

// Downloads the binary for `platform`, using the release's mirror and checksum, and returns
// `release` with the binary's path filled in. Fails with ErrorCode::refused if the download would
// use unverified plain HTTP and the operator has not accepted that risk (kMirrorUnencrypted).
base::Result<plan::Release> with_download(plan::Release release,
                                          const Platform& platform,
                                          const findings::Acceptances& accepted,
                                          DownloadOptions options);

// Converts an error from with_download() to a finding.
findings::Finding download_failure(const base::Error& error);

enum class ReleaseFor { all, temp_node };

// Resolves the binary, package or image for each node and stores it in Node::release:
// - If release.binary is unset, uses the host's apt package or else the official binary.
// - If release.image is unset, uses the current image, with the target version in its tag.
//
// Official binaries are downloaded unless they are cached. If the servers run in containers but the
// temporary node runs as a process, its binary is copied from a container on the same host.
// Binaries from remote hosts are never executed locally.
//
// Skips nodes that already run the version, have kept its binary from before an upgrade, can use
// another node's binary or are already resolved, so repeated calls are cheap. Does not change the cluster. Returns a finding for each required
// binary or image that cannot be resolved. Unreachable hosts are left for other checks to report.
findings::Findings complete_releases(plan::Plan& plan,
                                     const cluster::Snapshot& now,
                                     platform::Executors& executors,
                                     const DownloadOptions& options = {},
                                     ReleaseFor who = ReleaseFor::all);

// Returns the release that the temporary node runs: `temp_node.binary` if set, otherwise the
// release chosen by complete_releases().
base::Result<plan::Release> release_of_temp(const plan::Plan& plan);

// Makes that release available on the temporary node. If complete_releases() chose none, copies the
// binary of the member on the same host. Returns the version.
base::Result<std::string> stage_temp_node(const plan::Plan& plan,
                                          const cluster::Snapshot& now,
                                          platform::Executors& executors);

// Returns the version that a node runs, or an empty string if it does not respond. A node that has
// no monitoring port and no sample is asked on its client port.
std::string running_version(const plan::Node& node, const cluster::Snapshot& now);

// Returns whether the plan's release is staged on the member. A downgrade leaves the hosts of the servers
// that it does not select as they are.
bool gets_release(const plan::Plan& plan, const plan::Node& node);

// Returns whether the release has the binary, the package or the image that the node needs.
bool is_complete(const plan::Release& release, const plan::Node& node);

// Makes a release available on the node without activating it. If `release` specifies no binary,
// package or image, that version must already be installed on the node. This is the case if the
// node is running that version, or if an upgrade is being resumed offline. Verifies the checksum of
// a kept binary (kept_binary.h).
base::Result<void> stage(platform::Executor& executor,
                         const plan::Release& release,
                         const plan::Node& node);

// Returns the path of the release's binary if it has already been placed on the node. Returns
// nullopt if the binary is missing or may differ from the one that the plan specifies; call stage()
// in that case. Read-only.
std::optional<plan::fs::path> find_staged(platform::Executor& executor,
                                          const plan::Release& release,
                                          const plan::Node& node);

}  // namespace release
