// SPDX-License-Identifier: Apache-2.0
#include "base/limits.h"

#include "base/process.h"
#include "base/text_file.h"
#include "nats/config_parser.h"
#include "net/download.h"
#include "net/secret.h"
#include "platform/gunzip.h"
#include "rehearsal/cluster_snapshot.h"
#include "release/release_download.h"
#include "run/journal.h"
#include "tests/support/plan_fixture.h"
#include "tests/support/scripted_server.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

namespace limits = base::limits;

void expect_limit(const std::string& error, const std::string& file, const limits::Limit& limit) {
  CAPTURE(error.substr(0, 500));
  CHECK(error.starts_with(file + ":"));
  CHECK(error.contains(limit.text()));
}

template <class T>
std::string refusal_of(const base::Result<T>& result) {
  return result ? "no error" : result.error().what;
}

// Repeats `line`, with {0} as its number from 1 and {1} as the number before.
std::string numbered_lines(std::size_t count, const std::string& line) {
  std::string text;
  for (std::size_t number = 1; number <= count; ++number)
    text += fmt::format(fmt::runtime(line), number, number - 1);
  return text;
}

std::string plan_with_nodes(std::size_t count) {
  return "apiVersion: natsctl/v1\nkind: ClusterPlan\nnodes:\n" +
         numbered_lines(count, "- {{ name: n{0}, client: 'h{0}:1', route: 2, monitor: 3 }}\n");
}

// The file N includes the file N-1 `times` times.
base::Result<nats::ConfigValue> parse_includes(int files, std::size_t times, int& reads) {
  const auto read = [&](const std::filesystem::path& file) -> base::Result<std::string> {
    ++reads;
    const int next = std::stoi(file.filename()) - 1;
    return next == 0 ? "a: 1\n" : numbered_lines(times, fmt::format("include './{}'\n", next));
  };
  return nats::parse_config(fmt::format("include './{}'", files), "/a.conf", nullptr, read);
}

}  // namespace

TEST_SUITE("inputs: limits") {
  TEST_CASE("an oversized file is refused with its name and its limit") {
    const support::TempDir dir;
    const auto file = dir.file("dump", "\x1f\x8b");
    std::filesystem::resize_file(file, 4096 * limits::kMiB);
    base::Problems problems;
    CHECK_FALSE(plan::read_plan(file, problems));
    expect_limit(base::to_text(problems), file, limits::kYamlFile);
    expect_limit(refusal_of(net::read_secret({.file = file})), file, limits::kCredentials);
    expect_limit(refusal_of(rehearsal::read_snapshot(file)), file, limits::kSnapshot);
    expect_limit(refusal_of(release::open_supplied_binary(file)), file, limits::kArchive);
    expect_limit(refusal_of(nats::read_config(file)), file, limits::kConfigText);
    expect_limit(refusal_of(run::load_journal(file)), file, limits::kAnyFile);
    expect_limit(
        refusal_of(net::read_secret({.file = "/dev/zero"})), "/dev/zero", limits::kCredentials);
  }

  TEST_CASE("a file or an archive of exactly the limit's size is read") {
    const support::TempDir dir;
    const limits::Limit limit{1000, limits::Unit::bytes, "a test"};
    for (const std::size_t size : {1000U, 1001U}) {
      const std::string text(size, 'a');
      CHECK(bool(base::read_text_file(dir.file("a", text), limit)) == (size == 1000));
      const auto archive = base::run_command({.argv = {"gzip"}, .input = text})->output;
      CHECK(refusal_of(platform::gunzip(archive, limit)) ==
            (size == 1000 ? "no error" : "the archive unpacks to more than " + limit.text()));
    }
  }

  TEST_CASE("a plan that nests or expands too much is refused with the limit") {
    const auto expect = [](const std::string& text, const limits::Limit& limit) {
      expect_limit(plan_test::read(text).problems, "/cluster/plan.yaml", limit);
    };
    const std::string long_text(100'000, 'a');
    expect(std::string(5000, '['), limits::kYamlDepth);
    expect("a0: &0 x\n" + numbered_lines(70, "a{0}: &{0} [*{1}]\n"), limits::kYamlDepth);
    expect("a0: &0 x\n" + numbered_lines(30, "a{0}: &{0} [*{1}, *{1}]\n"), limits::kYamlValues);
    expect("a: &a " + long_text + "\n" + numbered_lines(200, "a{0}: *a\n"), limits::kYamlText);
    expect(plan_with_nodes(200) + "defaults: { args: " + long_text + " }", limits::kYamlText);
    expect(plan_with_nodes(300) + "defaults:\n  args:\n" + numbered_lines(1000, "  - a\n"),
           limits::kYamlValues);
    expect(plan_with_nodes(limits::kNodes.value + 1), limits::kNodes);
    CHECK(plan_test::read(plan_with_nodes(limits::kNodes.value)).problems.empty());
  }

  TEST_CASE("a config that nests or expands too much is refused with the limit") {
    const auto expect = [](const std::string& text, const limits::Limit& limit) {
      expect_limit(refusal_of(nats::parse_config(text, "/a.conf")), "/a.conf", limit);
    };
    expect("a: " + std::string(5000, '['), limits::kConfigDepth);
    expect("a0: 1\n" + numbered_lines(300, "a{0}: [$a{1}]\n"), limits::kConfigDepth);
    expect("a0: 1\n" + numbered_lines(40, "a{0}: [$a{1}, $a{1}]\n"), limits::kConfigValues);
    expect("a: " + std::string(100'000, 'a') + numbered_lines(1000, "\nb: $a"),
           limits::kConfigText);

    int reads = 0;
    expect_limit(refusal_of(parse_includes(16, 2, reads)), "/a.conf", limits::kIncludes);
    CHECK(reads == 16);
    expect_limit(refusal_of(parse_includes(40, 1, reads)), "/a.conf", limits::kIncludeDepth);
  }

  TEST_CASE("a config with 5,000 includes or 50,000 accounts is read") {
    int reads = 0;
    CHECK(parse_includes(2, 5000, reads));
    const auto config = nats::parse_config(
        numbered_lines(50'000, "A{0} {{ users: [{{ user: a }}] }}\n"), "/a.conf");
    REQUIRE(config);
    CHECK(config->fields().size() == 50'000);
  }

  TEST_CASE("a download that stalls or is too large is refused with the limit") {
    support::ScriptedServer server;
    server.respond({200}, std::string(2048, 'a'));
    CHECK(net::download({.url = server.url(), .max_bytes = 2048}));
    CHECK(refusal_of(net::download({.url = server.url(), .max_bytes = 1024})) ==
          "the response is larger than the limit of 1 KiB");
    server.respond({support::ScriptedServer::kHang});
    CHECK(refusal_of(net::download({.url = server.url(), .stall_time = base::milliseconds(100)})) ==
          "stalled past " + limits::kDownloadStall.text());
  }
}
