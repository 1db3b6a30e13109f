// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_signal.h"

#include "base/process.h"
#include "base/text.h"
#include "platform/version_line.h"

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using Words = std::vector<std::string>;

// Runs the command as the container's user. Source: Docker Engine API, "Exec"
Result<base::CommandResult> run_in_container(Engine& engine,
                                             const Container& container,
                                             const Words& command) {
  const auto created = TRY(engine.post(
      container_path(container.id) + "/exec",
      Json::object({{"Cmd", command}, {"AttachStdout", true}, {"AttachStderr", true}})));
  const auto path = "/exec/" + base::url_encode(created["Id"].text());
  const auto output = engine.request({.method = "POST", .path = path + "/start", .body = "{}"});
  if (!output && output.error().code == ErrorCode::timeout) return output.error();
  if (!output) return base::CommandResult{1, output.error().what};  // Podman, for a missing binary
  const auto status = TRY(engine.get(path + "/json"))["ExitCode"].integer();
  return base::CommandResult{static_cast<int>(status), text_of_logs(*output)};
}

// Process 1 is the server, unless an init or a script precedes it.
Result<std::string> find_server_binary(Engine& engine, const Container& container) {
  Words candidates;
  for (const auto& word : container.command) {
    if (plan::fs::path(word).filename() == "nats-server") candidates.push_back(word);
  }
  candidates.insert(candidates.end(), {"nats-server", "/nats-server", "/proc/1/exe"});
  for (const auto& binary : candidates) {
    const auto tried = TRY(run_in_container(engine, container, {binary, "-v"}));
    if (tried.ok() && !parse_version_output(tried.output).empty()) return binary;
  }
  return Error(ErrorCode::refused,
               fmt::format("container {} has no nats-server in its PATH to signal the server with, "
                           "and a signal from the engine would turn off its restart policy; apply "
                           "the change with `natsctl restart` instead",
                           container.name));
}

bool needs_signal_from_inside(const Container& container, Signal signal) {
  return !stops_server(signal) && has_restart_policy(container);
}

// Like the engine, this signals process 1, and an init passes the signal on.
Result<Words> signal_command_in(Engine& engine, const Container& container, Signal signal) {
  if (!container.response["HostConfig"]["PidMode"].text().empty() &&
      container.response["HostConfig"]["PidMode"].text() != "private") {
    return Error(ErrorCode::refused,
                 fmt::format("container {} shares its process IDs, so natsctl cannot signal its "
                             "server without turning off its restart policy; apply the change with "
                             "`natsctl restart` instead",
                             container.name));
  }
  const auto binary = TRY(find_server_binary(engine, container));
  return Words{binary, "--signal", signal == Signal::reload ? "reload=1" : "reopen=1"};
}

}  // namespace

Result<Words> signal_arguments(Engine& engine,
                               const Container& container,
                               const std::string& target,
                               Signal signal) {
  if (!needs_signal_from_inside(container, signal))
    return Words{"kill", "--signal", std::string("SIG") + shell_signal_name(signal), target};
  auto words = TRY(signal_command_in(engine, container, signal));
  words.insert(words.begin(), {"exec", target});
  return words;
}

Result<void> signal_container(Engine& engine, const Container& container, Signal signal) {
  if (!needs_signal_from_inside(container, signal)) {
    TRY(engine.post(container_path(container.id) + "/kill?signal=SIG" + shell_signal_name(signal)));
    return {};
  }
  const auto command = TRY(signal_command_in(engine, container, signal));
  const auto sent = TRY(run_in_container(engine, container, command));
  if (sent.ok()) return {};
  return Error(
      ErrorCode::io,
      "nats-server --signal failed in the container: " + std::string(base::trim(sent.output)));
}

}  // namespace platform
