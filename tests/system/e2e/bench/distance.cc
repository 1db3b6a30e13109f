// SPDX-License-Identifier: Apache-2.0

// What distance costs: the same commands through ssh tunnels, without delay and with 100 ms.
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/nats_connection.h"
#include "tests/project_paths.h"
#include "tests/support/delaying_proxy.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/lab/lab.h"

#include <algorithm>
#include <future>
#include <list>
#include <optional>

#include <doctest/doctest.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>

namespace {

using namespace std::chrono_literals;

const std::vector<std::string> kHosts = {"h1", "h2", "h3"};
const std::vector<std::string> kUrls = {
    "nats://10.78.0.1:4222", "nats://10.78.0.2:4222", "nats://10.78.0.3:4222"};
constexpr int kClientsPerServer = 4;

constexpr auto kStartServer = R"(cat >/etc/nats-server.conf <<END
server_name: $(cat /etc/hostname)
http: 8222
jetstream { store_dir: /var/lib/nats }
cluster { name: far, port: 6222, routes: [ nats://10.78.0.1:6222, nats://10.78.0.2:6222, nats://10.78.0.3:6222 ] }
accounts {
  APP { jetstream: enabled, users: [ { user: app, password: secret } ] }
  SYS { users: [ { user: admin, password: secret } ] }
}
system_account: SYS
no_auth_user: app
END
install -d -o nats -g nats /var/lib/nats; systemctl enable --now nats-server)";

// Three hosts of which natsctl reaches only the ssh ports, through proxies.
class DistantCluster {
 public:
  explicit DistantCluster(base::milliseconds round_trip) : round_trip_(round_trip) {
    std::string ssh_config;
    for (const auto& host : kHosts) {
      install_server(host);
      const auto address = "10.78.0." + host.substr(1);
      const auto& proxy = proxies_.emplace_back(plan::Address{address, 22}, round_trip);
      ssh_config += fmt::format(
          "Host {0}\n  HostName 127.0.0.1\n  Port {1}\n  HostKeyAlias {0}\n", host, proxy.port());
      hosts_.block(host, "23-32767");
    }
    dir_.file("ssh_config", ssh_config + *base::read_file(hosts_.dir() / "ssh_config"));
    std::async(std::launch::async, [this] { connect_clients(); }).get();
  }

  // Returns the duration of a command that begins without an ssh connection.
  double seconds_of(std::vector<std::string> words) {
    const auto log =
        support::in_build(fmt::format("distance-{}-{}.log", words.front(), round_trip_.count()));
    words.insert(
        words.begin(),
        {support::in_build("natsctl"), "--log-level", "debug", "--state-dir", dir_ / "state"});
    words.insert(words.end(),
                 {"--ssh",
                  base::join(kHosts, ","),
                  "--sudo",
                  "--ssh-config",
                  dir_ / "ssh_config",
                  "--system-user",
                  "admin",
                  "--accept",
                  "series-skipped",
                  "--binary",
                  support::Release::real("newest").binary});
    hosts_.forget_connections();
    const auto began = base::current_clock().now();
    const auto result = base::run_command({words, 5min, {{"NATS_SYSTEM_PASSWORD", "secret"}}});
    const std::chrono::duration<double> took = base::current_clock().now() - began;
    REQUIRE(base::write_file(log, result ? result->output : result.error().what));
    REQUIRE_MESSAGE((result && result->ok()), log);
    return took.count();
  }

  // Returns the median time from a line in a server's log until its successor is ready.
  double seconds_until_ready(const std::string& from) const {
    std::vector<double> times;
    for (const auto& host : kHosts) {
      std::optional<double> began;
      for (const auto& line :
           base::split(hosts_.on(host, "journalctl -u nats-server -o short-unix"), '\n')) {
        if (!began && line.find(from) != std::string::npos) began = std::stod(line);
        if (began && line.ends_with("Server is ready")) times.push_back(std::stod(line) - *began);
      }
    }
    REQUIRE(times.size() == kHosts.size());
    std::ranges::sort(times);
    return times[times.size() / 2];
  }

 private:
  void install_server(const std::string& host) const {
    const auto copied = base::run_command({.argv = {"ssh",
                                                    "-F",
                                                    hosts_.dir() / "ssh_config",
                                                    "root@" + host,
                                                    "cat >/usr/sbin/nats-server"},
                                           .input_file = support::Release::real("2.10").binary});
    REQUIRE((copied && copied->ok()));
    hosts_.on(host, kStartServer);
  }

  // Moves this thread behind the firewall. The threads of the clients inherit its network.
  void connect_clients() {
    auto network = "/run/netns/" + hosts_.network();
    network.replace(network.rfind('-') + 1, std::string::npos, kHosts.front());
    const base::Descriptor descriptor(::open(network.c_str(), O_RDONLY | O_CLOEXEC));
    REQUIRE(::setns(*descriptor, CLONE_NEWNET) == 0);
    while (clients_.size() < kClientsPerServer * kUrls.size()) {
      net::ConnectSettings settings;
      settings.servers = {kUrls[clients_.size() % kUrls.size()]};
      settings.name = "worker";
      settings.reconnect = net::ConnectSettings::Reconnect::forever;
      support::eventually("a client connects", [&] {
        auto client = net::NatsConnection::open(settings);
        if (!client) return false;
        clients_.push_back(*std::move(client));
        return true;
      });
    }
    e2e::JetStreamClient jetstream(kUrls);
    for (const std::string stream : {"ORDERS", "EVENTS", "JOBS"}) {
      jetstream.make_stream(stream, 3);
      jetstream.make_consumer(stream, "WORKER");
      jetstream.publish_many(stream + ".1", 100, 100);
    }
  }

  const base::milliseconds round_trip_;
  lab::Lab hosts_{static_cast<int>(kHosts.size())};
  support::TempDir dir_;
  std::list<support::DelayingProxy> proxies_;
  std::vector<std::unique_ptr<net::NatsConnection>> clients_;
};

struct Seconds {
  double check;
  double upgrade;
  double down;
  double closed;
};

Seconds measure(base::milliseconds round_trip) {
  DistantCluster cluster(round_trip);
  return {.check = cluster.seconds_of({"check"}),
          .upgrade = cluster.seconds_of({"upgrade", "--yes"}),
          .down = cluster.seconds_until_ready("Initiating Shutdown"),
          .closed = cluster.seconds_until_ready("Entering lame duck mode")};
}

}  // namespace

TEST_CASE("distance") {
  const auto far = measure(100ms);
  const auto near = measure(0ms);
  std::string table =
      "| seconds | no delay | 100 ms | difference | target | |\n|---|--:|--:|--:|---|---|\n";
  const auto row = [&](const char* name, double Seconds::* of, const char* target, double limit) {
    CHECK_MESSAGE(far.*of <= limit, std::string(name));
    table += fmt::format("| {} | {:.2f} | {:.2f} | {:+.2f} ({:.2f} ×) | {} | {} |\n",
                         name,
                         near.*of,
                         far.*of,
                         far.*of - near.*of,
                         far.*of / near.*of,
                         target,
                         far.*of <= limit ? "met" : "**missed**");
  };
  row("`check`", &Seconds::check, "at most 8 s longer", near.check + 8);
  row("`upgrade`", &Seconds::upgrade, "at most 1.5 ×", near.upgrade * 1.5);
  row("a server is down", &Seconds::down, "not longer, within 0.05 s", near.down + 0.05);
  table += fmt::format("| a server accepts no clients | {:.2f} | {:.2f} | {:+.2f} | none | |\n",
                       near.closed,
                       far.closed,
                       far.closed - near.closed);
  table += fmt::format("\nMeasured from {} to {}, in one round, at a load average of {}.\n",
                       support::Release::real("2.10").version,
                       support::Release::real("newest").version,
                       base::split(base::read_or_empty("/proc/loadavg"), ' ').at(1));
  fmt::print("{}", table);
  fmt::print("{}:\n{}\n", "distance", table);
}
