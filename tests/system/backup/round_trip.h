// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"

#include <map>
#include <regex>

#include <doctest/doctest.h>

// The test of backup and restore that each platform runs.
namespace backup_test {

// natsctl gets no credentials for this account, so it needs its temporary node.
inline constexpr const char* kShopAccount =
    "accounts { SHOP { jetstream: enabled, users: [ { user: shop, password: pw } ] } }\n";

// Backs up two streams, deletes them, and restores them. `url` has no credentials. `natsctl` adds the
// options that name the cluster to its arguments, runs it, and returns `exit_code` and `text`.
void check_round_trip(const std::string& url, const auto& natsctl) {
  constexpr int kMessages = 2000;
  const std::map<std::string, int> streams = {{"LOGS", 1}, {"ORDERS", 3}};
  e2e::JetStreamClient client({"nats://shop:pw@" + url.substr(url.find("//") + 2)});
  for (const auto& [name, replicas] : streams) {
    client.make_stream(name, replicas);
    REQUIRE(client.publish_many(name + ".new", kMessages, 10'000) == kMessages);
    client.make_consumer(name, "READER");
    client.work(name, "READER", 20, 10);
  }

  const auto saved = natsctl({"backup", "--dir", "backups"});
  REQUIRE_MESSAGE(saved.exit_code == 0, saved.text);
  CHECK_MESSAGE(saved.text.contains("adding a temporary node"), saved.text);
  std::smatch directory;
  REQUIRE(std::regex_search(saved.text, directory, std::regex("2 consumers in (\\S+)")));
  support::eventually("the streams are deleted", [&] {
    for (const auto& [name, replicas] : streams)
      client.api("STREAM.DELETE." + name);
    return client.api("STREAM.NAMES")["total"] == base::Json(0);
  });

  const auto restored = natsctl({"restore", "--yes", "--from", directory[1]});
  REQUIRE_MESSAGE(restored.exit_code == 0, restored.text);
  for (const auto& [name, replicas] : streams) {
    CAPTURE(name);
    CHECK(client.state(name)["messages"].integer() == kMessages);
    CHECK(client.api("CONSUMER.INFO." + name + ".READER")["ack_floor"]["stream_seq"].integer() ==
          10);
  }
}

}  // namespace backup_test
