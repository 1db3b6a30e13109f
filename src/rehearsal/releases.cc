// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/releases.h"

#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/platform.h"
#include "release/binary_version.h"
#include "release/complete_releases.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kUntrustedBinary(
    {.id = "untrusted-binary",
     .severity = findings::Severity::risk,
     .why = "Anyone who controls the server that the binary is copied from could access your local "
            "files and keys.",
     .explanation =
         "A rehearsal runs the cluster's current version on this host, with your privileges. "
         "natsctl normally uses the official binary, but if the download fails, it can copy the "
         "binary from one of the servers. That file is controlled by another host, container or "
         "user, so it could contain anything."});

// Checks that this host can run a binary.
Result<void> check_architecture(const fs::path& binary) {
  const auto own = release::this_platform().arch;
  const auto built_for = release::architecture_of(binary);
  if (own.starts_with(built_for)) return {};
  return Error(ErrorCode::invalid,
               fmt::format("{} is built for {}, but this host is {}; use a binary for this host",
                           binary.string(),
                           built_for,
                           own));
}

// Returns whether the server already runs on this host as the current user.
bool is_own_server(platform::Executor& executor, const plan::Node& node) {
  if (platform::traits_of(node.executor).has_foreign_paths) return false;
  const auto facts = executor.facts();
  if (!facts || !facts->running) return false;
  // Check /proc/PID itself: after a process changes its user, root owns the files inside.
  struct stat process = {};
  return ::stat(fmt::format("/proc/{}", facts->running->id.pid).c_str(), &process) == 0 &&
         process.st_uid == ::geteuid();
}

// Copies the binary of a node's server.
Result<fs::path> copy_binary(platform::Executor& executor,
                             const plan::Node& node,
                             const fs::path& directory) {
  const auto file = directory / ("node-" + base::url_encode(node.name)) / "nats-server";
  TRY(base::create_directory(file.parent_path()));
  TRY(platform::copy_server_binary(executor, node, file));
  return file;
}

// Checks that `file` runs on this host and has the given version, and returns it as a release.
Result<plan::Release> verify_release_binary(const fs::path& file,
                                            const std::string& version,
                                            const std::string& sha256 = {}) {
  std::error_code failure;
  if (!fs::exists(file, failure))
    return Error(ErrorCode::not_found, file.string() + ": file not found");
  TRY(check_architecture(file));
  const auto found = TRY(release::version_of(file, sha256));
  if (found == version) return plan::Release{.version = version, .binary = file, .sha256 = {}};
  return Error(ErrorCode::invalid,
               fmt::format("{} has version {}, expected {}", file.string(), found, version));
}

Result<fs::path> download_binary(const plan::Release& release,
                                 const plan::Plan& plan,
                                 const BinarySources& sources) {
  return TRY(release::with_download(
                 release, release::this_platform(), plan.policy.accept, sources.download))
      .binary;
}

// Finds a binary for the version that `nodes` run. If that requires accepting a risk, adds the risk
// to `risks` and returns an empty release.
Result<plan::Release> find_release(const plan::Plan& plan,
                                   const std::string& version,
                                   const std::vector<const plan::Node*>& nodes,
                                   const BinarySources& sources,
                                   findings::Findings& risks) {
  std::vector<std::string> causes;
  const auto use = [&](const Result<fs::path>& file) {
    auto release =
        file ? verify_release_binary(*file, version) : Result<plan::Release>(file.error());
    if (!release) causes.push_back(release.error().what);
    return release;
  };

  if (!sources.given.empty()) {
    if (auto release = use(fs::absolute(sources.given))) return release;
  }

  const auto official = download_binary(
      {.version = version, .binary = {}, .sha256 = {}, .mirror = plan.release.mirror},
      plan,
      sources);
  if (auto release = use(official)) return release;

  findings::Findings failures;
  if (!official && official.error().code == ErrorCode::refused)
    failures.push_back(release::download_failure(official.error()));
  for (const auto* node : nodes) {
    if (!sources.executors.contains(node->name)) continue;
    auto& executor = *sources.executors.at(node->name);
    if (!plan.policy.accept.covers(kUntrustedBinary.id, node->name) &&
        !is_own_server(executor, *node)) {
      failures.push_back(kUntrustedBinary.at(
          node->name,
          fmt::format("Downloading {} failed, so the rehearsal would have to "
                      "copy this server's binary and run it locally.",
                      version),
          "Set release.mirror, or pass a trusted binary to `natsctl rehearse --from-binary`."));
    } else if (auto release = use(copy_binary(executor, *node, sources.directory))) {
      if (const auto& report = sources.download.on_progress)
        report(fmt::format("the download failed, so the rehearsal is using the binary from {}",
                           node->name));
      return release;
    }
  }

  TRY(base::check_canceled());
  if (!failures.empty()) {
    risks.push_back(failures.front());
    return plan::Release();
  }
  return Error(ErrorCode::not_found,
               fmt::format("no binary found for nats-server {}, which {} is running: {}; pass "
                           "one to `natsctl rehearse --from-binary`",
                           version,
                           nodes.front()->name,
                           base::join(causes, "; ")));
}

}  // namespace

Result<Releases> find_releases(const plan::Plan& plan,
                               const std::vector<plan::Release>& path,
                               const ClusterSnapshot& cluster,
                               const BinarySources& sources) {
  std::map<std::string, std::vector<const plan::Node*>> nodes;  // by version
  for (const auto& node : plan.nodes) {
    const auto* snapshot = cluster.find(node.name);
    const auto version = snapshot ? snapshot->version() : std::string();
    if (version.empty())
      return Error(ErrorCode::not_found, node.name + ": the running version is unknown");
    nodes[version].push_back(&node);
  }

  if (!sources.given.empty()) {
    TRY(check_architecture(sources.given));
    const auto given = TRY(release::version_of(fs::absolute(sources.given)));
    if (!nodes.contains(given)) {
      return Error(ErrorCode::invalid,
                   fmt::format("{} has version {}, but the servers are running {}",
                               sources.given.string(),
                               given,
                               nodes.begin()->first));
    }
  }

  Releases releases{.before = {}, .path = path};
  for (const auto& [version, its_nodes] : nodes) {
    const auto release = TRY(find_release(plan, version, its_nodes, sources, releases.risks));
    for (const auto* node : its_nodes)
      releases.before[node->name] = release;
  }

  for (auto& release : releases.path) {
    if (release.binary.empty() && nodes.contains(release.version)) {
      release.binary = releases.before.at(nodes.at(release.version).front()->name).binary;
      continue;
    }
    auto file = release.binary.empty() ? download_binary(release, plan, sources) : release.binary;
    if (!file && file.error().code == ErrorCode::refused) {
      releases.risks.push_back(release::download_failure(file.error()));
      return releases;
    }
    release.binary = TRY(std::move(file));
    TRY(verify_release_binary(release.binary, release.version, release.sha256));
  }
  return releases;
}

}  // namespace rehearsal
