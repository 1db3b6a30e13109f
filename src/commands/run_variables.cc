// SPDX-License-Identifier: Apache-2.0
#include "commands/run_variables.h"

#include "base/redact.h"
#include "base/text.h"
#include "plan/variables.h"

#include <algorithm>
#include <array>
#include <regex>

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

// A variable with which a common tool selects a cluster or an account.
struct Selector {
  enum class Value { name, address, path };

  const char* name;
  Value value;
};

constexpr auto kSelectors = std::to_array<Selector>({
    {"ANSIBLE_INVENTORY", Selector::Value::path},
    {"AWS_DEFAULT_REGION", Selector::Value::name},
    {"AWS_PROFILE", Selector::Value::name},
    {"AWS_REGION", Selector::Value::name},
    {"CLOUDSDK_ACTIVE_CONFIG_NAME", Selector::Value::name},
    {"CLOUDSDK_CORE_PROJECT", Selector::Value::name},
    {"CONSUL_HTTP_ADDR", Selector::Value::address},
    {"CONTAINER_CONNECTION", Selector::Value::name},
    {"CONTAINER_HOST", Selector::Value::address},
    {"DOCKER_CONFIG", Selector::Value::path},
    {"DOCKER_CONTEXT", Selector::Value::name},
    {"DOCKER_HOST", Selector::Value::address},
    {"HELM_KUBECONTEXT", Selector::Value::name},
    {"HELM_NAMESPACE", Selector::Value::name},
    {"KUBECONFIG", Selector::Value::path},
    {"NATS_CONTEXT", Selector::Value::name},
    {"NATS_URL", Selector::Value::address},
    {"NOMAD_ADDR", Selector::Value::address},
    {"TELEPORT_CLUSTER", Selector::Value::name},
    {"TELEPORT_PROXY", Selector::Value::address},
    {"VAULT_ADDR", Selector::Value::address},
    {"VAULT_NAMESPACE", Selector::Value::name},
});

constexpr std::string_view kSocketScheme = "unix://";

// These differ between two shells of one operator, or natsctl sets them itself.
constexpr std::array kSessionVariables = {
    "NATSCTL_NODE", "NATSCTL_RUN", "OLDPWD", "PATH", "PWD", "SSH_AUTH_SOCK", "TERM", "TMPDIR"};

constexpr const char* kUnsetFingerprint = "unset";

const Selector* find_selector(std::string_view name) {
  const auto found = std::ranges::find(kSelectors, name, &Selector::name);
  return found == kSelectors.end() ? nullptr : &*found;
}

// Accepts a host and a port, a socket, or an ssh destination. Any other part of a URL may be a token.
bool is_plain_address(const std::string& address) {
  static const std::regex plain(R"(\s*(([\w+]+://)?[-\w.:\[\]]*/?|)"
                                R"((unix://|ssh://([-\w.]+@)?[-\w.:\[\]]+)(/[-\w./]*)?)\s*)");
  constexpr std::size_t kMaxLength = 512;  // std::regex recurses for each character
  return address.size() <= kMaxLength && std::regex_match(address, plain);
}

bool may_have_secret(const Selector& selector, const std::string& value) {
  if (selector.value == Selector::Value::address)
    return !std::ranges::all_of(base::split(value, ','), is_plain_address);
  return value.contains("://") || value.contains('?');
}

// A secret may be rotated during a pause, so only its presence counts.
std::string fingerprint_of(const std::string& name, const std::optional<std::string>& value) {
  if (!value) return kUnsetFingerprint;
  return base::names_secret(name) ? "set" : platform::short_fingerprint(*value);
}

std::string fingerprint_of_variable(const std::string& name) {
  return fingerprint_of(name, plan::process_environment()(name));
}

}  // namespace

void capture_selectors(StoredTarget& target) {
  for (const auto& selector : kSelectors) {
    const auto value = plan::process_environment()(selector.name);
    if (!value || !may_have_secret(selector, *value)) target.variables[selector.name] = value;
  }
}

void forget_secret_values(StoredTarget& target) {
  std::erase_if(target.variables, [&](const auto& variable) {
    const auto& [name, value] = variable;
    const auto* selector = find_selector(name);
    if (selector == nullptr || !value || !may_have_secret(*selector, *value)) return false;
    if (target.contexts) target.fingerprints[name] = fingerprint_of(name, value);
    return true;
  });
}

bool sets_only_selectors(const StoredTarget& target) {
  const auto is_selector = [](const auto& variable) {
    return find_selector(variable.first) != nullptr;
  };
  return std::ranges::all_of(target.variables, is_selector) &&
         (!target.contexts || std::ranges::all_of(target.contexts->variables, is_selector));
}

std::vector<std::string> paths_in_variables(const StoredTarget& target) {
  std::vector<std::string> paths;
  for (const auto& [name, value] : target.variables) {
    const auto* selector = find_selector(name);
    if (selector == nullptr || !value) continue;
    if (value->starts_with(kSocketScheme)) paths.push_back(value->substr(kSocketScheme.size()));
    if (selector->value != Selector::Value::path) continue;
    const bool is_kubeconfig = name == "KUBECONFIG";
    if (is_kubeconfig && !has_kubeconfig_file(*value, target.directory)) continue;  // not restored
    for (auto& path : base::split(*value, is_kubeconfig ? ':' : ','))
      paths.push_back(std::move(path));
  }
  return paths;
}

void capture_fingerprints(StoredTarget& target, const std::set<std::string>& names) {
  auto wanted = names;
  if (target.contexts) {
    for (const auto& selector : kSelectors)
      wanted.insert(selector.name);
  }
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

bool has_kubeconfig_file(const std::string& files, const std::string& directory) {
  return std::ranges::any_of(base::split(files, ':'), [&](const std::string& file) {
    std::error_code failure;
    return !file.empty() && run::fs::exists(run::fs::path(directory) / file, failure);
  });
}

}  // namespace commands
