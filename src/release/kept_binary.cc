// SPDX-License-Identifier: Apache-2.0
#include "release/kept_binary.h"

#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"
#include "platform/platform.h"
#include "platform/version_line.h"

#include <fmt/format.h>

namespace release {

const findings::Kind kKeptBinaryChanged(
    {.id = "kept-binary-changed",
     .severity = findings::Severity::error,
     .why = "The server would start a binary that natsctl has not checked against its config and "
            "its data.",
     .explanation =
         "natsctl records the SHA-256 of each binary that it keeps in `executor.dir`, and compares "
         "it before that binary is selected again. A binary that an older natsctl has kept has no "
         "checksum, and must report its version instead.\n\nFind out who has replaced the file. "
         "`natsctl rollback CLUSTER --to VERSION --binary FILE` installs a copy that you trust. "
         "If you delete "
         "the binary's directory, `natsctl rollback CLUSTER` offers the official release."});

namespace {

constexpr std::size_t kMaxBytesOfChecksum = 71;  // "sha256:" and 64 digits

plan::fs::path kept_directory(const plan::Node& node, const std::string& version) {
  return kept_binary_file(node.executor.dir, version).parent_path();
}

plan::fs::path checksum_file(const plan::Node& node, const std::string& version) {
  return kept_directory(node, version) / "sha256";
}

bool keeps_binaries(const plan::Node& node) {
  return !platform::traits_of(node.executor).uses_images;
}

// Returns how the binary differs from what natsctl has kept, or an empty string.
base::Result<std::string> find_binary_difference(platform::Executor& executor,
                                                 const plan::Node& node,
                                                 const std::string& version) {
  if (!keeps_binaries(node)) return std::string();
  const auto recorded = TRY(read_kept_checksum(executor, node, version));
  const auto actual = executor.digest(version);
  if (actual == recorded) return std::string();
  const auto binary = TRY(executor.binary_path(version));
  if (actual.empty())
    return base::Error(base::ErrorCode::io, "cannot compute the checksum of " + binary.string());
  if (!recorded.empty())
    return fmt::format("has the checksum {}, but natsctl recorded {}",
                       actual,
                       base::shortened(base::printable_line(recorded), kMaxBytesOfChecksum));

  base::Command command{{binary.string(), "-v"}, std::chrono::seconds(10)};
  command.as_server = true;
  const auto reported = platform::parse_version_output(TRY(executor.run(command)).output);
  return reported.empty() || reported == version
             ? std::string()
             : "reports version " + base::printable_line(reported);
}

}  // namespace

plan::fs::path kept_binary_file(const plan::fs::path& directory, const std::string& version) {
  return directory / "releases" / version / "nats-server";
}

base::Result<std::string> read_kept_checksum(platform::Executor& executor,
                                             const plan::Node& node,
                                             const std::string& version) {
  const auto text = executor.read_file(checksum_file(node, version));
  if (text) return std::string(base::trim(*text));
  if (text.error().code != base::ErrorCode::not_found) return text.error();
  return std::string();
}

bool is_kept_with_package(platform::Executor& executor,
                          const plan::Node& node,
                          const std::string& version) {
  return static_cast<bool>(executor.change_time(kept_directory(node, version) / "package.deb"));
}

base::Result<void> verify_kept_binary(platform::Executor& executor,
                                      const plan::Node& node,
                                      const std::string& version) {
  const auto difference = TRY(find_binary_difference(executor, node, version));
  if (difference.empty()) return {};
  return base::Error(base::ErrorCode::refused,
                     fmt::format("the binary in {} {}; put the original back",
                                 kept_directory(node, version).string(),
                                 difference));
}

findings::Findings check_kept_binary(platform::Executor& executor,
                                     const plan::Node& node,
                                     const std::string& version) {
  const auto difference = find_binary_difference(executor, node, version);
  if (!difference || difference->empty()) return {};
  return {kKeptBinaryChanged.at(
      node.name,
      fmt::format("The binary in {} {}.", kept_directory(node, version).string(), *difference),
      fmt::format("Put the original back, or install a copy with `{}`.",
                  base::printed_command(
                      {"natsctl", "rollback", "CLUSTER", "--to", version, "--binary", "FILE"})))};
}

}  // namespace release
