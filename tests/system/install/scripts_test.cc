// SPDX-License-Identifier: Apache-2.0

// The scripts that prepare a machine for the tests, and that decide which failures count.
#include "base/process.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

// Runs a script in a directory of its own, whose `bin` comes first in the PATH.
struct ScriptFixture {
  support::TempDir dir;
  std::string output;

  bool succeeds(const std::string& script) {
    base::Command command{
        {"bash", "-ec", R"(cd "$0"; mkdir -p bin; PATH=$PWD/bin:$PATH; )" + script, dir.path()},
        std::chrono::minutes(1)};
    command.environment = {{"PROJECT", support::in_project("")}};
    const auto outcome = base::run_command(command);
    REQUIRE(outcome);
    output = outcome->output;
    return outcome->ok();
  }

  bool has(const std::string& part) const { return output.find(part) != std::string::npos; }
};

}  // namespace

TEST_SUITE("install: scripts") {
  TEST_CASE_FIXTURE(ScriptFixture, "CI retries a test only if it failed during setup") {
    // The test fails with this output, and the `ctest` that repeats it succeeds.
    const auto is_forgiven = [&](const std::string& printed, const std::string& more_tests = "") {
      dir.file("output", printed);
      dir.file("CTestTestfile.cmake",
               R"(add_test(upgrade sh -c "cat output; exit 1"))"
               "\n" +
                   more_tests);
      return succeeds(R"(rm -f bin/ctest; ctest=$(type -P ctest); ln -s /bin/true bin/ctest
          "$PROJECT/.ci/repeat" sh -c 'cd "$1" && "$0" --output-junit "$JUNIT"' "$ctest" "$PWD")");
    };
    const std::string cut_off = "[setup failed]\na.cc:1: ERROR: test case THREW exception\n";
    const std::string setup = cut_off + "[doctest] Status: FAILURE!\n";
    const std::string loss = "a.cc:2: ERROR: CHECK( lost == 0 ) is NOT correct!\n";
    CHECK(is_forgiven(setup));
    CHECK(is_forgiven(setup, "add_test(other true)"));
    CHECK_FALSE(is_forgiven(cut_off));  // as after a timeout
    CHECK_FALSE(is_forgiven(loss));
    CHECK_FALSE(is_forgiven(loss + setup));
    CHECK_FALSE(is_forgiven(setup, "add_test(other false)"));
    CHECK_FALSE(is_forgiven(setup, "add_test(other /missing-program)"));
  }

  TEST_CASE_FIXTURE(ScriptFixture, "a test is skipped only if its deadline has passed") {
    const auto run_with = [&](const std::string& deadline) {
      succeeds("NATSCTL_TEST_DEADLINE=" + deadline +
               " /proc/$PPID/exe -tc='CI retries a test only*' || echo \"exit $?\"");
    };
    run_with("$((EPOCHSECONDS + 600))");
    CHECK(has("1 passed"));
    run_with("$EPOCHSECONDS");
    CHECK(has("exit 77"));
    CHECK_FALSE(has("passed |"));
  }

  TEST_CASE_FIXTURE(ScriptFixture, "without apt, install-packages lists all missing dependencies") {
    CHECK_FALSE(succeeds(R"(ln -s $(type -P bash dirname id sed cmake g++) bin
        PATH=$PWD/bin "$PROJECT/.ci/install-packages" build)"));
    CAPTURE(output);
    CHECK(has("ninja"));
    CHECK(has("yaml-cpp/yaml.h"));
    CHECK_FALSE(has("cmake"));
    CHECK_FALSE(has("ccache"));
  }

  TEST_CASE_FIXTURE(ScriptFixture, "install-packages names a tool that is too old") {
    const auto is_refused = [&](const std::string& version) {
      CHECK_FALSE(succeeds("printf '#!/bin/sh\\necho cmake version " + version + R"(' >cmake
          install cmake bin; ln -sf $(type -P bash dirname id sed g++) tools
          PATH=$PWD/bin:$PWD/tools "$PROJECT/.ci/install-packages" build)"));
      CHECK_MESSAGE(has("cmake 4.4 or later") != has("ninja"), output);
      return has("cmake 4.4 or later");
    };
    std::filesystem::create_directory(dir / "tools");
    CHECK(is_refused("3.25.1"));
    CHECK(is_refused("4.3.9"));
    CHECK_FALSE(is_refused("4.4.0"));
    CHECK_FALSE(is_refused("4.10.0"));
    CHECK_FALSE(is_refused("5.0.0"));
  }

  TEST_CASE_FIXTURE(
      ScriptFixture,
      "without a Debian mirror, get-nats-servers downloads and verifies the official release") {
    REQUIRE(succeeds(R"(mkdir -p v2.15.1 servers/{2.9.10,2.10.27,2.16.0}
        touch servers/{2.9.10,2.10.27,2.16.0}/nats-server
        cd v2.15.1
        for name in nats-server-v2.15.1-linux-{amd64,arm64}; do
          printf '#!/bin/sh\necho nats-server: v2.15.1' | install -D /dev/stdin $name/nats-server
          tar -czf $name.tar.gz $name
        done
        sha256sum *.gz | tee right | tr 0-4 5-9 | cut -c -66 | paste -d '' - <(ls *.gz) >SHA256SUMS)"));
    const std::string get = R"(export DEBIAN_MIRROR= NATS_SERVERS=servers
        NATSCTL_RELEASE_MIRROR=file://$PWD "$PROJECT/tests/support/get-nats-servers")";
    succeeds(get);
    CHECK_MESSAGE(has("copy it to"), output);
    CHECK_MESSAGE(has(".tar.gz: FAILED"), output);
    CHECK_FALSE(std::filesystem::exists(dir / "servers/2.15.1"));
    CHECK_MESSAGE(succeeds("mv v2.15.1/{right,SHA256SUMS}; " + get), output);
    CHECK(std::filesystem::exists(dir / "servers/2.15.1/nats-server"));
  }

  TEST_CASE_FIXTURE(ScriptFixture,
                    "only the nats-server from Debian testing is optional, unless it is named") {
    const std::string get = R"(export DEBIAN_MIRROR= NATS_SERVERS=servers
        NATSCTL_RELEASE_MIRROR=file://$PWD "$PROJECT/tests/support/get-nats-servers" )";
    CHECK_FALSE(succeeds(get));
    CHECK(succeeds(
        "mkdir -p servers/{2.9.10,2.10.27}; touch servers/{2.9.10,2.10.27}/nats-server; " + get));
    CHECK_MESSAGE(has("are skipped"), output);
    for (const auto* series : {"2.12", "2.15", "2.99"})
      CHECK_FALSE_MESSAGE(succeeds(get + series), output);
  }

  TEST_CASE_FIXTURE(ScriptFixture,
                    "get-nats-servers gets the latest patch, and names missing series") {
    CHECK_MESSAGE(
        succeeds(R"(export DEBIAN_MIRROR= NATS_SERVERS=servers NATSCTL_RELEASE_MIRROR=file://$PWD
        for version in 2.9.10 2.10.27 2.15.1; do install -D /dev/null servers/$version/nats-server; done
        name=nats-server-v2.15.10-linux-$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
        mkdir -p v2.15.10/$name; cd v2.15.10; echo 'echo nats-server: v2.15.10' >$name/nats-server; chmod +x $name/nats-server
        tar -czf $name.tar.gz $name; sha256sum $name.tar.gz >SHA256SUMS; cd ..
        git init -q .; git -c user.name=n -c user.email=n@example.org commit -q --allow-empty -m empty
        for tag in v2.15.9 v2.15.10 v2.15.11-RC.1; do git tag $tag; done
        NATS_REPOSITORY=$PWD "$PROJECT/tests/support/get-nats-servers" --latest 2.15)"),
        output);
    CHECK(std::filesystem::exists(dir / "servers/2.15.10/nats-server"));
    CHECK_MESSAGE(has("2.11 2.12 2.14"), output);
  }

  TEST_CASE_FIXTURE(ScriptFixture,
                    "the weekly check fails for a series or a patch that the catalog lacks") {
    const std::string check = R"("$PROJECT/.ci/check-catalog" .)";
    CHECK_MESSAGE(succeeds(R"(git init -q .
        git -c user.name=n -c user.email=n@example.org commit -q --allow-empty -m empty
        for tag in v1.4.1 v2.8.4 v2.9.0 v2.15.4 v2.99.0-RC.1; do git tag $tag; done; )" +
                           check),
                  output);
    CHECK_FALSE(succeeds("git tag v2.14.99; " + check));
    CHECK_MESSAGE(has("2.14.99"), output);
    CHECK_FALSE(succeeds("git tag -d v2.14.99; git tag v2.99.0; " + check));
    CHECK_MESSAGE(has("lacks nats-server 2.99."), output);
  }
}
