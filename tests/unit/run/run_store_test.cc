// SPDX-License-Identifier: Apache-2.0
#include "run/run_store.h"

#include "tests/support/fake_clock.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

TEST_SUITE_BEGIN("run: store");

class StoreFixture {
 protected:
  std::string add(const std::string& cluster) { return *store_.add(cluster, clock_.wall()); }

  support::TempDir dir_;
  support::FakeClock clock_;
  run::RunStore store_{dir_.path()};
};

TEST_CASE_FIXTURE(StoreFixture,
                  "a run ID has the time and the cluster, and the newest sorts last") {
  const auto begins = [](const std::string& run, const std::string& with) {
    CAPTURE(run);
    CHECK(run.rfind(with, 0) == 0);
  };
  begins(add("demo"), "20260101-000000-demo-");
  begins(add("demo"), "20260101-000001-demo-");
  begins(add("../my cluster!"), "20260101-000002-my-cluster-");
  const auto last = add("");
  begins(last, "20260101-000003-cluster-");
  CHECK(store_.runs().size() == 4);
  CHECK(*store_.find("") == last);
}

TEST_CASE_FIXTURE(StoreFixture, "runs started on two hosts in the same second have different IDs") {
  const support::TempDir elsewhere;
  CHECK(add("demo") != *run::RunStore(elsewhere.path()).add("demo", clock_.wall()));
}

TEST_CASE_FIXTURE(StoreFixture,
                  "a run is found by a unique part of its ID, and the default is the newest run") {
  const auto first = add("alpha");
  clock_.advance(std::chrono::minutes(1));
  const auto second = add("beta");
  CHECK(*store_.find("") == second);
  CHECK(*store_.find("alpha") == first);
  CHECK(*store_.find(first) == first);
  CHECK_FALSE(store_.find("2026"));
  CHECK_FALSE(store_.find("gamma"));
}

TEST_CASE_FIXTURE(StoreFixture, "the state lock is exclusive, and the error names its holder") {
  {
    const auto mine = store_.lock("shop", {.description = "natsctl upgrade", .run = "run-1"});
    REQUIRE(mine);
    const auto other = store_.lock("shop", {.description = "natsctl resume", .run = "run-2"});
    REQUIRE_FALSE(other);
    CHECK(other.error().code == base::ErrorCode::refused);
    CHECK(other.error().what.find("natsctl upgrade") != std::string::npos);
    CHECK(store_.holder_of_cluster("shop").value().run == "run-1");
  }
  CHECK_FALSE(store_.holder_of_cluster("shop"));
  CHECK_FALSE(store_.is_active("run-1"));
  CHECK(store_.lock("shop", {.description = "natsctl resume", .run = "run-2"}));
}

TEST_CASE_FIXTURE(StoreFixture, "runs on different clusters are active at the same time") {
  const auto shop =
      store_.lock("shop", {.description = "natsctl upgrade", .run = "run-with-a-long-id"});
  const auto bank = store_.lock("bank", {.description = "natsctl restart", .run = "run-2"});
  REQUIRE(shop);
  REQUIRE(bank);
  REQUIRE(shop->name_holder({.description = "natsctl upgrade", .run = "run-1"}));
  CHECK(store_.active_runs() == std::vector<std::string>{"run-1", "run-2"});
  CHECK(store_.holder_of_run("run-2").value().description == "natsctl restart");
  CHECK_FALSE(store_.is_active("run-3"));
}

TEST_CASE_FIXTURE(StoreFixture, "an unusable lock file is not blamed on another process") {
  REQUIRE(store_.lock("shop", {}));
  const auto file = std::filesystem::directory_iterator(dir_ / "locks")->path();
  std::filesystem::remove(file);
  std::filesystem::create_directory(file);
  const auto lock = store_.lock("shop", {.description = "natsctl upgrade", .run = "run-1"});
  REQUIRE_FALSE(lock);
  CHECK(lock.error().code == base::ErrorCode::io);
  CHECK(lock.error().what.find("is a directory") != std::string::npos);
}

TEST_CASE_FIXTURE(StoreFixture, "a control request is stored, read and cleared") {
  const auto run = add("demo");
  CHECK_FALSE(store_.pending_request(run));
  REQUIRE(store_.write_request(run, run::ControlRequest::pause, "alice@laptop"));
  CHECK(store_.pending_request(run).value().request == run::ControlRequest::pause);
  REQUIRE(store_.write_request(run, run::ControlRequest::rollback, "bob@desk"));
  REQUIRE(store_.write_approval(run, 17, "carol@home"));
  CHECK(store_.pending_request(run).value().request == run::ControlRequest::rollback);
  CHECK(store_.pending_request(run).value().by == "bob@desk");
  CHECK(store_.pending_approval(run, 17).value().by == "carol@home");
  CHECK_FALSE(store_.pending_approval(run, 18));
  store_.clear_request(run);
  CHECK_FALSE(store_.pending_request(run));
}

TEST_SUITE_END();
