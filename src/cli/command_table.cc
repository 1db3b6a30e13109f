// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "base/values.h"
#include "cli/command.h"
#include "cli/option_values.h"
#include "commands/window.h"
#include "plan/values.h"

#include <algorithm>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

Command without_state(Command command) {
  command.uses_state = false;
  return command;
}

// Marks a command that uses the release catalog.
Command with_catalog(Command command) {
  command.has_catalog_option = true;
  return command;
}

// Marks a command that runs checks or gates and can therefore report a risk.
Command with_accept(Command command) {
  command.has_accept_option = true;
  return with_catalog(std::move(command));
}

// Marks a command whose result depends on the security advisories.
Command with_advisories(Command command) {
  command.has_advisories_option = true;
  return with_catalog(std::move(command));
}

// Marks a command that changes nothing, and is safe to run against any cluster.
Command with_selected_context(Command command) {
  command.uses_selected_context = true;
  return command;
}

base::Result<std::string> read_flag_value(const std::string& text) {
  return std::string(TRY(base::read_boolean(text)) ? "true" : "false");
}

base::Result<std::string> read_socket_path(const std::string& text) {
  return plan::fs::absolute(TRY(plan::read_path(text, plan::PathOn::node))).string();
}

// Rejects a URL, because arguments are written to the journal (I21).
base::Result<std::string> read_notify_file(const std::string& text) {
  if (!text.contains("://")) return read_local_path(text);
  return base::Error(base::ErrorCode::invalid,
                     "the URL is a secret; put it in a file or in NATSCTL_NOTIFY");
}

using Group = std::pair<std::string_view, std::vector<Command>>;

std::vector<Command> flatten_groups(const std::vector<Group>& groups) {
  std::vector<Command> table;
  for (const auto& [name, commands] : groups) {
    for (const auto& command : commands)
      table.emplace_back(command).group = name;
  }
  return table;
}

}  // namespace

const std::vector<Command>& command_table() {
  // In the order in which help lists them. Most people need only the first group.
  static const auto kTable = flatten_groups({
      {"",
       {with_selected_context(with_accept(with_advisories(check_command()))),
        with_accept(with_advisories(upgrade_command())),
        with_selected_context(with_advisories(status_command())),
        with_accept(resume_command()),
        with_accept(rollback_command())}},
      {"Prepare",
       {with_accept(rehearse_command()),
        with_accept(drill_command()),
        without_state(with_advisories(explain_command())),
        discover_command(),
        with_catalog(runbook_command())}},
      {"Maintain",
       {with_accept(reload_command()),
        with_accept(restart_command()),
        with_accept(repair_command()),
        with_accept(replace_command()),
        with_accept(backup_command()),
        with_accept(restore_command())}},
      {"Kubernetes", {with_catalog(controller_command()), without_state(wait_command())}},
      {"Runs",
       {pause_command(),
        with_accept(abort_command()),
        runs_command(),
        with_catalog(report_command()),
        journal_command()}},
      {"Manual",
       {with_accept(add_temp_node_command()),
        with_accept(remove_temp_node_command()),
        with_accept(drain_command()),
        with_accept(rebalance_command())}},
      {"Try",
       {up_command(),
        down_command(),
        without_state(sub_command()),
        without_state(pub_command()),
        without_state(request_command())}},
      {"Set up",
       {without_state(completion_command()),
        without_state(schema_command()),
        without_state(version_command())}},
  });
  return kTable;
}

std::function<std::string(const std::string&)> one_of(std::vector<std::string> values) {
  return [values = std::move(values)](const std::string& word) -> std::string {
    if (std::ranges::contains(values, word)) return {};
    return "invalid value '" + word + "'; expected one of " + base::join(values, ", ");
  };
}

void add_kubernetes_options(CLI::App& app, plan::ExecutorSpec& spec, const std::string& group) {
  with_reader(app.add_option("-n,--namespace", spec.name_space, "Namespace of the StatefulSet"),
              plan::read_argument)
      ->type_name("NAME")
      ->group(group);
  with_reader(app.add_option("--kube-context", spec.context, "kubeconfig context to use"),
              plan::read_argument)
      ->type_name("NAME")
      ->group(group);
  // Make the path absolute, because a plan would resolve it against its own directory.
  app.add_option("--kubeconfig", spec.kubeconfig, "Path to the kubeconfig file")
      ->transform([](const std::string& file) {
        return file.empty() ? file : plan::fs::absolute(file).string();
      })
      ->type_name("FILE")
      ->group(group);
}

void add_cluster_options(CLI::App& app, commands::PlanSource& source) {
  with_reader(
      app.add_option(
          "CLUSTER", source.locations, "Plan file, or URL: http://HOST:8222 or nats://HOST:4222"),
      read_plan_argument)
      ->type_name("");
  const char* group = kDiscoveryGroup;
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    return app.add_option(name, value, description)->type_name(type)->group(group);
  };
  const auto add_list =
      [&](const char* name, auto& value, const char* type, const char* description) {
        add_list_option(app, name, value, description, plan::read_argument)
            ->type_name(type)
            ->group(group);
      };
  const auto add_flag = [&](const char* name, bool& value, const char* description) {
    with_reader(app.add_flag(name, value, description), read_flag_value)->group(group);
  };
  auto& search = source.search;
  add_list("--ssh", search.hosts, "HOSTS", "Hosts running the servers or containers: h1,user@h2");
  add("--ssh-config", search.ssh_config, "FILE", "ssh config file; default ~/.ssh/config");
  add_flag("--sudo", search.sudo, "Use sudo on the hosts");
  with_reader(add("--compose", search.project, "PROJECT", "Compose project that runs the servers"),
              plan::read_argument);
  add_list("--container", search.containers, "NAMES", "Containers that run the servers");
  add_flag("--podman", search.podman, "Use Podman instead of Docker");
  with_reader(add("--socket", search.socket, "FILE", "Container runtime socket"), read_socket_path);
  with_reader(
      add("--statefulset", search.stateful_set, "NAME", "StatefulSet that runs the servers"),
      plan::read_argument);
  add_kubernetes_options(app, search.kubernetes, group);
}

void add_release_options(CLI::App& app, commands::PlanSource& source) {
  const auto add = [&](const char* name, auto& value, const char* type, const char* description) {
    return app.add_option(name, value, description)->type_name(type)->group("Release");
  };
  with_reader(add("--to", source.to, "VERSION", "Target version: 2.15.4, 2.15 or latest"),
              plan::read_version);
  add("--binary", source.binary, "FILE", "Binary or .tar.gz to install; default: download it");
  with_reader(add("--image",
                  source.image,
                  "IMAGE",
                  "Image to run; default: the current image at the target version"),
              plan::read_argument);
}

void add_target_options(CLI::App& app, commands::PlanSource& source) {
  add_release_options(app, source);
  add_list_option(app,
                  "--via",
                  source.via,
                  "Intermediate versions, such as 2.12,2.14, or none; default: the safest path")
      ->type_name("VERSIONS")
      ->group("Release");
  add_cluster_options(app, source);
}

void add_keep_online_option(CLI::App& app, commands::PlanSource& source) {
  add_list_option(app,
                  "--keep-online",
                  source.keep_online,
                  "Streams to scale to R3 during the run: ORDERS,APP/*, all or none")
      ->type_name("STREAMS");
}

void add_plan_options(CLI::App& app, commands::PlanSource& source) {
  add_target_options(app, source);
  add_keep_online_option(app, source);
  with_reader(
      app.add_option(
          "--playbook", source.playbook, "Built-in playbook name, or path to a playbook file"),
      read_local_path)
      ->each([&source](const std::string&) { source.has_playbook_option = true; })
      ->type_name("NAME");
}

void add_maintenance_options(CLI::App& app, commands::PlanSource& source) {
  using Reboot = playbook::MaintenanceOptions::Reboot;
  const char* group = "Host maintenance";
  auto& options = source.maintenance;
  app.add_option("--run", options.run, "Run this idempotent shell command on each host")
      ->type_name("COMMAND")
      ->group(group);
  app.add_option(
         "--run-local", options.run_local, "Local command to run per server; expands {host}")
      ->type_name("COMMAND")
      ->group(group);
  const std::map<std::string, Reboot> reboots = {{"true", Reboot::always},
                                                 {"if-required", Reboot::if_required}};
  app.add_flag(
         "--reboot", options.reboot, "Reboot each host (--reboot=if-required: only if needed)")
      ->transform(CLI::CheckedTransformer(reboots).description(""))
      ->group(group);
}

void add_run_options(CLI::App& app, commands::RunOptions& options) {
  with_reader(app.add_option("--deadline",
                             options.deadline,
                             "End of the window, such as 30m or 02:00; no server is begun that "
                             "would not finish by then"),
              commands::read_deadline)
      ->type_name("WHEN");
  app.add_option("--report", options.html, "Also write the HTML report to this file")
      ->type_name("FILE");
  app.add_option(
         "--approve", options.approve, "When to wait for approval: first-node, each-node or never")
      ->type_name("WHEN")
      ->check(one_of({"first-node", "each-node", "never"}));
  app.add_option("--hold-while",
                 options.hold_while,
                 "Before a server is changed, wait until this shell command exits with 1")
      ->type_name("COMMAND")
      ->check([](const std::string& command) -> std::string {
        return command.empty() ? "the command is empty" : "";
      });
  with_reader(app.add_option("--notify-file",
                             options.notify_file,
                             "File containing a webhook URL; default: the URL in NATSCTL_NOTIFY"),
              read_notify_file)
      ->type_name("FILE");
  add_web_options(app, options.web);
  add_take_over_option(app, options);
}

void add_web_options(CLI::App& app, web::Options& options) {
  auto* web = app.add_option("--web",
                             options.address,
                             "Serve a live status page and metrics on PORT or HOST:PORT; default: "
                             "a free port on 127.0.0.1")
                  ->type_name("[ADDR]");
  app.add_option("--web-cert", options.certificate, "TLS certificate for the web page")
      ->type_name("FILE")
      ->needs(web);
  app.add_option("--web-key", options.key, "Private key for --web-cert")
      ->type_name("FILE")
      ->needs(web);
  app.add_flag(
         "--web-insecure", options.is_insecure, "Serve the web page to other hosts without TLS")
      ->needs(web);
}

void add_take_over_option(CLI::App& app, commands::RunOptions& options) {
  app.add_flag("--take-over", options.take_over, "Take over the unexpired lease of a crashed run");
}

}  // namespace cli
