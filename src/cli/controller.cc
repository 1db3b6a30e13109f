// SPDX-License-Identifier: Apache-2.0

// The controller and wait commands.
#include "controller/controller.h"

#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command controller_command() {
  return {
      "controller",
      "Run the Kubernetes controller for Pod rollouts and evictions",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<controller::ControllerOptions>();
        add_kubernetes_options(app, options->kubernetes, "Options");
        auto* listen = app.add_option("--listen",
                                      options->listen,
                                      "Serve metrics on port 8080 of this address, and the webhook")
                           ->type_name("IP");
        auto* certificate = app.add_option("--webhook-cert",
                                           options->certificate,
                                           "TLS certificate for the admission webhook")
                                ->type_name("FILE")
                                ->needs(listen);
        certificate->needs(
            app.add_option("--webhook-key", options->key, "Private key for --webhook-cert")
                ->type_name("FILE")
                ->needs(certificate));
        app.add_option("--webhook-port", options->webhook_port, "Port of the webhook; default 8443")
            ->type_name("PORT")
            ->check(CLI::Range(1, 65535).description(""))
            ->needs(certificate);
        app.add_option("--leader-elect",
                       options->lease,
                       "Enable leader election using this Lease; requires $POD_NAME")
            ->type_name("NAME");
        app.add_option("--eviction-timeout",
                       options->eviction_timeout,
                       "Maximum time to delay a Pod eviction that erases no messages; default 10m")
            ->type_name("DURATION");
        return [options](const Globals& globals) {
          return controller::run_controller(globals, *options);
        };
      }};
}

Command wait_command() {
  return {
      "wait",
      "Wait for the controller to finish rolling out the Pod template",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<controller::WaitOptions>();
        app.add_option("--statefulset", options->stateful_set, "StatefulSet that runs the servers")
            ->type_name("NAME")
            ->required();
        add_kubernetes_options(app, options->kubernetes, "Options");
        app.add_option("--deadline", options->deadline, "Give up after this duration; default 1h")
            ->type_name("DURATION");
        return [options](const Globals& globals) {
          return controller::wait_for_controller(globals, *options);
        };
      }};
}

}  // namespace cli
