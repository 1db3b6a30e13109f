// SPDX-License-Identifier: Apache-2.0
#include "actions/common/server.h"

#include "cluster/snapshot_summary.h"
#include "config/config_files.h"
#include "config/read_config.h"
#include "platform/last_output.h"
#include "platform/platform.h"
#include "playbook/forecast.h"

#include <fmt/core.h>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kPollInterval = std::chrono::milliseconds(200);
constexpr base::nanoseconds kStartTimeout = std::chrono::seconds(20);  // until monitoring responds
constexpr base::nanoseconds kExitTimeout =
    std::chrono::seconds(10);  // a busy server exits about one second after SIGINT

// A server that is still closing its consumers is not stuck, and must not be killed (I34).
base::nanoseconds exit_timeout(const Context& context, const plan::Node& node) {
  return kExitTimeout + playbook::shutdown_time(count_consumers_before(context, node));
}

// The PID of a server in a container is of no use to the operator.
std::string describe_process(const plan::Node& node, const base::ProcessId& id) {
  if (!platform::traits_of(node.executor).uses_images) return fmt::format("process {}", id.pid);
  return "its container";
}

// Retries for up to the gate timeout on Kubernetes, where a Pod may stay pending, for example until
// an autoscaler has added a node.
Result<base::ProcessId> start_server(const Context& context,
                                     const plan::Node& node,
                                     platform::Executor& executor,
                                     const platform::StartSpec& spec) {
  const bool is_retried = context.plan.is_member(node.name) && platform::uses_pod_template(node);
  const auto deadline = context.clock.now() + context.plan.policy.gates.timeout;
  auto id = executor.start(spec);
  while (is_retried && !id && id.error().code == ErrorCode::inconclusive &&
         context.clock.now() < deadline)
    id = executor.start(spec);
  return id;
}

Failure failed_start(Error error, Evidence evidence, const plan::Node& node) {
  Failure failure(std::move(error), evidence, evidence == Evidence::none ? "" : node.name);
  failure.progress = Progress::start_failed;
  return failure;
}

}  // namespace

Result<const plan::Node*> require_step_node(const Context& context) {
  const auto* node = context.plan.find(context.step.node);
  if (!node) {
    return Error(
        ErrorCode::invalid,
        fmt::format("step {}: the plan has no node '{}'", context.step.id, context.step.node));
  }
  return node;
}

Result<platform::Executor*> executor_of(const Context& context, const std::string& node) {
  const auto at = context.executors.find(node);
  if (at == context.executors.end()) {
    return Error(ErrorCode::not_found, node + ": no `executor` is configured for this node");
  }
  return at->second.get();
}

Context context_for(const Context& context, const playbook::Step& part) {
  return {.plan = context.plan,
          .step = part,
          .before = context.before,
          .executors = context.executors,
          .poller = context.poller,
          .clock = context.clock,
          .run = context.run,
          .stop = context.stop,
          .run_id = context.run_id,
          .temp_node_expected = context.temp_node_expected,
          .add_note = context.add_note,
          .steps = context.steps,
          .run_directory = context.run_directory};
}

Result<platform::Facts> facts_of(Context& context, const plan::Node& node) {
  auto* executor = TRY(executor_of(context, node.name));
  if (node.name != context.step.node) return executor->facts();
  if (!context.facts) context.facts = TRY(executor->facts());
  return *context.facts;
}

Result<platform::RunningServer> verified_server(Context& context, const plan::Node& node) {
  const auto facts = TRY(facts_of(context, node));
  if (!facts.running) return Error(ErrorCode::not_found, node.name + ": no server is running");
  const auto& running = *facts.running;
  const bool is_managed = !running.release.empty();

  cluster::Snapshot snapshot;
  const cluster::Sample* sample = nullptr;
  // A process that natsctl did not start can only be identified by its /varz response. Wait for
  // one, since the server may be busy or still starting.
  const auto is_decided = [&]() -> Result<bool> {
    snapshot = context.poller.fetch(cluster::Freshness::health(node.name));
    sample = snapshot.find(node.name);
    if (is_managed || !sample || sample->varz) return true;
    if (TRY(context.executors.at(node.name)->runs(running.id))) return false;
    return Error(ErrorCode::not_found, node.name + ": the server has exited");
  };
  TRY(context.wait_until(
      {"waiting for " + node.name + " to respond", context.plan.policy.gates.timeout}, is_decided));

  if (!sample || !sample->varz) {
    if (is_managed) return running;
    return Error(
        ErrorCode::refused,
        fmt::format("{}: cannot verify that {} is this server: monitoring is not responding ({})",
                    node.name,
                    describe_process(node, running.id),
                    sample ? sample->error : "not monitored"));
  }

  // Ignore a mismatch during a rollback, which must also be able to stop a server that started with
  // the wrong identity.
  if (is_managed && context.step.is_undo()) return running;
  const auto difference = cluster::mismatch(context.plan, node, *sample->varz);
  if (!difference.empty()) return Error(ErrorCode::refused, node.name + ": " + difference);

  const auto& ports = running.listens;
  const bool listens = std::find(ports.begin(), ports.end(), node.client.port) != ports.end();
  if (!listens && !is_managed) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: {} is not listening on {}",
                             node.name,
                             describe_process(node, running.id),
                             node.client.text()));
  }

  const auto before = context.before.find(node.name);
  const bool known =
      before != context.before.end() && before->second.server_id == sample->varz->server_id;
  if (!known && !is_managed) {
    return Error(ErrorCode::refused,
                 node.name + ": server ID changed; the server was restarted outside this run");
  }
  return running;
}

Result<void> wait_for_exit(Context& context,
                           const plan::Node& node,
                           const base::ProcessId& id,
                           base::nanoseconds timeout,
                           const std::function<bool()>& should_give_up) {
  auto* executor = TRY(executor_of(context, node.name));
  const auto started = context.clock.now();
  base::Wait wait{.timeout = timeout, .interval = kPollInterval, .starts_fast = true};
  bool runs = true;
  std::string connected;
  const auto is_over = [&]() -> Result<bool> {
    runs = TRY(executor->runs(id));
    if (!runs) return true;
    const auto snapshot = context.poller.cached();
    const auto* sample = snapshot.find(node.name);
    connected = sample && sample->varz ? cluster::describe_clients(*sample)
                                       : std::string("monitoring is not responding");
    wait.progress = fmt::format("{}: waiting for the server to exit: {}", node.name, connected);
    return should_give_up && should_give_up();
  };
  TRY(context.wait_until(wait, is_over));
  if (!runs) return {};

  const base::nanoseconds waited = context.clock.now() - started;
  return Error(ErrorCode::timeout,
               fmt::format("{}: {} is still running after {}; {}",
                           node.name,
                           describe_process(node, id),
                           base::format_duration(std::min(waited, timeout)),
                           connected));
}

Result<ServerState> observe_server(Context& context, const plan::Node& node) {
  context.facts.reset();
  const auto facts = TRY(facts_of(context, node));
  const auto before = context.before.find(node.name);
  const cluster::NodeBaseline none;
  return server_state(context.plan.release.version,
                      before == context.before.end() ? none : before->second,
                      facts,
                      context.poller.fetch(cluster::Freshness::health(node.name)).find(node.name));
}

StepResult start_and_wait(Context& context, const plan::Node& node) {
  auto* executor = TRY(executor_of(context, node.name));
  auto spec = platform::start_spec(node);
  const auto& temp = context.plan.temp_node;
  if (temp && temp->node.name == node.name) spec.ttl = temp->ttl;
  const auto start = start_server(context, node, *executor, spec);
  // A broken connection to the platform can be an I/O error too.
  if (!start && start.error().code == ErrorCode::io)
    return failed_start(
        start.error(), executor->facts() ? Evidence::change_rejected : Evidence::none, node);
  const auto id = TRY(start);
  if (node.name == context.step.node) context.started = id;
  base::report_progress(platform::traits_of(node.executor).uses_images
                            ? node.name + ": started"
                            : fmt::format("{}: started (process {})", node.name, id.pid));

  context.poller.add(node);
  const base::Wait wait{.progress = node.name + ": waiting for the server to respond",
                        .timeout = kStartTimeout,
                        .interval = kPollInterval,
                        .starts_fast = true};
  StepResult verdict;
  const auto responds = [&]() -> Result<bool> {
    const auto snapshot = context.poller.fetch(cluster::Freshness::health(node.name));
    const auto* sample = snapshot.find(node.name);
    const auto* varz = sample && sample->varz ? &*sample->varz : nullptr;
    if (!TRY(executor->runs(id))) {
      const auto what = node.name + ": the server exited during startup" +
                        platform::last_output_of(*executor, id);
      verdict = failed_start({ErrorCode::io, what}, Evidence::exited, node);
    } else if (varz && !config::has_same_digest({node, *varz, *executor}).value_or(true)) {
      const auto what = node.name + ": the running config differs from " + node.config.string();
      verdict = Failure({ErrorCode::refused, what}, Evidence::change_rejected, node.name);
    }
    return varz || !verdict;
  };

  // The facts cached by start() stay valid while the process runs, so do not refresh them.
  auto wait_context = base::wait_context();
  wait_context.clock = &context.clock;
  wait_context.stop = context.stop;
  TRY(base::wait_until(wait, responds, wait_context));  // a timeout is left to the step's gate
  return verdict;
}

Result<void> stop_with_escalation(Context& context,
                                  const plan::Node& node,
                                  const base::ProcessId& id) {
  auto* executor = TRY(executor_of(context, node.name));
  for (const auto signal :
       {platform::Signal::interrupt, platform::Signal::terminate, platform::Signal::kill}) {
    if (!TRY(executor->runs(id))) return {};
    if (auto sent = executor->signal(signal, id); !sent) {
      if (sent.error().code == ErrorCode::not_found) return {};
      return sent;
    }
    auto exited = wait_for_exit(context, node, id, exit_timeout(context, node));
    if (exited || exited.error().code != ErrorCode::timeout) return exited;
  }
  return Error(
      ErrorCode::timeout,
      fmt::format("{}: {} is still running after SIGKILL", node.name, describe_process(node, id)));
}

StepResult restart_at_once(Context& context, const plan::Node& node) {
  context.facts.reset();
  auto* executor = TRY(executor_of(context, node.name));
  const auto server = verified_server(context, node);
  if (server) TRY(context.run.expect_exit(node.name));
  const auto requested = server
                             ? executor->restart({.server = server->id,
                                                  .signal = platform::Signal::interrupt,
                                                  .stop_timeout = 2 * exit_timeout(context, node),
                                                  .start = platform::start_spec(node)})
                             : server.error();
  if (!requested && requested.error().code != ErrorCode::not_found) return requested.error();
  return start_and_wait(context, node);
}

Result<void> adopt(Context& context, const plan::Node& node) {
  auto* executor = TRY(executor_of(context, node.name));
  const auto facts = TRY(facts_of(context, node));
  if (!facts.running || !facts.running->release.empty()) return {};
  TRY(verified_server(context, node));
  const auto snapshot = context.poller.cached();
  const auto* sample = snapshot.find(node.name);
  if (!sample || !sample->varz) {
    return Error(ErrorCode::refused, node.name + ": the version of the running server is unknown");
  }
  context.facts.reset();
  return executor->adopt(sample->varz->version);
}

std::int64_t count_consumers_before(const Context& context, const plan::Node& node) {
  const auto before = context.before.find(node.name);
  const bool has_jetstream = before != context.before.end() && before->second.jetstream;
  return has_jetstream ? std::ssize(before->second.jetstream->consumers) : 0;
}

base::nanoseconds drain_limit(const plan::Plan& plan,
                              const plan::Node& node,
                              std::int64_t consumers) {
  const auto config = config::read_server_config(node);
  const auto own = config ? config->lame_duck() : config::LameDuck();
  // In addition to its duration, lame duck mode shuts down JetStream and closes the remaining
  // connections, which takes less than 15 s with few consumers.
  return std::max(plan.policy.drain.duration, own.duration) + std::chrono::seconds(15) +
         2 * playbook::shutdown_time(consumers);
}

}  // namespace actions
