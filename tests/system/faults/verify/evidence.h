// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "run/event.h"
#include "tests/system/faults/verify/server_log.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace verify {

// Something that happened to the cluster and was not caused by natsctl: an injected fault, up to
// the end of its repair by an operator.
struct Disturbance {
  enum class Effect {
    server_down,          // killed, and later started by an operator
    server_unresponsive,  // does not run
    server_impaired,      // slow, or loses its routes; the logs show how much
    monitoring_unusable,  // a healthy server whose monitoring data is missing, late or wrong
    start_fails,          // the new release exits, hangs, or is another one than it claims
    host_unreachable,     // natsctl can neither inspect nor change the server
    gateways_cut,         // the clusters cannot reach each other; no server has a fault
  };

  Effect effect = Effect::server_down;
  std::string node;
  base::WallTime from;
  base::WallTime until;
  std::string peer = {};  // the other end, if only one route of the node is cut
};

struct Period {
  base::WallTime from;
  base::WallTime until;

  bool contains(base::WallTime time) const { return from <= time && time <= until; }
};

// A gap between the responses of a stream's leader.
struct Outage {
  std::string stream;  // "APP/ORDERS"
  Period period;
};

// What the test's own clients saw.
struct Availability {
  std::vector<Outage> outages = {};
  std::vector<Period> unobserved = {};  // the clients themselves reached no server, or did not run
};

// One natsctl process.
struct Invocation {
  std::string command = {};         // for the shell
  bool is_printed_command = false;  // by the previous process
  std::vector<run::Event> events = {};
  std::string output = {};  // stdout and stderr
  std::string log = {};     // its lines in the run's natsctl.log
  base::WallTime exited = {};
  int exit_code = 0;
  bool was_killed = false;
  base::WallTime last_fault = {};  // the last time up to its exit at which any fault was in effect
};

// A stream with three or more replicas, which no upgrade needs to take offline.
struct ReplicatedStream {
  std::string name;             // as in the servers' logs: "APP > ORDERS"
  std::set<std::string> nodes;  // of its replicas, before the first run
};

// Everything that is known about one or more runs of natsctl on one cluster.
struct Evidence {
  plan::Plan plan;
  // One journal per run, including those of competing natsctl processes.
  std::vector<std::vector<run::Event>> runs;
  std::vector<ServerProcess> processes;  // of all nodes and the temporary node; by node and time
  std::vector<Disturbance> disturbances;
  std::vector<ReplicatedStream> streams = {};
  // Execution context of server processes (user, groups, limits, environment, directory) by PID: a
  // line for each attribute.
  std::map<int, std::string> contexts = {};
  std::vector<std::string> unsynced = {};  // journal records that were not on disk when announced
  std::vector<std::string> leased_nodes = {};  // those that still have a lease after the last run
  std::vector<std::string> secrets = {};       // must not occur in journals and in
  std::map<std::string, std::string> texts = {};  // what natsctl wrote: logs and reports, by name
  std::vector<Invocation> invocations = {};
  Availability availability = {};
};

}  // namespace verify
