// SPDX-License-Identifier: Apache-2.0
#include "playbook/script_merger.h"

#include "base/process.h"

#include <doctest/doctest.h>

namespace {

using playbook::ScriptMerger;

ScriptMerger three_servers() {
  return ScriptMerger({{"NODE", {"A", "B", "C"}},
                       {"HOST", {"h1", "h2", "h3"}},
                       {"CONFIG", {"/etc/A.conf", "/etc/B.conf", "/my files/c"}}});
}

std::string output_of_bash(const std::string& script) {
  const auto result = base::run_command({.argv = {"bash", "-c", script}});
  REQUIRE(result);
  return result->output;
}

}  // namespace

TEST_SUITE("playbook: script merger") {
  TEST_CASE("a value becomes a script variable only if it differs between servers") {
    auto merger = three_servers();
    CHECK(merger.merge(
              {{0, "ssh h1 'grep -A 1 A /etc/A.conf'"}, {1, "ssh h2 'grep -A 1 B /etc/B.conf'"}}) ==
          R"(ssh $HOST "grep -A 1 $NODE $CONFIG")");
    CHECK(merger.merge({{0, "kill 17"}, {1, "kill 4"}}) == "kill $KILL_ARG");
    using Rows = std::vector<std::vector<std::string>>;
    CHECK(merger.table() == Rows{{"NODE", "HOST", "CONFIG", "KILL_ARG"},
                                 {"A", "h1", "/etc/A.conf", "17"},
                                 {"B", "h2", "/etc/B.conf", "4"},
                                 {"C", "h3", "-", "-"}});
  }

  TEST_CASE("an unknown value is named after its option, and each name is used once") {
    auto merger = three_servers();
    CHECK(merger.merge(
              {{0, "x --store-dir=a1 --store-dir 3"}, {1, "x --store-dir=b1 --store-dir 4"}}) ==
          "x --store-dir=$STORE_DIR_ARG --store-dir $STORE_DIR_ARG2");
  }

  TEST_CASE("a server with other commands, or with none, gets a branch") {
    auto merger = three_servers();
    CHECK(merger.merge({{0, "ssh h1 stop"}, {1, "ssh h2 stop"}, {2, "stop"}}) ==
          "case $NODE in\nA|B)\nssh $HOST stop\n;;\nC)\nstop\n;;\nesac");
    CHECK(merger.merge({{0, "sleep 5"}, {1, ""}}) == "case $NODE in\nA)\nsleep 5\n;;\nesac");
    CHECK(merger.merge({{0, ""}, {1, ""}}).empty());
  }

  TEST_CASE("a merged script behaves like the original for each server, whatever the quoting") {
    const std::vector<std::string> servers = {"A", "B", "C"};
    const std::vector<std::string> lines = {R"(echo 'it is @' "@" @_x x-@ '$(@)' 'it'\''s @')",
                                            R"x(echo "$(echo '@' "'@'")" '@!')x",
                                            "echo @   # it's @\necho '@'",
                                            R"(A=1 B=2 C=3; echo $@ ${@} \@)",
                                            "cat <<'END'\n@\nEND"};
    for (const auto& line : lines) {
      auto merger = three_servers();
      ScriptMerger::Scripts scripts;
      for (std::size_t i = 0; i < servers.size(); ++i) {
        for (const char c : line)
          scripts[i] += c == '@' ? servers[i] : std::string(1, c);
      }
      const auto merged = merger.merge(scripts);
      CAPTURE(merged);
      const auto table = merger.table();
      for (const auto& [server, script] : scripts) {
        std::string values;
        for (std::size_t column = 0; column < table[0].size(); ++column)
          values += table[0][column] + "=" + table[server + 1][column] + "\n";
        CHECK(output_of_bash(values + merged) == output_of_bash(script));
      }
    }
  }

  TEST_CASE("no quoted value becomes a command") {
    const std::string script = "echo '\x01X:-$(expr 40 + 2)\x02'";
    CHECK(output_of_bash(three_servers().merge({{0, script}})).find("42") == std::string::npos);
  }
}
