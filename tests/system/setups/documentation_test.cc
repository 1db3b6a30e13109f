// SPDX-License-Identifier: Apache-2.0

// The servers of "Upgrading a Cluster". Do not add a flag to them, however harmless: users type
// exactly these commands.
// Source: https://docs.nats.io/running-a-nats-service/nats_admin/upgrading_cluster
#include "base/process.h"
#include "base/shell.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"
#include "tests/support/own_network.h"
#include "tests/support/server_process.h"
#include "tests/support/setup.h"
#include "tests/system/setups/application.h"
#include "tests/system/setups/shell.h"

#include <optional>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sched.h>

namespace {

using setups::shell;
using support::Release;

class DocumentedCluster {
 public:
  DocumentedCluster(const std::string& server_a, const std::string& server_b) {
    const support::Setup setup;
    shell("ip link add eth0 type veth peer name eth1; ip address add 192.0.2.20/24 dev eth0");
    shell("ip link set eth0 up; ip link set eth1 up");
    start(server_a, "A.log");
    start(server_b, "B.log");
    application_.emplace(std::vector<plan::Address>{{"localhost", 4222}, {"localhost", 4333}},
                         plan::Auth());
  }

  // Follows the page: a third server joins and leaves again, and the other two are upgraded.
  void follow_page() const {
    // The page's servers accept clients on all interfaces, but their routes use the loopback.
    const auto added = natsctl({"add-temp-node"});
    CHECK_MESSAGE(added.find("accepts only clients on its own host") != std::string::npos, added);
    CHECK(count_servers() == 3);
    natsctl({"remove-temp-node"});
    CHECK(count_servers() == 2);
    application_->verify(from_.version);

    natsctl({"upgrade", "--yes", "--binary", to_.binary});
    CHECK(count_servers() == 2);
    application_->verify(to_.version);
  }

 private:
  // Also ends the servers that natsctl has started.
  struct Cleanup {
    ~Cleanup() { setups::kill_servers(); }
  };

  static int count_servers() {
    return std::stoi(shell(R"(ss -Hltnp | grep -o '"nats-server",pid=[0-9]*' | sort -u | wc -l)"));
  }

  void start(const std::string& command, const std::string& log) const {
    shell(fmt::format("cd {}; PATH={}:$PATH setsid {} >{} 2>&1 &",
                      base::shell_word(dir_.path()),
                      base::shell_word(from_.binary.parent_path()),
                      command,
                      log));
    support::eventually(command + " is ready", [&] {
      return !shell("grep -s 'Server is ready' " + base::shell_word(dir_ / log) + " || true")
                  .empty();
    });
  }

  std::string natsctl(std::vector<std::string> words) const {
    words.insert(words.begin(), {support::in_build("natsctl"), "--state-dir", dir_ / "state"});
    words.emplace_back("nats://localhost:4222");
    const auto result = base::run_command({words, std::chrono::minutes(8)});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    REQUIRE_MESSAGE(result->ok(), base::shell_line(words) << "\n" << result->output);
    return result->output;
  }

  const Release from_ = Release::real("2.9");
  const Release to_ = Release::real("2.10");
  const support::TempDir dir_;
  const Cleanup cleanup_{};
  std::optional<setups::Application> application_;
};

void follow_documentation(const std::string& server_a, const std::string& server_b) {
  support::in_own_network([&] {
    // natsctl names its records in /var/tmp after the ports, which both tests use.
    if (::unshare(CLONE_NEWNS) != 0) return support::skip("mount namespaces are not permitted");
    shell("mount --make-rprivate /; mount -t tmpfs none /var/tmp");
    DocumentedCluster(server_a, server_b).follow_page();
  });
}

}  // namespace

// clang-format off
TEST_SUITE("the NATS documentation") {
  TEST_CASE("the servers of the NATS documentation are upgraded: with all routes") {
    follow_documentation(
        "nats-server -D -p 4222 -cluster nats://localhost:6222 -routes nats://localhost:6222,nats://localhost:6333",
        "nats-server -D -p 4333 -cluster nats://localhost:6333 -routes nats://localhost:6222,nats://localhost:6333");
  }

  TEST_CASE("the servers of the NATS documentation are upgraded: with a seed server") {
    follow_documentation(
        "nats-server -D -p 4222 -cluster nats://localhost:6222",
        "nats-server -D -p 4333 -cluster nats://localhost:6333 -routes nats://localhost:6222");
  }
}

// clang-format on
