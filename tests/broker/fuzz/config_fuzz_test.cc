// SPDX-License-Identifier: Apache-2.0
#include "base/limits.h"
#include "nats/config_parser.h"
#include "nats/config_writer.h"
#include "tests/broker/fuzz/fuzz.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

base::Result<nats::ConfigValue> parse(std::string_view text) {
  return nats::parse_config(text,
                            "/nowhere/a.conf",
                            [](const std::string&) -> std::optional<std::string> { return "v"; });
}

std::size_t count_values(const nats::ConfigValue& value, std::size_t depth) {
  if (depth > base::limits::kConfigDepth.value) FAIL("nested too deeply");
  std::size_t count = 0;
  for (const auto& item : value.items())
    count += 1 + count_values(item, depth + 1);
  for (const auto& field : value.fields())
    count += 1 + count_values(field.value, depth + 1);
  return count;
}

}  // namespace

TEST_SUITE("fuzz: config") {
  TEST_CASE("a config is rejected, or stays within the limits on expansion") {
    std::string doubling = "a0: 1\n";
    for (int i = 1; i < 24; ++i)
      doubling += fmt::format("a{0}: [$a{1}, {{ k: $a{1} }}]\n", i, i - 1);
    const auto deep = std::string(99, '[') + "$a" + std::string(99, ']');
    const fuzz::Target target = {
        "expansion",
        {doubling, "a: 1\na: " + deep + "\na: " + deep + "\n", "include a\nb { include a }\n"},
        {"$a", "$a9", ", $a12", "[[[", "]]]", "\ninclude a\n", "\na: [$a, $a]\n"}};
    fuzz::run_long(target, [](std::string_view input) {
      CAPTURE(input);
      // The config includes itself, if it includes anything.
      const auto config = nats::parse_config(
          input,
          "/nowhere/a.conf",
          [](const std::string&) { return std::nullopt; },
          [&](const std::filesystem::path&) { return std::string(input); });
      if (config && count_values(*config, 0) > base::limits::kConfigValues.value)
        FAIL("too many values");
    });
  }

  TEST_CASE("a config is rejected with a location, or round-trips") {
    const fuzz::Target target = {
        "conf",
        {"port: 4222\nhost = \"a\"\nserver_name n1\n",
         "cluster { name: c, listen: 127.0.0.1:6222, routes: [ nats://a:1, nats://b:2 ] }\n",
         "{\"a\": [1, 2.5, true, null, \"x\\ty\"], \"b\": {\"c\": -7k}}",
         "A: 5GB\nB: $A\nC: $HOME\nauthorization { users = [ {user: u, password: \"$2a$11$x\"} ] "
         "}\n",
         "# words\nping_interval: \"2m\" // more\nd: 2016-05-04T11:13:05Z\nblock (\n raw text\n "
         ")\n"},
        {"{",
         "}",
         "[",
         "]",
         "(",
         ")",
         "\"",
         "'",
         "\\",
         "\\x4",
         "$",
         "$A",
         ":",
         "=",
         ",",
         ";",
         "#",
         "//",
         "\n",
         "include ",
         "include \"b\"\n",
         "true",
         "off",
         "-",
         "1e9",
         "9223372036854775808",
         "10k",
         "1.",
         ".5",
         "\xff",
         std::string(1, '\0')}};
    fuzz::run_long(target, [](std::string_view input) {
      const auto value = parse(input);
      if (!value) {
        if (value.error().what.empty()) FAIL("no reason: " << std::string(input));
        return;
      }
      if (!value->is(nats::ConfigValue::Kind::map)) return;
      const auto written = nats::write_config(*value);
      const auto again = parse(written);
      if (!again)
        FAIL(again.error().what << " in\n" << written << "made of\n" << std::string(input));
      if (nats::write_config(*again) != written)
        FAIL("reads back otherwise:\n" << written << "made of\n" << std::string(input));
    });
  }
}
