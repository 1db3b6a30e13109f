// SPDX-License-Identifier: Apache-2.0

// The lease at the moment of a change, with the real host script and a record on this host.
#include "base/lease_check.h"

#include "base/files.h"
#include "net/changing_requests.h"
#include "platform/local_records.h"
#include "platform/platform.h"
#include "run/leases.h"
#include "tests/support/fake_clock.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

// Both operators are in this process. The colleague's leases end at once, so that the sleeper's
// commands cannot carry them.
struct Sleeper {
  Sleeper() {
    plan.nodes = {{.name = "A", .client = {"127.0.0.1", support::free_port()}}};
    plan.nodes.front().executor.dir = dir / "A";
    executors["A"] = platform::make_executor(plan.nodes.front());
    leases.emplace(plan, executors, clock, options_of("sleeper"));
    REQUIRE(leases->hold({.record = run::RunRecord{.run = "sleeper"}}));
    REQUIRE(leases->hold({.record = run::RunRecord{.run = "sleeper"}, .is_recorded = true}));
  }

  ~Sleeper() { platform::remove_local_records(plan.nodes.front().client.port); }

  Sleeper(const Sleeper&) = delete;
  Sleeper& operator=(const Sleeper&) = delete;

  static run::LeaseOptions options_of(const std::string& name) {
    return {.self = {.run = name, .user = name, .host = name}, .take_over = true};
  }

  void take_over_and_finish() {
    run::Leases colleague(plan, executors, clock, options_of("colleague"));
    const auto found = colleague.read();
    REQUIRE(found);
    REQUIRE(colleague.hold({run::RunRecord{.run = "colleague"}, false, found->record}));
    colleague.release(std::nullopt);
  }

  base::Result<void> write() const { return executors.at("A")->write_file(file, "text", false); }

  support::TempDir dir;
  std::filesystem::path file = dir / "A/file";
  support::FakeClock clock;
  plan::Plan plan;
  platform::Executors executors;
  std::optional<run::Leases> leases;
};

}  // namespace

TEST_SUITE("run: the lease at a change") {
  TEST_CASE_FIXTURE(Sleeper, "a host applies a command of the run that holds the lease") {
    CHECK(write());
    CHECK(base::read_or_empty(file) == "text");
    clock.advance(std::chrono::hours(1));
    CHECK(base::confirm_lease());
  }

  TEST_CASE_FIXTURE(Sleeper, "a host refuses a command after a takeover that natsctl has missed") {
    take_over_and_finish();
    REQUIRE(base::confirm_lease());  // no time has passed
    CHECK_FALSE(write());
    CHECK_FALSE(std::filesystem::exists(file));
    CHECK(leases->conflict().value_or(run::Conflict()).reason == run::Reason::superseded);
    CHECK(executors.at("A")->facts());
  }

  TEST_CASE_FIXTURE(Sleeper, "a request is refused after a takeover during a sleep") {
    take_over_and_finish();
    clock.advance(base::kMaxLeaseAgeAtChange);
    const auto confirmed = base::confirm_lease();
    REQUIRE_FALSE(confirmed);
    CHECK(confirmed.error().code == base::ErrorCode::refused);
  }

  TEST_CASE_FIXTURE(Sleeper, "a lost copy of the lease is restored, and the command is applied") {
    REQUIRE(leases->hold({}));
    platform::remove_local_records(plan.nodes.front().client.port);
    CHECK(write());
    CHECK_FALSE(leases->conflict());
  }

  TEST_CASE("only the NATS requests that change something need the lease") {
    for (const auto* subject : {"$JS.API.STREAM.UPDATE.ORDERS",
                                "$JS.API.CONSUMER.LEADER.STEPDOWN.ORDERS.WORKER",
                                "$JS.API.ACCOUNT.STREAM.MOVE.APP.ORDERS",
                                "$JS.API.SERVER.REMOVE",
                                "$SYS.REQ.SERVER.NABC.KICK"})
      CHECK_MESSAGE(net::is_changing_request(subject), subject);
    for (const auto* subject :
         {"$JS.API.STREAM.INFO.ORDERS", "$SYS.REQ.SERVER.NABC.VARZ", "orders.CREATE"})
      CHECK_FALSE_MESSAGE(net::is_changing_request(subject), subject);
  }
}
