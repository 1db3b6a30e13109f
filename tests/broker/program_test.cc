// SPDX-License-Identifier: Apache-2.0
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <cstdio>
#include <regex>
#include <sstream>

#include <doctest/doctest.h>
#include <sys/wait.h>

using support::Release;

namespace {

struct ExitResult {
  int code = -1;
  std::string out = {};  // stdout and stderr
};

ExitResult shell(const std::string& command) {
  ExitResult ended;
  FILE* pipe = popen(command.c_str(), "r");
  REQUIRE(pipe != nullptr);
  char part[4096];
  for (std::size_t got = 0; (got = fread(part, 1, sizeof part, pipe)) > 0;)
    ended.out.append(part, got);
  const int status = pclose(pipe);
  ended.code = WIFEXITED(status) ? WEXITSTATUS(status) : 128;
  return ended;
}

// Runs the broker in a directory until it exits.
ExitResult run(const support::TempDir& dir, const std::string& arguments) {
  return shell("cd " + dir.path().string() + " && ( timeout 20 " +
               Release::broker().binary.string() + " " + arguments + " ) 2>&1");
}

struct Row {
  const char* arguments;
  int code;
  std::string message;  // expected start of the output
};

void check(const support::TempDir& dir, const std::vector<Row>& rows) {
  for (const Row& row : rows) {
    CAPTURE(row.arguments);
    const ExitResult ended = run(dir, row.arguments);
    CHECK(ended.code == row.code);
    CHECK(ended.out.substr(0, row.message.size()) == row.message);
  }
}

}  // namespace

// Exit codes and texts observed with nats-server 2.10.27.
TEST_SUITE("broker: program") {
  TEST_CASE("help and version exit with 0, errors with nats-server's codes") {
    const support::TempDir dir;
    const std::string version = "nats-server: v" + Release::broker().version + "\n";
    check(dir,
          {{"-v", 0, version},
           {"version", 0, version},
           {"-h", 0, "\nUsage: nats-server [options]"},
           {"bogus", 1, "nats-server: unrecognized command: \"bogus\"\n"},
           {"-nosuchflag 2>&1 >usage", 0, "flag provided but not defined: -nosuchflag\n"},
           {"-p abc 2>&1 >usage", 0, "invalid value \"abc\" for flag -p: parse error\n"},
           {"-t",
            1,
            "nats-server: must specify [-c, --config] option to check configuration file syntax\n"},
           {"-c nosuch.conf", 1, "nats-server: open nosuch.conf: no such file or directory\n"},
           {"--routes nats://127.0.0.1:1",
            1,
            "nats-server: solicited routes require cluster capabilities, e.g. --cluster\n"},
           {"-P no/folder/x -p -1 -T=false 2>&1 | grep -o 'FTL.*'",
            0,
            "FTL] Could not write pidfile: open no/folder/x: no such file or directory\n"},
           {"-l no/folder/x -p -1",
            1,
            "error opening file: open no/folder/x: no such file or directory\n"},
           {"--signal stop=abc", 1, "nats-server: invalid pid: abc\n"},
           {"--signal stop=999999", 1, "nats-server: \nsignal \"stop\" 999999: no such process\n"},
           {"--signal=reload=x=y", 1, "nats-server: invalid signal parameters: [y]\n"}});
  }

  TEST_CASE("-t reports all errors of a file") {
    const support::TempDir dir;
    dir.file("ok.conf", "port: 4222\n");
    dir.file("bad.conf", "port: 4222\nfoo: 1\n  bar: 2\n");
    dir.file("map.conf", "cluster {\n");
    dir.file("empty.conf", "# nothing\n");
    dir.file("warned.conf", "ping_interval: 2\n");
    dir.file("tls.conf", "tls { cert_file: a, key_file: b }\n");
    check(dir,
          {{"-t -c ok.conf", 0, "nats-server: configuration file ok.conf is valid\n"},
           {"-t -c bad.conf",
            1,
            "nats-server: bad.conf:2:1: unknown field \"foo\"\nbad.conf:3:3: unknown field "
            "\"bar\"\n\n"},
           {"-t -c map.conf",
            1,
            "nats-server: Parse error on line 2: 'Unexpected EOF processing map.'\n"},
           {"-t -c empty.conf", 1, "nats-server: empty.conf: config has no values or is empty\n\n"},
           {"-t -c warned.conf",
            1,
            "nats-server: warned.conf:1:0: invalid use of field \"ping_interval\": ping_interval "
            "should be converted to a duration\n\n"},
           {"-t -c tls.conf",
            1,
            "nats-server: tls.conf:1:0: error parsing X509 certificate/key pair: open a: no such "
            "file "
            "or directory\n\n"}});
  }

  TEST_CASE("a signal reaches a server by pid and by pid file") {
    support::ServerSettings settings;
    const support::TempDir dir;
    settings.arguments = {"-P", (dir / "a.pid").string()};
    support::ServerProcess server(std::move(settings));
    CHECK(run(dir, "--signal reopen=" + std::to_string(server.pid())).code == 0);
    server.wait_for_log("File log re-open ignored, not a file logger");
    CHECK(run(dir, "--signal quit=a.pid").code == 0);
    CHECK(server.wait_for_exit() == 0);
  }

#ifndef SANITIZED  // sanitizer runtimes are additional libraries
  TEST_CASE("the binary depends only on the C library") {
    const ExitResult ended =
        shell("LD_TRACE_LOADED_OBJECTS=1 " + Release::broker().binary.string());
    const std::regex of_glibc(R"(\s*(linux-vdso|libc|libm|\S*/ld-linux)[-.].*)");
    std::istringstream lines(ended.out);
    int count = 0;
    for (std::string line; std::getline(lines, line); ++count)
      CHECK_MESSAGE(std::regex_match(line, of_glibc), line);
    CHECK(count > 0);
  }
#endif
}
