// SPDX-License-Identifier: Apache-2.0
#include "platform/runbook.h"

#include "base/json.h"
#include "base/shell.h"
#include "platform/platform_table.h"
#include "platform/server_context.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/core.h>

namespace platform {

Runbook::Runbook(plan::Node node, plan::Release release)
    : node_(std::move(node)), release_(std::move(release)) {}

std::string Runbook::request(const std::string& path) const {
  if (node_.monitor) {
    const auto curl = "curl -s " + base::shell_word(node_.monitor_url() + path);
    auto line = on_host(curl);
    if (!spec().is_remote()) return line;
    // A firewall may block the port, and curl may not be installed on the host.
    if (!node_.monitor.is_loopback()) line = curl + " --max-time 2 || " + line;
    if (node_.monitor_tls) return line;
    return line +
           fmt::format(
               " ||\n    printf 'GET %s HTTP/1.0\\r\\n\\r\\n' {} | ssh -W {} {} | sed '1,/^.$/d'",
               base::shell_word(node_.monitor_path + path),
               base::shell_word(node_.monitor.text()),
               base::shell_word(spec().host));
  }

  auto endpoint = path.substr(1);
  std::transform(endpoint.begin(), endpoint.end(), endpoint.begin(), [](unsigned char c) {
    return static_cast<char>(std::toupper(c));
  });
  return fmt::format("nats --context $SYSTEM request '$SYS.REQ.SERVER.PING.{}' {}",
                     endpoint,
                     base::shell_word(base::Json::object({{"server_name", node_.name}}).dump()));
}

std::string Runbook::on_host(const std::string& command) const {
  if (!spec().is_remote()) return command;
  return fmt::format("ssh -n {} {}", base::shell_word(spec().host), base::shell_word(command));
}

std::string Runbook::reading_input(const std::string& command) const {
  if (!spec().is_remote()) return command;
  return fmt::format("ssh {} {}", base::shell_word(spec().host), base::shell_word(command));
}

std::string Runbook::as_root(const std::string& command) const {
  return on_host(spec().sudo && !spec().user_unit ? "sudo " + command : command);
}

std::string Runbook::ignoring_warnings(const std::string& command) {
  return fmt::format("OUTPUT=$({} 2>&1) || only_warnings", command);
}

std::string Runbook::systemctl() const {
  return spec().user_unit ? "systemctl --user" : "systemctl";
}

std::unique_ptr<Runbook> make_runbook(const plan::Node& node, const plan::Release& release) {
  return platform_of(node.executor).make_runbook(node, release);
}

std::string service_name(const plan::Node& node) {
  const auto& spec = node.executor;
  if (spec.is_pod()) return spec.pod;
  return spec.is_container() ? spec.container : spec.service;
}

void add_launcher(plan::Node& node, Executor& executor) {
  executor.add_runbook_details(node.executor);
}

}  // namespace platform
