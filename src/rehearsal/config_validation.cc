// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/config_validation.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "config/config_editor.h"
#include "net/certificate_authority.h"
#include "rehearsal/sandbox_directory.h"

#include <set>

#include <fmt/format.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Result;

constexpr const char* kConfigFile = "nats.conf";

Result<void> write_placeholder_pem(const fs::path& directory) {
  const auto authority = TRY(net::CertificateAuthority::create());
  const auto issued = TRY(authority.issue("", "placeholder"));
  return base::write_file(directory / config::kPlaceholderPem, issued.certificate + issued.key);
}

// Returns the errors that the binary reports, without their positions in the generated file.
Result<std::vector<std::string>> find_errors(const fs::path& binary, const fs::path& directory) {
  const auto result = TRY(base::run_command({{"sh",
                                              "-c",
                                              R"(cd "$0" && exec env -i "$@")",
                                              directory,
                                              fs::absolute(binary),
                                              "-t",
                                              "-c",
                                              kConfigFile}}));
  std::vector<std::string> errors;
  if (result.ok()) return errors;
  for (const auto& line : base::split(config::explain_config_error(result.output), '\n')) {
    const auto file = line.find(kConfigFile + std::string(":"));
    const auto end = file == std::string::npos ? file : line.find(": ", file);
    if (!line.empty()) errors.push_back(end == std::string::npos ? line : line.substr(end + 2));
  }
  if (errors.empty()) errors.push_back(fmt::format("exit status {}", result.status));
  return errors;
}

}  // namespace

Result<ConfigValidation> validate_configs(const ClusterSnapshot& cluster,
                                          const Releases& releases) {
  const auto directory = TRY(SandboxDirectory::create());
  TRY(write_placeholder_pem(directory->path()));

  ConfigValidation result;
  std::set<std::string> replaced;
  for (const auto& node : cluster.nodes) {
    const auto running = releases.before.find(node.name);
    if (running == releases.before.end()) continue;  // not in the plan
    auto config = node.next_config.value_or(node.config);
    replaced.merge(config::ConfigEditor(config).use_placeholders());
    TRY(base::write_file(directory->path() / kConfigFile, config.text()));

    auto tested = releases.path;
    if (node.next_config && running->second.version != tested.front().version)
      tested.insert(tested.begin(), running->second);
    for (const auto& release : tested) {
      auto errors = TRY(find_errors(release.binary, directory->path()));
      // The server may have tried to read a placeholder, whose key is reported as untested.
      std::erase_if(errors, [](const std::string& error) {
        return error.find("open placeholder-") != std::string::npos;
      });
      if (errors.empty()) continue;
      result.rejections.push_back(checks::kConfigRejected.at(
          node.name,
          fmt::format("{} rejects the config: {}.", release.version, base::join(errors, "; ")),
          "Correct the config."));
      break;
    }
  }
  if (!replaced.empty())
    result.untested = {"the real values of " +
                       base::join({replaced.begin(), replaced.end()}, ", ")};
  return result;
}

}  // namespace rehearsal
