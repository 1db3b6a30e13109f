// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/eventually.h"
#include "tests/support/runbook_script.h"
#include "tests/system/e2e/jetstream_client.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

namespace e2e {

// An operator who follows a runbook on any platform, and the stream ORDERS, which has too few replicas.
class RunbookOperator {
 public:
  // Runs a script with `bash -e`, and requires that it succeeds.
  using Shell = std::function<void(const std::string& script)>;

  // Two replicas are for 2.9, where scaling is unsafe, so that the runbook must leave the stream alone.
  RunbookOperator(std::vector<std::string> urls, Shell shell, int replicas = 2)
      : client(urls), urls_(std::move(urls)), shell_(std::move(shell)), replicas_(replicas) {
    client.make_stream("ORDERS", replicas_);
    client.publish_many("ORDERS.new", kFirstMessages, 10);
  }

  // Does all steps while a client publishes. Checks that a single replica becomes three while the servers
  // restart, and is on its own server afterwards. No message may be missing.
  void upgrade(const std::string& runbook) {
    const auto leader = info()["cluster"]["leader"].text();
    const auto end = runbook.find("## After the last server");
    REQUIRE(end != std::string::npos);
    Traffic traffic(urls_, "ORDERS.new");
    shell_(support::script_of_upgrade(runbook.substr(0, end)));
    CHECK(info()["config"]["num_replicas"].integer() == (replicas_ == 1 ? 3 : replicas_));
    shell_(support::script_of_setup(runbook) + support::script_of_upgrade(runbook.substr(end)));
    const int confirmed = traffic.finish();
    const auto after = info();
    CHECK(after["config"]["num_replicas"].integer() == replicas_);
    if (replicas_ == 1) CHECK(after["cluster"]["leader"].text() == leader);
    CHECK(after["state"]["messages"].integer() >= kFirstMessages + confirmed);
  }

  // Undoes the upgrade while a client publishes, with the same checks as upgrade().
  void undo(const std::string& runbook) {
    const auto end = runbook.find("## Undo: after the last server");
    REQUIRE(end != std::string::npos);
    const auto before = info();
    Traffic traffic(urls_, "ORDERS.new");
    shell_(support::script_of_undo(runbook.substr(0, end)));
    CHECK(info()["config"]["num_replicas"].integer() == (replicas_ == 1 ? 3 : replicas_));
    shell_(support::script_of_setup(runbook) + support::script_of_upgrade(runbook.substr(end)));
    const int confirmed = traffic.finish();
    const auto after = info();
    CHECK(after["config"]["num_replicas"].integer() == replicas_);
    CHECK(after["state"]["messages"].integer() >=
          before["state"]["messages"].integer() + confirmed);
  }

  // 2.9 cannot read a stream that 2.10 has written, as the runbook says.
  void go_back(const std::string& runbook, const std::string& server) {
    support::eventually("the stream is deleted", [&] {
      constexpr int kStreamNotFound = 10059;  // if the response to an earlier attempt came too late
      const auto response = client.api("STREAM.DELETE.ORDERS");
      return response["success"] == base::Json(true) ||
             response["error"]["err_code"].integer() == kStreamNotFound;
    });
    shell_(support::script_of_going_back(runbook, server));
  }

  JetStreamClient client;

 private:
  static constexpr int kFirstMessages = 20;

  base::Json info() {
    base::Json response;
    support::eventually("the stream responds", [&] {
      response = client.api("STREAM.INFO.ORDERS");
      return response["config"].is_object();
    });
    return response;
  }

  std::vector<std::string> urls_;
  Shell shell_;
  int replicas_;
};

}  // namespace e2e
