// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_restart.h"

#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/transport.h"
#include "platform/sudo.h"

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

// Arguments: SCRIPT ARGUMENT... Returns when the script has closed its output.
constexpr const char* kDetachScript = R"sh(script=$1; shift; cd /
printf %s "$(setsid sh -c "$script" natsctl-restart "$@" </dev/null 2>&1 &)")sh";

// Arguments: BOOT-ID PID START
constexpr const char* kIsAliveScript = R"sh([ "$(cat /proc/sys/kernel/random/boot_id)" = "$1" ] &&
state=$(cut -d' ' -f3,22 "/proc/$2/stat") && [ "${state#[!Z] }" = "$3" ])sh";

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

// Returns the variable assignments for restart.sh. They are not exported, because Compose would
// interpolate them into its files.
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
      {"policy", policy["Name"].text() + (retries > 0 ? fmt::format(":{}", retries) : "")},
      {"signal", job.stop ? shell_signal_name(job.stop->signal) : ""},
      {"stop_signal", spec.type == "podman" && has_restart_policy(old) ? stop_signal_of(old) : ""},
      {"seconds", std::to_string(std::chrono::ceil<std::chrono::seconds>(timeout).count())},
      {"next", job.next}};

  std::string text;
  for (const auto& [name, value] : variables)
    text += name + "=" + base::shell_word(value) + "\n";
  return text;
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
  const base::Command command{{"sh", "-c", kIsAliveScript, "sh", words[0], words[1], words[2]}};
  if (TRY(net::local_transport()->run(command)).ok()) return true;
  if (!spec_.is_remote()) return false;
  return TRY(net::ssh_transport(spec_)->run(command)).ok();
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

  const auto script = script_variables(spec_, job) + container_restart_script();
  base::Command command{.argv = {"sh", "-c", kDetachScript, "sh", script},
                        .separate_stderr = true,
                        .progress = "waiting to signal container " + spec_.container,
                        .logged_as = "restart.sh " + spec_.container};
  command.argv.insert(command.argv.end(), job.command.begin(), job.command.end());

  const auto transport = spec_.is_remote() && !job.needs_this_machine ? net::ssh_transport(spec_)
                                                                      : net::local_transport();
  const auto output =
      TRY(job.needs_root ? run_as_root(*transport, command) : transport->run(command)).output;
  const auto answer = output.substr(output.rfind('\n') + 1);
  if (answer == "taken") return {};
  return Error(ErrorCode::io,
               fmt::format("container {} was not restarted: {}", spec_.container, answer));
}

}  // namespace platform
