// SPDX-License-Identifier: Apache-2.0
#include "commands/access_node.h"

#include "actions/action_table.h"
#include "base/wait.h"
#include "commands/same_cluster.h"
#include "commands/unfinished_run.h"
#include "output/console.h"
#include "platform/platform.h"
#include "playbook/temp_node_choice.h"
#include "run/leases.h"

#include <algorithm>

#include <fmt/format.h>
#include <unistd.h>

namespace commands {

namespace {

// A node needs a route port to join, and cannot define users in operator mode.
bool may_admit_access_node(Session& session) {
  const auto now = session.poller->fetch(cluster::Freshness::health());
  const auto has_no_routes = [](const auto& entry) {
    return entry.second.varz && !cluster::is_clustered(entry.second);
  };
  const auto has_operator = [](const auto& entry) { return entry.second.operator_mode; };
  return !std::ranges::all_of(now.nodes, has_no_routes) &&
         std::ranges::none_of(session.view().nodes, has_operator);
}

bool has_unmonitored_member(const plan::Plan& plan) {
  return !plan.system_auth &&
         std::ranges::any_of(plan.nodes, [](const auto& node) { return !node.monitor; });
}

// A request reaches a stream only through a direct route to its server.
base::Result<void> wait_for_routes_of_temp_node(Session& session) {
  const auto& plan = session.plan;
  const auto& name = plan.temp_node->node.name;
  const auto members = plan.nodes_of_cluster(plan.cluster_of(name));
  std::int64_t peers = 0;
  const auto has_all_routes = [&] {
    const auto now = session.poller->fetch(cluster::Freshness::health());
    const auto* temp = now.find(name);
    peers = temp && temp->varz ? temp->varz->remotes.value_or(0) : 0;
    const auto running = std::ranges::count_if(members, [&](const plan::Node* member) {
      const auto* sample = now.find(member->name);
      return !member->monitor || (sample && sample->varz);
    });
    return peers >= std::max<std::int64_t>(running, 1);
  };
  const base::Wait wait{
      "waiting for the temporary node's routes", std::chrono::seconds(10), base::milliseconds(50)};
  if (TRY(base::wait_until(wait, has_all_routes)) || peers > 0) return {};
  return base::Error(base::ErrorCode::refused,
                     "the servers do not accept its routes; check the server logs");
}

}  // namespace

base::Result<void> apply_outside_run(Session& session, const std::string& action) {
  playbook::Step step{.id = action, .action = action, .node = session.plan.temp_node->node.name};
  playbook::make_access_only(step);
  const cluster::Baseline before;
  actions::OutsideRun run(session.plan, step);
  actions::Context context{.plan = session.plan,
                           .step = step,
                           .before = before,
                           .executors = session.executors,
                           .poller = *session.poller,
                           .clock = *session.clock,
                           .run = run,
                           .stop = base::wait_context().stop,
                           .run_id = {}};
  const auto applied = actions::find_action(action)->apply(context);
  return applied ? base::Result<void>() : applied.failure().error;
}

AccountSession::~AccountSession() {
  remove_node();
}

int AccountSession::open(const Settings& settings, const PlanSource& source) {
  auto opened = open_session(settings, source, Needs::monitoring);
  session_ = std::move(opened.session);
  if (!session_) return opened.exit_code;
  if (!has_unmonitored_member(session_->plan) || add_access_node()) return run::kSuccess;
  return output::fail(settings.output,
                      run::Reason::not_ready,
                      "natsctl cannot list the streams of a server without a monitoring port; set "
                      "`http_port: 8222`, or pass --system-user or --system-creds");
}

bool AccountSession::add_access_node() {
  if (std::exchange(has_tried_node_, true) || !may_admit_access_node(*session_)) return false;
  const base::ProgressScope quiet([](const std::string&) {});
  auto source = session_->source;
  source.needs_every_member = false;  // a backup matters most while a server is down
  auto opened = open_session(session_->settings, source);
  if (!opened.session) return false;
  session_ = std::move(opened.session);
  const auto started = start_node();
  if (started) return true;
  output::print_error("cannot add a temporary node for access to the accounts: " +
                      started.error().what);
  remove_node();
  return false;
}

base::Result<void> AccountSession::start_node() {
  auto& session = *session_;
  const auto& plan = session.plan;
  const auto refuse = [](const std::string& why) {
    return base::Error(base::ErrorCode::refused, why);
  };
  const auto view = session.view();
  if (!playbook::can_give_access(plan, view))
    return refuse("the plan has none, or it serves clients; see `temp_node`");
  if (!playbook::runs_temp_node(plan, view)) {
    // A run would take the node for its own, and remove it.
    const auto holder = fmt::format("natsctl {}, process {}", session.settings.command, ::getpid());
    auto lock = TRY(session.settings.store().lock(state_lock_name(session), {holder, ""}));
    run::Leases leases(plan, session.executors, *session.clock, lease_options("", false));
    if (const auto status = TRY(leases.read()); !status.obstacle.empty())
      return refuse(status.obstacle);
    if (!session.complete_releases(release::ReleaseFor::temp_node))
      return refuse("there is no binary for it; pass --binary");
    output::print_error("adding a temporary node for access to the accounts; it takes no clients");
    lock_.emplace(std::move(lock));
    TRY(apply_outside_run(session, "add-temp-node"));
  } else {
    output::print_error(
        "using the temporary node of another command; if that one was killed, remove the node "
        "afterwards with natsctl remove-temp-node");
  }

  keep_alive_.emplace([temp = *plan.temp_node, clock = session.clock](const std::stop_token& stop) {
    const auto executor = platform::make_executor(temp.node);
    while (clock->wait(temp.ttl / 8, stop))
      static_cast<void>(executor->keep_alive());  // if the node expires, the transfers say so
  });
  if (!lock_) TRY(session.executors.at(plan.temp_node->node.name)->keep_alive());
  return wait_for_routes_of_temp_node(session);
}

void AccountSession::remove_node() {
  keep_alive_.reset();
  if (!lock_) return;
  const base::CleanupScope cleanup;
  const base::ProgressScope quiet([](const std::string&) {});
  auto removed = apply_outside_run(*session_, "remove-temp-node");
  if (removed) removed = session_->executors.at(session_->plan.temp_node->node.name)->forget();
  if (!removed)
    output::print_error("the temporary node will remain until it expires: " + removed.error().what);
  lock_.reset();
}

}  // namespace commands
