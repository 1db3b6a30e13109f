// SPDX-License-Identifier: Apache-2.0
#include "net/remote_shell.h"

#include "tests/support/eventually.h"

#include <chrono>
#include <csignal>

#include <doctest/doctest.h>

TEST_SUITE("net: remote shell") {
  TEST_CASE("each command gets its arguments and its input, and returns its outputs and status") {
    for (const auto* program : {"sh", "bash"}) {
      const auto shell = *net::RemoteShell::start({program});
      for (const std::string text : {"", "a'b\"\\n $(exit) `x` %s )\n\n", "\x01\x81\xff"}) {
        const auto result =
            *shell->run({.argv = {"sh", "-c", R"(cat; printf '%s\0' "$1" >&2; exit 7)", "sh", text},
                         .input = text});
        CHECK(result.output == text);
        CHECK(result.errors == text + '\0');
        CHECK(result.status == 7);
        CHECK(shell->is_ready());
      }
      CHECK(shell->run({{"/no/such/program"}})->status == 127);
    }
  }

  TEST_CASE("long scripts and inputs arrive, and long output is truncated") {
    const auto shell = *net::RemoteShell::start({"sh"});
    for (const std::string word : {"a", "a", "b", "a"})
      CHECK(shell->run({{"sh", "-c", "printf " + word + std::string(50'000, ' ')}})->output ==
            word);
    const std::string input(3'000'000, 'x');
    CHECK(shell->run({.argv = {"cat"}, .input = input})->output.size() == 1024 * 1024);
    CHECK(shell->run({.argv = {"echo", "unread"}, .input = input})->output == "unread\n");
  }

  TEST_CASE("a command cannot write into the result of a later one") {
    const auto shell = *net::RemoteShell::start({"sh"});
    CHECK(shell->run({{"sh", "-c", "ls /proc/$$/fd; true"}})->output == "0\n1\n2\n");
    const auto* after_exit = "{ while kill -0 $$ 2>&-; do :; done; echo late; } &";
    CHECK(shell->run({{"sh", "-c", after_exit}})->output == "late\n");
    CHECK(shell->run({{"true"}})->output.empty());
  }

  TEST_CASE("a shell that ends or hangs fails its command, and is not ready for another") {
    auto shell = *net::RemoteShell::start({"sh", "-c", "echo denied >&2"});
    const auto result = *shell->run({{"true"}});
    CHECK_FALSE(result.ok());
    CHECK(result.errors == "denied\n");
    CHECK_FALSE(shell->is_ready());

    shell = *net::RemoteShell::start({"sh"});
    const auto hung =
        shell->run({{"sh", "-c", "echo s3cret; exec sleep 60"}, std::chrono::milliseconds(500)});
    CHECK(hung.error().code == base::ErrorCode::timeout);
    CHECK(hung.error().what.find("s3cret") == std::string::npos);
    CHECK_FALSE(shell->is_ready());

    shell = *net::RemoteShell::start({"sh", "-c", "echo $$; exec sh"});
    ::kill(std::stoi(shell->run({{"true"}})->output), SIGKILL);
    support::eventually("the end is noticed", [&] { return !shell->is_ready(); });
  }
}
