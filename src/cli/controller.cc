// SPDX-License-Identifier: Apache-2.0

// The controller and wait commands.
#include "controller/controller.h"

#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command controller_command() {
  return {"controller",
          "Roll out templates and prepare evictions, in Kubernetes",
          [](CLI::App& app) -> Run {
            auto options = std::make_shared<controller::ControllerOptions>();
            add_kubernetes_options(app, options->kubernetes, "Options");
            auto* listen =
                app.add_option(
                       "--listen",
                       options->listen,
                       "Serve metrics on port 8080 of this address, and the webhook on 8443")
                    ->type_name("IP");
            auto* certificate = app.add_option("--webhook-cert",
                                               options->certificate,
                                               "TLS certificate of the admission webhook")
                                    ->type_name("FILE")
                                    ->needs(listen);
            certificate->needs(
                app.add_option("--webhook-key", options->key, "Private key of that certificate")
                    ->type_name("FILE")
                    ->needs(certificate));
            app.add_option("--leader-elect",
                           options->lease,
                           "Elect one of several replicas with this Lease; needs $POD_NAME")
                ->type_name("NAME");
            app.add_option("--eviction-timeout",
                           options->eviction_timeout,
                           "Hold up the eviction of a Pod for this long at most; default 10m")
                ->type_name("DURATION");
            return [options](const Globals& globals) {
              return controller::run_controller(globals, *options);
            };
          }};
}

Command wait_command() {
  return {
      "wait", "Wait until the controller has rolled out the template", [](CLI::App& app) -> Run {
        auto options = std::make_shared<controller::WaitOptions>();
        app.add_option("--statefulset", options->stateful_set, "StatefulSet of the servers")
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
