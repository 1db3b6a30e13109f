// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_runbook.h"

#include "base/shell.h"
#include "base/text.h"
#include "platform/config_test_arguments.h"
#include "platform/container/compose_file.h"
#include "platform/container/compose_host.h"
#include "platform/container/compose_project.h"
#include "platform/container/container_names.h"
#include "platform/container/container_signal.h"
#include "platform/container/container_spec.h"
#include "platform/container/container_start.h"
#include "platform/container/engine.h"
#include "platform/container/mac_addresses.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;
using base::shell_word;

// Appends the jq filters that transform `from` into `to`. They contain only the differences, so
// secrets in variables, arguments and labels are not exposed.
void add_jq_edits(const std::string& path, const Json& from, const Json& to, Lines& edits) {
  const auto is_empty = [](const Json& value) {
    return value.is_null() || value == Json::array() || value == Json::object();
  };
  const auto path_of = [&](const std::string& key) {
    return fmt::format("{}[{}]", path.empty() ? "." : path, Json(key).dump());
  };

  if (from == to || (is_empty(from) && is_empty(to))) return;
  if (from.is_object() && to.is_object()) {
    for (const auto& [key, value] : from.fields()) {
      if (!to.find(key) && !is_empty(value)) edits.push_back("del(" + path_of(key) + ")");
    }
    for (const auto& [key, value] : to.fields())
      add_jq_edits(path_of(key), from[key], value, edits);
  } else if (path == R"(.["Env"])") {
    auto removed = from.items();
    std::erase_if(removed,
                  [&](const Json& entry) { return std::ranges::contains(to.items(), entry); });
    edits.push_back(path + " -= " + Json(removed).dump());
  } else {
    edits.push_back(path + " = " + to.dump());
  }
}

class ContainerRunbook final : public Runbook {
 public:
  using Runbook::Runbook;

  base::Result<void> read_deployment(const plan::Policy::Drain& /*drain*/) override {
    const auto client = make_engine(spec());
    const auto found = TRY(inspect_member(*client, spec().container));
    if (!found && has_unit()) return {};
    if (!found)
      return base::Error(base::ErrorCode::not_found, "no container named " + spec().container);
    if (const auto orchestrator = orchestrator_of(*found)) {
      return base::Error(
          base::ErrorCode::refused,
          fmt::format(
              "the container is managed by {}. {}", orchestrator->name, orchestrator->remedy));
    }
    model_ = *found;
    model_image_ = TRY(client->image(model_.image));
    mac_addresses_ = TRY(fetch_mac_addresses(*client, spec(), model_));
    if (const auto next = client->image(release().image)) next_image_ = *next;
    const auto service = compose_of(model_);
    if (service && !service->files.empty() && !is_from_podman_compose(model_))
      read_compose_project(*service);
    return read_start(*client);
  }

  Lines stage() const override {
    const auto& archive = release().image_archive;
    const auto image = shell_word(release().image);
    const auto pull =
        fmt::format("{0} image inspect {1} >/dev/null 2>&1 || {0} pull {1}", engine(), image);
    return {archive.empty()
                ? on_host(pull)
                : reading_input(engine() + " load") + " < " + shell_word(archive.string()),
            on_host(fmt::format("{} run --rm --network none {} -v", engine(), image)) +
                " | grep -F " + shell_word("v" + release().version)};
  }

  std::string test_config() const override {
    const auto environment = fmt::format(
        "{} container inspect --format '{{{{range .Config.Env}}}}{{{{println .}}}}{{{{end}}}}' {}",
        engine(),
        name());
    const auto settings =
        fmt::format("--network none --env-file /dev/stdin --volumes-from {}:ro {}{} {}",
                    name(),
                    podman_options(),
                    shell_word(release().image),
                    base::shell_line(config_test_arguments(node())));
    if (added_.empty()) {
      return ignoring_warnings(
          on_host(fmt::format("{} |\n  {} run --rm {}", environment, engine(), settings)));
    }
    return ignoring_warnings(
        on_host(fmt::format("{{ trial=$({0} |\n  {1} create --rm {2}) &&\n  {3} &&\n  {1} start -a "
                            "\"$trial\"; }}",
                            environment,
                            engine(),
                            settings,
                            copy_added_files(R"("$trial")"))));
  }

  Lines activate() const override { return select(release().image); }

  Lines revert() const override { return select(model_.image_name); }

  // `stop` waits for the exit and prevents the engine from restarting the old container. A server
  // in lame duck mode ignores the SIGTERM. Uses a single command so that a lost connection cannot
  // leave the server stopped.
  Lines restart() const override {
    const auto kill = fmt::format("{} kill --signal SIGUSR2 {} && sleep 0.3; ", engine(), name());
    const auto wait = fmt::format("{} stop -t 3600 {}", engine_without_sudo(), name());
    // An idle server exits at once, and Docker may have started it again. A process that is still
    // starting misses the first SIGTERM.
    const auto first = spec().type == "docker" ? sudo() + "timeout 10 " + wait + " ||\n  " : "";
    const auto stop = kill + first + sudo() + wait;
    if (has_unit()) {
      return {on_host(fmt::format(
          "{}; {}{} restart {}", stop, sudo(), systemctl(), shell_word(spec().service)))};
    }
    if (!compose_) return {on_host(stop + " &&\n" + swap_commands())};
    const auto up = fmt::format("{} up -d --no-deps {}", compose_->command, compose_->service);
    if (compose_->is_remote) return {on_host(stop + " &&\n  " + up)};
    return {on_host(stop) + " &&\n  " + up};
  }

  std::string signal(Signal signal) const override {
    const auto words = signal_arguments(*make_engine(spec()), model_, spec().container, signal);
    if (!words) return fmt::format("echo {}; false", shell_word(words.error().what));
    return on_host(engine() + " " + base::shell_line(*words));
  }

  // curl cannot resolve the name of a container.
  std::string request(const std::string& path) const override {
    if (node().monitor.host != spec().container) return Runbook::request(path);
    const auto inspect = fmt::format(
        "{} inspect --format '{{{{range .NetworkSettings.Networks}}}}{{{{.IPAddress}}}} "
        "{{{{end}}}}' {}",
        engine(),
        name());
    return on_host(fmt::format("curl -s {}://$({} | cut -d' ' -f1):{}{}",
                               node().monitor_tls ? "-k https" : "http",
                               inspect,
                               node().monitor.port,
                               shell_word(node().monitor_path + path)));
  }

 private:
  struct Compose {
    std::string command;  // with the options that select the project
    std::string service;  // quoted
    bool is_remote = false;
    // Where the image is set, and the contents of that file. Absent if natsctl cannot edit it.
    std::optional<ImageSource> source = {};
    std::string text = {};
    std::string as_writer = {};  // the prefix of the command that edits it
  };

  bool has_unit() const { return !spec().service.empty(); }

  std::string name() const { return shell_word(spec().container); }

  std::string sudo() const { return spec().sudo && !spec().user_unit ? "sudo " : ""; }

  // The engine's CLI, for the host of the node.
  std::string engine() const { return sudo() + engine_without_sudo(); }

  std::string engine_without_sudo() const {
    const auto& program = spec().type;
    if (spec().socket.empty()) return program;
    return fmt::format("{} {} {}",
                       program,
                       spec().type == "podman" ? "--url" : "--host",
                       shell_word("unix://" + spec().socket.string()));
  }

  // Fails if the commands would start the server without some of its settings or files.
  base::Result<void> read_start(Engine& client) {
    const bool changes_image = !is_same_image(release().image, model_.image_name);
    const auto facts = TRY(fetch_start_facts(client, node(), model_));
    TRY(start_refusal(audit_start(facts, node(), changes_image ? release().image : "")));
    details_ = facts.details;
    added_ = TRY(find_added_files(client, model_, node().config));
    std::erase_if(added_, [&](const base::TarFile& file) {
      return std::ranges::contains(details_.secret_files, plan::fs::path(file.name));
    });
    if (!compose_ || has_unit() || added_.empty()) return {};
    auto project = TRY(open_compose_project(client, node(), model_));
    auto kept = project.check_inline_files();
    if (kept && (changes_image || project.has_pending_changes()))
      kept = project.check_added_files();
    if (!kept) return std::move(kept).error().in("Compose cannot recreate the container");
    return {};
  }

  std::string podman_options() const {
    std::vector<std::string> words;
    if (!details_.user_namespace.empty()) words.push_back("--userns=" + details_.user_namespace);
    for (const auto& option : details_.secret_options)
      words.push_back("--secret=" + option);
    return words.empty() ? "" : base::shell_line(words) + " ";
  }

  // Returns a command that copies the added files into `container`, which is a shell word. `cp`
  // creates no directories, except for those of an archive's entries.
  std::string copy_added_files(const std::string& container) const {
    Lines steps = {"files=$(mktemp -d)", R"(trap 'rm -rf "$files"' EXIT)"};
    for (const auto& file : added_) {
      const auto path = plan::fs::path(file.name).relative_path();
      steps.push_back(
          fmt::format("mkdir -p \"$files\"/{0} && {1} cp {2} - | tar -xpC \"$files\"/{0} &&\n"
                      "    tar -cC \"$files\" --numeric-owner --owner={3} --group={4} -- {5} | {1} "
                      "cp {6}- {7}:/",
                      shell_word("./" + path.parent_path().string()),
                      engine(),
                      shell_word(spec().container + ":" + file.name),
                      file.user,
                      file.group,
                      shell_word(path.string()),
                      spec().type == "podman" ? "--archive=false " : "",
                      container));
    }
    return "(" + base::join(steps, " &&\n    ") + ")";
  }

  void read_compose_project(const ComposeService& service) {
    ComposeHost host(spec(), service);
    const auto program =
        host.is_remote() == spec().is_remote() ? engine_without_sudo() : spec().type;
    Compose compose{.command = host.compose_prefix() + program + " compose " +
                               base::shell_line(project_options(service)),
                    .service = shell_word(service.service),
                    .is_remote = host.is_remote()};
    const auto source =
        find_image_source(service,
                          {[&](const plan::fs::path& file) { return host.read(file); },
                           [&](const std::string& variable) { return host.variable(variable); }});
    const auto writer =
        source && !source->file.empty() ? host.writer_prefix(source->file) : std::nullopt;
    if (writer) {
      if (const auto text = host.read(source->file)) {
        compose.source = *source;
        compose.text = *text;
        compose.as_writer = *writer;
      }
    }
    compose_ = std::move(compose);
  }

  // Makes the next start run the image.
  Lines select(const std::string& image) const {
    if (has_unit()) return {change_unit(image)};
    if (compose_) return change_compose_file(*compose_, image);
    if (!details_.secrets.empty()) return {};  // only a restart, which keeps the container
    auto lines = create_copy(image);
    if (is_from_podman_compose(model_))
      lines.emplace_back("# Also set this image in the project's Compose file.");
    return lines;
  }

  // Several services can share one image setting, so the edit may already have been applied.
  Lines change_compose_file(const Compose& compose, const std::string& image) const {
    const auto there = [&](const std::string& line) {
      return compose.is_remote ? on_host(line) : line;
    };
    const auto edit = compose_edit(compose, image);
    const auto selected = fmt::format(
        "selected() {{ {} |\n  jq -r --arg name {} '.services[$name].image' | grep -Fx {}; }}",
        there(compose.command + " config --format json"),
        compose.service,
        shell_word(edit ? edit->image : image));
    if (!edit)
      return {"# First set this image in the project's Compose files.", selected, "selected"};
    return {
        selected,
        fmt::format("selected || {{ {} && selected; }}", there(compose.as_writer + edit->command))};
  }

  struct Edit {
    std::string command;
    std::string image;  // as the file spells it
  };

  // Returns the edit that switches to `image`, for either the upgrade or the rollback.
  std::optional<Edit> compose_edit(const Compose& compose, const std::string& image) const {
    if (!compose.source) return std::nullopt;
    auto source = *compose.source;
    const auto& other = image == release().image ? model_.image_name : release().image;
    const auto from = value_for_image(source, other);
    const auto to = value_for_image(source, image);
    if (!from || !to) return std::nullopt;
    const auto text = with_value(compose.text, source, *from);
    source.value = *from;
    return Edit{edit_command(text, source, *to), source.before + *to + source.after};
  }

  // Neither CLI can copy a container with all its settings, so this uses the engine's API.
  Lines create_copy(const std::string& image) const {
    const auto next = new_container_name(spec().container);
    // The defaults of an image are unknown until it has been pulled.
    const auto unknown = Json::object({{"User", "?"}, {"WorkingDir", "?"}});
    const auto& known = image == release().image ? next_image_ : model_image_;
    CopyOptions options{
        .image = image, .image_id = {}, .defaults = known.is_null() ? unknown : known["Config"]};
    if (spec().type == "podman") options.addresses = addresses_by_network(model_);
    options.mac_addresses = mac_addresses_;
    const auto copy =
        copy_container_spec(with_user_namespace(model_, details_), model_image_, options);

    auto present = model_.response["Config"];
    present.set("HostConfig", model_.response["HostConfig"]);
    present.set("Image", "");  // the image will have changed by the time of a rollback
    Lines edits = {".Config + {HostConfig}"};
    add_jq_edits("", present, without_source_label(copy.body), edits);

    Lines lines = {
        on_host(fmt::format("{} rm -f {} 2>/dev/null", engine(), shell_word(next))) + " || true",
        fmt::format("{} | jq {} |\n  {}",
                    call_api("-f", container_path(spec().container) + "/json"),
                    shell_word(base::join(edits, "\n  | ")),
                    call_api("-d @-", "/containers/create?name=" + base::url_encode(next)))};
    if (!added_.empty()) lines.push_back(on_host(copy_added_files(shell_word(next))));
    for (const auto& [network, endpoint] : copy.networks) {
      const auto body = Json::object({{"Container", next}, {"EndpointConfig", endpoint}});
      lines.push_back(call_api("-f -d " + shell_word(body.dump()),
                               "/networks/" + base::url_encode(network) + "/connect"));
    }
    lines.push_back(on_host(fmt::format(
        "{} container inspect --format '{{{{.Config.Image}}}}' {}", engine(), shell_word(next))));
    return lines;
  }

  // A manual upgrade removes the original container, so recovery must not try to return to it.
  static Json without_source_label(Json body) {
    auto labels = body["Labels"].fields();
    std::erase_if(labels, [](const Json::Field& label) { return label.first == kSourceLabel; });
    body.set("Labels", Json(labels));
    return body;
  }

  std::string call_api(const std::string& options, const std::string& path) const {
    const auto line = fmt::format("{}curl -sS --unix-socket {} {}{} {}",
                                  sudo(),
                                  shell_word(engine_socket(spec()).string()),
                                  options == "-f" ? "" : "-H Content-Type:application/json ",
                                  options,
                                  shell_word("http://localhost" + path));
    return options.ends_with("@-") ? reading_input(line) : on_host(line);
  }

  // Returns commands that replace the container with its copy, or restore it if the copy fails to
  // start. The old container is removed: it has the server's volumes and must not start after a
  // reboot.
  std::string swap_commands() const {
    return fmt::format(
        "  if ! {0} container inspect {2} >/dev/null 2>&1; then {0} start {1}\n"
        "  elif {0} rename {1} {3} && {0} rename {2} {1} &&\n"
        "    {0} start {1}; then {0} rm -f {3}\n"
        "  else {0} rename {1} {2}; {0} rename {3} {1}\n"
        "    {0} start {1}; false; fi",
        engine(),
        name(),
        shell_word(new_container_name(spec().container)),
        shell_word(previous_container_name(spec().container)));
  }

  std::string change_unit(const std::string& image) const {
    return on_host(fmt::format(
               "{} show -p SourcePath,FragmentPath {}", systemctl(), shell_word(spec().service))) +
           fmt::format(
               "   # in the first of these files, set the image to {}, then run {} daemon-reload",
               image.empty() ? "the previous version" : base::quoted(image),
               systemctl());
  }

  Container model_;  // empty for a unit that is stopped
  Json model_image_;
  Json next_image_;  // null if the engine does not have it yet
  std::map<std::string, std::string> mac_addresses_;
  PodmanDetails details_;
  AddedFiles added_;  // without Podman's secrets
  std::optional<Compose> compose_;
};

}  // namespace

std::unique_ptr<Runbook> make_container_runbook(const plan::Node& node,
                                                const plan::Release& release) {
  return std::make_unique<ContainerRunbook>(node, release);
}

}  // namespace platform
