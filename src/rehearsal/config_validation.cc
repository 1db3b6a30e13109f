// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/config_validation.h"

#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "config/config_editor.h"
#include "findings/not_checked.h"
#include "nats/config_parser.h"
#include "net/certificate_authority.h"
#include "rehearsal/sandbox_directory.h"

#include <map>
#include <set>

#include <fmt/format.h>

namespace rehearsal {

namespace {

namespace fs = std::filesystem;
using base::Result;

Result<void> write_placeholder_pem(const fs::path& directory) {
  const auto authority = TRY(net::CertificateAuthority::create());
  const auto issued = TRY(authority.issue("", "placeholder"));
  return base::write_file(directory / config::kPlaceholderPem, issued.certificate + issued.key);
}

using Positions = std::map<std::int64_t, std::string>;  // by line of the generated file

void add_positions(Positions& positions,
                   const nats::ConfigValue& generated,
                   const nats::ConfigValue& original) {
  if (const auto& place = original.place(); place.file)
    positions.emplace(
        generated.place().line,
        fmt::format("{}:{}: ", fs::path(*place.file).filename().string(), place.line));
  for (const auto& field : generated.fields()) {
    if (const auto* same = original.find(field.key)) add_positions(positions, field.value, *same);
  }
  for (std::size_t i = 0; i < std::min(generated.items().size(), original.items().size()); ++i)
    add_positions(positions, generated.items()[i], original.items()[i]);
}

// Returns where the lines of `text`, which was generated from `original`, come from.
Positions find_positions(const std::string& text, const config::ServerConfig& original) {
  const auto no_variable = [](const std::string&) { return std::optional<std::string>(); };
  const auto no_file = [](const fs::path&) -> Result<std::string> { return std::string(); };
  Positions positions;
  if (const auto generated = nats::parse_config(text, kTestedFile, no_variable, no_file))
    add_positions(positions, *generated, original.tree());
  return positions;
}

// Returns the errors that the binary reports. Positions in the generated file are translated, or else
// removed.
std::vector<std::string> find_errors(const base::CommandResult& result, Positions positions) {
  std::vector<std::string> errors;
  for (const auto& line : base::split(config::rejection_in(result), '\n')) {
    const auto file = line.find(kTestedFile + std::string(":"));
    const auto end = file == std::string::npos ? file : line.find(": ", file);
    if (end == std::string::npos && !line.empty()) errors.push_back(line);
    if (end == std::string::npos) continue;
    const auto number = base::parse_int(base::split(line.substr(file, end + 1 - file), ':').at(1));
    errors.push_back(positions[number ? *number : 0] + line.substr(end + 2));
  }
  return errors;
}

}  // namespace

Result<ConfigTester> make_local_tester(const fs::path& binary) {
  const std::shared_ptr<SandboxDirectory> directory = TRY(SandboxDirectory::create());
  TRY(write_placeholder_pem(directory->path()));
  return ConfigTester([=](const std::string& text) -> Result<base::CommandResult> {
    TRY(base::write_file(directory->path() / kTestedFile, text));
    return base::run_command({{"sh",
                               "-c",
                               R"(cd "$0" && exec env -i "$@")",
                               directory->path(),
                               fs::absolute(binary),
                               "-t",
                               "-c",
                               kTestedFile}});
  });
}

Result<findings::Findings> find_rejection(const std::string& node,
                                          const config::ServerConfig& config,
                                          const std::string& version,
                                          const ConfigTester& tester,
                                          bool has_positions) {
  auto tested = config;
  config::ConfigEditor(tested).use_placeholders();
  const auto text = tested.text();
  auto errors =
      find_errors(TRY(tester(text)), has_positions ? find_positions(text, config) : Positions());
  const auto erase_unread = [&](const std::string& file) {
    return std::erase_if(errors, [&](const auto& error) { return error.contains("open " + file); });
  };
  erase_unread("placeholder-");  // its key is reported as untested
  // Only a local tester has that file. Without it, the server stops after parsing.
  if (erase_unread(config::kPlaceholderPem) > 0 && errors.empty())
    return findings::Findings{findings::kNotChecked.at(
        "config",
        "In a Pod, nats-server can test only the syntax of a config with TLS.",
        "Pass --binary.")};
  if (errors.empty()) return findings::Findings();
  return findings::Findings{checks::kConfigRejected.at(
      node,
      fmt::format("{} rejects the config: {}.", version, base::join(errors, "; ")),
      "Correct the config.")};
}

Result<ConfigValidation> validate_configs(const ClusterSnapshot& cluster,
                                          const Releases& releases) {
  ConfigValidation result;
  std::set<std::string> replaced;
  std::map<fs::path, ConfigTester> testers;  // by binary
  for (const auto& node : cluster.nodes) {
    const auto running = releases.before.find(node.name);
    if (running == releases.before.end()) continue;  // not in the plan
    auto config = node.next_config.value_or(node.config);
    auto tested = releases.path;
    if (node.next_config && running->second.version != tested.front().version)
      tested.insert(tested.begin(), running->second);
    for (const auto& release : tested) {
      auto& tester = testers[release.binary];
      if (!tester) tester = TRY(make_local_tester(release.binary));
      // A snapshot has no positions of the current config.
      const auto rejection = TRY(
          find_rejection(node.name, config, release.version, tester, node.next_config.has_value()));
      findings::append(result.rejections, rejection);
      if (!rejection.empty()) break;
    }
    replaced.merge(config::ConfigEditor(config).use_placeholders());
  }
  if (!replaced.empty())
    result.untested = {"the real values of " +
                       base::join({replaced.begin(), replaced.end()}, ", ")};
  return result;
}

}  // namespace rehearsal
