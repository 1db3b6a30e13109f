// SPDX-License-Identifier: Apache-2.0
#include "controller/controller.h"

#include "base/clock.h"
#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "base/without_repeats.h"
#include "commands/run_controls.h"
#include "controller/admission.h"
#include "controller/announcement.h"
#include "controller/control_loop.h"
#include "controller/webhook_watch.h"
#include "output/console.h"
#include "web/http_server.h"

#include <algorithm>
#include <csignal>
#include <mutex>

#include <fmt/format.h>

namespace controller {

namespace {

constexpr std::size_t kMaxReviewBytes = 512 * 1024;  // a review holds the old and new StatefulSet

// Requests to an unavailable API server are retried for two minutes.
constexpr auto kMaxStepDuration = std::chrono::minutes(10);
constexpr auto kMaxReviewDuration = std::chrono::seconds(5);
// A Service still sends requests to a terminating Pod for a moment.
constexpr auto kShutdownDelay = std::chrono::seconds(3);

// Serves the metrics, the probes and the webhook.
class Endpoints {
 public:
  Endpoints(const ControllerOptions& options,
            platform::Kubectl& kubectl,
            Evictions& evictions,
            const std::string& notify_url)
      : options_(options),
        kubectl_(kubectl),
        evictions_(evictions),
        webhook_watch_(options.webhook_port,
                       std::bind_front(&platform::Kubectl::try_patch, &kubectl, "statefulset"),
                       std::bind_front(announce_event, std::ref(kubectl), notify_url)) {}

  // Returns when `stop` is requested, or at once if there is no webhook.
  void watch_webhook(const std::stop_token& stop) {
    if (options_.listen.empty() || options_.certificate.empty()) return;
    const base::WaitScope scope({.stop = stop});
    while (base::current_clock().wait(WebhookWatch::kInterval, stop))
      webhook_watch_.poll(*view());
  }

  // Starts the servers at the first call, and the webhook again whenever its certificate is renewed.
  base::Result<void> serve(View next) {
    next.is_webhook_unreachable = webhook_watch_.is_unreachable();
    std::unique_lock lock(mutex_);
    view_ = std::make_shared<const View>(std::move(next));
    lock.unlock();

    if (options_.listen.empty()) return {};
    if (const auto certificate = base::read_or_empty(options_.certificate);
        !options_.certificate.empty() && (!webhook_ || certificate != certificate_)) {
      webhook_.reset();
      webhook_ = TRY(web::HttpServer::start({{options_.listen, options_.webhook_port},
                                             options_.certificate,
                                             options_.key,
                                             kMaxReviewBytes,
                                             true},
                                            std::bind_front(&Endpoints::review, this)));
      certificate_ = certificate;
    }

    if (!metrics_)
      metrics_ = TRY(
          web::HttpServer::start({.address = {options_.listen, kMetricsPort}, .is_urgent = true},
                                 std::bind_front(&Endpoints::report, this)));
    return {};
  }

  std::shared_ptr<const View> view() const {
    const std::lock_guard lock(mutex_);
    return view_;
  }

 private:
  web::HttpResponse report(const web::HttpRequest& request) const {
    if (request.path == "/metrics") return {.body = to_metrics(*view())};
    if (request.path != "/healthz")
      return {.status = 404, .body = "not found; use /metrics or /healthz\n"};
    if (base::current_clock().now() - view()->time < kMaxStepDuration) return {.body = "ok\n"};
    return {.status = 503,
            .body = "the controller has not synced its StatefulSets for ten minutes\n"};
  }

  std::vector<platform::Pod> find_replicas(const std::string& name) const {
    std::vector<platform::Pod> replicas;
    if (options_.lease.empty() || !name.starts_with(options_.lease + "-")) return replicas;
    if (const auto pods = kubectl_.list("pod", "natsctl/lease=" + options_.lease)) {
      for (const auto& pod : pods->items())
        replicas.push_back(platform::read_pod(pod, "natsctl"));
    }
    return replicas;
  }

  web::HttpResponse review(const web::HttpRequest& request) const {
    const auto body = base::Json::parse(request.body);
    if (!body) return {.status = 400, .body = "expected an AdmissionReview\n"};

    // Limit the review time: the webhook fails open if a slow API server delays this response.
    std::stop_source deadline;
    const base::Thread timer([&](const std::stop_token& stop) {
      if (base::current_clock().wait(kMaxReviewDuration, stop)) deadline.request_stop();
    });
    const base::WaitScope scope({.stop = deadline.get_token()});

    const auto is_draining = [this](const platform::Pod& pod) {
      const auto known = is_on_draining_node(kubectl_, pod);
      return known && *known;
    };

    // Refresh the workloads for an eviction: a Pod may have been replaced or drained since the last
    // pass.
    const bool is_eviction = (*body)["request"]["subResource"].text() == "eviction";
    const auto latest = view();
    const auto is_its_set = [&](const auto& one) {
      return one.set.name == platform::stateful_set_of((*body)["request"]["name"].text());
    };
    const auto current = is_eviction && std::ranges::any_of(latest->workloads, is_its_set)
                             ? list_workloads(kubectl_)
                             : latest->workloads;

    const Admission admission{current ? *current : latest->workloads,
                              evictions_,
                              base::wall_now(),
                              fetch_stream_count,
                              is_draining,
                              std::bind_front(&Endpoints::find_replicas, this)};
    return {.type = "application/json", .body = answer_review(*body, admission).dump()};
  }

  const ControllerOptions& options_;
  platform::Kubectl& kubectl_;
  Evictions& evictions_;
  WebhookWatch webhook_watch_;
  mutable std::mutex mutex_;  // protects view_
  std::shared_ptr<const View> view_;
  std::string certificate_;
  std::unique_ptr<web::HttpServer> metrics_;
  std::unique_ptr<web::HttpServer> webhook_;
};

// Returns the arguments to forward to child runs, such as the namespace and credentials.
std::vector<std::string> arguments_for_runs(const std::vector<std::string>& arguments) {
  static const std::vector<std::string> own = {"--listen",
                                               "--webhook-cert",
                                               "--webhook-key",
                                               "--webhook-port",
                                               "--eviction-timeout",
                                               "--leader-elect",
                                               "--output"};
  std::vector<std::string> kept;
  bool has_command = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (std::ranges::contains(own, arguments[i])) {
      ++i;
    } else if (arguments[i] != "controller" || std::exchange(has_command, true)) {
      kept.push_back(arguments[i]);
    }
  }
  return kept;
}

// The generation does not cover ConfigMaps and Secrets. Skips those that the user may not read.
base::Result<bool> has_seen_sources(platform::Kubectl& kubectl, const Workload& workload) {
  const auto seen = base::split(workload.versions, ',');
  const auto sources =
      TRY(platform::read_server_sources(kubectl, workload.set.object["spec"]["template"]["spec"]));
  return std::ranges::all_of(sources, [&](const platform::ServerSource& source) {
    return std::ranges::contains(seen, source.object["metadata"]["resourceVersion"].text());
  });
}

bool is_usage_error(const base::Error& error) {
  return error.code == base::ErrorCode::invalid || error.code == base::ErrorCode::not_found;
}

}  // namespace

int run_controller(const commands::Settings& settings, const ControllerOptions& options) {
  const auto timeout = commands::duration_option("--eviction-timeout", options.eviction_timeout);
  if (!timeout) return run::kUsageError;
  const auto url = commands::webhook_url({});
  if (!url) return output::fail(url.error(), run::kUsageError);

  std::signal(SIGPIPE, SIG_IGN);
  const base::ProgressScope progress(base::without_repeats(output::print_error));
  platform::Kubectl kubectl(options.kubernetes);
  Evictions evictions(*timeout);
  const auto identity = base::environment_variable("POD_NAME");
  if (!options.lease.empty() && identity.empty())
    return output::fail(base::Error(base::ErrorCode::invalid,
                                    "--leader-elect: set POD_NAME to the name of this replica"),
                        run::kUsageError);

  auto first = list_workloads(kubectl);
  if (!first)
    return output::fail(std::move(first).error().in("cannot list the StatefulSets and their Pods"),
                        run::kRefused);
  if (first->empty())
    output::print_line(fmt::format("no StatefulSet in {} has the label {}=true yet",
                                   kubectl.scope(),
                                   platform::kControllerLabel));

  Endpoints endpoints(options, kubectl, evictions, *url);
  const View view{*std::move(first)};
  if (const auto served = endpoints.serve(view); !served)
    return output::fail(served.error(), run::kUsageError);

  LeaderElection election(kubectl, options.lease, identity);
  {
    const base::Thread watch([&](const std::stop_token& stop) { endpoints.watch_webhook(stop); });
    // Its run must have ended before another replica takes over.
    Reconciler reconciler(
        kubectl, evictions, {arguments_for_runs(settings.arguments), settings.state_dir, *url});
    ControlLoop{kubectl,
                reconciler,
                evictions,
                options.lease.empty() ? nullptr : &election,
                std::bind_front(&Endpoints::serve, &endpoints)}
        .run(view);
  }

  const base::CleanupScope cleanup;
  election.resign();
  if (!options.certificate.empty()) base::current_clock().wait(kShutdownDelay, {});
  return run::kSuccess;
}

int wait_for_controller(const commands::Settings& settings, const WaitOptions& options) {
  using enum platform::ControllerState;
  const auto deadline = commands::duration_option("--deadline", options.deadline);
  if (!deadline) return run::kUsageError;

  const base::ProgressScope progress(base::without_repeats(output::print_error));
  platform::Kubectl kubectl(options.kubernetes);
  base::Wait wait{.timeout = *deadline, .interval = std::chrono::seconds(1)};
  Workload workload;
  const auto has_ended = base::wait_until(wait, [&]() -> base::Result<bool> {
    const auto object = kubectl.get("statefulset", options.stateful_set);
    // An outage of the API server is no verdict of the controller.
    if (!object && object.error().code == base::ErrorCode::timeout && !workload.set.name.empty()) {
      wait.progress = object.error().what;
      return false;
    }
    workload = read_workload(TRY(object), {}, {}, {});
    if (!is_managed_by_controller(workload.set))
      return base::Error(base::ErrorCode::invalid,
                         fmt::format("StatefulSet {} is missing the label {}=true",
                                     workload.set.name,
                                     platform::kControllerLabel));
    const bool is_final = std::ranges::contains(std::vector{current, refused, failed, unhealthy},
                                                workload.status.state);
    const bool is_seen =
        workload.is_status_fresh() && (!is_final || TRY(has_seen_sources(kubectl, workload)));
    wait.progress =
        is_seen ? workload.status.text() : "waiting for the controller to observe the change";
    return is_seen && is_final;
  });

  const auto text = workload.status.text();
  if (settings.graceful().stop_requested())
    return output::fail(settings.output,
                        run::Reason::interrupted,
                        "stopped waiting; the controller is not affected");
  if (!has_ended)
    return output::fail(
        settings.output,
        is_usage_error(has_ended.error()) ? run::Reason::usage_error : run::Reason::not_ready,
        has_ended.error().what);
  if (!*has_ended)
    return output::fail(settings.output,
                        run::Reason::deadline_exceeded,
                        "timed out after " + options.deadline + ": " + wait.progress);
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
