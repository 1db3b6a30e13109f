// SPDX-License-Identifier: Apache-2.0

// The part of HostExecutor that uploads, installs and activates releases.
#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "platform/host/host_executor.h"
#include "platform/version_line.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kDpkgLockTimeout = std::chrono::minutes(1);
constexpr base::nanoseconds kPackageTimeout = std::chrono::minutes(10);  // download or installation
// The digest prefix prevents resuming a partial upload of a different binary.
constexpr std::size_t kDigestPrefixLength = 12;
constexpr base::nanoseconds kUploadTimeout =
    std::chrono::minutes(30);    // 15 MB over a slow connection
constexpr int kMaxAttempts = 5;  // attempts after a lost connection; each resumes the upload

std::uint64_t parse_number(const std::string& text) {
  const auto parsed = base::parse_int(text);
  return parsed ? static_cast<std::uint64_t>(*parsed) : 0;
}

}  // namespace

Result<void> check_release_name(const std::string& version) {
  const bool is_valid =
      !version.empty() && version.front() != '.' &&
      std::all_of(version.begin(), version.end(), [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) || std::string_view("._-+").contains(c);
      });
  if (!is_valid) return Error(ErrorCode::invalid, fmt::format("invalid version '{}'", version));
  return {};
}

Result<HostResponse> HostExecutor::run_with_dpkg(Verbs verbs) {
  base::Command command_options;
  command_options.timeout = kPackageTimeout;
  HostResponse response;
  verbs.front().emplace_back("wait");
  const auto is_done = [&]() -> Result<bool> {
    response = TRY(run_verbs(verbs, command_options)).front();
    return !response.is_set("locked");
  };
  const base::Wait wait{"waiting for the dpkg lock on " + transport_->host(),
                        kDpkgLockTimeout,
                        std::chrono::seconds(1)};
  if (TRY(base::wait_until(wait, is_done))) return response;
  verbs.front().back() = "now";
  return TRY(run_verbs(verbs, command_options)).front();
}

plan::fs::path HostExecutor::binary_file(const std::string& version) const {
  return dir_ / "releases" / version / "nats-server";
}

std::string HostExecutor::find_package(const std::string& version) {
  if (const auto known = packages_.find(version); known != packages_.end()) return known->second;
  if (node_.executor.is_plain_process() || !check_release_name(version)) return {};
  auto arguments = server_search_arguments("offer");
  arguments.push_back(version);
  const auto response = run_script(arguments);
  return response ? packages_[version] = response->value("package") : std::string();
}

Result<void> HostExecutor::stage(const plan::Release& release) {
  TRY(check_release_name(release.version));
  if (!release.sha256.empty() && release.sha256 == staged_digest_) {
    const auto file = binary_file(release.version).string();
    if ((!staged_stamp_.empty() &&
         TRY(run_script({"size", file})).value("stamp") == staged_stamp_) ||
        TRY(run_script({"digest", file})).value("sha256") == release.sha256)
      return {};
  }

  staged_stamp_.clear();
  const auto before = TRY(facts());
  const auto running = before.running ? before.running->release : std::string();
  // The operator may have switched the unit's binary to a staged release since the last run.
  const auto& unit = node_.executor.service;
  if (!unit.empty() && !running.empty() && running == before.active_release)
    TRY(execute_script({"select", dir_.string(), unit, running}));

  TRY(release.package.empty() ? stage_binary(release, before) : stage_package(release, running));
  staged_digest_ = release.sha256;
  staged_version_ = release.sha256.empty() ? "" : release.version;

  constexpr std::size_t kOlderReleases = 3;  // kept besides the active and the previous one
  if (before.releases.size() <= kOlderReleases && !has_partial_upload_) return {};
  return execute_script(
      {"sweep", dir_.string(), std::to_string(kOlderReleases), release.version, running});
}

Result<void> HostExecutor::stage_package(const plan::Release& release, const std::string& running) {
  const auto response = TRY(run_with_dpkg({{"stage-package",
                                            dir_.string(),
                                            node_.executor.service,
                                            release.version,
                                            release.package,
                                            running}}));
  if (parse_version_output(response.value("version")) == release.version) return {};
  TRY(remove_file(binary_file(release.version)));
  return error(ErrorCode::invalid,
               fmt::format("the package {} does not contain server version {}: {} (use --binary)",
                           release.package,
                           release.version,
                           response.value("version")));
}

Result<void> HostExecutor::stage_binary(const plan::Release& release, const Facts& before) {
  if (release.binary.empty()) {
    return Error(
        ErrorCode::not_found,
        fmt::format("no binary is available for version {}; set release.binary", release.version));
  }

  const auto target = binary_file(release.version);
  const auto staged = std::ranges::contains(before.releases, release.version)
                          ? TRY(run_script({"digest", target.string()}))
                          : HostResponse();
  // Once the release is staged, its original file is no longer needed.
  const bool is_staged = !release.sha256.empty() && staged.value("sha256") == release.sha256;
  const auto expected = is_staged ? release.sha256 : TRY(base::sha256_of_file(release.binary));
  if (!release.sha256.empty() && expected != release.sha256) {
    return Error(
        ErrorCode::invalid,
        fmt::format(
            "{}: sha256 is {}, expected {}", release.binary.string(), expected, release.sha256));
  }

  if (staged.value("sha256") == expected) {
    if (staged.value("recorded") != "sha256:" + expected)
      TRY(write_file(target.parent_path() / "sha256", "sha256:" + expected + "\n", false));
    // The operator requested this binary, so remove any package staged by an earlier run.
    const bool is_new = before.active_release != release.version;
    if (!is_new || !staged.is_set("packaged")) return {};
    for (const auto* name : {"package", "package.deb"})
      TRY(remove_file(target.parent_path() / name));
    return {};
  }

  if (!staged.value("sha256").empty() && before.active_release == release.version) {
    return error(
        ErrorCode::refused,
        fmt::format("cannot overwrite the active binary {} with {}, which has a different checksum",
                    target.string(),
                    release.binary.string()));
  }
  return upload(release, expected);
}

Result<void> HostExecutor::upload(const plan::Release& release, const std::string& sha256) {
  const auto to = binary_file(release.version);
  const auto part =
      to.parent_path() / fmt::format("upload-{}.part", sha256.substr(0, kDigestPrefixLength));
  std::error_code failed;
  const auto size = std::to_string(plan::fs::file_size(release.binary, failed));
  base::Command command_options;
  command_options.input_file = release.binary;
  command_options.timeout = kUploadTimeout;

  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    if (attempt > 0 || has_partial_upload_)
      command_options.input_at =
          parse_number(TRY(run_script({"size", part.string()})).value("bytes"));
    const auto sent =
        run_verbs_once({{"append", part.string(), std::to_string(command_options.input_at), size},
                        {"commit", part.string(), to.string(), sha256},
                        {"size", to.string()}},
                       command_options);

    if (sent && !(*sent)[1].is_set("differs")) {
      staged_stamp_ = sent->back().value("stamp");
      return {};
    }
    if (sent || sent.error().code == ErrorCode::timeout)
      continue;  // some of the data may have arrived
    if (sent.error().what.contains("No space left")) {
      const base::CleanupScope cleanup;
      static_cast<void>(remove_file(part));  // frees the disk, at the cost of a new upload
    }
    return sent.error();
  }
  return error(ErrorCode::io,
               fmt::format("failed to upload {} to {} after {} attempts",
                           release.binary.string(),
                           to.string(),
                           kMaxAttempts));
}

Result<void> HostExecutor::activate(const std::string& version) {
  TRY(check_release_name(version));
  has_job_ = false;
  staged_version_.clear();
  if (const auto& install = node_.executor.install; !install.empty())
    return execute_script({"install", dir_.string(), version, install});
  TRY(run_with_dpkg(
      with_facts_refresh({{"activate", dir_.string(), node_.executor.service, version}})));
  return {};
}

Result<plan::fs::path> HostExecutor::binary_path(const std::string& version) {
  TRY(check_release_name(version));
  auto file = binary_file(version);
  if (TRY(run_script({"size", file.string()})).value("bytes") == "0")
    return error(ErrorCode::not_found,
                 fmt::format("{}: release {} is not staged", dir_.string(), version));
  return file;
}

std::string HostExecutor::digest(const std::string& version) {
  if (!check_release_name(version)) return {};
  const auto response = run_script({"digest", binary_file(version).string()});
  const auto hex = response ? response->value("sha256") : std::string();
  return hex.empty() ? hex : "sha256:" + hex;
}

}  // namespace platform
