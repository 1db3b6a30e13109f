// SPDX-License-Identifier: Apache-2.0

// Two clusters with the same names, addresses and ports. However the operator's surroundings turn to
// the twin, a run changes only the cluster in which it began (I41).
#include "base/files.h"
#include "base/process.h"
#include "tests/support/at_each_step.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// The operator knows the hosts as n1 and n2. They are h1 and h2, or h3 and h4 for the twin. The
// servers admit clients and monitoring only on loopback, so even their addresses are equal.
class TwinHosts {
 public:
  using Words = std::vector<std::string>;

  TwinHosts() {
    for (int host = 1; host <= 4; ++host)
      start_server(host);
    for (int host = 1; host <= 4; ++host)
      support::eventually("the route exists", [&] { return has_route(host); });
    std::filesystem::copy_file(support::new_server().binary, hosts_.dir() / "nats-server");
    shell(R"(mkdir elsewhere && cp ssh_config base
      for place in own:1:2 twin:3:4; do
        set -- $(echo $place | tr : ' ')
        printf 'Host n1\n HostName 10.78.0.%s\nHost n2\n HostName 10.78.0.%s\n' $2 $3 | cat - base >$1
      done; cp own ssh_config)");
    write("plan.yaml", R"(apiVersion: natsctl/v1
kind: ClusterPlan
discover: { ssh: [n1, n2], ssh_config: ssh_config, sudo: true }
policy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: 200ms, timeout: 90s } }
hooks: { after_node: ['echo "$NATSCTL_NODE $PWD $AWS_PROFILE $STAGE" >>~/hooks'] }
)");
    twin_before_ = state_of_twin();
  }

  lab::CommandOutput run(const Words& words) const {
    const auto result = base::run_command(
        {hosts_.as_operator("operator", "deploy", words), std::chrono::minutes(5)});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    return {result->status, result->output};
  }

  lab::CommandOutput shell(const std::string& script) const { return run({"sh", "-c", script}); }

  lab::CommandOutput run_with(const std::string& action, const Words& words) const {
    auto all = support::at_each_step(hosts_.dir(), action, words);
    all.insert(all.begin(), {"AWS_PROFILE=own", "STAGE=own"});
    auto done = run(all);
    CHECK_MESSAGE(support::has_interrupted_steps(done.text), done.text);
    return done;
  }

  Words upgrade() const {
    const auto binary = hosts_.dir() / "nats-server";
    return {"natsctl", "upgrade", "plan.yaml", "--yes", "--binary", binary};
  }

  void write(const std::string& name, const std::string& text) const {
    REQUIRE(base::write_file(home() / name, text));
  }

  std::filesystem::path home() const { return hosts_.dir() / "operator"; }

  void check_versions(const std::string& version) const {
    for (const auto* host : {"h1", "h2"}) {
      CHECK(hosts_.on(host, "/proc/$(pgrep -ou nats nats-server)/exe --version") ==
            "nats-server: v" + version + "\n");
    }
    CHECK(state_of_twin() == twin_before_);
  }

  std::string own_config() const { return hosts_.on("h1", "cat /etc/nats-server.conf"); }

 private:
  void start_server(int host) const {
    const int peer = host % 2 == 1 ? host + 1 : host - 1;
    hosts_.on(fmt::format("h{}", host),
              fmt::format(R"(echo 10.78.0.{} peer >>/etc/hosts; cat >/etc/nats-server.conf <<'END'
server_name: n{}
listen: 127.0.0.1:4222
http: 127.0.0.1:8222
lame_duck_duration: 30s
lame_duck_grace_period: 1s
cluster {{ name: shop, port: 6222, routes: [ nats://peer:6222 ] }}
END
rmdir /var/lib/natsctl; systemctl enable --now nats-server)",
                          peer,
                          2 - host % 2));
  }

  bool has_route(int host) const {
    const auto* script = "journalctl -u nats-server | grep 'Route connection created' || true";
    return !hosts_.on(fmt::format("h{}", host), script).empty();
  }

  // The log shows each reload and each signal.
  std::string state_of_twin() const {
    const auto* script = R"(pgrep -a nats-server; journalctl -u nats-server -o cat | grep -v 'oute'
      ls -d /var/tmp/natsctl* /var/lib/natsctl* 2>/dev/null
      find /etc /usr/sbin /usr/local /var/lib/dpkg -type f | sort | xargs -d '\n' cat | sha256sum)";
    return hosts_.on("h3", script) + hosts_.on("h4", script);
  }

  lab::Lab hosts_{4};
  std::string twin_before_;
};

}  // namespace

TEST_SUITE("lab: twin clusters") {
  TEST_CASE_FIXTURE(TwinHosts, "a run stays on its hosts if the ssh config turns to their twins") {
    const auto done = run_with("cp twin ssh_config; disconnect", upgrade());
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    CHECK(done.has("target   n1 at 10.78.0.1, n2 at 10.78.0.2"));
    check_versions(support::new_server().version);

    const auto refused = shell("STAGE=own natsctl rollback --yes");
    CHECK_MESSAGE(support::finds(refused.text, "target-changed", "n1"), refused.text);
    CHECK(refused.has("HostName was 10.78.0.1, and is now 10.78.0.3"));
    check_versions(support::new_server().version);

    const auto undone = shell("cp own ssh_config; STAGE=own natsctl rollback --yes");
    CHECK_MESSAGE(undone.exit_code == 0, undone.text);
    check_versions(support::old_server().version);
  }

  TEST_CASE_FIXTURE(TwinHosts, "a resumed run has the directory and variables of its start") {
    const auto paused = run_with("[ ! -e hooks ] || natsctl pause", upgrade());
    REQUIRE_MESSAGE(paused.exit_code == 4, paused.text);
    const auto refused = shell("cd elsewhere; AWS_PROFILE=twin STAGE=twin natsctl resume");
    CHECK_MESSAGE(support::finds(refused.text, "variable-changed", "STAGE"), refused.text);

    const auto resumed = shell("cd elsewhere; AWS_PROFILE=twin STAGE=own natsctl resume");
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    const auto line = " " + home().string() + " own own\n";
    CHECK(shell("sort hooks").text == "n1" + line + "n2" + line);
    check_versions(support::new_server().version);
  }

  // As with a VPN, nothing in the ssh config shows which machines it reaches.
  TEST_CASE_FIXTURE(TwinHosts, "a run refuses the twins that a jump host leads it to") {
    write("jump", R"sh(exec 3<>"/dev/tcp/10.78.0.$((${1#n} + $(cat ~/offset)))/22"
      cat <&3 & cat >&3; kill $!)sh");
    shell(R"(echo 0 >offset; { printf '%s\n' 'Host n?' ' ProxyCommand bash ~/jump %h' \
      ' StrictHostKeyChecking no' ' UserKnownHostsFile /dev/null'; cat base; } >ssh_config)");
    // The jump host leads back once natsctl has refused the twins.
    const auto* action = R"(journal=$(echo ~/.local/state/natsctl/runs/*/journal.jsonl)
      if [ ! -e turned ] && tail -n 3 "$journal" | grep -q activate-release; then
        touch turned; echo 2 >offset; disconnect
        { timeout 60 tail -n +1 -f "$journal" | grep -qm 1 'no longer leads'; echo 0 >offset; } \
          >/dev/null 2>&1 &
      fi)";
    auto done = run_with(action, upgrade());
    CHECK_MESSAGE(shell("cat ~/.local/state/natsctl/runs/*/journal.jsonl").has("no longer leads"),
                  done.text);
    if (done.exit_code != 0) done = shell("echo 0 >offset; STAGE=own natsctl resume");
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    check_versions(support::new_server().version);

    const auto refused = shell("echo 2 >offset; STAGE=own natsctl rollback --yes");
    CHECK_MESSAGE(support::finds(refused.text, "target-changed", "n1"), refused.text);
    check_versions(support::new_server().version);

    write("new.conf", own_config() + "max_payload: 2097152\n");
    const auto reloaded = shell(R"(natsctl status plan.yaml; echo 0 >offset
      sed s/n1/n2/ new.conf >n2.conf; cp new.conf n1.conf
      natsctl reload plan.yaml --config '{node}.conf' --yes)");
    CHECK_MESSAGE(reloaded.exit_code == 0, reloaded.text);
    CHECK(own_config().contains("max_payload"));
    check_versions(support::new_server().version);
  }
}
