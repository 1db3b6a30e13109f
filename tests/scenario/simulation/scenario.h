// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/interrupt.h"
#include "controller/run_output.h"
#include "findings/acceptances.h"
#include "run/journal.h"
#include "tests/scenario/simulation/simulation.h"
#include "tests/support/environment.h"
#include "tests/support/temp_dir.h"

#include <list>

namespace simulation {

// Interprets the lines of a scenario (../README.md) in a simulation. Expectations and invariants are doctest
// assertions. It changes the working directory and variables of the process, so there is only one at a time.
class Scenario {
 public:
  static constexpr int kKilled = 137;

  struct Outcome {
    int exit_code = 0;
    std::string output = {};
    std::vector<std::string> steps = {};  // that it has started
    base::nanoseconds duration{};
  };

  Scenario();
  ~Scenario();

  // Executes lines, and returns them with the output of each command after it.
  std::string play(const std::string& text);

  const Outcome& last() const { return last_; }  // of the last command

  World& world() { return simulation_.world; }

 private:
  using Words = std::vector<std::string>;

  // directives.cc
  void execute(const Words& words);
  void create_cluster(const Words& words);
  bool change_file(const Words& words);
  void affect_server(Host& host, const Words& words);
  bool holds(const Words& words);

  // workload.cc
  bool change_workload(const Words& words);
  void add_client(const Words& words);
  void add_stream(const Words& words);

  // check_summary.cc
  void check_outages();
  void check_other_outputs();
  void check_responses();

  // scenario.cc
  void run_command(const Words& words);
  void run_suggestion(const std::string& part);
  void kill_natsctl();
  void follow_journals();
  void execute_triggers(const std::string& step);
  void check_stop(const Host& host);
  void check_quorum_without(const Host& host);
  void check_evidence_against(const Host& host);
  void note_exit(const Host& host);
  void check_no_change_after_crash(const Host& host, std::size_t steps_before_crash);
  void check_reported_faults();
  void check_end(const Words& command, int changes);
  std::string normalized(std::string text) const;

  const fs::path outer_directory_ = fs::current_path();
  std::list<support::ScopedVariable> variables_;
  support::TempDir directory_;
  Simulation simulation_;
  std::multimap<std::string, Words> triggers_;  // by step
  std::map<fs::path, run::JournalReader> journals_;
  std::map<std::string, int> replicas_;  // by stream, as created
  int open_steps_ = 0;
  controller::RunOutput controller_view_;
  findings::Acceptances accepted_;  // by the operator, in any command
  bool is_reversal_requested_ =
      false;  // the operator has asked for an abort, rollback or downgrade
  std::optional<base::Interrupt> interrupt_;  // of the command that runs
  std::list<base::Thread> other_commands_;    // that run at the same time
  Outcome last_;
  std::vector<run::Event> events_;  // of the last command, without the samples

  // The exits during the run of the current command that natsctl has not requested.
  struct ExitDuringRun {
    std::string host;
    bool is_crash = false;
    bool was_changed = false;  // the server had the new version or config
    std::size_t steps = 0;     // that had been started
  };

  std::vector<ExitDuringRun> exits_;
  std::string first_version_;  // of the cluster
  bool is_in_hook_ = false;
};

// Splits at spaces outside of single quotes. Within those, \n is a line feed.
std::vector<std::string> split_words(const std::string& line);

// Returns the value of the word KEY=VALUE.
std::string option(const std::vector<std::string>& words,
                   const std::string& key,
                   const std::string& otherwise = {});

}  // namespace simulation
