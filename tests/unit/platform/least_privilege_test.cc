// SPDX-License-Identifier: Apache-2.0
// Nothing that a server's user controls gets natsctl's rights (I30).
#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "platform/discovery.h"
#include "platform/host/host_executor.h"
#include "platform/host/host_script.h"
#include "platform/platform.h"
#include "tests/skip.h"
#include "tests/support/environment.h"
#include "tests/support/executor_contract.h"
#include "tests/support/ports.h"
#include "tests/support/temp_dir.h"

#include <csignal>
#include <set>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

namespace fs = std::filesystem;

// A host with a server that was started by hand. The directory `own` belongs to its user, and only
// root can read the file `secret`.
struct SharedHost : support::TestHost {
  static constexpr int kUser = 4711;
  support::TempDir dir;
  int pid = 0;

  SharedHost() {
    fs::permissions(dir.path(), fs::perms(0755));
    fs::permissions(dir.file("secret", "of root"), fs::perms(0600));
    fs::create_directory(dir / "own");
    fs::copy_file(support::old_server().binary, dir / "own/nats-server");
    if (::geteuid() == 0) REQUIRE(::chown((dir / "own").c_str(), kUser, kUser) == 0);
    node.name = "A";
    node.client = {"127.0.0.1", support::free_port()};
    node.executor.dir = dir / "state";
    again();
  }

  ~SharedHost() override {
    end_server();
    SharedHost::stop_foreign();
  }

  // In the script, "$@" is the server, and $as_user switches to its user.
  void start_with(const std::string& script) {
    std::vector<std::string> argv = {"/bin/sh", "-c", script, "sh", dir / "own/nats-server"};
    for (const auto& word : args())
      argv.push_back(word);
    const std::vector<std::string> environment = {
        "PATH=/usr/bin:/bin", "as_user=setpriv --reuid 4711 --regid 4711 --groups 4712"};
    pid = *base::start_detached({argv, dir / "log", dir.path(), environment});
    until_listening();
  }

  void start_foreign() override { start_with(R"(exec $as_user "$@")"); }

  void stop_foreign() override {
    if (pid == 0) return;
    ::kill(pid, SIGKILL);
    ::waitpid(std::exchange(pid, 0), nullptr, 0);
  }

  void restart_server() {
    REQUIRE(executor->adopt(support::old_server().version));
    stop_foreign();
    const auto id = executor->start({args()});
    REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
    until_listening();
  }

  std::string output_as_server(const std::string& script) {
    const auto result = executor->run({.argv = {"/bin/sh", "-c", script}, .as_server = true});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    return std::string(base::trim(result->output));
  }
};

bool lacks_root() {
  if (::geteuid() != 0) support::skip("only root can start a server of another user");
  return ::geteuid() != 0;
}

}  // namespace

TEST_SUITE("platform: least privilege") {
  TEST_CASE_FIXTURE(SharedHost,
                    "newlines in the directory and arguments of a server are treated as data") {
    const auto odd = dir / "a\nEND\nuser 1\\nuser 2\n'$(exit)";
    fs::create_directory(odd);
    start_with("cd a*; exec \"$@\" --user 'x\nactive 9' --pass y >'out\nuser 3'");
    CHECK(facts().active_release.empty());
    CHECK(facts().running->command.at(6) == "x\nactive 9");
    restart_server();
    const auto context = *executor->context();
    CHECK(context.directory == odd);
    CHECK(context.output_file(1)->path == odd / "out\nuser 3");
  }

  TEST_CASE_FIXTURE(SharedHost, "the running binary replaces a staged binary of the same version") {
    const auto& version = support::old_server().version;
    REQUIRE(executor->stage({version, dir.file("faulty", "#!/bin/sh\nexit 1\n"), ""}));
    start_with(R"(exec "$@")");
    restart_server();
    CHECK(*base::sha256_of_file(*executor->binary_path(version)) ==
          *base::sha256_of_file(support::old_server().binary));
  }

  TEST_CASE_FIXTURE(SharedHost, "staging and adopting record the checksum of the kept binary") {
    const auto& old = support::old_server();
    const auto file = node.executor.dir / "releases" / old.version / "sha256";
    const auto first = dir.file("first", "#!/bin/sh\nexit 1\n");
    REQUIRE(executor->stage({old.version, first, ""}));
    CHECK(base::read_or_empty(file) == "sha256:" + *base::sha256_of_file(first) + "\n");

    fs::remove(file);
    REQUIRE(executor->stage({old.version, first, ""}));
    CHECK(base::read_or_empty(file) == "sha256:" + *base::sha256_of_file(first) + "\n");

    start_with(R"(exec "$@")");
    REQUIRE(executor->adopt(old.version));
    CHECK(base::read_or_empty(file) == "sha256:" + *base::sha256_of_file(old.binary) + "\n");
  }

  TEST_CASE_FIXTURE(SharedHost, "the new path of a plain process's binary is shown") {
    CHECK(executor->describe_change({}).at(0).ends_with(
        (dir / "state/current/nats-server").string()));
  }

  TEST_CASE_FIXTURE(SharedHost, "a command runs as the server's user, also after it has exited") {
    if (lacks_root()) return;
    start_foreign();
    CHECK(output_as_server("id -u; id -G") == "4711\n4711 4712");
    stop_foreign();
    fs::create_directory(node.executor.dir);  // where a server without a predecessor starts
    CHECK(output_as_server("id -u") == "4711");
  }

  TEST_CASE_FIXTURE(SharedHost, "no root process inherits the environment of the server") {
    if (lacks_root()) return;
    SUBCASE("natsctl starts the server") {}
    SUBCASE("the operator's command starts it") {
      node.executor.start = fmt::format(
          "setsid setpriv --reuid 4711 \"$NATSCTL_BINARY\" -a 127.0.0.1 -p {} >/dev/null 2>&1 &",
          node.client.port);
      again();
    }
    // With these variables, the loader of each program creates a file.
    fs::create_directory(dir / "marks");
    fs::permissions(dir / "marks", fs::perms::all);
    start_with(R"(exec $as_user env LD_DEBUG=files LD_DEBUG_OUTPUT="$PWD/marks/m" "$@")");
    REQUIRE(executor->audit({}));
    output_as_server(":");
    restart_server();
    CHECK_FALSE(fs::is_empty(dir / "marks"));
    for (const auto& mark : fs::directory_iterator(dir / "marks")) {
      struct stat status{};

      REQUIRE(::stat(mark.path().c_str(), &status) == 0);
      CHECK(status.st_uid == kUser);
    }
  }

  TEST_CASE_FIXTURE(SharedHost, "a config cannot pass natsctl's variables to another user") {
    if (lacks_root()) return;
    const support::ScopedVariable token("DEPLOY_TOKEN", "s3cret");
    fs::create_directory(node.executor.dir);
    node.config = dir.file("nats.conf", "server_tags: [ $DEPLOY_TOKEN ]");
    again();
    CHECK(output_as_server("env").find("s3cret") != std::string::npos);  // it would run as root
    node.config = dir.file("own/nats.conf", "server_tags: [ $DEPLOY_TOKEN ]");
    again();
    CHECK(output_as_server("id -u") == "4711");
    CHECK(output_as_server("env").find("s3cret") == std::string::npos);
  }

  // Each of these programs notes how it was called if it runs as root. root.sh uses no awk.
  TEST_CASE_FIXTURE(SharedHost, "root runs no script other than root.sh") {
    if (lacks_root()) return;
    const auto noted = dir / "as-root";
    for (const std::string program : {"sh", "awk"}) {
      const auto shim = fmt::format(
          "#!/bin/sh\n[ ! -O / ] || printf '%s\\0' \"{0} $1 $2 $3 $4\" >>{1}\nexec /usr/bin/env "
          "PATH=$PATH /bin/{0} \"$@\"\n",
          program,
          noted.string());
      fs::permissions(dir.file("bin/" + program, shim), fs::perms(0755));
    }
    start_foreign();
    {
      const support::ScopedVariable path("PATH", (dir / "bin").string() + ":/usr/bin:/bin");
      const auto id = facts().running->id;
      REQUIRE(executor->audit({}));
      REQUIRE(executor->resources(id, dir / "own", dir.path()));
      REQUIRE(executor->records()->replace("", "lease"));
      REQUIRE(executor->records()->replace(executor->records()->read()->revision, ""));
      const platform::FileChange change{"a", {{dir / "own/nats.conf", "debug: true"}}};
      REQUIRE(executor->change_files(platform::FileOperation::keep, change));
      REQUIRE(executor->change_files(platform::FileOperation::replace, change));
      REQUIRE(executor->change_time(dir / "own/nats.conf"));
      REQUIRE(executor->adopt(support::old_server().version));
      REQUIRE(executor->stage(to_stage(support::new_server())));
      REQUIRE(executor->activate(support::new_server().version));
      REQUIRE(
          executor->restart({id, platform::Signal::interrupt, std::chrono::minutes(1), {args()}}));
      REQUIRE(executor->start({args()}));
      until_listening();
      executor->last_output(1);
    }
    // The beginning of the host script only starts root.sh.
    const std::string load = R"(sh -c script=$1; shift; eval "$script" )";
    const std::set<std::string> allowed = {load + "natsctl-root " + platform::root_script(),
                                           load + "natsctl " + platform::host_script(),
                                           ""};
    const auto calls = base::split(*base::read_file(noted), '\0');
    CHECK((std::set<std::string>(calls.begin(), calls.end()) == allowed));
  }

  TEST_CASE_FIXTURE(SharedHost, "capabilities in a user namespace are not passed on") {
    if (lacks_root()) return;
    if (!base::run_command({{"setpriv", "--reuid=4711", "unshare", "-U", "true"}})->ok())
      return support::skip("users cannot create namespaces");
    start_with(R"(exec $as_user unshare -Ur "$@")");
    CHECK(output_as_server("grep CapPrm /proc/self/status") == "CapPrm:\t0000000000000000");
  }

  TEST_CASE_FIXTURE(SharedHost, "a file is read only if the server's user can read it") {
    if (lacks_root()) return;
    fs::create_symlink(dir / "secret", dir / "own/link");
    CHECK_FALSE(platform::reader_for(node)(dir / "own/link"));  // also without a server
    start_foreign();
    const auto read = platform::reader_for(node);
    CHECK_FALSE(read(dir / "secret"));
    CHECK_FALSE(read(dir / "own/link"));
    CHECK(read(dir / "missing").error().code == base::ErrorCode::not_found);
    const std::string large(2'500'000, 'x');
    CHECK((*read(dir.file("own/large.conf", large)) == large));
  }

  TEST_CASE_FIXTURE(SharedHost, "the next server writes only to files that its predecessor could") {
    if (lacks_root()) return;
    dir.file("passwd", "as it was");
    start_with(R"(exec $as_user "$@" 2<passwd)");
    restart_server();
    CHECK(*base::read_file(dir / "passwd") == "as it was");
    // Root had opened the previous log.
    CHECK(executor->context()->output_file(1)->path == dir / "state/server.log");
  }

  TEST_CASE_FIXTURE(SharedHost, "root refuses a node directory that another user controls") {
    if (lacks_root()) return;
    fs::create_symlink("own", dir / "link");
    node.executor.dir = dir / "link/state";
    again();
    const auto refused = executor->stage(to_stage(support::old_server()));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("user 4711") != std::string::npos);
    CHECK_FALSE(fs::exists(node.executor.dir));
  }

  TEST_CASE_FIXTURE(SharedHost, "a temporary node is recognized by the record of its start") {
    const auto config = dir.file("state/A.conf", "listen: " + node.client.text());
    const auto found = [&] {
      return platform::inspect_local_server(node.client)->temp_node_config;
    };
    REQUIRE(executor->stage(to_stage(support::old_server())));
    REQUIRE(executor->activate(support::old_server().version));
    platform::StartSpec spec{{"-c", config}};
    SUBCASE("natsctl starts it as a temporary node") {
      spec.ttl = std::chrono::minutes(1);
    }
    SUBCASE("natsctl starts it as a member") {}
    REQUIRE(executor->start(spec));
    until_listening();
    CHECK(found() == (spec.ttl ? config : fs::path()));
  }

  TEST_CASE_FIXTURE(SharedHost, "the server's user cannot forge the record of a temporary node") {
    if (lacks_root()) return;
    const auto found = [&] {
      return platform::inspect_local_server(node.client)->temp_node_config;
    };
    const auto record = [&] {
      return fmt::format("{} {} x\n", pid, base::identify(pid)->start_ticks);
    };
    const auto start_in = [&](const std::string& directory) {
      const auto config = dir.file(directory + "/x.conf", "");
      start_with(fmt::format(R"(program=$1; shift; exec $as_user "$program" -c {} "$@")",
                             config.string()));
    };
    SUBCASE("in a directory of its own") {
      start_in("own");
      dir.file("own/temporary", record());
      CHECK(found().empty());
    }
    SUBCASE("by naming the directory of another process") {
      start_in("state");
      dir.file("state/temporary", "1 1 x\n");
      CHECK(found().empty());
      dir.file("state/temporary", record());
      CHECK(found() == dir / "state/x.conf");
    }
    CHECK(platform::inspect_local_server(node.client)->user != "");
  }

  TEST_CASE_FIXTURE(SharedHost, "a server cannot share the directory of another one by its name") {
    start_with(R"(exec "$@")");
    REQUIRE(executor->adopt(support::old_server().version));
    const auto is_refused = [](const plan::Node& other) {
      const auto found = platform::make_executor(other)->audit({});
      return found && !findings::with_id(*found, "directory-unusable").empty();
    };
    CHECK_FALSE(is_refused(node));
    const auto response =
        platform::run_host_script(*net::local_transport(),
                                  {},
                                  {"directory", node.executor.dir, "1", "", "", "other.service"});
    REQUIRE(response);
    CHECK(response->value("other") == std::to_string(pid));
  }

  TEST_CASE_FIXTURE(SharedHost, "a new server has the privileges of the server that it copies") {
    if (lacks_root()) return;
    start_with(R"(exec $as_user --no-new-privs --bounding-set -all "$@")");
    const auto model = *executor->context();
    SharedHost added;
    REQUIRE(added.executor->stage(to_stage(support::old_server())));
    REQUIRE(added.executor->activate(support::old_server().version));
    REQUIRE(added.executor->prepare_new_server(added.node.executor.dir / "data", model));
    REQUIRE(added.executor->start({added.args()}));
    added.until_listening();
    const auto context = *added.executor->context();
    for (const auto* name :
         {"user", "group", "groups", "capabilities", "bounding", "no-new-privileges"})
      CHECK(context.attribute(name) == model.attribute(name));
  }
}
