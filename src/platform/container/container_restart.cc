// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_restart.h"

#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/transport.h"
#include "platform/host/script_call.h"

#include <utility>

#include <fmt/format.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr const char* kNoteOwnerLabel = "natsctl.container";
constexpr const char* kNoteLabel = "natsctl.note";

std::string serialize_activation(const Activation& activation) {
  auto addresses = Json::object();
  for (const auto& [network, address] : activation.addresses)
    addresses.set(network, address);
  return Json::object({{"version", activation.version},
                       {"image", activation.image},
                       {"image_id", activation.image_id},
                       {"replaces", activation.replaces},
                       {"addresses", addresses}})
      .dump();
}

std::optional<Activation> parse_activation(const std::string& note) {
  const auto json = Json::parse(note);
  if (!json) return std::nullopt;
  const auto text = [&](const char* key) { return (*json)[key].text(); };
  Activation activation{text("version"), text("image"), text("image_id"), text("replaces")};
  for (const auto& [network, address] : (*json)["addresses"].fields())
    activation.addresses[network] = address.text();
  return activation;
}

// Returns the variables and the function `start_service` for restart.sh. The variables are not
// exported, because Compose would interpolate them into its files.
std::string script_variables(const plan::ExecutorSpec& spec, const RestartJob& job) {
  const auto old = job.old.value_or(Container());
  const auto timeout = job.stop ? job.stop->stop_timeout : base::nanoseconds();
  const auto policy = restart_policy_of(old);
  const auto retries = policy["MaximumRetryCount"].integer();
  const std::map<std::string, std::string> variables = {
      {"program", spec.type},
      {"address",
       job.needs_this_machine ? ssh_url(spec) : "unix://" + engine_socket(spec).string()},
      {"name", spec.container},
      {"unit", spec.service},
      {"old", old.id},
      {"old_pid", std::to_string(old.pid)},
      {"has_run", has_ever_started(old) ? "yes" : ""},
      {"policy", policy["Name"].text() + (retries > 0 ? fmt::format(":{}", retries) : "")},
      {"signal", job.stop ? shell_signal_name(job.stop->signal) : ""},
      {"stop_signal", spec.type == "podman" && has_restart_policy(old) ? stop_signal_of(old) : ""},
      {"seconds", std::to_string(std::chrono::ceil<std::chrono::seconds>(timeout).count())},
      {"next", job.next}};

  std::string text;
  for (const auto& [name, value] : variables)
    text += name + "=" + base::shell_word(value) + "\n";
  const auto start = job.start_command.empty()
                         ? R"(start "$name")"
                         : "compose " + base::shell_line(job.start_command) + " >&2";
  return text + "start_service() { " + start + "; }\n";
}

}  // namespace

ContainerRestart::ContainerRestart(Engine& engine, plan::ExecutorSpec spec)
    : engine_(engine), spec_(std::move(spec)) {}

Result<std::map<std::string, std::string>> ContainerRestart::notes() {
  const auto filter = Json::object(
      {{"label", Json(std::vector{fmt::format("{}={}", kNoteOwnerLabel, spec_.container)})}});
  const auto listed = TRY(engine_.get("/volumes?filters=" + base::url_encode(filter.dump())));
  std::map<std::string, std::string> found;
  for (const auto& volume : listed["Volumes"].items()) {
    const auto name = volume["Name"].text();
    found[name.substr(name.rfind('-') + 1)] = volume["Labels"][kNoteLabel].text();
  }
  return found;
}

Result<void> ContainerRestart::remove_note(const std::string& kind) {
  return engine_.remove("/volumes/" + base::url_encode(spec_.container + ".natsctl-" + kind));
}

Result<bool> ContainerRestart::is_alive(const std::string& script) {
  const auto words = base::split(script, ' ');
  if (words.size() != 3 || !base::parse_int(words[1])) return false;
  const HostQuery verb = {"runs", words[1], words[2], words[0]};
  if (TRY(run_host_script(*net::local_transport(), {}, verb)).is_set("runs")) return true;
  if (!spec_.is_remote()) return false;
  return TRY(run_host_script(*net::ssh_transport(spec_), {}, verb)).is_set("runs");
}

Result<RestartState> ContainerRestart::state() {
  auto found = TRY(notes());
  const bool is_in_progress = TRY(is_alive(found["restart"]));
  // Read again, in case the script failed after the first read.
  if (!is_in_progress && !found["restart"].empty()) found = TRY(notes());
  return RestartState{parse_activation(found["next"]), is_in_progress, found["failure"]};
}

Result<RestartState> ContainerRestart::wait() {
  RestartState last;
  const auto has_ended = [&]() -> Result<bool> {
    last = TRY(state());
    return !last.is_in_progress;
  };
  TRY(base::wait_until({"waiting for the restart of container " + spec_.container}, has_ended));
  return last;
}

Result<void> ContainerRestart::reset(const std::optional<Activation>& activation) {
  for (const auto& [kind, text] : TRY(notes()))
    TRY(remove_note(kind));
  if (!activation) return {};
  const auto labels = Json::object(
      {{kNoteOwnerLabel, spec_.container}, {kNoteLabel, serialize_activation(*activation)}});
  TRY(engine_.post(
      "/volumes/create",
      Json::object({{"Name", spec_.container + ".natsctl-next"}, {"Labels", labels}})));
  return {};
}

Result<void> ContainerRestart::launch(const RestartJob& job) {
  for (const auto& [kind, text] : TRY(notes())) {
    if (kind != "next" && !TRY(is_alive(text))) TRY(remove_note(kind));
  }

  HostQuery verb = {"restart-container"};
  verb.insert(verb.end(), job.command.begin(), job.command.end());
  const base::Command options{
      .argv = {},
      .input = script_variables(spec_, job) + container_restart_script() + "# end",
      .progress = "waiting to signal container " + spec_.container,
      .logged_as = "restart.sh " + spec_.container};
  plan::ExecutorSpec privileges;
  privileges.sudo = job.needs_root;
  privileges.user_unit = spec_.user_unit;

  const auto transport = spec_.is_remote() && !job.needs_this_machine ? net::ssh_transport(spec_)
                                                                      : net::local_transport();
  const auto output = TRY(run_host_script(*transport, privileges, verb, options)).text();
  const auto answer = output.substr(output.rfind('\n') + 1);
  if (answer == "taken") return {};
  return Error(ErrorCode::io,
               fmt::format("container {} was not restarted: {}", spec_.container, answer));
}

}  // namespace platform
