// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/injected.h"
#include "base/process.h"
#include "net/network.h"
#include "output/console.h"
#include "parity/test_target.h"
#include "platform/hosts.h"

namespace cli {

// All external dependencies of a command except the local file system. Scenario tests
// (tests/scenario) inject a simulated environment to run whole commands in-process, in virtual
// time.
struct Environment {
  base::Clock& clock;
  base::Commands& commands;  // runs local commands
  net::Network& network;     // monitoring and NATS requests
  platform::Hosts& hosts;    // executors and the Kubernetes API
  parity::Tester& tester;    // the test of the target
  output::Console& console;
};

// Installs an Environment process-wide for the lifetime of this object.
class EnvironmentScope {
 public:
  explicit EnvironmentScope(const Environment& environment)
      : clock_(environment.clock),
        commands_(environment.commands),
        network_(environment.network),
        hosts_(environment.hosts),
        tester_(environment.tester),
        console_(environment.console) {}

 private:
  base::Injected<base::Clock> clock_;
  base::Injected<base::Commands> commands_;
  base::Injected<net::Network> network_;
  base::Injected<platform::Hosts> hosts_;
  base::Injected<parity::Tester> tester_;
  base::Injected<output::Console> console_;
};

}  // namespace cli
