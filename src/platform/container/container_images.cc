// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_images.h"

#include "base/text.h"
#include "base/wait.h"
#include "platform/audit.h"
#include "platform/container/container_spec.h"
#include "platform/go_arch.h"
#include "platform/version_line.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include <fmt/core.h>
#include <unistd.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kImageTrialTimeout = std::chrono::seconds(30);
constexpr std::string_view kTrialSuffix = ".natsctl-trial-";

std::string image_path(const std::string& name) {
  // Slashes in the name are part of the path: library/nats.
  return "/images/" + name + "/json";
}

// Adds the default tag. Without a tag or digest, engines pull all tags.
std::string with_tag(const std::string& image) {
  return repository_of(image) == image ? image + ":latest" : image;
}

// Returns the error in the progress output of an engine, which has one JSON object per line.
// "error" is deprecated, and Podman 6 omits it. Source: podman pkg/api/handlers/utils/images.go
std::string find_engine_error(const std::string& progress) {
  for (const auto& line : base::split(progress, '\n')) {
    const auto json = Json::parse(base::trim(line));
    if (!json) continue;
    auto error = (*json)["errorDetail"]["message"].text((*json)["error"].text());
    if (!error.empty()) return error;
  }
  return {};
}

}  // namespace

// Source: moby daemon/containerd/image_inspect.go
bool is_expected_image(const Json& image, const plan::Release& release) {
  const auto digest = "sha256:" + release.image_id;
  const auto has_digest = [&](const std::string& name) { return name.ends_with("@" + digest); };
  return release.image_id.empty() || image_id(image["Id"].text()) == digest ||
         std::ranges::any_of(image["RepoDigests"].texts(), has_digest);
}

ContainerImages::ContainerImages(Engine& engine, plan::Node node)
    : engine_(engine), node_(std::move(node)) {}

Result<Json> ContainerImages::inspect(const std::string& name) {
  return engine_.get(image_path(name));
}

Result<void> ContainerImages::fetch(const plan::Release& release) {
  EngineRequest request{.method = "POST", .timeout = kImagePullTimeout};
  if (release.image_archive.empty()) {
    request.path = "/images/create?fromImage=" + base::url_encode(with_tag(release.image));
  } else {
    request.path = "/images/load";
    request.file = release.image_archive;
    request.type = "application/x-tar";
  }

  const auto from =
      release.image_archive.empty() ? std::string("the registry") : release.image_archive.string();
  const auto response = engine_.request(request);
  if (!response) return Error(response.error()).in(fmt::format("{} from {}", release.image, from));

  const auto failure = find_engine_error(*response);
  if (failure.empty()) return {};
  return Error(ErrorCode::not_found,
               fmt::format("{} from {}: {}; pull it manually, or set release.image_archive to a "
                           "file created by `{} save`",
                           release.image,
                           from,
                           failure,
                           node_.executor.type));
}

Result<findings::Findings> ContainerImages::audit(const Json& image,
                                                  const plan::Release& release,
                                                  const Container& model) {
  AuditReport report{node_.name};
  const auto id = image_id(image["Id"].text());
  if (!is_expected_image(image, release)) {
    report.add(
        kWrongRelease,
        fmt::format("{} has image ID {}, but the plan expects sha256:{}.",
                    release.image,
                    id,
                    release.image_id),
        "Check release.image and release.image_id. Docker's containerd image store has other "
        "IDs, but the digest from the registry matches on every engine.");
    return report.found;
  }

  const auto engine = TRY(engine_.version());
  const auto engine_platform = engine["Os"].text() + "/" + go_arch(engine["Arch"].text());
  const auto image_platform = image["Os"].text() + "/" + go_arch(image["Architecture"].text());
  if (image_platform != engine_platform) {
    report.add(kWrongRelease,
               fmt::format("{} is built for {}, but the container host is {}.",
                           release.image,
                           image_platform,
                           engine_platform),
               "Use an image built for the host's platform.");
    return report.found;
  }

  const auto trial = run({{id, "-v"}, kImageTrialTimeout}, model);
  if (trial && parse_version_output(trial->output) == release.version) return report.found;
  report.add(kWrongRelease,
             trial ? fmt::format("{} reports version '{}', not {}.",
                                 release.image,
                                 base::trim(trial->output).substr(0, 100),
                                 release.version)
                   : fmt::format("{} cannot be run: {}.", release.image, trial.error().what),
             "Check release.version and release.image.");
  return report.found;
}

// Removes trial containers of killed natsctl processes. Their names contain the PID.
Result<void> ContainerImages::remove_abandoned_trials() {
  const auto prefix = node_.executor.container + std::string(kTrialSuffix);
  const auto all = TRY(engine_.get("/containers/json?all=1"));
  for (const auto& container : all.items()) {
    for (const auto& name : container["Names"].texts()) {
      const auto at = name.find(prefix);
      if (at == std::string::npos) continue;
      const auto pid = base::parse_int(name.substr(at + prefix.size()));
      const bool has_exited = pid && ::kill(static_cast<pid_t>(*pid), 0) != 0 && errno == ESRCH;
      if (has_exited) TRY(engine_.remove("/containers/" + container["Id"].text() + "?force=1"));
    }
  }
  return {};
}

Result<void> ContainerImages::with_trial(
    const Json& spec, const std::function<Result<void>(const std::string&)>& use) {
  TRY(remove_abandoned_trials());
  const auto name = fmt::format("{}{}{}", node_.executor.container, kTrialSuffix, ::getpid());
  const auto removal = container_path(name) + "?force=1";
  TRY(engine_.remove(removal));
  TRY(engine_.post("/containers/create?name=" + base::url_encode(name), spec));
  const auto used = use(name);
  const base::CleanupScope cleanup;
  const auto removed = engine_.remove(removal);
  return used ? removed : used;
}

Result<base::CommandResult> ContainerImages::run(const base::Command& command,
                                                 const Container& model,
                                                 const AddedFiles& files) {
  const auto image = TRY(inspect(command.argv.front()));
  const std::vector<std::string> args(std::next(command.argv.begin()), command.argv.end());
  base::CommandResult result;
  const auto run_trial = [&](const std::string& name) -> Result<void> {
    const auto path = container_path(name);
    TRY(put_container_files(engine_, name, files));
    TRY(engine_.post(path + "/start"));
    const auto ended = TRY(
        engine_.request({.method = "POST", .path = path + "/wait", .timeout = command.timeout}));
    result.status = static_cast<int>(TRY(Json::parse(ended))["StatusCode"].integer());
    result.output = text_of_logs(TRY(engine_.request({.path = path + "/logs?stdout=1&stderr=1"})));
    return {};
  };

  TRY(with_trial(trial_container_spec(model, image, args), run_trial));
  return result;
}

}  // namespace platform
