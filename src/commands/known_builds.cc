// SPDX-License-Identifier: Apache-2.0
#include "commands/known_builds.h"

#include "base/digest.h"
#include "base/first_few.h"
#include "base/ownership.h"
#include "base/shell.h"
#include "base/text.h"
#include "plan/image_reference.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "release/kept_binary.h"
#include "run/later_versions.h"

#include <algorithm>
#include <mutex>
#include <ranges>
#include <set>

#include <fmt/format.h>

namespace commands {

namespace {

constexpr std::string_view kDigestPrefix = "sha256:";
constexpr std::size_t kBytesOfShortDigest = 19;
constexpr std::size_t kMaxNamedBuilds = 3;
constexpr const char* kResumeCommand = "resume";

const findings::Kind kDifferentBuild(
    {.id = "different-build",
     .severity = findings::Severity::risk,
     .why = "A custom build would be replaced with another build of the same version.",
     .explanation =
         "The history of each server has the SHA-256 of the binary that it ran before a change, "
         "and the directory in which natsctl kept it. A rollback installs that binary, and a "
         "resume on another machine installs the binary of the run. natsctl has not found it, or "
         "another user can modify it. The release that it would install instead has a different "
         "checksum, or cannot be compared.\n\nPass a copy with --binary. On a remote host, you can "
         "also set `executor.dir` to the directory that has it."});

enum class Wanted { nothing, previous_build, build_of_run };

struct KnownBuild {
  std::vector<std::string> digests = {};  // any of them; empty if they were not recorded
  std::string directory = {};
  std::string image = {};

  bool allows(const std::string& digest) const {
    return !digest.empty() && (digests.empty() || std::ranges::contains(digests, digest));
  }
};

Wanted wanted_by(const std::string& command, const plan::Release& release) {
  if (!release.binary.empty() || !release.image.empty() || !release.sha256.empty())
    return Wanted::nothing;
  if (command == run::kRollbackCommand) return Wanted::previous_build;
  return command == kResumeCommand ? Wanted::build_of_run : Wanted::nothing;
}

// Looks up the builds of the session's version in the servers' histories.
class BuildFinder {
 public:
  BuildFinder(const Session& session, Wanted wanted)
      : session_(session),
        version_(session.plan.release.version),
        wanted_(wanted),
        history_(run::read_history_or_empty(session.plan, session.executors)) {}

  // Returns nullopt if the version is not known to concern this server.
  std::optional<KnownBuild> look_up(const plan::Node& node) const {
    const auto* copy = history_.copy_of(node.name);
    if (copy == nullptr) return std::nullopt;
    const auto& undone = session_.source.undoes;
    const auto* named = undone ? copy->find(*undone) : nullptr;
    if (named != nullptr && copy->annotations_of(*named).previous.version == version_)
      return build_before(*copy, *named);
    for (const auto& entry : copy->entries | std::views::reverse) {
      const auto previous = copy->annotations_of(entry).previous;
      if (wanted_ == Wanted::previous_build && previous.version == version_)
        return build_before(*copy, entry);
      if (wanted_ == Wanted::build_of_run && entry.to == version_ && entry.changes_version())
        return KnownBuild{.digests = entry.digests, .directory = previous.directory};
    }
    // An earlier natsctl has recorded no build.
    return undone ? std::optional(KnownBuild()) : std::nullopt;
  }

  std::optional<plan::Release> find_release(const plan::Node& node) const {
    const auto build = look_up(node);
    if (!build) return std::nullopt;
    return platform::traits_of(node.executor).uses_images ? find_image(*build)
                                                          : find_binary(node, *build);
  }

 private:
  static KnownBuild build_before(const run::HistoryCopy& copy, const run::HistoryEntry& entry) {
    const auto previous = copy.annotations_of(entry).previous;
    KnownBuild build{.directory = previous.directory, .image = previous.image};
    if (!previous.digest.empty()) build.digests = {previous.digest};
    return build;
  }

  // The run's image is that of a server that it has upgraded, or that its Pod template names.
  std::string find_image_of_run() const {
    const auto now = session_.poller->cached();
    for (const auto& node : session_.plan.nodes) {
      const auto facts = session_.executors.at(node.name)->facts();
      if (facts && facts->running && release::running_version(node, now) == version_)
        return facts->running->image;
      if (facts && plan::version_of_image(facts->next_image) == version_) return facts->next_image;
    }
    return {};
  }

  std::optional<plan::Release> find_image(const KnownBuild& build) const {
    auto release = session_.plan.release;
    release.image = wanted_ == Wanted::build_of_run ? find_image_of_run() : build.image;
    if (release.image.empty()) return std::nullopt;
    // A tag such as "2.14" or "latest" may have moved on.
    if (plan::version_of_image(release.image) != version_ &&
        plan::split_image(release.image).digest.empty()) {
      if (auto exact = plan::image_with_version(release.image, version_); !exact.empty())
        release.image = std::move(exact);
    }
    return release;
  }

  // Returns the directories of other operators: the recorded one, and the one of the running binary.
  std::vector<plan::fs::path> other_directories(const plan::Node& node,
                                                const KnownBuild& build) const {
    std::vector<plan::fs::path> directories;
    if (!build.directory.empty()) directories.emplace_back(build.directory);
    const auto facts = session_.executors.at(node.name)->facts();
    if (!facts || !facts->running) return directories;
    const auto releases = facts->running->binary.parent_path().parent_path();
    if (releases.filename() == "releases") directories.push_back(releases.parent_path());
    return directories;
  }

  std::optional<plan::Release> find_binary(const plan::Node& node, const KnownBuild& build) const {
    auto release = session_.plan.release;
    const auto pinned_to = [&](const std::string& digest) {
      release.sha256 = digest.substr(kDigestPrefix.size());
      return release;
    };
    auto& executor = *session_.executors.at(node.name);
    if (const auto kept = release::read_kept_checksum(executor, node, version_);
        kept && build.allows(*kept) && executor.digest(version_) == *kept) {
      // apt must get the package back, which has that binary.
      if (release::is_kept_with_package(executor, node, version_)) return std::nullopt;
      return pinned_to(*kept);
    }
    if (platform::traits_of(node.executor).is_behind_ssh) return std::nullopt;

    // natsctl runs the file, so the server's user must not be able to supply it (I30).
    for (const auto& directory : other_directories(node, build)) {
      const auto file = release::kept_binary_file(directory, version_);
      if (directory == node.executor.dir || !base::find_other_writers(file).empty()) continue;
      std::error_code failure;
      if (!plan::fs::is_regular_file(file, failure)) continue;
      const auto hex = base::sha256_of_file(file);
      const auto digest = hex ? std::string(kDigestPrefix) + *hex : "";
      if (!build.allows(digest) ||
          base::trim(base::read_or_empty(file.parent_path() / "sha256")) != digest)
        continue;
      release.binary = file;
      return pinned_to(digest);
    }
    return std::nullopt;
  }

  const Session& session_;
  const std::string version_;
  const Wanted wanted_;
  const run::ClusterHistory history_;
};

std::vector<const plan::Node*> members_to_stage(const plan::Plan& plan,
                                                const cluster::Snapshot& now) {
  std::vector<const plan::Node*> nodes;
  for (const auto& node : plan.nodes) {
    if (release::gets_release(plan, node) &&
        release::running_version(node, now) != plan.release.version)
      nodes.push_back(&node);
  }
  return nodes;
}

void use_builds(Session& session, Wanted wanted) {
  if (wanted == Wanted::nothing) return;
  const BuildFinder finder(session, wanted);
  const auto now = session.poller->fetch();
  // One member at a time, because an image may come from the executor of another.
  for (auto& node : session.plan.nodes) {
    if (std::ranges::contains(members_to_stage(session.plan, now), &node))
      node.release = finder.find_release(node);
  }
}

std::string describe_missing_build(const KnownBuild& build, const std::string& version) {
  if (build.digests.empty())
    return fmt::format("The history does not say which build of {} is the right one.", version);
  return fmt::format("natsctl cannot use the build of {} with the checksum {}.",
                     version,
                     base::first_few(build.digests, kMaxNamedBuilds));
}

}  // namespace

void use_known_builds(Session& session) {
  if (session.source.files.restores.empty() && session.source.names_release())
    use_builds(session, wanted_by(session.settings.command, session.plan.release));
}

void use_known_builds(Session& session, const run::RunState& state) {
  if (state.arguments.empty() || (!state.is_rollback && !state.predecessor)) return;
  const bool is_resume = std::ranges::contains(state.arguments, kResumeCommand);
  use_builds(session,
             wanted_by(state.is_rollback ? run::kRollbackCommand
                       : is_resume       ? kResumeCommand
                                         : "",
                       session.plan.release));
}

findings::Findings check_known_builds(const Session& session, const Review& review) {
  const auto wanted = wanted_by(session.settings.command, session.plan.release);
  if (wanted == Wanted::nothing || !session.source.names_release()) return {};
  const auto& version = session.plan.release.version;
  const BuildFinder finder(session, wanted);
  findings::Findings found;
  for (const auto* node : members_to_stage(review.plan, review.now)) {
    const auto build = finder.look_up(*node);
    if (!build || !review.plan.is_selected(node->name) ||
        platform::traits_of(node->executor).uses_images || session.plan.find(node->name)->release)
      continue;
    auto& executor = *session.executors.at(node->name);
    const auto& release = review.plan.release_of(*node);
    const bool is_download = !release.binary.empty();
    if (!is_download && !release.package.empty() && build->digests.empty()) continue;
    const auto digest =
        is_download ? std::string(kDigestPrefix) + release.sha256 : executor.digest(version);
    const bool is_known = build->allows(digest) && (!is_download || !build->digests.empty());
    // Other checks report a release that is missing, or a kept binary that has changed.
    if (is_known || (release.package.empty() && !is_download &&
                     (digest.empty() || !release::verify_kept_binary(executor, *node, version))))
      continue;
    found.push_back(kDifferentBuild.at(
        node->name,
        describe_missing_build(*build, version),
        build->directory.empty()
            ? "If that is a custom build, pass it with --binary."
            : fmt::format(
                  "It was kept in {}. Pass a copy with --binary.",
                  release::kept_binary_file(build->directory, version).parent_path().string())));
  }
  return found;
}

std::string describe_known_builds(const Session& session) {
  const auto wanted = wanted_by(session.settings.command, session.plan.release);
  if (wanted == Wanted::nothing || !session.source.names_release()) return {};
  // By now, Node::release also has the downloads.
  const BuildFinder finder(session, wanted);
  std::set<std::string> builds;
  for (const auto* node : members_to_stage(session.plan, session.poller->cached())) {
    const auto release = finder.find_release(*node);
    if (!release) continue;
    const auto digest = std::string(kDigestPrefix) + release->sha256;
    builds.insert(release->image.empty()
                      ? "the kept binary " + digest.substr(0, kBytesOfShortDigest)
                      : "the image " + release->image);
  }
  return base::first_few({builds.begin(), builds.end()}, kMaxNamedBuilds);
}

}  // namespace commands
