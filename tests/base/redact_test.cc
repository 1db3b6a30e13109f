// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <doctest/doctest.h>

TEST_SUITE("base: redact") {
  TEST_CASE("a command line without secrets stays as it is") {
    CHECK(base::redacted_line({"kubectl", "get", "pods", "-l", "app=nats", "-o", "json"}) ==
          "kubectl get pods -l app=nats -o json");
  }

  TEST_CASE("no secret of a command line remains") {
    const std::vector<std::vector<std::string>> lines = {
        {"nats-server", "--user", "ann", "--pass", "sesame"},
        {"nats-server", "-pass=sesame"},
        {"nats-server", "--auth", "sesame"},
        {"nats-server", "--routes", "nats://a:sesame@h1:6222,nats://b:sesame@h2:6222"},
        {"nats-server", "--routes=nats://sesame@h1:6222"},
        {"curl", "https://host/file?sig=sesame"},
        {"env", "NATS_PASSWORD=sesame", "nats"},
        {"sh", "-c", "echo sesame"},
        {"kubectl", "patch", "-p", R"({"data":"sesame"})"}};
    for (const auto& words : lines) {
      const auto line = base::redacted_line(words);
      CAPTURE(line);
      CHECK(line.starts_with(words.front()));
      CHECK(line.find("sesame") == std::string::npos);
    }
  }

  TEST_CASE("a URL keeps its host and path") {
    CHECK(base::redacted_url("https://ann:a/b@c@host/a?sig=1") == "https://...@host/a?...");
  }
}
