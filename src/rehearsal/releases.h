// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "platform/executor.h"
#include "rehearsal/cluster_snapshot.h"
#include "release/release_download.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

// Finds nats-server binaries that a rehearsal can run on the local host.
namespace rehearsal {

struct Releases {
  std::map<std::string, plan::Release> before;  // starting release, by node name
  std::vector<plan::Release> path;              // releases to upgrade to, in order
  findings::Findings risks = {};                // unaccepted risks that block the use of a binary
};

// Specifies where to get a binary of the version that the cluster currently runs. In order of
// preference, natsctl uses the file supplied by the operator (`given`), downloads the official
// release, or copies the binary from a server. The operator must accept the risk of running a
// copied binary, unless the source server already runs on this host as the current user.
struct BinarySources {
  std::filesystem::path given;           // used if its version matches
  const platform::Executors& executors;  // for copying binaries; empty without cluster access
  release::DownloadOptions download;     // for downloading the official release
  std::filesystem::path directory;       // destination for copied binaries
};

// Finds binaries for the versions running in `cluster` and for the releases in `path`, downloading
// them where necessary. The error states which version is unavailable, why, and how to fix it.
base::Result<Releases> find_releases(const plan::Plan& plan,
                                     const std::vector<plan::Release>& path,
                                     const ClusterSnapshot& cluster,
                                     const BinarySources& sources);

}  // namespace rehearsal
