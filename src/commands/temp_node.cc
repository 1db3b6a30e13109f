// SPDX-License-Identifier: Apache-2.0
#include "commands/temp_node.h"

#include "base/units.h"
#include "commands/execute_run.h"
#include "commands/monitoring_proxy.h"
#include "commands/review.h"
#include "config/read_config.h"
#include "config/temp_node_config.h"
#include "output/console.h"
#include "plan/temp_node.h"
#include "playbook/playbook_reader.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

playbook::Step make_step(const plan::Plan& plan, const std::string& action, const char* gate) {
  const auto& node = plan.temp_node->node.name;
  const auto& policy = plan.policy.gates;
  return {.id = playbook::step_id(node, action),
          .action = action,
          .node = node,
          .gate = playbook::common_gate(gate, policy.stable_for, policy.timeout)};
}

playbook::Step addition_step(const plan::Plan& plan) {
  return make_step(plan, "add-temp-node", "temp-node-joined");
}

playbook::Step removal_step(const plan::Plan& plan) {
  auto step = make_step(plan, "remove-temp-node", "temp-node-removed");
  if (plan::is_watched_through_temp_node(plan)) step.gate.reset();
  return step;
}

// Derives the node's config before the run starts, so that a refusal leaves no paused run. Servers
// without monitoring can be observed only if that config admits natsctl. Returns 0 or the exit code.
int check_config(const Session& session, bool is_access_only) {
  const auto& plan = session.plan;
  const auto configs = config::read_server_configs(plan);
  findings::Findings found;
  const auto config = is_access_only ? config::write_access_config(plan, configs, &found)
                                     : config::write_temp_config(plan, configs, &found);
  const auto refuse = [&](const std::string& why) {
    return output::fail(session.settings.output, run::Reason::not_ready, why);
  };
  if (!config && config.error().risks.empty())
    return refuse("cannot create the temporary node's config: " + config.error().what);
  if (!is_access_only && plan::is_watched_through_temp_node(plan) &&
      !config::can_share_temp_node(plan, configs, nullptr)) {
    return refuse(name_unmonitored_members(plan) +
                  " no monitoring port, so natsctl could not verify that the temporary node has "
                  "joined; set `http_port: 8222` in the configs (`-m 8222` on the command line), "
                  "or pass system account credentials with --system-user or --system-creds");
  }
  return config ? run::kSuccess : print_verdict(session.settings, found, plan.policy.accept);
}

bool are_servers_advertised(Session& session) {
  auto view = session.view();
  return std::ranges::all_of(
      session.plan.nodes, [&](const plan::Node& node) { return view.nodes[node.name].advertises; });
}

bool listens_more_narrowly_than_member(const plan::Plan& plan) {
  const auto* member = plan.find(plan.temp_node->copy_from);
  if (member == nullptr || !plan.temp_node->node.client.is_loopback()) return false;
  const auto config = config::read_server_config(*member);
  return config && !plan::Address{config->address(config::Listener::clients).host}.is_loopback();
}

std::string describe_role(Session& session, bool is_access_only) {
  if (is_access_only) return "accepts no clients; only gives natsctl access to every account";
  if (listens_more_narrowly_than_member(session.plan))
    return "accepts only clients on its own host (see temp_node.client), and stores no streams";
  if (are_servers_advertised(session))
    return "accepts clients like any other server, but stores no streams";
  return "accepts clients that are given its address (cluster.no_advertise), but stores no streams";
}

std::string describe_temp_node(Session& session, bool is_access_only) {
  const auto& temp = *session.plan.temp_node;
  const auto& spec = temp.node.executor;
  auto arguments = run::without_options(
      session.settings.arguments, {"--access-only"}, {"--to", "--binary", "--image"});
  std::ranges::replace(arguments, std::string("add-temp-node"), std::string("remove-temp-node"));
  return fmt::format(
      "\naddress   nats://{}{}\nrole      {}\nlifetime  {}; the node then shuts itself "
      "down\nremove    {}\n",
      temp.node.client.text(),
      spec.is_local_to_remote_host(temp.node.client) ? " on " + spec.host_name() : "",
      describe_role(session, is_access_only),
      base::format_duration(temp.ttl),
      run::command_line(session.settings.state_dir_option(), arguments));
}

}  // namespace

int change_temp_node(const Settings& settings, const TempNodeOptions& options, bool add) {
  const auto [session, failure] = open_session(settings, options.source);
  if (!session) return failure;
  session->mention_missing();
  const auto& plan = session->plan;
  if (!plan.temp_node && !session->is_discovered) {
    output::print_error(options.source.locations.front() + ": no `temp_node` in the plan");
    return run::kUsageError;
  }
  if (!plan.temp_node) {
    return output::fail(
        settings.output,
        run::Reason::not_ready,
        plan.nodes.front().route
            ? "a temporary node does not join these containers by default; to run one on their "
              "host, pass a nats-server with --binary, or add `temp_node` to a plan file"
            : "the server has no route port, so a temporary node cannot join it");
  }
  if (add && !session->complete_releases(release::ReleaseFor::temp_node)) return run::kRefused;

  const auto& node = plan.temp_node->node;
  const auto running = session->view().nodes[node.name];
  if (add && running.reachable && running.access_only && !options.access_only) {
    output::print_error(
        node.name +
        " is already running, but accepts no clients; run natsctl remove-temp-node first");
    return run::kRefused;
  }
  const bool is_access_only = running.reachable ? running.access_only : options.access_only;
  if (add && !running.reachable) {
    if (const int exit_code = check_config(*session, is_access_only)) return exit_code;
  }

  NewRun new_run;
  new_run.playbook = add ? "add-temp-node" : "remove-temp-node";
  new_run.command = new_run.playbook;
  if (add) {
    new_run.steps.list = {addition_step(plan)};
    if (is_access_only) playbook::make_access_only(new_run.steps.list.front());
    if (!are_servers_advertised(*session))
      std::erase(new_run.steps.list.front().gate->conditions, "temp-node-advertised");
    new_run.verified = node.name + " joined the cluster";
  } else {
    // Even without a process, the step removes a leftover config, which contains passwords.
    new_run.steps.list = {removal_step(plan)};
    const auto facts = session->executors.at(node.name)->facts();
    new_run.verified =
        facts && !facts->running ? "no temporary node was running" : node.name + " removed";
  }
  const int exit_code = execute_run(*session, new_run, options.run_options).exit_code();
  if (add && exit_code == run::kSuccess && settings.output == output::Output::text)
    output::print(describe_temp_node(*session, is_access_only));
  return exit_code;
}

playbook::Steps with_access_node(const plan::Plan& plan, const std::vector<playbook::Step>& steps) {
  playbook::Steps result{.list = {addition_step(plan)}};
  result.list.insert(result.list.end(), steps.begin(), steps.end());
  result.list.push_back(removal_step(plan));
  playbook::make_access_only(result.list.front());
  playbook::make_access_only(result.list.back());
  return result;
}

}  // namespace commands
