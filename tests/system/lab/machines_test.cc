// SPDX-License-Identifier: Apache-2.0

// Reboots and replacements of systemd hosts, by an ordinary user.
#include "base/files.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "tests/skip.h"
#include "tests/support/certificates.h"
#include "tests/support/findings.h"
#include "tests/support/meta_group.h"
#include "tests/system/e2e/stream_workload.h"
#include "tests/system/lab/lab.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/wait.h>

namespace {

using Words = std::vector<std::string>;
using namespace std::chrono_literals;

// The servers n1..nN on the hosts h1..hN. They run in Debian's unit.
class Machines {
 public:
  Machines(int count, int running) : hosts(count), count_(count) {
    Words names;
    for (int k = 1; k <= running; ++k) {
      start(k, support::Release::real("2.10"));
      names.push_back(fmt::format("n{}", k));
    }
    if (running < 3) return;  // the routes name three servers
    const auto number = [](const std::string& name) { return std::stoi(name.substr(1)); };
    support::form_meta_group(
        {.names = names,
         .jsz = [&](const std::string& name) { return ask(number(name), "jsz"); },
         .restart =
             [&](const std::string& name) { on(number(name), "systemctl restart nats-server"); }});
  }

  // Its routes name the first three hosts and its own predecessor.
  void start(int k, const support::Release& release) const {
    constexpr auto kSetUp = R"(set -e
cat >/etc/nats-server.conf <<'END'
server_name: n{0}
listen: 10.78.0.{0}:4222
http: 10.78.0.{0}:8222
lame_duck_duration: 30s
lame_duck_grace_period: 1s
jetstream {{ store_dir: /var/lib/streams, max_file: 8GB }}
accounts {{ SYS {{ users: [ {{ user: sys, password: sesame }} ] }}, SHOP {{ jetstream: enabled, users: [ {{ user: shop }} ] }} }}
system_account: SYS
no_auth_user: shop
cluster {{ name: hosts, listen: 10.78.0.{0}:6222
  routes: [ nats://10.78.0.1:6222, nats://10.78.0.2:6222, nats://10.78.0.3:6222{1} ] }}
END
install -d -o nats /var/lib/streams
rmdir /var/lib/natsctl
systemctl enable --now nats-server)";
    hosts.offer_package(host(k), release, release.version + "-1");
    on(k,
       "apt-get -qq -o Dpkg::Options::=--force-confold install nats-server; systemctl stop "
       "nats-server");
    on(k, fmt::format(kSetUp, k, k > 4 ? fmt::format(", nats://10.78.0.{}:6222", k - 1) : ""));
  }

  static std::string host(int k) { return fmt::format("h{}", k); }

  std::string on(int k, const std::string& line) const { return hosts.on(host(k), line); }

  std::string boot_of(int k) const { return on(k, "cat /proc/sys/kernel/random/boot_id"); }

  base::Json ask(int k, const std::string& endpoint) const {
    const auto url = fmt::format("http://10.78.0.{}:8222/{}", k, endpoint);
    const auto response = base::run_command({{"curl", "-s", "--max-time", "2", url}});
    const auto json = base::Json::parse(response ? response->output : "");
    return json ? *json : base::Json();
  }

  void wait_for_meta_group(int k, int size) const {
    const auto is_complete = [&] {
      return ask(k, "jsz")["meta_cluster"]["cluster_size"].integer() == size &&
             ask(k, "healthz")["status"].text() == "ok";
    };
    support::eventually("the meta group has its size", is_complete, 90s);
  }

  Words urls() const {
    Words all;
    for (int k = 1; k <= count_; ++k)
      all.push_back(fmt::format("nats://10.78.0.{}:4222", k));
    return all;
  }

  // `home` names the operator's home directory. `ssh`: empty if the words name a plan.
  pid_t start_natsctl(const std::string& home, Words words, const std::string& ssh) const {
    words.insert(words.begin(), {"natsctl", "--verbose"});
    if (!ssh.empty())
      words.insert(words.end(), {"--ssh", ssh, "--ssh-config", "ssh_config", "--sudo"});
    std::filesystem::remove(log());
    auto argv = hosts.as_operator(home, "deploy", words);
    argv.front() = "/usr/bin/setpriv";
    return *base::start_detached({.argv = argv, .log = log(), .directory = {}, .environment = {}});
  }

  lab::CommandOutput end_of(pid_t natsctl) const {
    int status = 0;
    ::waitpid(natsctl, &status, 0);
    return {WIFEXITED(status) ? WEXITSTATUS(status) : -1, base::read_or_empty(log())};
  }

  lab::CommandOutput natsctl(const Words& words, const std::string& ssh = "h1,h2,h3") const {
    return end_of(start_natsctl("alice", words, ssh));
  }

  // Kills natsctl when it has printed the text so many times. Another operator then repeats the command.
  lab::CommandOutput killed_and_repeated(
      const Words& words,
      const std::string& ssh,
      const std::string& text,
      int times,
      const std::function<void()>& meanwhile = [] {}) const {
    const auto first = start_natsctl("alice", words, ssh);
    const auto has_printed = [&] {
      const auto output = base::read_or_empty(log());
      REQUIRE_MESSAGE(::waitpid(first, nullptr, WNOHANG) == 0, output);
      return std::ranges::count_if(base::split(output, '\n'), [&](const std::string& line) {
               return line.find(text) != std::string::npos;
             }) >= times;
    };
    support::eventually("natsctl prints " + text, has_printed, 4min);
    ::kill(first, SIGKILL);
    end_of(first);
    meanwhile();
    return end_of(start_natsctl("bob", words, ssh));
  }

  lab::Lab hosts;

 private:
  std::filesystem::path log() const { return hosts.dir() / "said.log"; }

  int count_;
};

// Gives the routes of three servers TLS and a password. Two operators then have the files of each host in new/NODE.
class ConfigChanges {
 public:
  ConfigChanges(const Machines& site, const support::Authority& authority) : site_(site) {
    for (const auto* home : kHomes)
      site.hosts.as_operator(home, "deploy", {});
    for (int k = 1; k <= 3; ++k)
      put(k, kConfig, site.on(k, std::string("cat /etc/") + kConfig));
    edit("nats://", "nats://route:first-word@");
    edit("name: hosts,",
         "name: hosts, authorization { user: route, password: first-word }\n"
         "tls { cert_file: /etc/nats-cert.pem, key_file: /etc/nats-key.pem, ca_file: "
         "/etc/nats-ca.pem }\n");
    put("nats-ca.pem", *base::read_file(authority.file()));
    issue(authority);
    for (int k = 1; k <= 3; ++k) {
      for (const auto& file : std::filesystem::directory_iterator(directory(kHomes[0], k)))
        site.on(k,
                fmt::format("printf %s {} | install -g nats -m 640 /dev/stdin /etc/{}",
                            base::shell_word(*base::read_file(file)),
                            file.path().filename().string()));
      site.on(k, "systemctl restart nats-server");
    }
    site.wait_for_meta_group(1, 3);
  }

  static Words command() { return {"reload", "--yes", "--config", "new/{node}"}; }

  void put(const std::string& name, const std::string& text) const {
    for (int k = 1; k <= 3; ++k)
      put(k, name, text);
  }

  void edit(const std::string& from, const std::string& to) const {
    for (int k = 1; k <= 3; ++k)
      put(k,
          kConfig,
          base::replace_all(*base::read_file(directory(kHomes[0], k) / kConfig), from, to));
  }

  void issue(const support::Authority& authority) const {
    const auto issued =
        authority.issue("server", "server", {}, "localhost,IP:10.78.0.1,IP:10.78.0.2,IP:10.78.0.3");
    put("nats-cert.pem", *base::read_file(issued.cert));
    put("nats-key.pem", *base::read_file(issued.key));
  }

 private:
  static constexpr const char* kHomes[] = {"alice", "bob"};
  static constexpr const char* kConfig = "nats-server.conf";

  std::filesystem::path directory(const std::string& home, int k) const {
    return site_.hosts.dir() / home / fmt::format("new/n{}", k);
  }

  void put(int k, const std::string& name, const std::string& text) const {
    for (const auto* home : kHomes) {
      std::filesystem::create_directories(directory(home, k));
      REQUIRE(base::write_file(directory(home, k) / name, text));
    }
  }

  const Machines& site_;
};

void require_success(const lab::CommandOutput& result) {
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
}

}  // namespace

TEST_SUITE("lab: machines") {
  TEST_CASE("three hosts are rebooted under load, and another operator finishes the run") {
    const Machines site(3, 3);
    e2e::StreamWorkload load(site.urls());
    const Words command = {
        "restart", "--yes", "--reboot", "--run", "echo {node} {host} $(id -u) >>/root/ran"};
    const auto done = site.killed_and_repeated(command, "h1,h2,h3", "to reboot", 2, [&] {
      for (int k = 1; k <= 3; ++k)
        support::eventually("all are up", [&] { return site.ask(k, "varz").is_object(); }, 1min);
    });
    require_success(done);
    load.finish();
    for (int k = 1; k <= 3; ++k) {
      CHECK(site.on(k, "cat /root/ran") == fmt::format("n{0} h{0} 0\n", k));
      CHECK(site.on(k, "journalctl -q --list-boots | grep -c ' [0-9a-f]\\{32\\} '") == "2\n");
      CHECK(site.on(k, "ls -d /var/lib/natsctl/temp /var/tmp/natsctl-* 2>/dev/null || true") == "");
    }
  }

  TEST_CASE("configs, a route password and a CA are changed under load") {
    const Machines site(3, 3);
    const support::Authority first;
    const support::Authority second;
    const ConfigChanges operators(site, first);
    e2e::StreamWorkload load(site.urls());

    operators.edit("{ user: shop }", "{ user: shop }, { user: bob, password: third-word }");
    const auto errors = [&] {
      return site.on(1, "journalctl -u nats-server | grep -F '[ERR]' || true");
    };
    const auto errors_before = errors();
    require_success(site.natsctl(operators.command()));
    CHECK(errors() == errors_before);
    CHECK(site.on(2, "stat -c '%U:%G %a' /etc/nats-server.conf /var/lib/natsctl/n2/config/*/*") ==
          "root:nats 640\nroot:root 600\n");

    operators.edit("lame_duck_duration: 30s", "lame_duck_duration: 31s");
    require_success(site.killed_and_repeated(
        operators.command(), "h1,h2,h3", "install-config        started", 2));

    operators.edit("first-word", "second-word");
    require_success(site.natsctl(operators.command()));
    const auto authorities = [](const support::Authority& one) {
      return *base::read_file(one.file());
    };
    operators.put("nats-ca.pem", authorities(first) + authorities(second));
    require_success(site.natsctl(operators.command()));
    operators.issue(second);
    require_success(site.natsctl(operators.command()));
    operators.put("nats-ca.pem", authorities(second));
    require_success(site.natsctl(operators.command()));

    // The server finds out only at its start that its host lacks this address. Its routes then use the new authority.
    operators.edit("no_auth_user", "leafnodes { listen: '192.0.2.1:7422' }\nno_auth_user");
    const auto failed = site.natsctl(operators.command());
    CHECK_MESSAGE((failed.exit_code != 0 && failed.has("restored to its previous state")),
                  failed.text);
    load.finish();
    for (int k = 1; k <= 3; ++k) {
      CHECK(site.on(k, "grep -c -e bob -e 31s -e leafnodes /etc/nats-server.conf") == "2\n");
      CHECK(site.on(k,
                    "ls -d /etc/*.natsctl /tmp/natsctl-* /var/lib/natsctl/temp 2>/dev/null; pgrep "
                    "-f 'natsctl-[f]ollow' || true") == "");
      CHECK(site.ask(k, "varz")["remotes"].integer() == 2);
    }
  }

  TEST_CASE("a root-owned config is not replaced if only the server process supplied its path") {
    const Machines site(1, 1);
    site.on(1, R"(set -e; systemctl disable --now nats-server
mkdir /etc/other && printf 'server_name: n1\nhttp: 8222\n' >/etc/other/root.conf
install -d -o nats /srv/own && ln -s /etc/other /srv/own/link
setsid setpriv --reuid nats --regid nats --clear-groups nats-server -c /srv/own/link/root.conf >/dev/null 2>&1 </dev/null &)");
    support::eventually("it runs", [&] { return site.ask(1, "varz").is_object(); });
    site.hosts.as_operator("alice", "deploy", {});
    REQUIRE(base::write_file(site.hosts.dir() / "alice/new.conf",
                             "server_name: n1\nhttp: 8222\ndebug: true\n"));
    const auto refused = site.natsctl({"reload", "--yes", "--config", "new.conf"}, "h1");
    CHECK_MESSAGE(support::finds(refused.text, "config-not-writable"), refused.text);
    site.on(1, "chown nats /etc/other/root.conf");
    require_success(site.natsctl({"reload", "--yes", "--config", "new.conf"}, "h1"));
    CHECK(site.on(1, "stat -c %U /etc/other/root.conf; grep -c debug /etc/other/root.conf") ==
          "nats\n1\n");
  }

  TEST_CASE("root follows no symlink that replaces the config directory of a crashed server") {
    const Machines site(1, 1);
    site.on(1, R"sh(set -e; systemctl disable --now nats-server
mkdir /etc/other && echo '# of root' >/etc/other/x.conf && install -d -o nats /srv/own && cd /srv/own
setpriv --reuid nats --regid nats --clear-groups sh -c 'mkdir conf; printf "server_name: n1\nhttp: 8222\n" >conf/x.conf
setsid -f sh -c "echo \$\$ >pid; exec nats-server -c /srv/own/conf/x.conf"
setsid -f sh -c "until grep -q debug conf/x.conf; do sleep .02; done; mv conf old; ln -s /etc/other conf; kill -9 \$(cat pid)"
' >/dev/null 2>&1 </dev/null)sh");
    support::eventually("it runs", [&] { return site.ask(1, "varz").is_object(); });
    site.hosts.as_operator("alice", "deploy", {});
    REQUIRE(base::write_file(site.hosts.dir() / "alice/new.conf",
                             "server_name: n1\nhttp: 8222\ndebug: true\n"));
    const auto failed = site.natsctl({"reload", "--yes", "--config", "new.conf"}, "h1");
    CHECK_MESSAGE(failed.has("redirect"), failed.text);
    CHECK(site.on(1, "cat /etc/other/*; pgrep -u root nats-server || true") == "# of root\n");
  }

  TEST_CASE(
      "root replaces a certificate outside the config directory only if given its full path") {
    const Machines site(1, 1);
    const support::Authority authority;
    const auto issued = authority.issue("server", "server");
    site.on(
        1,
        fmt::format(
            R"(set -e; mkdir /srv/tls; printf %s {} >/srv/tls/cert.pem; printf %s {} >/srv/tls/key.pem
printf 'server_name: n1\nhttp: 8222\ntls {{ cert_file: /srv/tls/cert.pem, key_file: /srv/tls/key.pem }}\n' >/etc/nats-server.conf
chown nats /etc/nats-server.conf; systemctl restart nats-server)",
            base::shell_word(*base::read_file(issued.cert)),
            base::shell_word(*base::read_file(issued.key))));
    support::eventually("it runs", [&] { return site.ask(1, "varz").is_object(); });
    site.hosts.as_operator("alice", "deploy", {});
    const auto original = *base::read_file(issued.cert);
    authority.shorten(issued, 24h * 90);
    REQUIRE(base::create_directory(site.hosts.dir() / "alice/new"));
    REQUIRE(
        base::write_file(site.hosts.dir() / "alice/new/cert.pem", *base::read_file(issued.cert)));
    const auto refused = site.natsctl({"reload", "--yes", "--config", "new"}, "h1");
    CHECK_MESSAGE(support::finds(refused.text, "config-not-writable"), refused.text);
    CHECK(refused.has("rootfs/srv/tls/cert.pem"));
    const auto supplied = site.hosts.dir() / "alice/new";
    std::filesystem::create_directories(supplied / "rootfs/srv/tls");
    std::filesystem::rename(supplied / "cert.pem", supplied / "rootfs/srv/tls/cert.pem");
    require_success(site.natsctl({"reload", "--yes", "--config", "new"}, "h1"));
    CHECK(site.on(1, "cat /srv/tls/cert.pem") == *base::read_file(issued.cert));
    require_success(site.natsctl({"rollback", "--yes"}, ""));
    CHECK(site.on(1, "cat /srv/tls/cert.pem") == original);
  }

  TEST_CASE("an unsafe reboot is refused, and a host that stays down pauses the run") {
    const Machines site(3, 3);
    site.wait_for_meta_group(1, 3);
    site.on(2, "systemctl disable nats-server");
    site.on(3,
            "cp -a /var/lib/streams /mnt && mount -t tmpfs none /var/lib/streams && cp -a "
            "/mnt/streams /var/lib");
    const auto refused = site.natsctl({"check", "--reboot"});
    CHECK_MESSAGE(refused.has("would not start at boot"), refused.text);
    CHECK_MESSAGE(refused.has("would not survive a reboot"), refused.text);
    CHECK_FALSE(support::finds(refused.text, "cannot-reboot", "n1"));
    site.on(2, "systemctl enable nats-server");
    site.on(3, "umount --lazy /var/lib/streams");  // the server may have opened a file there

    // The temporary node is on h1.
    require_success(site.natsctl({"check", "--reboot"}));
    require_success(site.natsctl({"discover", "-o", "plan.yaml"}));
    const auto plan = site.hosts.dir() / "alice/plan.yaml";
    const auto text = *base::read_file(plan);
    REQUIRE(base::write_file(
        plan, text.substr(0, text.find("\npolicy:")) + "\npolicy: { gates: { timeout: 12s } }\n"));
    const Words boots = {site.boot_of(1), site.boot_of(2), site.boot_of(3)};
    site.on(1, "touch /run/reboot-required");
    site.on(2,
            "mkdir -p /etc/kernel/postinst.d && echo 'touch /run/reboot-required' "
            ">/etc/kernel/postinst.d/notify && chmod +x /etc/kernel/postinst.d/notify");
    site.on(3,
            "mkdir -p /etc/kernel/postinst.d && echo 'touch /run/reboot-required' "
            ">/etc/kernel/postinst.d/disabled");
    const auto unknown = site.natsctl({"check", "--reboot=if-required", "plan.yaml"}, "");
    CHECK_MESSAGE(support::finds(unknown.text, "reboot-need-unknown", "n3"), unknown.text);
    CHECK_FALSE(support::finds(unknown.text, "reboot-need-unknown", "n1"));
    CHECK_FALSE(support::finds(unknown.text, "reboot-need-unknown", "n2"));
    REQUIRE(base::write_file(site.hosts.dir() / "h1/broken", ""));
    const auto paused = site.natsctl({"restart",
                                      "--yes",
                                      "--reboot=if-required",
                                      "--accept",
                                      "reboot-need-unknown",
                                      "plan.yaml"},
                                     "");
    CHECK_MESSAGE((paused.exit_code != 0 && paused.has("h1 did not come back within")),
                  paused.text);
    site.hosts.boot("h1");
    require_success(site.natsctl({"resume"}, ""));
    CHECK(site.boot_of(1) != boots[0]);
    CHECK(site.boot_of(2) == boots[1]);
    CHECK(site.boot_of(3) != boots[2]);
  }

  TEST_CASE("a version change by a package upgrade is detected, and its rules are checked") {
    const Machines site(3, 3);
    const auto next = support::Release::real("newest");
    for (int k = 1; k <= 3; ++k)
      site.hosts.offer_package(Machines::host(k), next, next.version + "-1");
    site.wait_for_meta_group(1, 3);
    const Words command = {
        "restart", "--yes", "--run", "apt-get -y -o Dpkg::Options::=--force-confold upgrade"};
    const auto stopped = site.natsctl(command);
    CAPTURE(stopped.text);
    CHECK(stopped.exit_code != 0);
    CHECK(support::finds(stopped.text, "version-changed"));
    CHECK(stopped.has("The command installed nats-server " + next.version));
    CHECK(stopped.has("--to " + next.version));
    int upgraded = 0;
    for (int k = 1; k <= 3; ++k)
      upgraded += site.on(k, "/usr/sbin/nats-server -v").find(next.version) != std::string::npos;
    CHECK(upgraded == 1);

    const auto done = site.natsctl({"upgrade", "--yes", "--to", next.version, "--reboot"});
    require_success(done);
    CHECK_MESSAGE(support::finds(done.text, "mixed-versions"), done.text);
    for (int k = 1; k <= 3; ++k)
      CHECK(site.ask(k, "varz")["version"].text() == next.version);
  }

  TEST_CASE("a cluster is upgraded to the next series by replacing its three servers under load") {
    // No stream can move between the series that Debian has.
    const auto releases = support::Release::installed();
    if (std::ranges::none_of(releases,
                             [](const auto& one) { return one.version.starts_with("2.11."); }))
      return support::skip("$NATS_SERVERS has no release of 2.11");
    const auto next = support::Release::real("2.11");
    const Machines site(6, 3);
    e2e::StreamWorkload load(site.urls());
    std::string ssh = "h1,h2,h3";
    for (int old = 1; old <= 3; ++old) {
      site.start(old + 3, next);
      site.wait_for_meta_group(old + 3, 4);
      ssh += "," + Machines::host(old + 3);
      const Words command = {
          "replace", fmt::format("n{}", old), "--with", fmt::format("n{}", old + 3), "--yes"};
      const auto* place = old == 1 ? "move-streams     waiting" : "retire-server    started";
      const auto done =
          old == 3 ? site.natsctl(command, ssh) : site.killed_and_repeated(command, ssh, place, 1);
      require_success(done);
      site.wait_for_meta_group(old + 3, 3);
      CHECK(done.has("Do not start a server on it"));
      if (old == 3) CHECK(done.has("Remove the route to 10.78.0.3:6222"));
    }
    load.finish();
    site.hosts.cut_power("h1");
    site.hosts.boot("h1");
    for (int old = 1; old <= 3; ++old) {
      CHECK(site.on(old, "systemctl start nats-server 2>/dev/null; pgrep -c nats-server || true") ==
            "0\n");
      site.on(old, "test -d /var/lib/streams/jetstream");
      CHECK(site.ask(old + 3, "varz")["version"].text() == next.version);
    }
  }

  TEST_CASE("a cluster of five shrinks to three under load") {
    const Machines site(5, 5);
    site.wait_for_meta_group(1, 5);
    e2e::StreamWorkload load(site.urls());
    const std::string ssh = "h1,h2,h3,h4,h5";
    require_success(
        site.killed_and_repeated({"replace", "n1", "--yes"}, ssh, "retire-server    started", 1));
    require_success(site.natsctl({"replace", "n5", "--yes"}, ssh));
    site.wait_for_meta_group(2, 3);
    const auto refused = site.natsctl({"replace", "n2", "--yes"}, ssh);
    CHECK(refused.exit_code != 0);
    CHECK_MESSAGE(refused.has("error cannot-replace"), refused.text);
    load.finish();
  }
}

namespace {

// Returns the time for a replacement of n1, which alone has 2 GB, and the longest pause of a stream.
std::pair<base::nanoseconds, base::nanoseconds> time_replacement(
    const std::function<void(const Machines&)>& replace) {
  const Machines site(4, 0);
  for (int k = 1; k <= 3; ++k)
    site.start(k, support::Release::real("2.10"));
  e2e::JetStreamClient client(site.urls());
  do {
    client.api("STREAM.DELETE.LARGE");
    client.make_stream("LARGE", 1);
  } while (client.leader("LARGE") != "n1");
  REQUIRE(client.publish_many("LARGE.new", 20'000, 100'000) == 20'000);
  e2e::StreamWorkload load(site.urls());
  site.start(4, support::Release::real("2.10"));
  site.wait_for_meta_group(4, 4);
  const auto started = std::chrono::steady_clock::now();
  replace(site);
  const auto took = std::chrono::steady_clock::now() - started;
  CHECK(client.state("LARGE")["messages"].integer() == 20'000);
  return {took, load.finish()};
}

// Tags n1, moves its streams, waits until it has none, stops it and removes it.
void replace_by_hand(const Machines& site) {
  net::ConnectSettings settings;
  settings.servers = {"nats://sys:sesame@10.78.0.3:4222"};
  const auto system = net::NatsConnection::open(settings);
  REQUIRE(system);
  const auto request = [&](const std::string& subject, const std::string& data) {
    const auto response = (*system)->request(subject, data, 2s);
    return response && response->data.find("\"error\"") == std::string::npos;
  };
  site.on(
      1,
      "echo 'server_tags: [\"!jetstream\"]' >>/etc/nats-server.conf; systemctl reload nats-server");
  const auto before = site.ask(1, "jsz?streams=true");
  for (const auto& account : before["account_details"].items()) {
    for (const auto& stream : account["stream_detail"].items())
      REQUIRE(request("$JS.API.ACCOUNT.STREAM.MOVE.SHOP." + stream["name"].text(),
                      R"({"server":"n1"})"));
  }
  support::eventually(
      "n1 is empty", [&] { return site.ask(1, "jsz")["streams"].integer(1) == 0; }, 10min);
  site.on(1, "systemctl disable nats-server; systemctl kill -s USR2 nats-server");
  support::eventually("n1 has exited", [&] { return site.ask(1, "varz").is_null(); }, 1min);
  support::eventually("n1 is removed",
                      [&] { return request("$JS.API.SERVER.REMOVE", R"({"peer":"n1"})"); });
  site.wait_for_meta_group(3, 3);
}

double in_seconds(base::nanoseconds time) {
  return std::chrono::duration<double>(time).count();
}

}  // namespace

// `make bench SUITE=machines`
TEST_SUITE("lab: benchmark" * doctest::skip()) {
  TEST_CASE("bench: reboots") {
    const Machines site(3, 3);
    e2e::StreamWorkload load(site.urls());
    require_success(site.natsctl({"restart", "--yes", "--reboot", "--keep-online", "all"}));
    const auto pause = in_seconds(load.finish());
    fmt::print("three reboots: longest pause {:.1f} s\n", pause);
    CHECK(pause <= 3);
  }

  TEST_CASE("bench: replacement") {
    const auto [by_hand, pause_by_hand] = time_replacement(replace_by_hand);
    std::string output;
    const auto [took, pause] = time_replacement([&](const Machines& site) {
      const auto done = site.natsctl({"replace", "n1", "--with", "n4", "--yes"}, "h1,h2,h3,h4");
      require_success(done);
      output = done.text;
    });
    const auto ratio = in_seconds(took) / in_seconds(by_hand);
    fmt::print(
        "{}\nby hand: {:.1f} s, longest pause {:.1f} s\nnatsctl: {:.1f} s ({:.2f}), longest pause "
        "{:.1f} s\n",
        output,
        in_seconds(by_hand),
        in_seconds(pause_by_hand),
        in_seconds(took),
        ratio,
        in_seconds(pause));
    CHECK(in_seconds(pause) <= 3);
    CHECK(ratio <= 1.2);
  }
}
