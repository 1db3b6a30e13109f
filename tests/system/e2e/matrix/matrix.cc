// SPDX-License-Identifier: Apache-2.0

// `make test-long SUITE=matrix`: upgrades and rollbacks between real releases. Writes docs/reference/compatibility.md.
#include "base/environment.h"
#include "base/text.h"
#include "base/workers.h"
#include "release/release_download.h"
#include "rules/rule_reader.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/release_server.h"
#include "tests/support/replace_part.h"
#include "tests/system/e2e/matrix/trial.h"

#include <algorithm>
#include <map>
#include <optional>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using matrix::Row;
using nats::Version;
using support::Release;
using Rows = std::vector<Row>;

// The releases of a series that the matrix uses.
struct SeriesReleases {
  Version wanted;  // the last one in the catalog
  std::optional<Release> last = {};
  std::optional<Release> previous = {};
};

// Returns the newest release of the series up to `limit` that is not defective. It is an official one if
// NATS_SERVERS lacks it and it can be downloaded.
std::optional<Release> find_release(Version limit) {
  const auto& catalog = rules::built_in_rules();
  const auto installed = Release::installed();
  int downloads = 2;  // some numbers were never released
  for (; limit.patch >= 0; --limit.patch) {
    if (catalog.is_defective(limit)) continue;
    const auto at = std::ranges::find(installed, limit.text(), &Release::version);
    if (at != installed.end()) return *at;
    if (downloads-- <= 0) continue;
    if (const auto binary = release::fetch_release(limit.text(), release::this_platform()))
      return Release{limit.text(), binary->file};
  }
  return std::nullopt;
}

std::vector<SeriesReleases> find_releases() {
  const support::ScopedVariable official("NATSCTL_RELEASE_MIRROR",
                                         "");  // other tests download nothing
  std::vector<SeriesReleases> all;
  for (const auto& series : rules::built_in_rules().series) {
    SeriesReleases releases{.wanted = series.last, .last = find_release(series.last)};
    if (releases.last) {
      auto limit = *Version::parse(releases.last->version);
      --limit.patch;
      releases.previous = find_release(limit);
    }
    all.push_back(std::move(releases));
  }
  return all;
}

struct Job {
  std::string table;
  std::string name;  // "2.10.29-2.11.17", "path"
  std::function<Rows()> run;
};

Job skipped(std::string table, std::string from, std::string to, const std::string& missing) {
  const Row row{.from = std::move(from), .to = std::move(to), .detail = missing + " is missing"};
  return {std::move(table), {}, [row] { return Rows{row}; }};
}

Job pair(std::string table, const Release& from, const Release& to) {
  return {std::move(table), from.version + "-" + to.version, [from, to] {
            return matrix::try_pair(from, to);
          }};
}

// The path takes longest, so it comes first.
std::vector<Job> jobs_for(const std::vector<SeriesReleases>& all, const std::string& mirror) {
  std::vector<Job> jobs;
  if (std::ranges::all_of(all, [](const auto& series) { return series.last.has_value(); })) {
    const auto from = all.front().previous.value_or(*all.front().last);
    jobs.push_back({"path", "path", [from, to = *all.back().last, mirror] {
                      return Rows{matrix::try_path(from, to, mirror)};
                    }});
  } else {
    jobs.push_back(
        skipped("path", all.front().wanted.text(), all.back().wanted.text(), "a series"));
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto& [wanted, last, previous] = all[i];
    if (previous) jobs.push_back(pair("patches", *previous, *last));
    const bool has_wanted = last && last->version == wanted.text();
    if (!previous || !has_wanted) {
      jobs.push_back(skipped("patches",
                             rules::series_name(wanted) + ".x",
                             wanted.text(),
                             has_wanted ? "an earlier patch" : wanted.text()));
    }
    if (i + 1 == all.size()) break;
    const auto& next = all[i + 1];
    if (last && next.last) jobs.push_back(pair("series", *last, *next.last));
    if (!has_wanted || !next.last || next.last->version != next.wanted.text()) {
      jobs.push_back(skipped(
          "series", wanted.text(), next.wanted.text(), (has_wanted ? next.wanted : wanted).text()));
    }
  }
  return jobs;
}

std::string line_of(const Row& row, bool is_rollback) {
  const auto change = fmt::format("{} → {}{}", row.from, row.to, is_rollback ? " (rollback)" : "");
  if (row.verdict == Row::Verdict::skipped)
    return fmt::format("| {} | unverified: {} | | | | |\n", change, row.detail);
  if (row.verdict == Row::Verdict::refused)
    return fmt::format("| {} | refused: `{}` | | | | |\n", change, row.detail);
  std::vector<std::string> risks;
  for (const auto& id : row.accepted)
    risks.push_back("`" + id + "`");
  return fmt::format("| {} | {} | {} | {:.0f} s | {} of {} | {} |\n",
                     change,
                     row.verdict == Row::Verdict::passed ? "passed" : "**failed**: " + row.detail,
                     base::join(risks, ", "),
                     row.seconds,
                     row.failed_publishes,
                     row.publishes,
                     row.rejected_writes);
}

}  // namespace

TEST_CASE("upgrades and rollbacks between real releases do not disrupt applications") {
  const auto releases = find_releases();
  support::ReleaseServer mirror;
  for (const auto& series : releases) {
    if (series.last)
      mirror.publish(series.last->version, release::this_platform().text(), series.last->binary);
  }
  auto jobs = jobs_for(releases, mirror.url());
  const auto only = base::environment_variable("ONLY");
  std::erase_if(jobs, [&](const Job& job) {
    return !only.empty() && !std::ranges::contains(base::split(only, ','), job.name);
  });
  const auto threads = support::number_from("JOBS", std::thread::hardware_concurrency());
  const auto results = base::map_concurrently(jobs, threads, [](const Job& job) {
    auto rows = job.run();
    for (const auto& row : rows)
      fmt::print(stderr, "{}", line_of(row, &row != rows.data()));
    return rows;
  });
  std::map<std::string, std::string> tables;
  for (std::size_t i = 0; i < jobs.size(); ++i) {
    for (const auto& row : results[i]) {
      const auto line = line_of(row, &row != results[i].data());
      tables[jobs[i].table] += line;
      CHECK_MESSAGE(row.verdict != Row::Verdict::failed, line);
    }
  }
  if (!only.empty()) return;
  for (const auto& [name, lines] : tables) {
    support::replace_part(
        support::in_project("docs/reference/compatibility.md"),
        name,
        "| change | result | accepted risks | duration | failed publishes | correctly rejected |\n"
        "|---|---|---|--:|--:|--:|\n" +
            lines);
  }
}
