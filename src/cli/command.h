// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/review.h"
#include "commands/session.h"
#include "commands/settings.h"
#include "output/console.h"
#include "run/exit_code.h"
#include "web/options.h"

#include <functional>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}

// The table of natsctl commands, which drives help, man pages, shell completion and dispatch. Each
// entry has a function that registers the command's options and returns the action to run.
namespace cli {

using Globals = commands::Settings;  // the values of the global options
using commands::Session;
using output::fail;
using output::print;
using output::print_error;
using output::print_line;

// Executes the command and returns natsctl's exit code.
using Run = std::function<int(const Globals&)>;

struct Command {
  std::string name;
  std::string summary;
  // Registers the command's options and returns the function that executes the command once they
  // have been parsed.
  std::function<Run(CLI::App&)> define;
  bool has_accept_option = false;
  bool has_advisories_option = false;
  bool has_catalog_option = false;
  bool uses_selected_context = false;  // the selected nats CLI context is its default cluster
  bool uses_state = true;              // it may read the state directory
  std::string_view group = {};         // heading in --help; empty: listed on its own line
};

const std::vector<Command>& command_table();

// Each of these functions returns the definition of one natsctl command. They are grouped by source
// file.
Command check_command();
Command explain_command();
Command runbook_command();
Command upgrade_command();
Command reload_command();
Command restart_command();
Command repair_command();
Command replace_command();
Command backup_command();
Command restore_command();
Command controller_command();
Command wait_command();
Command rehearse_command();
Command drill_command();
Command resume_command();
Command pause_command();
Command abort_command();
Command rollback_command();
Command add_temp_node_command();
Command remove_temp_node_command();
Command status_command();
Command drain_command();
Command rebalance_command();
Command up_command();
Command down_command();
Command discover_command();
Command runs_command();
Command report_command();
Command journal_command();
Command sub_command();
Command pub_command();
Command request_command();
Command schema_command();
Command completion_command();
Command version_command();

// Returns a CLI11 validator that accepts only the given values.
std::function<std::string(const std::string&)> one_of(std::vector<std::string> values);

// Adds the Kubernetes options --namespace, --kube-context and --kubeconfig to a command.
void add_kubernetes_options(CLI::App& app, plan::ExecutorSpec& spec, const std::string& group);

// The help groups whose options, together with CLUSTER, name a cluster and its credentials.
inline constexpr const char* kDiscoveryGroup = "Cluster discovery (instead of a plan file)";
inline constexpr const char* kAuthenticationGroup = "Authentication";

// Adds the arguments that select a cluster.
void add_cluster_options(CLI::App& app, commands::PlanSource& source);

// Adds --to, --binary and --image, which select a release.
void add_release_options(CLI::App& app, commands::PlanSource& source);

// Adds the arguments that select a cluster, a target release and the path to it.
void add_target_options(CLI::App& app, commands::PlanSource& source);

// Adds the arguments of add_target_options(), --playbook and --keep-online.
void add_plan_options(CLI::App& app, commands::PlanSource& source);

// Adds --keep-online, which add_plan_options() includes.
void add_keep_online_option(CLI::App& app, commands::PlanSource& source);

// Adds the host maintenance options --run, --run-local and --reboot to a command.
void add_maintenance_options(CLI::App& app, commands::PlanSource& source);

// Adds the options of a command that executes or resumes a run.
void add_run_options(CLI::App& app, commands::RunOptions& options);

// Adds --web, which serves a live status page, and the related TLS options.
void add_web_options(CLI::App& app, web::Options& options);

// Adds --take-over, which lets a command acquire the lease of a dead natsctl process before the
// lease expires.
void add_take_over_option(CLI::App& app, commands::RunOptions& options);

}  // namespace cli
