// SPDX-License-Identifier: Apache-2.0
#include "output/findings_text.h"

#include "base/text.h"

#include <doctest/doctest.h>

namespace {

findings::Finding disk_full(const std::string& node, const std::string& what = "It is full.") {
  return {"disk-full", findings::Severity::error, node, what, "Staging fails.", "Free space."};
}

findings::Finding offline(const std::string& stream) {
  return {"stream-offline", findings::Severity::risk, stream, "It has one replica."};
}

}  // namespace

TEST_SUITE("output: findings") {
  TEST_CASE("identical findings for several nodes are merged") {
    const findings::Findings found = {disk_full("n1"), disk_full("n2")};
    CHECK(output::findings_text(found, {}, {}) ==
          "error disk-full  n1, n2\n      It is full.\n      Staging fails.\n      Free space.\n");
    const auto json = output::findings_json(found, {});
    REQUIRE(json.items().size() == 1);
    CHECK(json.items()[0]["subjects"].texts() == std::vector<std::string>{"n1", "n2"});
  }

  TEST_CASE("findings with one ID name the subject where their texts differ") {
    CHECK(output::findings_text({disk_full("n1"), disk_full("n2", "It has 3 MiB.")}, {}, {}) ==
          "error disk-full  n1, n2\n      n1: It is full.\n      n2: It has 3 MiB.\n"
          "      Staging fails.\n      Free space.\n");
  }

  TEST_CASE("an accepted subject is listed apart, and errors come last") {
    const auto text = output::findings_text({disk_full("n1"), offline("APP/A"), offline("APP/B")},
                                            {{"stream-offline:B"}},
                                            {.verbose = true});
    const auto accepted = text.find("accepted stream-offline  APP/B\n");
    const auto risk = text.find("risk  stream-offline  APP/A\n");
    CHECK(accepted < risk);
    CHECK(risk < text.find("error disk-full"));
  }

  TEST_CASE("by default notes are left out, and accepted risks share a line") {
    const findings::Finding note = {"fine", findings::Severity::note, "n1", "It is fine."};
    CHECK(output::findings_text({note, offline("APP/A"), offline("APP/B")},
                                {{"stream-offline"}},
                                {}) == "accepted stream-offline\n");
    CHECK(output::findings_text({note}, {}, {.verbose = true}) ==
          "note  fine  n1\n      It is fine.\n");
  }

  TEST_CASE("a thousand findings with long texts and names fit one screen") {
    findings::Findings found;
    for (int i = 0; i < 1000; ++i) {
      found.push_back(offline("ACCOUNTING/A_STREAM_WITH_A_LONG_NAME_" + std::to_string(i)));
      found.back().why = base::join(std::vector<std::string>(40, "word"), " ");
    }
    const auto lines = base::split(output::findings_text(found, {}, {}), '\n');
    CHECK(lines.size() <= 24);
    for (const auto& line : lines)
      CHECK(line.size() <= 80);
  }
}
