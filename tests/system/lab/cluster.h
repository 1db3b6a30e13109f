// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "tests/system/lab/lab.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <sys/types.h>

namespace lab {

// Three hosts with a cluster of Debian's nats-server 2.9 and its unit, and a natsctl that upgrades
// them to 2.10 over ssh.
class Cluster {
 public:
  Cluster();

  // Runs a program concurrently with the test, in the network of the hosts.
  CommandOutput run(const std::vector<std::string>& argv) const;
  pid_t start(const std::vector<std::string>& argv) const;
  CommandOutput natsctl(const std::vector<std::string>& words) const;
  pid_t start_natsctl(const std::vector<std::string>& words) const;
  CommandOutput end_of(pid_t program) const;
  CommandOutput output() const;  // of the last program, so far

  // Like start_natsctl(), as an ordinary user with an ssh key and nothing else. `login` is that
  // user's account on the hosts, which has sudo.
  pid_t start_as_operator(const std::string& login, const std::vector<std::string>& words) const;
  // Runs any program as that user, in the home directory, with natsctl in the PATH.
  pid_t start_program_as_operator(const std::string& login,
                                  const std::vector<std::string>& words) const;
  // Returns the words that name the cluster for such a user.
  std::vector<std::string> over_ssh(const std::string& login) const;
  // A copy of the new binary that every user can read.
  std::string shared_binary() const;

  enum class Traffic { of_natsctl, of_the_test };

  // Writes a plan with `natsctl discover`; `where` names the servers.
  CommandOutput discover(const std::vector<std::string>& where, const std::string& file) const;

  void write_discovered_plan();  // unchanged except for short gate times

  // Writes the discovered plan with short gate times and the location of the temporary node. Unless
  // the test has its own traffic, the plan has a traffic probe and always uses that node.
  void write_plan(Traffic traffic = Traffic::of_natsctl);

  std::string plan() const { return (dir_ / "plan.yaml").string(); }

  // Waits until the journal shows that this action has started on a node other than the first
  // `after` ones; returns that node's index.
  std::size_t wait_for_step(const std::string& action, std::size_t after, pid_t natsctl) const;

  void lose_state() const;  // deletes the journals

  std::size_t size() const;
  plan::Address client(std::size_t at) const;
  std::string version(std::size_t at) const;  // empty: it does not answer
  bool restarted(std::size_t at) const;       // since construction

  // How often the unit's server was started with the new release, by its journal.
  int starts(std::size_t at) const;

  std::string on(std::size_t at, const std::string& line) const;
  void cut_power(std::size_t at) const;
  void boot(std::size_t at) const;

  // Checks that every node serves the new release and was started once, unless its host rebooted,
  // and that no job or record remains.
  void check_upgraded() const;

  // Checks that the unit and the config of every host are as before, and that its program and a
  // restart have this release (I26).
  void check_consistent(const std::string& version) const;

  const Lab& hosts() const { return hosts_; }

 private:
  cluster::Sample poll_now(std::size_t at) const;

  std::string owners_files(std::size_t at) const;

  Lab hosts_;
  support::TempDir dir_;
  std::map<std::size_t, std::string> ids_;
  std::map<std::size_t, std::string> owners_files_;
};

}  // namespace lab
