// SPDX-License-Identifier: Apache-2.0
#include "tests/rehearsal/recipes.h"

#include "tests/project_paths.h"
#include "tests/support/replace_part.h"

#include <cstdlib>
#include <future>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

using rehearsal::RecipeGround;
using rehearsal::RecipeOutcome;

namespace {

constexpr int kClients = 60;

// Runs all procedures concurrently on separate servers, so that load on the host affects them
// equally.
std::vector<RecipeOutcome> play_all() {
  std::vector<std::unique_ptr<RecipeGround>> grounds;
  for (const auto& recipe : rehearsal::recipes())
    grounds.push_back(std::make_unique<RecipeGround>(recipe, kClients));
  std::vector<std::future<RecipeOutcome>> playing;
  for (auto& ground : grounds)
    playing.push_back(std::async(std::launch::async, [&] { return ground->play(); }));
  std::vector<RecipeOutcome> outcomes;
  std::string errors;
  for (auto& one : playing) {
    try {
      outcomes.push_back(one.get());
    } catch (const std::exception& failed) {
      errors += std::string(failed.what()) + "\n";
    }
  }
  REQUIRE_MESSAGE(errors.empty(), errors);
  return outcomes;
}

// With RECIPES_WRITE=1, writes the table to tests/README.md.
void write_down(const std::string& table) {
  if (std::getenv("RECIPES_WRITE") == nullptr) return;  // NOLINT(concurrency-mt-unsafe)
  support::replace_part(support::in_project("tests/README.md"), "recipes", table);
}

}  // namespace

TEST_SUITE("rehearsal: recipes") {
  TEST_CASE(
      "beside what people do by hand natsctl loses no more, spreads better, and is not slower") {
    const auto outcomes = play_all();
    const auto table = rehearsal::table_of(outcomes);
    MESSAGE(table);
    const auto& natsctl = outcomes.back();
    const auto& documented = outcomes[1];
    REQUIRE(natsctl.recipe == "natsctl");
    REQUIRE(documented.recipe == "documented");
    CHECK(natsctl.traffic.handover.lost == 0);
    CHECK(natsctl.traffic.unconfirmed() == 0);
    std::int64_t most_lost = 0;
    for (const auto& other : outcomes) {
      CAPTURE(other.recipe);
      if (other.recipe != "natsctl") most_lost = std::max(most_lost, other.traffic.plain.lost);
      CHECK(natsctl.traffic.handover.lost <= other.traffic.handover.lost);
      CHECK(natsctl.max_over_mean() <= other.max_over_mean());
    }
    // A plain subscriber loses messages in transit when it is closed, and natsctl moves it once
    // more.
    CHECK(natsctl.traffic.plain.lost <= most_lost);
    CHECK(natsctl.traffic.handover_requests.failed <= documented.traffic.handover_requests.failed);
    CHECK(natsctl.took < documented.took);
    write_down(table);
  }
}
