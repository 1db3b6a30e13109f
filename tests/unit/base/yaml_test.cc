// SPDX-License-Identifier: Apache-2.0
#include "base/yaml.h"

#include "base/json.h"
#include "base/yaml_writer.h"

#include <doctest/doctest.h>

namespace {

struct Document {
  base::Problems problems;
  base::Yaml yaml;

  explicit Document(const std::string& text) { yaml = base::Yaml::read("f.yaml", text, problems); }

  std::string problem_text() const { return base::to_text(problems); }
};

}  // namespace

TEST_SUITE("base: YAML") {
  TEST_CASE("every YAML value has its line and column") {
    const Document document("a: 1\nlist:\n  - x\n  - {b: 2}\n");
    const auto fields = document.yaml.fields();
    CHECK(fields[1].second.place() == base::Place{2, 1});
    const auto items = fields[1].second.items();
    CHECK(items[1].path() == "list[1]");
    CHECK(items[1].fields()[0].second.place() == base::Place{4, 6});
  }

  TEST_CASE("a second document is an error with its line, unless it is empty") {
    CHECK(Document("a: 1\n---\nb: 2\n").problem_text().starts_with("f.yaml:3:1: a second YAML"));
    CHECK(Document("  a: 1\nb: 2\n").problem_text().starts_with("f.yaml:2:1: a second YAML"));
    for (const auto* text : {"---\na: 1\n...\n", "---\n---\na: 1\n", "a: 1\n---\n# end\n"}) {
      CAPTURE(text);
      const Document document(text);
      CHECK(document.yaml.fields().size() == 1);
      CHECK(document.problem_text().empty());
    }
  }

  TEST_CASE("each value of a wrong type is reported, and reading continues") {
    const Document document("n: x\nlist: 5\nmap: [1]\nflag: maybe\nlong: soon\nless: 9\n");
    base::YamlMap map(document.yaml);
    CHECK(map.required("n").number() == 0);
    CHECK(map.required("list").items().empty());
    CHECK(map.required("map").fields().empty());
    CHECK_FALSE(map.required("flag").flag());
    CHECK(map.required("long").duration() == base::nanoseconds(0));
    CHECK(map.required("less").number_between(10, 20) == 10);
    map.finish();
    CHECK(document.problem_text() ==
          "f.yaml:1:1: n: invalid integer 'x'\n"
          "f.yaml:2:1: list: expected a list, got a single value\n"
          "f.yaml:3:1: map: expected a map, got a list\n"
          "f.yaml:4:1: flag: invalid boolean 'maybe'; expected true or false\n"
          "f.yaml:5:1: long: invalid duration 'soon'; expected a value like 30s, 2m30s or 250ms\n"
          "f.yaml:6:1: less: 9 is out of range; expected 10 to 20\n");
  }

  TEST_CASE("an invalid number is reported once") {
    const Document document("n: x\n");
    CHECK(document.yaml.fields()[0].second.number_between(1, 5) == 1);
    CHECK(document.problems.size() == 1);
  }

  TEST_CASE("missing, unknown and duplicate keys are reported with a hint") {
    const Document document("clinet: 1\nb: 2\nb: 3\n");
    base::YamlMap map(document.yaml);
    map.required("client");
    map.optional("b");
    map.finish();
    CHECK(document.problem_text() ==
          "f.yaml:1:1: missing key 'client'\n"
          "f.yaml:1:1: unknown key 'clinet'; did you mean 'client'?\n"
          "f.yaml:3:1: b: duplicate key 'b'; first defined on line 2\n");
  }

  TEST_CASE("a dotted key is reported with the nested form") {
    const Document document("policy: {}\npolicy.gates.timeout: 5s\n");
    base::YamlMap map(document.yaml);
    map.required("policy");
    map.finish();
    CHECK(document.problem_text() ==
          "f.yaml:2:1: unknown key 'policy.gates.timeout'; move it under `policy:`, as "
          "`gates.timeout`\n");
  }

  TEST_CASE("invalid YAML is reported with its location and throws no exception") {
    for (const auto* text :
         {"a: [1", "a: {b", "\t- x: [", "'open", "a: b: c", "&a *b", "%YAML 9\n---\n["}) {
      CAPTURE(text);
      const Document document(text);
      CHECK_FALSE(document.yaml);
      CHECK(document.problems.size() == 1);
    }
    CHECK(Document("").problem_text() == "f.yaml:1:1: the file is empty\n");
  }

  TEST_CASE("strings that look like other YAML types are preserved") {
    const Document document("a: 010\nb: yes\nc: 1e3\n");
    CHECK(document.yaml.fields()[0].second.text() == "010");
    CHECK(document.yaml.fields()[1].second.text() == "yes");
    CHECK(document.yaml.fields()[2].second.text() == "1e3");
  }

  TEST_CASE("control characters in a value or key are reported with their location") {
    const Document document(
        "a: \"x\\n[Service]\"\nb: [\"\\e[2J\"]\nc: |\n  one line\n\"d\\u009b\": 1\ne: "
        "\"tab\\t\"\n");
    for (const auto& [key, value] : document.yaml.fields())
      value.texts();
    const auto problem_text = document.problem_text();
    CAPTURE(problem_text);
    CHECK(document.problems.size() == 4);
    CHECK(problem_text.find("f.yaml:1:1: a: ") != std::string::npos);
    CHECK(problem_text.find("f.yaml:2:5: b[0]: ") != std::string::npos);
    CHECK(problem_text.find("f.yaml:5:1: ") != std::string::npos);
    CHECK(problem_text.find("f.yaml:6:1: e: ") != std::string::npos);
    CHECK(document.yaml.fields()[2].second.text() == "one line");
  }

  TEST_CASE("any written string round-trips") {
    for (const std::string text : {"plain", "",     " blank ",
                                   "a: b",  "a #b", "#a",
                                   "- a",   "-p",   "true",
                                   "No",    "null", "12",
                                   "1.5",   "0x1f", "{a}",
                                   "[a",    "a, b", "'",
                                   "\"",    "a\nb", "tab\t",
                                   "*x",    "&x",   "!x",
                                   "%x",    "@x",   "`x",
                                   "a:",    "---",  "~",
                                   "é",     "\\",   "nats://a:1,nats://b:2"}) {
      CAPTURE(text);
      const auto written =
          base::to_yaml(base::Json::object({{"key", text}, {"list", base::Json::Array{text}}}));
      const Document document(written);
      REQUIRE_MESSAGE(document.yaml, written);
      CHECK(document.yaml.fields()[0].second.text() == text);
      CHECK(document.yaml.fields()[1].second.items()[0].text() == text);
    }
  }

  TEST_CASE("maps and lists are written in conventional style, with comments above their keys") {
    const auto json = *base::Json::parse(
        R"({"a":{"b":1,"empty":{}},"nodes":[{"name":"A","args":["-p","4222"]},{"name":"B"}],"none":[]})");
    CHECK(base::to_yaml(json, {{"a", "first\nof two"}, {"nodes[1]", "the other"}}) ==
          "# first\n# of two\na:\n  b: 1\n  empty: {}\nnodes:\n  - name: A\n    args: [-p, "
          "\"4222\"]\n"
          "  # the other\n  - name: B\nnone: []\n");
  }
}
