// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/cluster_snapshot.h"

#include "base/files.h"
#include "tests/support/server_config.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using base::Json;
using rehearsal::ClusterSnapshot;

namespace {

Json json(std::string_view text) {
  auto parsed = Json::parse(text);
  REQUIRE(parsed);
  return *std::move(parsed);
}

ClusterSnapshot snapshot() {
  return {
      .natsctl = "0.1.0",
      .taken = base::WallTime(std::chrono::hours(500'000)),
      .nodes =
          {{.name = "A",
            .config = support::server_config(
                "server_name: A\nauthorization { user: app, password: s3cret }\n"),
            .certificates = {{"/etc/a.pem",
                              "-----BEGIN CERTIFICATE-----\npublic\n-----END CERTIFICATE-----\n"
                              "-----BEGIN PRIVATE KEY-----\ns3cret\n-----END PRIVATE KEY-----\n"}},
            .monitoring = {{"varz",
                            json(R"({"server_id":"NA","server_name":"A","version":"2.10.27",)"
                                 R"("now":"2026-12-22T12:00:00Z","connections":1234})")},
                           {"connz",
                            json(R"({"server_id":"NA","total":17,)"
                                 R"("connections":[{"name":"orders"}]})")}},
            .os = "linux",
            .arch = "amd64",
            .free_bytes = 5'123'456'789}},
      .streams = {{.nodes = {"A"},
                   .account = "APP",
                   .config = json(R"({"name":"ORDERS","storage":"file"})"),
                   .messages = 1987,
                   .bytes = 20,
                   .consumers = {json(R"({"durable_name":"READER"})")}}}};
}

}  // namespace

TEST_SUITE_BEGIN("rehearsal: snapshots");

TEST_CASE("a snapshot file does not change with the order of responses, or with traffic") {
  const auto text_with = [](const char* routez, const char* jsz) {
    auto cluster = snapshot();
    cluster.nodes.front().monitoring["routez"] = json(routez);
    cluster.nodes.front().monitoring["jsz"] = json(jsz);
    return rehearsal::to_text(cluster);
  };
  const auto text = text_with(
      R"({"routes":[{"rid":1,"remote_id":"B"},{"rid":2,"remote_id":"C"}]})",
      R"({"stream_detail":[{"name":"X","config":{"first_seq":77},"state":{"last_seq":80}},)"
      R"({"name":"Y","consumer_detail":[{"name":"R","num_pending":3}]}]})");
  CHECK(text ==
        text_with(
            R"({"routes":[{"rid":2,"remote_id":"C"},{"rid":3,"remote_id":"B"}]})",
            R"({"stream_detail":[{"name":"Y","consumer_detail":[{"name":"R","num_pending":4}]},)"
            R"({"name":"X","config":{"first_seq":77},"state":{"last_seq":81}}]})"));
  CHECK(text.find(R"("first_seq": 77)") != std::string::npos);
}

TEST_CASE("a snapshot file contains no secrets and no clients, and reads back as the same") {
  const auto text = rehearsal::to_text(snapshot());
  CAPTURE(text);
  CHECK(text.find("public") != std::string::npos);
  for (const auto* absent : {"s3cret", "orders", "12:00:00", "1234"})
    CHECK(text.find(absent) == std::string::npos);
  const support::TempDir dir;
  const auto read = rehearsal::read_snapshot(dir.file("cluster.json", text));
  REQUIRE_MESSAGE(read, (read ? "" : read.error().what));
  CHECK(rehearsal::to_text(*read) == text);
  CHECK(read->streams.front().config["storage"].text() == "file");
  const auto now = rehearsal::monitoring_of(*read);
  REQUIRE(now.find("A"));
  REQUIRE(now.find("A")->varz);
  CHECK(now.find("A")->varz->version == "2.10.27");
}

TEST_CASE("a config in a snapshot file cannot read local variables or files") {
  const support::TempDir dir;
  dir.file("private.conf", "server_name: private\n");
  const auto read_with = [&](const std::string& line) {
    auto text = rehearsal::to_text(snapshot());
    text.insert(text.find("\"server_name: "), Json(line).dump() + ",");
    return rehearsal::read_snapshot(dir.file("cluster.json", text));
  };
  CHECK(read_with("server_tags: plain"));
  CHECK_FALSE(read_with("server_tags: $PATH"));
  CHECK_FALSE(read_with("include " + std::filesystem::relative(dir / "private.conf").string()));
}

TEST_CASE("other files and snapshots of a newer natsctl are rejected with a remedy") {
  const support::TempDir dir;
  const auto newer = rehearsal::read_snapshot(dir.file(
      "newer.json", R"({"apiVersion":"natsctl/v9","kind":"ClusterSnapshot","natsctl":"3.0.0"})"));
  REQUIRE_FALSE(newer);
  CHECK(newer.error().what.find("natsctl 3.0.0") != std::string::npos);
  CHECK(newer.error().what.find("update natsctl") != std::string::npos);
  const auto other = rehearsal::read_snapshot(dir.file("other.json", "{}"));
  REQUIRE_FALSE(other);
  CHECK(other.error().what.find("natsctl discover --snapshot") != std::string::npos);
}

TEST_SUITE_END();
