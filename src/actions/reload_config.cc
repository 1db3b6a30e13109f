// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "actions/common/reconnects.h"
#include "actions/common/server.h"
#include "base/text.h"
#include "config/config_files.h"

#include <fmt/core.h>

// reload-config: makes the server reload its config and certificates without a restart. A reload is
// atomic: if one changed key requires a restart (a port, a name, store_dir), the server logs an
// error and keeps its previous config. Source: nats-server server/reload.go
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(100);
constexpr base::nanoseconds kReloadTimeout = std::chrono::seconds(5);
constexpr int kLastLines = 30;

bool has_argument(const Context& context, const std::string& argument) {
  return context.step.args.contains(argument);
}

std::optional<nats::Varz> fetch_varz(Context& context, const plan::Node& node) {
  const auto snapshot = context.poller.poll_now();
  const auto* sample = snapshot.find(node.name);
  return sample ? sample->varz : std::nullopt;
}

Result<ActionStatus> probe(Context& context) {
  const auto* node = TRY(node_of(context));
  if (!has_argument(context, "force"))
    return has_loaded_config(context, *node) ? ActionStatus::yes : ActionStatus::no;
  const auto before = context.before.find(node->name);
  const auto now = fetch_varz(context, *node);
  const bool done =
      before != context.before.end() && now && config::has_loaded_since(before->second, *now);
  return done ? ActionStatus::yes : ActionStatus::no;
}

// Returns the reason for a rejected reload from the server's last output: "config reload not
// supported for Port: old=4222, new=4333".
std::string find_logged_rejection(platform::Executor& executor) {
  std::string found;
  for (const auto& line : base::split(executor.last_output(kLastLines), '\n')) {
    const auto at = line.find("reload");
    if (at == std::string::npos || line.find("[ERR]") == std::string::npos) continue;
    const auto colon = line.find(": ", at);
    found = std::string(base::trim(colon == std::string::npos ? line : line.substr(colon + 2)));
  }
  return found.empty() ? "its log contains no reason" : found;
}

// Handles a rejected reload. The server must not be restarted with a config that its binary
// rejects.
Result<void> handle_rejection(Context& context,
                              const plan::Node& node,
                              platform::Executor& executor) {
  const auto facts = TRY(executor.facts());
  const auto binary = executor.program(facts.active_release);
  const auto config_problem =
      binary ? TRY(config::find_rejection(executor, node, *binary)) : std::string();
  const auto reason = config_problem.empty() ? find_logged_rejection(executor) : config_problem;
  if (!config_problem.empty() || !has_argument(context, "fallback")) {
    return Error(
        ErrorCode::refused,
        fmt::format("{}: the server rejected its configuration and keeps the previous one: {}",
                    node.name,
                    reason));
  }
  context.add_note(fmt::format("restart required: {}", reason));
  return {};
}

Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(adopt(context, *node));
  const auto server = TRY(verified_server(context, *node));
  auto* executor = TRY(executor_of(context, node->name));
  const auto before = fetch_varz(context, *node);
  // A reload disconnects the clients whose login is no longer valid.
  TRY(expect_reconnects(context, node->name));
  TRY(executor->signal(platform::Signal::reload, server.id));
  base::report_progress(
      fmt::format("{}: process {} reloads its configuration", node->name, server.id.pid));
  const auto has_reloaded = [&] {
    const auto now = fetch_varz(context, *node);
    return now && before && now->config_load_time != before->config_load_time;
  };
  const base::Wait wait{
      node->name + ": waiting for the config reload", kReloadTimeout, kPollInterval};
  if (TRY(context.wait_until(wait, has_reloaded))) return wait_for_reconnects(context);
  return handle_rejection(context, *node, *executor);
}

std::vector<std::string> manual_commands(const Manual& manual, const playbook::Step& step) {
  const auto* runbook = manual.runbook_of(step);
  if (!runbook) return {};
  return {runbook->signal(platform::Signal::reload),
          "get varz | jq -r '.data // . | .config_load_time'   # it is new, or the log names what "
          "needs a restart"};
}

}  // namespace

Action reload_config() {
  return {
      .name = "reload-config", .probe = probe, .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
