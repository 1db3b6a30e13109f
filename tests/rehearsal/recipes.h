// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "monitor/message_ledger.h"
#include "monitor/nats_connection.h"
#include "tests/rehearsal/testbed.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace rehearsal {

// An upgrade procedure: manual, scripted, or natsctl. Starts with all members on the old release,
// and returns when the procedure considers the upgrade complete.
struct UpgradeRecipe {
  std::string name;
  std::string meaning;
  std::function<void(const Testbed&, const TestbedOptions&)> carry_out;  // throws on failure
};

const std::vector<UpgradeRecipe>& recipes();

// The measured result of a procedure.
struct RecipeOutcome {
  std::string recipe;
  std::string meaning;
  std::chrono::duration<double> took{};
  monitor::ProbeResult traffic;
  std::map<std::string, int> clients;  // final number of clients by member

  int connected() const;
  double max_over_mean() const;
};

// Three official servers with many plain clients and the traffic probe.
class RecipeGround {
 public:
  RecipeGround(const UpgradeRecipe& recipe, int clients);
  ~RecipeGround();
  RecipeGround(const RecipeGround&) = delete;
  RecipeGround& operator=(const RecipeGround&) = delete;

  // Runs the procedure under traffic. Thread-safe for different objects.
  RecipeOutcome play();

 private:
  std::map<std::string, int> clients_by_member() const;

  const UpgradeRecipe& recipe_;
  TestbedOptions options_;
  std::unique_ptr<Testbed> testbed_;
  std::vector<std::unique_ptr<monitor::NatsConnection>> clients_;
};

// Returns a Markdown table with one row per procedure.
std::string table_of(const std::vector<RecipeOutcome>& outcomes);

}  // namespace rehearsal
