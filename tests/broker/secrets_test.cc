// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/secrets.h"

#include <doctest/doctest.h>

using broker::without_secrets;

TEST_SUITE("broker: secrets in the trace") {
  TEST_CASE("passwords and tokens are not shown, however the CONNECT is written") {
    for (const char* json : {R"({"user":"a","pass":"SECRET"})",
                             R"({"user": "a", "pass" : "SECRET"})",
                             "{\"pass\"\t:\t\"SECRET\"\t,\t\"user\":\"a\"}",
                             R"({"pass":"x","pass":"SECRET","auth_token":"SECRET"})",
                             R"({"pass":"a\"SECRET","user":"\\"})",
                             R"({"PASS":"SECRET"})",
                             R"({"pa\u0073s":"SECRET"})",
                             R"({"auth_token":  "SECRET","user":"pass"})",
                             R"({"user":"a","pass":"SECRET)",
                             R"({user: a, pass: SECRET})",
                             R"({"pass":["a","SECRET"]})",
                             R"("SECRET")",
                             "SECRET"}) {
      for (const char* verb : {"CONNECT ", "connect\t", "CONNECT  "}) {
        const std::string shown = without_secrets(verb + std::string(json));
        CAPTURE(shown);
        CHECK(shown.find("SECRET") == std::string::npos);
        CHECK(shown.find("[REDACTED]") != std::string::npos);
      }
    }
  }

  TEST_CASE("other fields are traced unchanged") {
    CHECK(without_secrets(R"(CONNECT { "user": "a", "pass": "b", "n": 1 })") ==
          R"(CONNECT { "user": "a", "pass": "[REDACTED]", "n": 1 })");
    CHECK(without_secrets(R"(CONNECT {"name":"pass","lang":"go"})") ==
          R"(CONNECT {"name":"pass","lang":"go"})");
    CHECK(without_secrets("PUB pass 5") == "PUB pass 5");
  }
}
