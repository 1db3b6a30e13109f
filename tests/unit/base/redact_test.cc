// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include <doctest/doctest.h>

TEST_SUITE("base: redact") {
  TEST_CASE("a command line without secrets is unchanged") {
    CHECK(base::redacted_line({"kubectl", "get", "pods", "-l", "app=nats", "-o", "json"}) ==
          "kubectl get pods -l app=nats -o json");
  }

  TEST_CASE("all secrets in a command line are redacted") {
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

  TEST_CASE("secrets in server output are redacted") {
    for (const auto* line :
         {R"(a.conf:4:9: error parsing route url ["nats://route:sesame/k+9w=@127.0.0.1:6222"])",
          R"(parse "nats://r:sesame/x@h:1": invalid port ":sesame" after host)",
          R"(routes nats://a:open sesame@h:1, nats://b:sesame@h:2)",
          "variable reference for 'sesame' on line 7 can not be found",
          "variable reference for 'A_B' on line 1 could not be parsed: 'sesame'",
          "[ERR] config reload not supported for JetStreamKey: old=sesame, new=sesame2",
          R"([TRC] <<- [CONNECT {"auth_token":"sesame"}])",
          R"([ERR] authentication error - Token "sesame")",
          "ready\ncould not fetch https://host/jwt?token=sesame: EOF"})
      CHECK_MESSAGE(base::redacted_output(line).find("sesame") == std::string::npos, line);
  }

  TEST_CASE("server output without secrets is unchanged") {
    for (const auto* line : {R"(a.conf:3:1: unknown field "max_playload")",
                             "variable reference for 'NATS_PASSWORD' on line 7 can not be found",
                             "[ERR] Error trying to connect to route nats://h2:6222: refused"})
      CHECK(base::redacted_output(line) == line);
  }

  TEST_CASE("a URL keeps its host and path") {
    CHECK(base::redacted_url("https://ann:a/b@c@host/a?sig=1") == "https://...@host/a?...");
  }
}
