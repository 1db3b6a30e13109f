// SPDX-License-Identifier: Apache-2.0
#include "commands/run_variables.h"

#include "base/redact.h"
#include "base/text.h"
#include "plan/variables.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace commands {

namespace {

const findings::Kind kVariableChanged(
    {.id = "variable-changed",
     .severity = findings::Severity::risk,
     .why = "The run's commands could act on another cluster, or with other settings.",
     .explanation =
         "A hook, a command or a Compose file of this run uses the variable, and its value differs "
         "from that at the start of the run. natsctl does not store the value, because it may be a "
         "secret.\n\nSet the variable as it was, or accept the risk if the new value is "
         "intended."});

constexpr std::array kSelectorVariables = {"ANSIBLE_INVENTORY",
                                           "AWS_DEFAULT_REGION",
                                           "AWS_PROFILE",
                                           "AWS_REGION",
                                           "CLOUDSDK_ACTIVE_CONFIG_NAME",
                                           "CLOUDSDK_CORE_PROJECT",
                                           "CONSUL_HTTP_ADDR",
                                           "CONTAINER_CONNECTION",
                                           "CONTAINER_HOST",
                                           "DOCKER_CONFIG",
                                           "DOCKER_CONTEXT",
                                           "DOCKER_HOST",
                                           "HELM_KUBECONTEXT",
                                           "HELM_NAMESPACE",
                                           "KUBECONFIG",
                                           "NATS_CONTEXT",
                                           "NATS_URL",
                                           "NOMAD_ADDR",
                                           "TELEPORT_CLUSTER",
                                           "TELEPORT_PROXY",
                                           "VAULT_ADDR",
                                           "VAULT_NAMESPACE"};

// These differ between two shells of one operator, or natsctl sets them itself.
constexpr std::array kSessionVariables = {
    "NATSCTL_NODE", "NATSCTL_RUN", "OLDPWD", "PATH", "PWD", "SSH_AUTH_SOCK", "TERM", "TMPDIR"};

constexpr const char* kUnsetFingerprint = "unset";

// ssh://ann@h1 names a user. In any other URL, that part is a token or has a password.
bool may_have_credentials(const std::string& value) {
  const auto user = value.substr(0, value.rfind('@'));
  constexpr std::string_view kSsh = "ssh://";
  return user != value && (!user.starts_with(kSsh) || user.find(':', kSsh.size()) != user.npos);
}

// A secret may be rotated during a pause, so only its presence counts.
std::string fingerprint_of_variable(const std::string& name) {
  const auto value = plan::process_environment()(name);
  if (!value) return kUnsetFingerprint;
  return base::names_secret(name) ? "set" : platform::short_fingerprint(*value);
}

}  // namespace

void capture_selectors(StoredTarget& target) {
  for (const auto* name : kSelectorVariables) {
    const auto value = plan::process_environment()(name);
    if (!value || !may_have_credentials(*value)) target.variables[name] = value;
  }
}

void capture_fingerprints(StoredTarget& target, const std::set<std::string>& names) {
  auto wanted = names;
  if (target.contexts) wanted.insert(kSelectorVariables.begin(), kSelectorVariables.end());
  for (const auto& name : wanted) {
    if (!target.variables.contains(name) && !std::ranges::contains(kSessionVariables, name))
      target.fingerprints.try_emplace(name, fingerprint_of_variable(name));
  }
}

findings::Findings check_fingerprints(const StoredTarget& target) {
  findings::Findings found;
  for (const auto& [name, earlier] : target.fingerprints) {
    const auto now = fingerprint_of_variable(name);
    if (now == earlier) continue;
    const bool was_unset = earlier == kUnsetFingerprint;
    found.push_back(kVariableChanged.at(
        name,
        was_unset                  ? "The variable was not set when the run began."
        : now == kUnsetFingerprint ? "The variable was set when the run began, and is not set now."
                                   : "The variable had a different value when the run began.",
        was_unset ? "Unset it." : "Set it to its earlier value."));
  }
  return found;
}

bool has_kubeconfig_file(const std::string& files) {
  return std::ranges::any_of(base::split(files, ':'), [](const std::string& file) {
    std::error_code failure;
    return run::fs::exists(file, failure);
  });
}

}  // namespace commands
