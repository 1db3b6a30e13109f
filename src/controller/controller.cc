// SPDX-License-Identifier: Apache-2.0
#include "controller/controller.h"

#include "base/contains.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "controller/admission.h"
#include "controller/reconciler.h"
#include "output/console.h"
#include "upgrade/oversight.h"
#include "web/http_server.h"

#include <csignal>
#include <mutex>

#include <fmt/format.h>

namespace controller {

namespace {

constexpr base::nanoseconds kIdleInterval = std::chrono::seconds(3);
constexpr base::nanoseconds kBusyInterval = std::chrono::milliseconds(500);
constexpr std::size_t kMaxReviewBytes = 512 * 1024;  // it has a StatefulSet twice

// The latest workloads, for the threads of the servers.
class SharedWorkloads {
 public:
  void set(std::vector<Workload> workloads) {
    auto next = std::make_shared<const std::vector<Workload>>(std::move(workloads));
    const std::lock_guard lock(mutex_);
    latest_ = std::move(next);
  }

  std::shared_ptr<const std::vector<Workload>> get() const {
    const std::lock_guard lock(mutex_);
    return latest_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const std::vector<Workload>> latest_;
};

std::string controller_metrics(const std::vector<Workload>& workloads) {
  std::string states =
      "# HELP natsctl_controller_state 1 for the state of the StatefulSet, and 0 for the others.\n"
      "# TYPE natsctl_controller_state gauge\n";
  std::string outdated =
      "# HELP natsctl_controller_outdated_pods The Pods that lack the present template.\n"
      "# TYPE natsctl_controller_outdated_pods gauge\n";
  for (const auto& workload : workloads) {
    for (const auto state : platform::kControllerStates) {
      states += fmt::format("natsctl_controller_state{{statefulset=\"{}\",state=\"{}\"}} {:d}\n",
                            workload.set.name,
                            state,
                            state == name_of(workload.status.state));
    }
    outdated += fmt::format("natsctl_controller_outdated_pods{{statefulset=\"{}\"}} {}\n",
                            workload.set.name,
                            workload.outdated_pods().size());
  }
  return states + outdated;
}

using Servers = std::vector<std::unique_ptr<web::HttpServer>>;

base::Result<Servers> start_servers(const ControllerOptions& options,
                                    const SharedWorkloads& workloads,
                                    Evictions& evictions) {
  Servers servers;
  if (options.listen.empty()) return servers;
  const auto show_metrics = [&](const web::HttpRequest& request) -> web::HttpResponse {
    if (request.path != "/metrics") return {.status = 404, .body = "only /metrics is here\n"};
    return {.body = controller_metrics(*workloads.get())};
  };
  servers.push_back(
      TRY(web::HttpServer::start({.address = {options.listen, kMetricsPort}}, show_metrics)));
  if (options.certificate.empty()) return servers;
  const auto admit = [&](const web::HttpRequest& request) -> web::HttpResponse {
    const auto review = base::Json::parse(request.body);
    if (!review) return {.status = 400, .body = "expected an AdmissionReview\n"};
    const auto latest = workloads.get();
    return {
        .type = "application/json",
        .body = answer_review(*review,
                              {*latest, evictions, base::current_clock().now(), count_streams_of})
                    .dump()};
  };
  servers.push_back(TRY(web::HttpServer::start(
      {{options.listen, kWebhookPort}, options.certificate, options.key, kMaxReviewBytes}, admit)));
  return servers;
}

// Returns the arguments that mean the same to a run, such as the namespace and the logins.
std::vector<std::string> arguments_for_runs(const std::vector<std::string>& arguments) {
  static const std::vector<std::string> own = {
      "--listen", "--webhook-cert", "--webhook-key", "--eviction-timeout", "--output"};
  std::vector<std::string> kept;
  bool has_command = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (base::contains(own, arguments[i])) {
      ++i;
    } else if (arguments[i] != "controller" || std::exchange(has_command, true)) {
      kept.push_back(arguments[i]);
    }
  }
  return kept;
}

bool is_misuse(const base::Error& error) {
  return error.code == base::ErrorCode::invalid || error.code == base::ErrorCode::not_found;
}

}  // namespace

int run_controller(const upgrade::Settings& settings, const ControllerOptions& options) {
  const auto timeout = upgrade::duration_option("--eviction-timeout", options.eviction_timeout);
  if (!timeout) return run::kUsageError;
  const auto url = upgrade::webhook_url({}, {});
  if (!url) return output::fail(url.error(), run::kUsageError);
  std::signal(SIGPIPE, SIG_IGN);
  const base::ProgressScope progress(base::without_repeats(output::print_error));
  platform::Kubectl kubectl(options.kubernetes);
  Evictions evictions(*timeout);
  SharedWorkloads workloads;
  auto first = list_workloads(kubectl);
  if (!first)
    return output::fail(std::move(first).error().in("cannot list the StatefulSets and their Pods"),
                        run::kRefused);
  if (first->empty())
    output::print_line(fmt::format("no StatefulSet in {} has the label {}=true yet",
                                   kubectl.scope(),
                                   platform::kControllerLabel));
  workloads.set(*std::move(first));
  const auto servers = start_servers(options, workloads, evictions);
  if (!servers) return output::fail(servers.error(), run::kUsageError);
  Reconciler reconciler(
      kubectl, evictions, {arguments_for_runs(settings.arguments), settings.state_dir, *url});
  base::Wait wait;
  static_cast<void>(base::wait_until(wait, [&] {
    auto seen = reconciler.step();
    if (seen) {
      workloads.set(*std::move(seen));
    } else if (seen.error().code != base::ErrorCode::canceled) {
      output::print_error(seen.error().what);
    }
    wait.interval = reconciler.has_run() ? kBusyInterval : kIdleInterval;
    return false;
  }));
  return run::kSuccess;
}

int wait_for_controller(const upgrade::Settings& settings, const WaitOptions& options) {
  using enum platform::ControllerState;
  const auto deadline = upgrade::duration_option("--deadline", options.deadline);
  if (!deadline) return run::kUsageError;
  const base::ProgressScope progress(base::without_repeats(output::print_error));
  platform::Kubectl kubectl(options.kubernetes);
  base::Wait wait{.timeout = *deadline, .interval = std::chrono::seconds(1)};
  Workload workload;
  const auto has_ended = base::wait_until(wait, [&]() -> base::Result<bool> {
    workload = read_workload(TRY(kubectl.get("statefulset", options.stateful_set)), {}, {}, {});
    if (!is_for_controller(workload.set))
      return base::Error(base::ErrorCode::invalid,
                         fmt::format("StatefulSet {} lacks the label {}=true",
                                     workload.set.name,
                                     platform::kControllerLabel));
    const bool is_seen = workload.set.is_observed && is_still(workload.status.state, workload);
    wait.progress =
        is_seen ? workload.status.text() : "waiting for the controller to see the template";
    return is_seen && base::contains(std::vector{current, refused, failed}, workload.status.state);
  });
  const auto text = workload.status.text();
  if (settings.graceful().stop_requested())
    return output::fail(
        settings.output, run::Reason::interrupted, "no longer waiting; the controller goes on");
  if (!has_ended)
    return output::fail(
        settings.output,
        is_misuse(has_ended.error()) ? run::Reason::usage_error : run::Reason::not_ready,
        has_ended.error().what);
  if (!*has_ended)
    return output::fail(settings.output,
                        run::Reason::deadline_exceeded,
                        "no outcome after " + options.deadline + ": " + wait.progress);
  if (workload.status.state != current)
    return output::fail(
        settings.output,
        workload.status.state == refused ? run::Reason::findings : run::Reason::step_failed,
        text);
  const auto json = base::Json::object(
      {{"reason", id_of(run::Reason::succeeded)}, {"exit_code", 0}, {"text", text}});
  output::print_line(settings.output == output::Output::text ? text : json.dump());
  return run::kSuccess;
}

}  // namespace controller
