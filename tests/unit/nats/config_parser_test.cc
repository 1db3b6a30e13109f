// SPDX-License-Identifier: Apache-2.0
#include "nats/config_parser.h"

#include <cstdlib>
#include <fstream>

#include <doctest/doctest.h>

using nats::ConfigValue;
using Kind = nats::ConfigValue::Kind;

namespace {

const nats::Environment kNoEnvironment = [](const std::string&) { return std::nullopt; };

// Parses a valid text.
ConfigValue tree(const std::string& text, const nats::Environment& env = kNoEnvironment) {
  auto parsed = nats::parse_config(text, "t.conf", env);
  INFO(text);
  if (!parsed) FAIL_CHECK(parsed.error().what);
  return parsed ? *parsed : ConfigValue();
}

// Returns the error of an invalid text.
std::string error(const std::string& text, const nats::Environment& env = kNoEnvironment) {
  auto parsed = nats::parse_config(text, "t.conf", env);
  return parsed ? "no mistake" : parsed.error().what;
}

std::int64_t number(const std::string& text) {
  const ConfigValue config = tree("x: " + text + "\n");
  CAPTURE(text);
  REQUIRE(config.find("x"));
  CHECK(config.find("x")->is(Kind::integer));
  return config.find("x")->as_integer();
}

std::string text_of(const std::string& text) {
  const ConfigValue config = tree("x: " + text + "\n");
  CAPTURE(text);
  REQUIRE(config.find("x"));
  CHECK(config.find("x")->is(Kind::text));
  return config.find("x")->as_text();
}

// A temporary directory with files to include.
struct Directory {
  Directory() {
    char name[] = "/tmp/conf_test_XXXXXX";
    path = mkdtemp(name);
  }

  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  ~Directory() { std::filesystem::remove_all(path); }

  std::filesystem::path file(const std::string& name, const std::string& text) const {
    std::filesystem::create_directories((path / name).parent_path());
    std::ofstream(path / name) << text;
    return path / name;
  }

  std::filesystem::path path;
};

}  // namespace

TEST_SUITE("nats: config parser") {
  TEST_CASE("a key and its value are separated by '=', ':' or a blank") {
    for (const char* text : {"a = 1",
                             "a: 1",
                             "a 1",
                             "a:1",
                             "a=1",
                             "a\n1",
                             "{a: 1}",
                             "{\"a\": 1}",
                             "'a' 1;",
                             "a: 1, ",
                             "a: 1 # c",
                             "# c\na: 1 // c",
                             "{\n a: 1\n}\n"}) {
      CHECK(tree(text) == tree("a: 1"));
    }
    CHECK(tree("a: 1, b: 2; c: 3\nd 4").fields().size() == 4);
  }

  TEST_CASE("whole numbers may carry a unit") {
    CHECK(number("0") == 0);
    CHECK(number("-17") == -17);
    CHECK(number("2k") == 2000);
    CHECK(number("2KB") == 2048);
    CHECK(number("2ki") == 2048);
    CHECK(number("2KiB") == 2048);
    CHECK(number("64MB") == 67108864);
    CHECK(number("1m") == 1000000);
    CHECK(number("1g") == 1000000000);
    CHECK(number("1TiB") == 1099511627776);
    CHECK(number("1e") == 1000000000000000000);
  }

  TEST_CASE("a non-numeric value that starts with a digit is a string") {
    for (const char* text :
         {"2s", "1m30s", "127.0.0.1:4222", "1.2.3", "10.0.0.1", "5x-y", "1kbb"}) {
      CHECK(text_of(text) == text);
    }
  }

  TEST_CASE("floats, booleans and dates have their own types") {
    const ConfigValue config =
        tree("a: 1.5, b: on, c: FALSE, d: 2020-01-02T03:04:05Z, e: -0.25, f: Yes");
    CHECK(config.find("a")->as_real() == 1.5);
    CHECK(config.find("b")->as_boolean());
    CHECK(config.find("c")->is(Kind::boolean));
    CHECK_FALSE(config.find("c")->as_boolean());
    CHECK(config.find("d")->is(Kind::time));
    CHECK(config.find("e")->as_real() == -0.25);
    CHECK(config.find("f")->as_boolean());
    CHECK(text_of("'true'") == "true");
  }

  TEST_CASE("a string may be unquoted, quoted, escaped or a block") {
    CHECK(text_of("abc.>") == "abc.>");
    CHECK(text_of("nats://a:b@c:1#d//e") == "nats://a:b@c:1#d//e");
    CHECK(text_of("'a\\n\"b'") == "a\\n\"b");
    CHECK(text_of("\"a\\t\\x41\\\"\\\\\"") == "a\tA\"\\");
    CHECK(text_of("a\\x41") == "aA");
    CHECK(text_of("(\nline (1)\n  line 2\n)") == "\nline (1)\n  line 2\n");
    CHECK(text_of("$2a$11$abc") == "$2a$11$abc");
  }

  TEST_CASE("lists and maps nest, with commas or lines between") {
    const ConfigValue config = tree(R"(
      users = [
        {user: a, pass: b}
        {user: c, permissions: {publish: ["x", 'y.*',] }}, # last
      ]
      numbers: [1,2, 3]
      empty: []
      none {}
    )");
    REQUIRE(config.find("users"));
    REQUIRE(config.find("users")->items().size() == 2);
    const ConfigValue& second = config.find("users")->items()[1];
    CHECK(second.find("permissions")->find("publish")->items()[1].as_text() == "y.*");
    CHECK(config.find("numbers")->items()[2].as_integer() == 3);
    CHECK(config.find("empty")->items().empty());
    CHECK(config.find("none")->is(Kind::map));
    CHECK(tree("a: [ 10K ]").find("a")->items()[0].as_integer() == 10000);
    CHECK(tree("a: [10K]").find("a")->items()[0].as_text() == "10K");
  }

  TEST_CASE("keys are case-insensitive, and the last duplicate wins") {
    const ConfigValue config = tree("Port: 1\nPort: 2\n");
    CHECK(config.find("PORT")->as_integer() == 2);
    CHECK(config.fields().size() == 1);
  }

  TEST_CASE("value locations match nats-server's") {
    const ConfigValue config = tree("a: 1\n  b: 2\n'c': [\n  x\n]\nd { e: 1 }\n");
    CHECK(config.find("a")->place().text() == "t.conf:1:0");
    CHECK(config.find("b")->place().text() == "t.conf:2:3");
    CHECK(config.find("c")->place().text() == "t.conf:3:2");
    CHECK(config.find("c")->items()[0].place().text() == "t.conf:4:3");
    CHECK(config.find("d")->find("e")->place().text() == "t.conf:6:5");
  }

  TEST_CASE("a variable resolves to an earlier key in the nearest scope, or else the environment") {
    const nats::Environment env = [](const std::string& name) -> std::optional<std::string> {
      if (name == "PORT") return "4333";
      if (name == "LIST") return "[a, b]";
      if (name == "SAME") return "outside";
      if (name == "LOOP") return "$LOOP";
      if (name == "BROKEN") return "{";
      return std::nullopt;
    };
    const ConfigValue config = tree(
        "SAME: top\nport: $PORT\nlist: $LIST\nm { SAME: inner, v: $SAME, n { v: $SAME } }\nw: "
        "$SAME",
        env);
    CHECK(config.find("port")->as_integer() == 4333);
    CHECK(config.find("list")->items().size() == 2);
    CHECK(config.find("m")->find("v")->as_text() == "inner");
    CHECK(config.find("m")->find("n")->find("v")->as_text() == "inner");
    CHECK(config.find("w")->as_text() == "top");
    CHECK(config.fields()[0].used_as_variable);
    CHECK_FALSE(config.fields()[1].used_as_variable);

    CHECK(error("\nx: $NOPE\n", env) == "variable reference for 'NOPE' on line 2 can not be found");
    CHECK(error("X: $X\n", env) == "variable reference for 'X' on line 1 can not be found");
    CHECK(error("x: $BROKEN\n", env) ==
          "variable reference for 'BROKEN' on line 1 could not be parsed: "
          "Parse error on line 1: 'Unexpected EOF processing map.'");
    CHECK(error("x: $LOOP\n", env).find("variable reference cycle for 'LOOP'") !=
          std::string::npos);
  }

  TEST_CASE("an include is expanded in place, relative to the including file") {
    const Directory dir;
    dir.file("sub/users.conf", "users: [a]\ninclude deeper.conf\n");
    dir.file("sub/deeper.conf", "deep: yes\n");
    const auto file = dir.file(
        "main.conf", "include 'sub/users.conf'\nm { include \"sub/deeper.conf\"; x: 1 }\n");
    const auto config = nats::read_config(file);
    REQUIRE(config);
    CHECK(config->find("users")->items().size() == 1);
    CHECK(config->find("deep")->as_boolean());
    CHECK(config->find("m")->find("deep")->as_boolean());
    CHECK(config->find("deep")->place().text() == (dir.path / "sub/deeper.conf").string() + ":1:0");

    const auto missing = nats::read_config(dir.file("b.conf", "include no.conf\n"));
    REQUIRE_FALSE(missing);
    CHECK(missing.error().what == "error parsing include file 'no.conf', open " +
                                      (dir.path / "no.conf").string() +
                                      ": no such file or directory");
    CHECK(nats::read_config(dir.path / "x").error().what ==
          "open " + (dir.path / "x").string() + ": no such file or directory");
  }

  TEST_CASE("an unreadable include is not reported as missing") {
    const auto deny = [](const std::filesystem::path&) -> base::Result<std::string> {
      return base::Error(base::ErrorCode::io, "permission denied");
    };
    const auto config =
        nats::parse_config("include a.conf\n", "main.conf", nats::process_environment(), deny);
    REQUIRE_FALSE(config);
    CHECK(config.error().what == "error parsing include file 'a.conf', permission denied");
  }

  TEST_CASE("a file that includes itself is refused") {
    const Directory dir;
    CHECK_FALSE(nats::read_config(dir.file("a.conf", "include a.conf\n")));
    CHECK_FALSE(nats::parse_config(std::string(100000, '[').insert(0, "a: "), "t.conf"));
  }

  // Observed with nats-server 2.10.27 -t.
  TEST_CASE("syntax errors match nats-server's") {
    const std::string end(1, '\0');
    const std::string top =
        "Expected a top-level value to end with a new line, comment or EOF, but got '";
    const std::string map =
        "Expected a map value terminator \",\" or a map terminator \"}\", but got '";
    const std::string list =
        "Expected an array value terminator \",\" or an array terminator \"]\", but got '";

    struct Row {
      std::string text;
      int line;
      std::string message;
    };

    const Row rows[] = {
        {"cluster {\n", 2, "Unexpected EOF processing map."},
        {"a: {\n  foo\n", 3, map + end + "' instead."},
        {"cluster {name: x} foo: 1\n", 1, top + "f' instead."},
        {"port = = 3\n", 1, top + "3' instead."},
        {"port: # x\n", 1, top + "x' instead."},
        {"port: ]\n", 1, top + "]' instead."},
        {"name: it's\n", 1, top + "s' instead."},
        {"name: a b\n", 1, top + "b' instead."},
        {"ping: 2.5s\n", 1, top + "s' instead."},
        {"= 3\n", 1, "Unexpected key separator '='"},
        {"cluster { : 3 }\n", 1, "Unexpected key separator ':'."},
        {"cluster { name: , }\n", 1, "Unexpected map value terminator \",\"."},
        {"cluster { ] }\n", 1, "Unexpected array end ']' processing map."},
        {"cluster { foo", 1, "Unexpected EOF processing map key."},
        {"cluster { 'foo", 1, "Unexpected EOF processing quoted map key."},
        {"cluster { \"foo", 1, "Unexpected EOF processing double quoted map key."},
        {"'foo", 1, "Unexpected EOF."},
        {"a { b: 1 c: 2 }", 1, map + "c' instead."},
        {"port:\n", 2, "Expected value but found new line"},
        {"port: .5\n", 1, "Floats must start with a digit"},
        {"port: -.5\n", 1, "Floats must start with a digit, not '.'."},
        {"port: -x\n", 1, "Expected a digit but got 'x'."},
        {"port: 1.x\n", 1, "Floats must have a digit after the '.', but got 'x' instead."},
        {"port: 12-3\n", 1, "All ISO8601 dates must be in full Zulu form."},
        {"port: 2020-13\n", 2, "Expected '-' in ISO8601 datetime, but found '\\n' instead."},
        {"port: 2020-1x\n", 1, "Expected digit in ISO8601 datetime, but found 'x' instead."},
        {"name: \"a\n", 2, "Unexpected EOF."},
        {"name: 'a\n", 2, "Unexpected EOF."},
        {"name: (\nabc\n", 3, "Unexpected EOF processing block."},
        {"name: \"a\\q\"\n",
         1,
         "Invalid escape character 'q'. Only the following escape characters are allowed: "
         "\\xXX, \\t, \\n, \\r, \\\", \\\\."},
        {"name: \"a\\xzz\"\n", 1, "Expected two hexadecimal digits after '\\x', but got 'zz'"},
        {"name: \"a\\x4\n\"\n",
         2,
         "Expected two hexadecimal digits after '\\x', but hit end of line"},
        {"tags: [1 2]\n", 1, list + "2' instead."},
        {"tags: [,]\n", 1, "Unexpected array value terminator ','."},
        {"tags: [\n", 2, list + end + "' instead."},
        {"tags: [a,,b]\n", 1, "Unexpected array value terminator ','."},
        {"tags: [a; b]\n", 1, list + ";' instead."},
        {"include\n", 2, "Expected include value but found new line"},
        {"include \"x\n", 2, "Unexpected EOF in double quoted include"},
    };
    for (const Row& row : rows) {
      CAPTURE(row.text);
      CHECK(error(row.text) ==
            "Parse error on line " + std::to_string(row.line) + ": '" + row.message + "'");
    }
    CHECK(error("port") == "config is invalid (t.conf:1:4)");
    CHECK(error("port: 99999999999999999999\n") ==
          "integer '99999999999999999999' is out of the range");
  }
}
