// SPDX-License-Identifier: Apache-2.0

// cmake/fetch_source.cmake, with directories as the mirror and as upstream.
#include "base/process.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <regex>

#include <doctest/doctest.h>

namespace {

struct Sources {
  support::TempDir dir;
  const std::string content = "abc";
  const std::string sum = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

  // Returns the output as one line, because CMake wraps its messages.
  base::CommandResult fetch(const std::string& options = "") const {
    const auto script = dir.file("fetch.cmake",
                                 "cmake_minimum_required(VERSION 4.4)\ninclude(" +
                                     support::in_project("cmake/fetch_source.cmake") +
                                     ")\nfetch_source(file DEBIAN pool/a_9.orig.tar.xz " + sum +
                                     " UPSTREAM file://" + (dir / "upstream/a").string() + " " +
                                     sum + " a-1 " + options + ")\nmessage(\"got ${file}\")\n");
    auto result = base::run_command(
        {.argv = {"cmake", "-P", script},
         .environment = {{"NATSCTL_SOURCES", dir / "cache"},
                         {"DEBIAN_MIRROR", "file://" + (dir / "mirror").string()}}});
    REQUIRE(result);
    result->output = std::regex_replace(result->output, std::regex(R"(\s+)"), " ");
    return *result;
  }

  void fails_with(const std::string& cause) const {
    const auto result = fetch();
    CAPTURE(result.output);
    CHECK_FALSE(result.ok());
    CHECK(result.output.find("CMake Error") == result.output.rfind("CMake Error"));
    CHECK(result.output.find(cause) != std::string::npos);
    CHECK(result.output.find("save it here as " + (dir / "cache/a-1").string()) !=
          std::string::npos);
  }
};

}  // namespace

TEST_SUITE("fetched sources") {
  TEST_CASE_FIXTURE(Sources, "a source comes from the mirror, and then from the cache") {
    const auto original = dir.file("mirror/pool/a_9.orig.tar.xz", content);
    CHECK(fetch().output.find("cache/a_9.orig.tar.xz") != std::string::npos);
    std::filesystem::remove(original);
    CHECK(fetch().ok());
  }

  TEST_CASE_FIXTURE(Sources, "a source is fetched from upstream if the mirror has the wrong file") {
    dir.file("mirror/pool/a_9.orig.tar.xz", "forged");
    dir.file("upstream/a", content);
    CHECK(fetch().output.find("cache/a-1") != std::string::npos);
  }

  TEST_CASE_FIXTURE(Sources, "without a network, one message says how to supply the file") {
    fails_with("cannot download");
    dir.file("cache/a-1", content);
    CHECK(fetch().ok());
  }

  TEST_CASE_FIXTURE(Sources, "only a newer release replaces a source that is no longer available") {
    dir.file("cache/newer/a_8.orig.tar.xz", "older");
    CHECK_FALSE(fetch("OR_NEWER").ok());

    const auto newer = dir.file("cache/newer/a_10.orig.tar.xz", "newer");
    CHECK(fetch("OR_NEWER").output.find("got " + newer.string()) != std::string::npos);
    CHECK_FALSE(fetch().ok());

    dir.file("upstream/a", content);
    CHECK(fetch("OR_NEWER").output.find("cache/a-1") != std::string::npos);
  }

  TEST_CASE_FIXTURE(Sources, "a file with a wrong checksum is never used") {
    dir.file("upstream/a", "forged");
    fails_with("wrong checksum");
    CHECK(std::filesystem::is_empty(dir / "cache"));
    dir.file("cache/a-1", "forged");
    fails_with("wrong checksum");
  }
}
