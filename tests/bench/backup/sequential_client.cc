// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/backup/sequential_client.h"

#include "base/files.h"

#include <fstream>
#include <future>

#include <doctest/doctest.h>

namespace bench {

namespace fs = std::filesystem;
using base::Json;

namespace {

constexpr auto kPatience = std::chrono::minutes(10);

struct Download {
  std::ofstream file;
  std::promise<void> finished;
};

}  // namespace

void back_up_sequentially(backup_test::AccountClient& client, const fs::path& root) {
  auto& connection = client.connection();
  for (const auto& name : client.api("STREAM.NAMES")["streams"].texts()) {
    fs::create_directories(root / name);
    const auto download = std::make_shared<Download>();
    download->file.open(root / name / "stream.tar.s2", std::ios::binary);
    const auto inbox = connection.new_inbox();
    REQUIRE(connection.subscribe(inbox, "", [&connection, download](const net::Message& chunk) {
      download->file << chunk.data;
      if (!chunk.reply.empty()) static_cast<void>(connection.publish(chunk.reply, ""));
      if (chunk.data.empty()) download->finished.set_value();
    }));
    const auto response =
        client.api("STREAM.SNAPSHOT." + name, Json::object({{"deliver_subject", inbox}}).dump());
    REQUIRE(download->finished.get_future().wait_for(kPatience) == std::future_status::ready);
    download->file.close();
    std::ofstream(root / name / "backup.json")
        << Json::object({{"config", response["config"]}, {"state", response["state"]}}).dump();
  }
}

void restore_sequentially(backup_test::AccountClient& client, const fs::path& root) {
  std::string chunk(64 * 1024, '\0');
  for (const auto& entry : fs::directory_iterator(root)) {
    const auto response = client.api("STREAM.RESTORE." + entry.path().filename().string(),
                                     base::read_or_empty(entry.path() / "backup.json"));
    const auto subject = response["deliver_subject"].text();
    REQUIRE_MESSAGE(!subject.empty(), response.dump());
    std::ifstream file(entry.path() / "stream.tar.s2", std::ios::binary);
    for (std::size_t size = 1; size > 0;) {
      size = static_cast<std::size_t>(file.read(chunk.data(), std::ssize(chunk)).gcount());
      // The subscription of the receiving server may not have reached ours yet.
      auto sent = client.connection().request(subject, {chunk.data(), size}, kPatience);
      for (int attempt = 0; !sent && attempt < 1000; ++attempt)
        sent = client.connection().request(subject, {chunk.data(), size}, kPatience);
      REQUIRE(sent);
    }
  }
}

}  // namespace bench
