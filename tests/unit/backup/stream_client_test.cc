// SPDX-License-Identifier: Apache-2.0
#include "backup/stream_client.h"

#include "tests/support/server_process.h"

#include <doctest/doctest.h>

namespace {

// Returns how an upload fails if the server responds with this error.
base::ErrorCode upload_rejected_with(const std::string& description) {
  const support::ServerProcess server({.release = support::Release::broker()});
  net::ConnectSettings settings;
  settings.servers = {"nats://127.0.0.1:" + std::to_string(server.port())};
  auto opened = net::NatsConnection::open(settings);
  REQUIRE(opened);
  const backup::Connection connection = *std::move(opened);
  const auto response = R"({"error":{"code":500,"description":")" + description + R"("}})";
  REQUIRE(connection->subscribe("$JS.API.STREAM.RESTORE.LOGS", "", [&](const auto& request) {
    static_cast<void>(connection->publish(request.reply, response));
  }));

  backup::InboxPool inboxes;
  const auto uploaded = backup::StreamClient(connection, inboxes, "LOGS")
                            .upload(base::Json::object(), [] { return std::span<char>(); }, 1024);
  REQUIRE_FALSE(uploaded);
  return uploaded.error().code;
}

}  // namespace

TEST_SUITE("backup: stream client") {
  TEST_CASE("a stalled upload is worth another attempt, and a refused one is not") {
    CHECK(upload_rejected_with("restore failed: restore for stream 'APP > LOGS' is stalled") ==
          base::ErrorCode::timeout);
    CHECK(upload_rejected_with("stream name already in use, cannot restore") ==
          base::ErrorCode::invalid);
  }
}
