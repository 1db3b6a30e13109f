// SPDX-License-Identifier: Apache-2.0
#include "canary/api_call.h"

#include "base/json.h"

#include <doctest/doctest.h>

namespace {

using base::Json;

std::optional<canary::ApiCall> parse(const std::string& subject,
                                     const std::string& response,
                                     const std::string& client = "orders-17",
                                     const std::string& kind = "Client") {
  return canary::parse_api_advisory(
      "APP",
      Json::object({{"timestamp", "2027-01-01T12:00:00Z"},
                    {"server", "A"},
                    {"subject", "$JS.API." + subject},
                    {"client", Json::object({{"name", client}, {"kind", kind}})},
                    {"response", response}})
          .dump());
}

}  // namespace

TEST_SUITE("canary: API advisories") {
  TEST_CASE("requests are grouped by application, operation and stream") {
    using Kind = canary::RequestKind;
    CHECK((parse("INFO", "{}")->kind == Kind{"APP", "orders-*", "INFO", ""}));
    CHECK((parse("CONSUMER.CREATE.S.x7.a.b", "{}")->kind ==
           Kind{"APP", "orders-*", "CONSUMER.CREATE", "S"}));
    CHECK((parse("CONSUMER.DURABLE.CREATE.S.W", "{}")->kind ==
           Kind{"APP", "orders-*", "CONSUMER.DURABLE.CREATE", "S"}));
  }

  TEST_CASE("a response without an error code is a success, and is not parsed") {
    const auto call = parse("STREAM.INFO.S", "not JSON");
    REQUIRE(call);
    CHECK(call->error_code == 0);
  }

  TEST_CASE("an error keeps its code and a printable description") {
    const auto call = parse(
        "STREAM.INFO.S", R"({"error":{"code":400,"err_code":10025,"description":"bad\u001b[2J"}})");
    CHECK(call->error_code == 10025);
    CHECK(call->error.find('\x1b') == std::string::npos);
    CHECK(parse("STREAM.INFO.S", R"({"mirror":{"error":{"err_code":10025}}})")->error_code == 0);
  }

  TEST_CASE("ordinary errors, internal requests and malformed messages are ignored") {
    CHECK_FALSE(parse("STREAM.INFO.S", R"({"error":{"code":404,"err_code":10059}})"));
    CHECK_FALSE(parse("STREAM.INFO.S", R"({"error":{"code":503,"err_code":10008}})"));
    CHECK_FALSE(parse("STREAM.INFO.S", "{}", "natsctl requests"));
    CHECK_FALSE(parse("CONSUMER.CREATE.S", "{}", "", "JetStream"));
    for (const auto* text : {"", "[]", R"({"subject":7})"})
      CHECK_FALSE(canary::parse_api_advisory("APP", text));
  }
}
