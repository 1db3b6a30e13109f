// SPDX-License-Identifier: Apache-2.0
#include "rules/osv.h"

#include "rules/advice.h"
#include "rules/advisories.h"
#include "tests/unit/rules/rules_fixture.h"

#include <doctest/doctest.h>

namespace {

// `more` holds further keys of the entry, each followed by a comma.
std::string osv_entry(const std::string& id,
                      const std::string& events,
                      const std::string& more = {},
                      const std::string& package = "github.com/nats-io/nats-server/v2") {
  return R"({"id": ")" + id + R"(", "summary": "A crash.", )" + more +
         R"("affected": [{"package": {"ecosystem": "Go", "name": ")" + package +
         R"("}, "ranges": [{"type": "SEMVER", "events": [)" + events + "]}]}]}";
}

rules::Rules merged_with(const std::string& text) {
  auto merged = rules::with_osv_advisories(rules::built_in_rules(), text);
  REQUIRE_MESSAGE(merged, (merged ? "" : merged.error().what));
  return *std::move(merged);
}

bool is_affected(const rules::Rules& catalog, const std::string& id, const std::string& version) {
  const auto* advisory = rules::find_advisory(catalog, id);
  return advisory != nullptr && advisory->affects.contains(*nats::Version::parse(version));
}

const std::string kFixedIn2149 = R"({"introduced": "2.14.0"}, {"fixed": "2.14.9"})";

}  // namespace

TEST_SUITE("rules: OSV") {
  TEST_CASE(
      "a fix that names a commit affects the known releases only if it is newer than they are") {
    const auto is_open = [](const std::string& date) {
      const auto events =
          R"({"introduced": "0"}, {"fixed": "0.0.0-)" + date + R"(120000-abcdef123456"})";
      return is_affected(merged_with(osv_entry("GO-2099-1", events)), "GO-2099-1", "2.15.4");
    };
    CHECK_FALSE(is_open("20200101"));
    CHECK(is_open("20990101"));
  }

  TEST_CASE("spaces around a severity are ignored") {
    const auto catalog = merged_with(
        osv_entry("GO-2099-1", kFixedIn2149, R"("database_specific": {"severity": " HIGH "}, )"));
    CHECK(rules::find_advisory(catalog, "GO-2099-1")->severity == "high");
  }

  TEST_CASE("an entry, an array and a reply of the API are read alike") {
    const auto entry = osv_entry("GO-2099-1", kFixedIn2149, R"("aliases": ["CVE-2099-1"], )");
    for (const auto& text : {entry, "[" + entry + "]", R"({"vulns": [)" + entry + "]}"}) {
      const auto catalog = merged_with(text);
      const auto* advisory = rules::find_advisory(catalog, "go-2099-1");
      REQUIRE(advisory != nullptr);
      CHECK(advisory->id == "CVE-2099-1");
      CHECK(advisory->severity == "unrated");
      CHECK(advisory->what == "A crash");
    }
    CHECK(merged_with("{}").advisories.size() == rules::built_in_rules().advisories.size());
  }

  TEST_CASE("the events of a range apply in the order of their versions") {
    const auto catalog = merged_with(osv_entry(
        "X", R"({"introduced": "2.15.0-RC.1"}, {"fixed": "2.10.3"}, {"last_affected": "2.12.4"},
                {"introduced": "0"}, {"introduced": "2.12.0"})"));
    for (const auto* version : {"2.9.0", "2.10.2", "2.12.0", "2.12.4", "2.15.0", "2.16.1"})
      CHECK_MESSAGE(is_affected(catalog, "X", version), version);
    for (const auto* version : {"2.10.3", "2.11.17", "2.12.5", "2.14.7"})
      CHECK_MESSAGE(!is_affected(catalog, "X", version), version);
  }

  TEST_CASE("entries with a name in common are one advisory, and hide nothing of the catalog") {
    const auto catalog = merged_with(
        "[" + osv_entry("GO-2099-1", kFixedIn2149, R"("aliases": ["GHSA-x"], )") + "," +
        osv_entry("GHSA-x",
                  kFixedIn2149,
                  R"("aliases": ["CVE-2026-27889"], "database_specific": {"severity": "LOW"}, )") +
        "]");
    CHECK(catalog.advisories.size() == rules::built_in_rules().advisories.size());
    CHECK(rules::find_advisory(catalog, "GO-2099-1")->id == "CVE-2026-27889");
    CHECK(rules::find_advisory(catalog, "GO-2099-1")->severity == "high");
    CHECK(is_affected(catalog, "CVE-2026-27889", "2.12.3"));
    CHECK(is_affected(catalog, "CVE-2026-27889", "2.14.8"));
  }

  TEST_CASE("withdrawn entries, other packages and version 1 raise no alarm") {
    const std::string open = R"({"introduced": "0"})";
    const auto catalog =
        merged_with("[" + osv_entry("A", open, R"("withdrawn": "2027-01-01T00:00:00Z", )") + "," +
                    osv_entry("B", open, "", "github.com/nats-io/jwt") + "," +
                    osv_entry("C", open, "", "github.com/nats-io/nats-server") + "]");
    CHECK(rules::advisories_of(catalog, {2, 15, 4}).empty());
  }

  TEST_CASE("a fix may be newer than the catalog, and an advisory may have none") {
    const auto catalog =
        merged_with("[" + osv_entry("FIXED", R"({"introduced": "2.15.0"}, {"fixed": "2.15.99"})") +
                    "," + osv_entry("OPEN", R"({"introduced": "2.15.0"})") + "]");
    const auto advice =
        rules::advise(
            catalog, rules_fixture::cluster("2.15.4", "2.15.4"), std::vector<nats::Version>())
            .value_or(rules::Advice());
    CHECK(advice.smallest_fix == nats::Version{2, 15, 99});
    CHECK(advice.recommended == nats::Version{2, 15, 99});
    REQUIRE(advice.unfixed.size() == 1);
    CHECK(advice.unfixed.front()->id == "OPEN");
  }

  TEST_CASE("a file that could hide an advisory is an error") {
    const auto entry = osv_entry("X", kFixedIn2149);
    for (const auto& text : std::vector<std::string>{
             "",
             "<html>",
             R"({"code": 3, "message": "Invalid query."})",
             R"({"vulns": [)" + entry + R"(], "next_page_token": "abc"})",
             osv_entry("X", R"({"introduced": "soon"})"),
             osv_entry("X", R"({"introduced": "0"}, {"fixed": "2.14.999999"})"),
             osv_entry("X", ""),
             osv_entry("X", kFixedIn2149, "", "example.org/other")})
      CHECK_MESSAGE(!rules::with_osv_advisories(rules::built_in_rules(), text), text);
  }
}
