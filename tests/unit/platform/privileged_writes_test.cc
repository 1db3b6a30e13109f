// SPDX-License-Identifier: Apache-2.0
// Attacks the privileged writes listed in docs/concepts/security.md as the server's user (I30).
#include "base/files.h"
#include "base/process.h"
#include "platform/host/host_response.h"
#include "platform/host/host_script.h"
#include "platform/server_context.h"
#include "tests/skip.h"
#include "tests/support/temp_dir.h"

#include <array>
#include <string>

#include <doctest/doctest.h>
#include <unistd.h>

namespace {

// Root owns two identical installations, `nats` and `victim`. The unit and the operator name the
// directory $named, and the server claims to use $claimed.
constexpr const char* kSetUpHost = R"sh(set -eu; umask 022; cd -P "$1"; chmod 755 .
host_script=$2 top=$PWD PATH=$PWD/bin:$PATH state=$PWD/state
as_user='setpriv --reuid 4711 --regid 4711 --clear-groups'
mkdir -p bin nats/2.0.0 shared && install -d -o 4711 own
echo 'include users.conf' >nats/nats.conf
touch nats/users.conf nats/cert.pem nats/log
cp /bin/sh nats/nats-server && cp /bin/sh nats/2.0.0/nats-server && ln -s 2.0.0 nats/current
printf '#!/bin/sh\nexec %s "$@"\n' "$top/nats/nats-server" | install /dev/stdin nats/wrapper
cp -a nats victim && cp -a nats before
install -D /bin/sh state/releases/2.0.0/nats-server && ln -s releases/2.0.0 state/current
install -D /bin/true state/releases/2.1.0/nats-server
install /dev/stdin bin/systemctl <<END
#!/bin/sh
grep "^\$3=" $top/unit
END
named=$top/nats claimed=$top/victim

host() { sh -c "$host_script" natsctl own "$state" "$@"; }
# EXEC_START BINARY: the server exits with this script, which holds its stdin.
start() {
  mkfifo -m 666 input ready
  (cd "$claimed" && exec $as_user "$2" -c "echo >$top/ready; read -r _" >>"$top/nats/log" 2<log) <input &
  pid=$!
  exec 8>input
  read -r _ <ready
  printf '%s\n' "MainPID=$pid" "ExecStart={ path=$1 ; argv[]=$1 -c $named/nats.conf ; }" >unit
}
# KIND OPERATION CHANGE RESTORED NAMES FILE
change() { printf '%s\n' "${how-rename} copy bmV3" end | host change-files "$state" "$pid" nats.service "$@"; }
serve() { start "$named/nats-server" "$claimed/nats-server"; }
reload() { serve && change process replace a '' "$1" "$claimed/$2"; } # NAMES FILE
upgrade() { start "$@" && host activate "$state" nats.service 2.1.0 wait; }
)sh";

struct NamedScript {
  std::string name;
  std::string script;
};

auto privileged_writes() {
  return std::to_array<NamedScript>({
      {"config", "reload '' nats.conf"},
      {"include", "reload '' users.conf"},
      {"certificate next to the config", "reload cert.pem cert.pem"},
      {"new file", "reload key.pem key.pem"},
      {"file under rootfs/", "reload $named/cert.pem cert.pem"},
      {"rollback",
       "serve; change process keep a '' cert.pem $claimed/cert.pem;"
       "change process replace undo-a a '' $claimed/cert.pem"},
      {"file in a mounted directory", "serve; change container replace a '' '' $named/cert.pem"},
      {"mounted file", "serve; how=write; change container replace a '' '' $named/cert.pem"},
      {"binary", "upgrade $named/nats-server $claimed/nats-server"},
      {"binary behind a wrapper", "upgrade $named/wrapper $claimed/nats-server"},
      {"binary behind a versioned symlink",
       "upgrade $named/current/nats-server $claimed/current/nats-server"},
      {"release in executor.dir",
       "serve; state=$named; echo new | host append $state/releases/upload 0 4"},
      {"file in executor.dir", "serve; state=$named; echo new | host write $state/x.conf 600 4711"},
      {"data directory of the temporary node",
       "serve; state=$named; host prepare $state $state/accounts 4711 4711"},
      {"removal from executor.dir", "serve; state=$named; host remove $state/cert.pem"},
      {"log", "serve; host context $pid $(cut -d' ' -f22 /proc/$pid/stat) >context"},
  });
}

auto path_attacks() {
  return std::to_array<NamedScript>({
      {"symlink", "$as_user ln -s ../victim own/nats; named=$top/own/nats claimed=$top/own/nats"},
      // natsctl resolves a relative path against the server's working directory.
      {"relative path", "claimed=$(cd nats && $as_user realpath ../victim)"},
      {"ACL on a directory",
       "setfacl -m u:4711:rwx shared; ln -s ../victim shared/other;"
       "$as_user mv shared/other shared/nats; named=$top/shared/nats claimed=$top/shared/nats"},
      {"ACL on the files that name the path",
       "setfacl -m u:4711:rw nats/nats.conf nats/wrapper;"
       "printf 'include ../victim/%s\\n' $(ls victim) | $as_user tee -a nats/nats.conf;"
       "echo exec $claimed/nats-server | $as_user tee -a nats/wrapper"},
  });
}

struct AttackedHost {
  support::TempDir dir;

  base::CommandResult run(const std::string& script) const {
    const auto result = base::run_command(
        {{"sh", "-c", kSetUpHost + script, "sh", dir.path(), platform::host_script()},
         std::chrono::minutes(1)});
    REQUIRE(result);
    REQUIRE_MESSAGE(result->ok(), result->output);
    return *result;
  }

  // Restarts the server from its context, if that was recorded.
  void write_to_logs() const {
    const auto recorded = base::read_file(dir / "context");
    if (!recorded) return;
    const auto response = platform::HostResponse::read(*recorded);
    REQUIRE(response);
    const auto script = platform::start_script(platform::ServerContext::read(response->text()),
                                               {"/bin/sh", "-c", "echo out; echo error >&2"},
                                               platform::Output::as_before);
    REQUIRE(base::run_command({{"sh", "-c", script}}));
  }

  // `before` is a copy of the directory from before the write.
  bool has_changed(const std::string& directory) const {
    write_to_logs();
    const auto compared =
        base::run_command({{"diff", "-r", "--no-dereference", dir / "before", dir / directory}});
    REQUIRE(compared);
    return !compared->ok();
  }
};

bool can_attack() {
  const bool is_possible = ::geteuid() == 0 && base::run_command({{"setfacl", "--version"}});
  if (!is_possible) support::skip("requires root and setfacl");
  return is_possible;
}

}  // namespace

TEST_SUITE("platform: privileged writes") {
  TEST_CASE("the server user cannot redirect writes made by root") {
    if (!can_attack()) return;
    for (const auto& write : privileged_writes()) {
      CAPTURE(write.name);
      const AttackedHost honest;
      honest.run("claimed=$named\n" + write.script);
      CHECK(honest.has_changed("nats"));
      for (const auto& attack : path_attacks()) {
        CAPTURE(attack.name);
        const AttackedHost host;
        const auto result = host.run(attack.script + "\n{ " + write.script + "; } || :");
        CHECK_MESSAGE(!host.has_changed("victim"), result.output);
      }
    }
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a file whose path comes only from the server is written as the server user") {
    if (!can_attack()) return;
    std::string grant;
    std::string owner = "4711";
    SUBCASE("the user owns the file") {
      grant = "chown 4711 victim/cert.pem";
    }
    SUBCASE("the user owns the directory") {
      grant = "chown 4711 victim";
    }
    SUBCASE("an ACL lets the user write") {
      grant = "setfacl -m u:4711:rw victim/cert.pem";
      owner = "0";
    }
    CHECK(run(grant + "; reload '' cert.pem; cat victim/cert.pem; stat -c ' %u %A' victim/cert.pem")
              .output.starts_with("natsctl-host\nnew " + owner + " -rw-r"));
  }

  TEST_CASE_FIXTURE(AttackedHost, "a refusal explains how to name the destination") {
    if (!can_attack()) return;
    CHECK(run("! reload cert.pem cert.pem").output.find("DIR/rootfs/") != std::string::npos);
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a unit with a wrapper can name its binary with AssertFileIsExecutable") {
    if (!can_attack()) return;
    run(R"sh(start $named/wrapper $claimed/nats-server
host program $state nats.service '' | grep -x "unnamed $claimed/nats-server"
echo "[ \$1 != cat ] || echo AssertFileIsExecutable=$claimed/nats-server" >>bin/systemctl
host activate $state nats.service 2.1.0 wait)sh");
    CHECK(has_changed("victim"));
  }

  TEST_CASE_FIXTURE(AttackedHost, "root does not replace the shell that a unit starts") {
    if (!can_attack()) return;
    run("cp /bin/sh shell; ! upgrade $top/shell $top/shell && cmp /bin/sh shell");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "a binary that the server's user can modify is not kept for a rollback") {
    if (!can_attack()) return;
    run(R"sh(serve
keep() { host keep $pid $(cut -d' ' -f22 /proc/$pid/stat) $state/$1/nats-server $state nats.service; }
keep first; setfacl -m u:4711:rwx victim/nats-server; ! keep second)sh");
  }

  TEST_CASE_FIXTURE(AttackedHost,
                    "root refuses an executor.dir that the server's group can modify") {
    if (!can_attack()) return;
    run(R"sh(as_user='setpriv --reuid 4711 --regid 0 --clear-groups'; serve
facts() { host facts $state 1 '' '' nats.service 2; }
facts; chmod g+w state; facts 2>&1 | grep 'can be changed by user 4711')sh");
  }
}
