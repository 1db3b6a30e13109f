// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"
#include "tests/system/e2e/testbed.h"

#include <set>
#include <string>
#include <vector>

// Kills natsctl at given journal records, resumes the run and checks the final state.
namespace e2e {

// Returns the step IDs in the first journal record, without recovery steps.
std::vector<std::string> steps_of(const Testbed& testbed);

// Waits until the journal contains the start of this step, or natsctl has exited.
void wait_for_step(const Testbed& testbed, NatsctlProcess& running, const std::string& step);

// Runs the upgrade, and calls `fault` at the start of this step. natsctl is suspended meanwhile, so
// that it cannot pass the step first.
CommandOutput upgrade_with_fault(Testbed& testbed,
                                 const std::string& step,
                                 const std::function<void()>& fault);

// Returns every point at which natsctl can be killed during a successful upgrade: each record at
// each of these moments ("before", "amid", "after"; see preload/kill_at.cc), in order. Of the
// "waiting" records only the first of each start.
std::vector<std::string> kill_points_of(const std::vector<std::string>& steps,
                                        const std::vector<std::string>& moments);

// Returns `count` places in order, selected by `seed`.
std::vector<std::string> sample_of(const std::vector<std::string>& places,
                                   std::size_t count,
                                   unsigned seed);

// Returns the tutorial's upgrade with short waits.
TestbedOptions quick();

// Runs a command that is killed at the first place, resumes it until the second one, and so on.
// Fails if a place is not reached. Returns the output of the last, uninterrupted natsctl. `kinds`
// collects the event kinds at which it was killed.
CommandOutput killed_at_each(Testbed& testbed,
                             const std::vector<std::string>& words,
                             const std::vector<std::string>& places,
                             std::set<std::string>& kinds);

// Runs a command until it is killed at this place.
void run_until(Testbed& testbed, const std::vector<std::string>& words, const std::string& place);

// Makes the leases look as if their owner ran on this other host.
void move_leases_to(const Testbed& testbed, const std::string& host);

// Ends the node's server as a power failure does.
void kill_server(const Testbed& testbed, const std::string& node);

// Deletes all journals, as the loss of the laptop does, and waits until every member runs by itself.
void lose_journals(const Testbed& testbed, const TestbedOptions& options);

// Runs an upgrade, kills it `kills` times at moments selected by `seed`, and resumes it each time,
// or repeats it if its journal is gone. Returns the output of the last natsctl.
CommandOutput killed_at_any_time(
    Testbed& testbed, int kills, unsigned seed, const std::function<void()>& after_kill = [] {});

// Pauses a run by SIGINT while the temporary node is in the cluster.
void pause_with_temp_node(Testbed& testbed);

// Checks that every member runs the release, was started once with it and has routes, and that the
// temporary node is stopped.
void check_each_upgraded(const Testbed& testbed, const TestbedOptions& options);

// Checks that every member runs the release, was started once with it and is part of a full mesh;
// that the temporary node and all leases are gone; and that natsctl keeps the same files for the
// nodes as after an uninterrupted upgrade.
void check_same_end(const Testbed& testbed, const TestbedOptions& options);

}  // namespace e2e
