// SPDX-License-Identifier: Apache-2.0
#include "playbook/runbook_files.h"

#include "base/shell.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/core.h>

namespace playbook {

plan::fs::path RunbookFiles::add(const std::string& name, const plan::fs::path& path) {
  if (path.empty()) return {};
  if (const auto known = std::ranges::find(files_, path, &File::path); known != files_.end())
    return known->placeholder();
  auto variable = name;
  for (int number = 2; std::ranges::count(files_, variable, &File::variable) > 0; ++number)
    variable = fmt::format("{}_{}", name, number);
  return files_.emplace_back(File{variable, path}).placeholder();
}

plan::Plan RunbookFiles::add_files_of(plan::Plan plan) {
  const auto replace = [&](const std::string& name, plan::fs::path& path) {
    path = add(name, path);
  };
  const auto add_credentials = [&](const std::string& prefix, plan::Auth& auth) {
    replace(prefix + "PASSWORD_FILE", auth.password.file);
    replace(prefix + "TOKEN_FILE", auth.token.file);
    replace(prefix + "NKEY_FILE", auth.nkey.file);
    replace(prefix + "CREDS_FILE", auth.creds);
    replace(prefix + "CA_FILE", auth.ca);
    replace(prefix + "CERT_FILE", auth.cert);
    replace(prefix + "KEY_FILE", auth.key);
  };
  const auto add_access = [&](plan::Node& node) {
    replace("SSH_CONFIG", node.executor.ssh_config);
    replace("KUBE_CONFIG", node.executor.kubeconfig);
  };

  add_credentials("", plan.auth);
  if (plan.system_auth) add_credentials("SYSTEM_", *plan.system_auth);
  std::ranges::for_each(plan.nodes, add_access);
  std::ranges::for_each(plan.excluded_nodes, add_access);
  if (plan.temp_node) {
    add_access(plan.temp_node->node);
    replace("TEMP_NODE_BINARY", plan.temp_node->binary);
  }
  return plan;
}

std::string RunbookFiles::here_document(const std::string& file, std::string text) const {
  for (const std::string special : {"\\", "$", "`"})
    text = base::replace_all(text, special, "\\" + special);
  for (const auto& known : files_)
    text = base::replace_all(text, known.placeholder(), "${" + known.variable + "}");
  return fmt::format("cat >{} <<END_OF_FILE\n{}END_OF_FILE", base::shell_word(file), text);
}

std::string RunbookFiles::expand(std::string commands) const {
  for (const auto& file : files_)
    commands = base::replace_all(commands, file.placeholder(), "\"${" + file.variable + "}\"");
  return commands;
}

std::string RunbookFiles::definitions(const std::string& commands) const {
  std::string text;
  for (const auto& [variable, path] : files_) {
    if (!commands.contains("${" + variable + "}")) continue;
    text += fmt::format(
        "{0}=${{{0}:-{1}}}\n", variable, path == "." ? "$PWD" : base::shell_word(path.string()));
  }
  return text;
}

}  // namespace playbook
