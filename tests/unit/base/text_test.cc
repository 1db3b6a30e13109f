// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"

#include "base/first_few.h"
#include "base/printable.h"
#include "base/yaml_writer.h"

#include <doctest/doctest.h>

TEST_SUITE("base: text") {
  TEST_CASE("split keeps empty parts, and join reverses it") {
    for (const auto* text : {"", "a", "a,b", ",", "a,,b,"}) {
      CHECK(base::join(base::split(text, ','), ",") == text);
    }
    CHECK(base::split("a,,b", ',') == std::vector<std::string>{"a", "", "b"});
    CHECK(base::split("", ',').size() == 1);
  }

  TEST_CASE("trim removes whitespace only from both ends") {
    CHECK(base::trim("  a b\t\r\n") == "a b");
    CHECK(base::trim(" \n") == "");
  }

  TEST_CASE("a number must span the whole text, and the error quotes the text") {
    CHECK(*base::parse_int("-12") == -12);
    for (const auto* text : {"", "12a", " 1", "1.5", "99999999999999999999"}) {
      const auto number = base::parse_int(text);
      REQUIRE_FALSE(number);
      CHECK(number.error().what.find(std::string("'") + text + "'") != std::string::npos);
    }
    CHECK(*base::parse_float("1.5") == 1.5);
    CHECK_FALSE(base::parse_float("1.5x"));
  }

  TEST_CASE("case-insensitive comparison applies only to ASCII letters") {
    CHECK(base::equals_ignoring_case("SuB", "sUb"));
    CHECK_FALSE(base::equals_ignoring_case("sub", "subs"));
    CHECK(base::lower("ÄB") == "Äb");
  }

  TEST_CASE("nearest suggests a similar word or nothing") {
    const std::vector<std::string> known = {"client", "route", "monitor"};
    CHECK(base::nearest("clinet", known) == "client");
    CHECK(base::nearest("Routes", known) == "route");
    CHECK(base::nearest("executor", known) == "");
    CHECK(base::nearest("x", {}) == "");
  }

  TEST_CASE("a long list is shortened to its first names and a count") {
    CHECK(base::first_few({"a", "b"}, 3) == "a, b");
    CHECK(base::first_few({"a", "b", "c", "d"}, 2) == "a, b and 2 more");
    CHECK(base::first_few({"a", "b"}, 5, 9) == "a, b and 7 more");  // only the first are known
    CHECK(base::first_few({}, 3) == "");
  }

  TEST_CASE("unprintable characters are escaped as in Go") {
    CHECK(base::quoted("a\r\n\"\\\x01\x7fé") == R"("a\r\n\"\\\x01\x7fé")");
  }

  TEST_CASE("a count of one uses the singular") {
    CHECK(base::count_of(1, "node") == "1 node");
    CHECK(base::count_of(0, "node") == "0 nodes");
  }

  TEST_CASE("control characters are escaped in any encoding, and other text is kept") {
    CHECK(base::printable("\r\xc2\x9b\x9b\xe2\x80\xa8") == "\\u000d\\u009b\\u009b\\u2028");
    CHECK(base::printable("Ü → ✅\t\n") == "Ü → ✅\t\n");
    CHECK(base::markdown_text("![a](b)|<i>\n") == R"(!\[a](b)\|\<i><br>)");
    CHECK(base::to_yaml(base::Json::object({{"a", 1}}), {{"a", "x\rb: 2"}}) ==
          "# x\\u000db: 2\na: 1\n");
  }
}
