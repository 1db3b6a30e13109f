// SPDX-License-Identifier: Apache-2.0
#include "platform/host/test_processes.h"

#include "base/box.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/dialer.h"
#include "net/ssh_tunnel.h"
#include "platform/host/script_call.h"

#include <fmt/format.h>
#include <unistd.h>

namespace platform {

namespace {

// RUNNING TARGET SCRIPT WORD...: opens the binaries, whose directory may be closed to the user nobody,
// and runs the script without root. A user namespace may have no user but root.
constexpr const char* kEnterTestScript = R"sh(
if [ -n "$1" ]; then exec 4<"$1" 5<"$2"; else exec 4<&- 5<&-; fi
script=$3 unprivileged='setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs'
shift 3
[ "$(id -u)" = 0 ] && $unprivileged true 2>/dev/null || unprivileged=''
exec $unprivileged sh -c "$script" natsctl-test "$@")sh";

// NAME SECONDS OWNER. `create` also starts a watchdog, which ends the servers after SECONDS, or once
// the process OWNER has exited. The servers' processes are not named nats-server, so that neither
// discovery nor `nats-server --signal` finds them. Their stores are in memory if there is room, which
// halves their CPU time and leaves the member's disk alone.
constexpr const char* kTestScriptFunctions = R"sh(
dir=/tmp/$1 memory=/dev/shm/$1 seconds=$2 owner=$3
umask 077
end='[ ! -s "$dir/servers" ] || kill -s KILL -- "-$(cat "$dir/servers")" 2>/dev/null
  rm -rf "$memory" "$dir" 2>/dev/null || { sleep 1; rm -rf "$memory" "$dir"; }'
detach() { setsid sh -c "$@" </dev/null >/dev/null 2>&1 3>&- 6>&- 7>&- 8>&- 9>&- & }
create() {
  cd / && mkdir "$dir" || exit
  [ -n "$owner" ] && [ -d "/proc/$owner" ] || owner=self
  detach 'dir=$1 left=$2 memory=$5
    while [ $((left -= 1)) -ge 0 ] && [ -d "/proc/$3" ]; do sleep 1; done
    eval "$4"' natsctl-test "$dir" "$seconds" "$owner" "$end" "$memory"
  echo $! >"$dir/watchdog"
}
start() { # NAME:RELEASE...
  cd "$dir" || exit
  [ -e natsctl-running ] || ln -s /proc/self/fd/4 natsctl-running || exit
  [ -e natsctl-target ] || ln -s /proc/self/fd/5 natsctl-target || exit
  [ -x natsctl-running ] && [ -x natsctl-target ] || { echo "cannot execute the binaries in $dir" >&2; exit 1; }
  free=$(stat -fc '%a * %S' /dev/shm 2>/dev/null)
  [ $((${free:-0} >> 20)) -lt 256 ] || ! mkdir "$memory" 2>/dev/null || cd "$memory" || exit
  detach 'echo 1000 >/proc/self/oom_score_adj
    dir=$1
    shift
    export GOMAXPROCS=1 GOGC=200
    for server; do
      name=$dir/${server%:*}
      { "$dir/natsctl-${server#*:}" -c "$name.conf" >"$name.log" 2>&1; echo $? >"$name.exit"; } &
      sleep 0.03 # Two servers that dial each other at once drop both routes for a second.
    done
    wait' natsctl-test "$dir" "$@"
  echo $! >"$dir/servers"
}
stop() {
  [ -d "$dir" ] && [ ! -L "$dir" ] && [ -O "$dir" ] || exit 0
  for file in "$dir"/*.exit; do
    [ -s "$file" ] || continue
    name=${file%.exit}
    echo "exit ${name##*/} $(cat "$file")"
    { grep -a -m 1 -A 9 -E '^(panic|fatal error|SIG[A-Z]+): ' "$name.log" || tail -n 10 "$name.log"; } |
      awk '{ print "log " substr($0, 1, 500) }'
  done
  watchdog=$(cat "$dir/watchdog")
  eval "$end" && { kill -s KILL -- "-$watchdog" 2>/dev/null || :; }
}
)sh";

// Each group has its own address, so that it takes no port from a server on 127.0.0.1.
std::string random_loopback_address() {
  const auto bytes = base::random_bytes(3);
  const auto part = [&](std::size_t at) { return 2 + static_cast<unsigned char>(bytes[at]) % 250; };
  return fmt::format("127.{}.{}.{}", part(0), part(1), part(2));
}

std::vector<TestServerExit> read_test_exits(const std::string& output) {
  std::vector<TestServerExit> exits;
  for (const auto& line : base::split(output, '\n')) {
    if (line.starts_with("log ") && !exits.empty()) exits.back().output += line.substr(4) + "\n";
    const auto words = base::split(line, ' ');
    if (words.size() != 3 || words[0] != "exit") continue;
    if (const auto status = base::parse_int(words[2]))
      exits.push_back({words[1], static_cast<int>(*status), {}});
  }
  return exits;
}

class TestProcesses final : public TestServers {
 public:
  TestProcesses(plan::ExecutorSpec spec, std::string identity, TestBinary old, TestBinary target)
      : spec_(std::move(spec)),
        identity_(std::move(identity)),
        running_(std::move(old)),
        target_(std::move(target)) {
    spec_.dir.clear();  // the member's directory is not changed
    if (spec_.is_remote())
      net::add_route(net::with_host_zone({host_, 0}, spec_).host, net::ssh_route(spec_));
  }

  std::string host() const override { return host_; }

  base::Result<void> start(const std::vector<TestServer>& servers) override {
    name_ = "natsctl-servers-" + base::sha256(base::random_bytes(16)).substr(0, 16);
    if (running_.fetch) {
      TRY(run("create"));
      TRY(upload(running_, "natsctl-running"));
      TRY(upload(target_, "natsctl-target"));
    }

    // The configs pass through stdin and a shell builtin, which keeps them out of the process list.
    base::Command command;
    std::string names;
    for (const auto& server : servers) {
      command.input += fmt::format(
          "printf %s {} >\"$dir/{}.conf\" || exit\n", base::shell_word(server.config), server.name);
      names += fmt::format(" {}:{}", server.name, server.runs_target ? "target" : "running");
    }
    TRY(run(fmt::format("{}eval \"$(cat)\"; start{}", running_.fetch ? "" : "create; ", names),
            command,
            true));
    return {};
  }

  base::Result<base::Descriptor> dial(int port) override {
    return net::dial(net::with_host_zone({host_, port}, spec_), std::chrono::seconds(2));
  }

  base::Result<std::vector<TestServerExit>> stop() override {
    return read_test_exits(TRY(run("stop")));
  }

 private:
  base::Result<std::string> run(const std::string& line,
                                const base::Command& options = {},
                                bool needs_binaries = false) const {
    const auto transport = spec_.is_remote() ? net::ssh_transport(spec_) : net::local_transport();
    const auto result = TRY(run_host_command(*transport,
                                             spec_,
                                             {"execute",
                                              identity_,
                                              "sh",
                                              "-c",
                                              kEnterTestScript,
                                              "natsctl-test",
                                              needs_binaries ? running_.path.string() : "",
                                              target_.path.string(),
                                              kTestScriptFunctions + line,
                                              name_,
                                              std::to_string(kTestServerLifetime.count()),
                                              spec_.is_remote() ? "" : std::to_string(::getpid())},
                                             options));
    if (result.ok()) return result.output;
    return base::Error(base::ErrorCode::io, std::string(base::trim(result.errors)))
        .in(transport->host());
  }

  base::Result<void> upload(const TestBinary& binary, const std::string& name) const {
    std::error_code failure;
    const auto local = plan::fs::temp_directory_path(failure) / (name_ + "-upload");
    if (!plan::fs::create_directory(local, failure))
      return base::Error(base::ErrorCode::io, local.string() + ": cannot create the directory");
    plan::fs::permissions(local, plan::fs::perms::owner_all, failure);
    const auto sent = [&]() -> base::Result<void> {
      TRY(binary.fetch(local / name));
      TRY(run(fmt::format(R"(cat >"$dir/{0}" && chmod 700 "$dir/{0}")", name),
              {.argv = {}, .input_file = local / name}));
      return {};
    }();
    plan::fs::remove_all(local, failure);
    return sent;
  }

  plan::ExecutorSpec spec_;
  const std::string identity_;
  const TestBinary running_;
  const TestBinary target_;
  const std::string host_ = random_loopback_address();
  std::string name_;  // of the directories
};

}  // namespace

std::unique_ptr<TestServers> make_test_processes(const plan::ExecutorSpec& spec,
                                                 const std::string& identity,
                                                 TestBinary running,
                                                 TestBinary target) {
  return std::make_unique<TestProcesses>(spec, identity, std::move(running), std::move(target));
}

}  // namespace platform
